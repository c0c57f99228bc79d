/** Manual faults for a running cluster. Each is started by one command and undone by another. */
import { isolateFromBrokers, restartAll } from './chaos-target.ts'
import { type FaultKind, SLOW_SYNC_MS } from './fault.ts'
import type { TrackedTarget } from './tracked-target.ts'

/** Callbacks for recording manual faults in the history. */
export interface HandEvents {
  began(kind: FaultKind, node: string | null): void
  ended(kind: FaultKind, node: string | null): void
}

interface HandCommand {
  /** Names of its arguments. */
  readonly takes: readonly string[]
  readonly about: string
}

/** A command that makes no sense here. */
export class HandError extends Error {
  override readonly name = 'HandError'
}

export const HAND_COMMANDS = {
  status: { takes: [], about: 'every node, whether it runs, and its active faults' },
  kill: { takes: ['NODE'], about: 'SIGKILL' },
  stop: { takes: ['NODE'], about: 'SIGTERM' },
  start: { takes: ['NODE'], about: 'starts it again' },
  wipe: { takes: ['NODE'], about: 'empties its disk; it must not run' },
  pause: { takes: ['NODE'], about: 'SIGSTOP' },
  resume: { takes: ['NODE'], about: 'SIGCONT' },
  cut: { takes: ['FROM', 'TO'], about: 'nothing passes between the two any more' },
  'cut-oneway': { takes: ['FROM', 'TO'], about: 'what FROM sends to TO is lost' },
  isolate: { takes: ['NODE'], about: 'nothing passes between it and any other node' },
  'cut-brokers': { takes: ['NODE'], about: 'nothing passes between it and the other brokers' },
  slow: { takes: ['NODE'], about: 'its links to other nodes are slow and narrow' },
  fill: { takes: ['NODE'], about: 'its disk is full' },
  free: { takes: ['NODE'], about: 'its disk has room again' },
  corrupt: { takes: ['NODE'], about: 'flips a bit in its largest segment' },
  'hung-disk': { takes: ['NODE'], about: 'none of its syncs completes' },
  'slow-disk': { takes: ['NODE'], about: `each of its syncs takes ${SLOW_SYNC_MS} ms` },
  'heal-disk': { takes: ['NODE'], about: 'its syncs are fast again' },
  clock: { takes: ['NODE', 'SECONDS'], about: 'sets its wall clock ahead by SECONDS; 0 resets it' },
  heal: { takes: [], about: 'no link is cut or slow any more' },
  'restart-all': { takes: [], about: 'SIGKILL to all nodes at once, all started again' },
} as const satisfies Readonly<Record<string, HandCommand>>

export type HandCommandName = keyof typeof HAND_COMMANDS

export function isHandCommand(name: string): name is HandCommandName {
  return Object.hasOwn(HAND_COMMANDS, name)
}

/** @throws HandError when the number of arguments is wrong */
export function requireArguments(name: HandCommandName, args: readonly string[]): void {
  const { takes } = HAND_COMMANDS[name]
  if (args.length === takes.length) return
  const expected = takes.length === 0 ? 'nothing' : takes.join(' ')
  throw new HandError(`${name} takes ${expected}, not '${args.join(' ')}'`)
}

export class Hand {
  readonly #target: TrackedTarget
  readonly #events: HandEvents
  /** What links suffer from at the moment. */
  readonly #onLinks = new Map<string, readonly [FaultKind, string]>()

  constructor(target: TrackedTarget, events: HandEvents) {
    this.#target = target
    this.#events = events
  }

  /**
   * @returns what to tell
   * @throws HandError when it can't be done; whatever the target throws when it went wrong
   */
  async do(name: HandCommandName, args: readonly string[]): Promise<string> {
    requireArguments(name, args)
    const states = await this.#target.states()
    const isNode = (arg: string, at: number): boolean =>
      HAND_COMMANDS[name].takes[at] !== 'SECONDS' && arg !== ''
    for (const node of args.filter(isNode))
      if (!states.has(node))
        throw new HandError(`there is no node '${node}', only ${[...states.keys()].join(', ')}`)
    const [first = '', second = ''] = args
    this.#require(name, first, states.get(first))
    await this.#do(name, first, second)
    return await statusText(this.#target)
  }

  #require(name: HandCommandName, node: string, state: string | undefined): void {
    const needed: Partial<Record<HandCommandName, readonly (string | undefined)[]>> = {
      kill: ['running', 'paused'],
      stop: ['running'],
      start: ['down'],
      wipe: ['down'],
      pause: ['running'],
      resume: ['paused'],
    }
    if (needed[name]?.includes(state) === false) throw new HandError(`${node} is ${state}`)
    const kinds: Partial<Record<HandCommandName, FaultKind>> = {
      wipe: 'wipe',
      'cut-oneway': 'oneway',
      slow: 'slow',
      fill: 'full-disk',
      clock: 'clock',
      corrupt: 'corrupt',
      'hung-disk': 'hung-disk',
      'slow-disk': 'slow-disk',
      'heal-disk': 'slow-disk',
      'cut-brokers': 'isolated-leader',
    }
    const kind = kinds[name]
    const reason = kind === undefined ? undefined : this.#target.missing.get(kind)
    if (reason !== undefined) throw new HandError(`${name} can't be done here: ${reason}`)
  }

  async #do(name: HandCommandName, node: string, second: string): Promise<void> {
    const target = this.#target
    switch (name) {
      case 'status':
        return
      case 'kill':
      case 'stop':
      case 'pause':
      case 'wipe':
        this.#events.began(name, node)
        return target[name](node)
      case 'start':
        await target.start(node)
        for (const kind of ['kill', 'stop', 'wipe'] as const) this.#events.ended(kind, node)
        return
      case 'resume':
        await target.resume(node)
        return this.#events.ended('pause', node)
      case 'fill':
        this.#events.began('full-disk', node)
        return target.fillDisk(node)
      case 'free':
        await target.freeDisk(node)
        return this.#events.ended('full-disk', node)
      case 'corrupt':
        if (!(await target.corruptSegment(node))) throw new HandError(`${node} has no records to corrupt`)
        this.#events.began(name, node)
        return this.#events.ended(name, node)
      case 'hung-disk':
      case 'slow-disk':
        this.#events.began(name, node)
        return target.delaySyncs(node, name === 'hung-disk' ? Infinity : SLOW_SYNC_MS)
      case 'heal-disk':
        await target.delaySyncs(node, 0)
        for (const kind of ['hung-disk', 'slow-disk'] as const) this.#events.ended(kind, node)
        return
      case 'clock':
        return this.#setClock(node, second)
      case 'restart-all':
        this.#events.began('restart-all', null)
        await restartAll(target)
        return this.#events.ended('restart-all', null)
      case 'cut':
      case 'cut-oneway':
      case 'cut-brokers':
      case 'isolate':
      case 'slow':
        return this.#spoilLinks(name, node, second)
      case 'heal':
        await target.heal()
        for (const [kind, about] of this.#onLinks.values()) this.#events.ended(kind, about)
        this.#onLinks.clear()
    }
  }

  async #setClock(node: string, seconds: string): Promise<void> {
    const skewMs = Number(seconds) * 1000
    if (!Number.isSafeInteger(skewMs)) throw new HandError(`'${seconds}' is no number of seconds`)
    if (skewMs !== 0) this.#events.began('clock', node)
    await this.#target.setClock(node, skewMs)
    if (skewMs === 0) this.#events.ended('clock', node)
  }

  async #spoilLinks(
    name: 'cut' | 'cut-oneway' | 'cut-brokers' | 'isolate' | 'slow',
    from: string,
    to: string,
  ): Promise<void> {
    const target = this.#target
    const kind = name === 'slow' ? 'slow' : name === 'cut-oneway' ? 'oneway' : 'partition'
    const about = to === '' ? from : `${from} → ${to}`
    this.#events.began(kind, about)
    this.#onLinks.set(`${kind} ${about}`, [kind, about])
    if (name === 'slow') return target.slow(from)
    if (name === 'cut-brokers') return isolateFromBrokers(target, from)
    if (name === 'isolate') return target.isolate(from, false)
    await target.cut(from, to)
    if (name === 'cut') await target.cut(to, from)
  }
}

async function statusText(target: TrackedTarget): Promise<string> {
  return [...(await target.states())]
    .flatMap(([name, state]) => [
      `${name} ${state}`,
      ...target.faultsOf(name).map(({ kind, detail }) => `  ${kind}: ${detail}`),
    ])
    .join('\n')
}
