/**
 * The simulated machine of one node or application, and the faults that can be injected into it.
 *
 * Owns: the current process. Must not know: what the process does.
 * Invariant: several faults of the same kind can be active at once, and ending one of them leaves the others active.
 */
import type { Env } from '@millrace/base'
import type { SimNode, World } from '@millrace/sim'
import { SimProcess } from './sim-process.ts'
import { type TimelineEvent, formatSeconds } from './simulation-error.ts'

/** Resolves when the process is ready. The result is a function that stops it cleanly, or null. */
export type ProcessMain = (env: Env) => Promise<(() => Promise<void>) | null>

export type UndoFault = () => void

interface SimMachineOptions {
  readonly world: World
  readonly host: string
  /** The machine's name in error messages and in the timeline. */
  readonly label: string
  readonly program: ProcessMain
  readonly timeline: TimelineEvent[]
}

interface ProcessLifecycle {
  readonly process: SimProcess
  /** Resolves when the process is ready or killed. */
  readonly started: PromiseWithResolvers<void>
  readonly killed: PromiseWithResolvers<void>
  stop: (() => Promise<void>) | null
  pauses: number
}

/** Names the directed links to cut between this machine and another host. */
type LinkSelector = (other: string) => [from: string, to: string][]

export class SimMachine {
  readonly host: string
  readonly label: string
  readonly #options: SimMachineOptions
  readonly #node: SimNode
  readonly #cuts = new Set<LinkSelector>()
  #lifecycle: ProcessLifecycle

  /** Starts the program. */
  constructor(options: SimMachineOptions) {
    this.host = options.host
    this.label = options.label
    this.#options = options
    this.#node = options.world.addNode(options.host)
    // A new machine's wall clock starts at the world's start time, so move it to the present.
    this.#node.clock.jumpWall(options.world.nowMs)
    this.#lifecycle = this.#boot()
  }

  /** The latest process, alive or not. */
  get process(): SimProcess {
    return this.#lifecycle.process
  }

  /** Resolves when the latest process is ready or killed. */
  get started(): Promise<void> {
    return this.#lifecycle.started.promise
  }

  /** Applies this machine's active network faults to a newly added host. */
  onNewHost(host: string): void {
    for (const cut of this.#cuts) for (const link of cut(host)) this.#options.world.network.cut(...link)
  }

  kill(what = 'is killed'): UndoFault {
    const lifecycle = this.#lifecycle
    if (lifecycle.process.isAlive) this.#addTimelineEvent(what)
    this.#node.kill()
    lifecycle.started.resolve()
    lifecycle.killed.resolve()
    return () => {
      if (this.#lifecycle !== lifecycle) return
      this.#addTimelineEvent('starts again')
      this.#lifecycle = this.#boot()
    }
  }

  /** @throws Error when the process is killed before it is ready */
  async restart(): Promise<void> {
    const { process, stop, killed } = this.#lifecycle
    if (process.isAlive && stop !== null) {
      await Promise.race([process.sleep(0).then(stop), killed.promise])
      // Let the process finish its last event before it is killed.
      await Promise.race([process.sleep(0), killed.promise])
    }
    const startAgain = this.kill(stop === null ? 'is killed' : 'has stopped')
    startAgain()
    const next = this.process
    await this.started
    if (!next.isAlive) throw new Error(`${this.label} was killed`)
  }

  cutOff(): UndoFault {
    this.#addTimelineEvent('is cut off')
    const heal = this.#cutLinks((other) => [
      [other, this.host],
      [this.host, other],
    ])
    return () => {
      this.#addTimelineEvent('is connected again')
      heal()
    }
  }

  loseMessages(): UndoFault {
    this.#addTimelineEvent('loses the messages sent to it')
    const heal = this.#cutLinks((other) => [[other, this.host]])
    return () => {
      this.#addTimelineEvent('gets messages again')
      // Reset the connections. Otherwise TCP would retransmit the lost bytes, and nothing would be lost.
      for (const other of this.#otherHosts()) this.#options.world.network.reset(this.host, other)
      heal()
    }
  }

  pause(): UndoFault {
    const lifecycle = this.#lifecycle
    this.#addTimelineEvent('is paused')
    lifecycle.pauses += 1
    this.#node.pause()
    return () => {
      lifecycle.pauses -= 1
      if (lifecycle.pauses > 0 || !lifecycle.process.isAlive) return
      this.#addTimelineEvent('goes on')
      this.#node.resume()
    }
  }

  jumpClock(deltaMs: number): UndoFault {
    this.#addTimelineEvent(
      `has its clock set ${deltaMs < 0 ? 'back' : 'forward'} by ${formatSeconds(Math.abs(deltaMs))}`,
    )
    this.#node.clock.jumpWall(deltaMs)
    return () => void this.jumpClock(-deltaMs)
  }

  /** Unlike `jumpClock`, this does not count as a fault and is not recorded in the timeline. */
  advanceWallClock(ms: number): void {
    this.#node.clock.fastForward(ms)
  }

  #boot(): ProcessLifecycle {
    const process = new SimProcess(this.#node, async (env) => {
      lifecycle.stop = await this.#options.program(env)
      lifecycle.started.resolve()
    })
    const lifecycle: ProcessLifecycle = {
      process,
      started: Promise.withResolvers(),
      killed: Promise.withResolvers(),
      stop: null,
      pauses: 0,
    }
    return lifecycle
  }

  #cutLinks(cut: LinkSelector): UndoFault {
    const { network } = this.#options.world
    this.#cuts.add(cut)
    for (const link of this.#otherHosts().flatMap(cut)) network.cut(...link)
    return () => {
      this.#cuts.delete(cut)
      for (const link of this.#otherHosts().flatMap(cut)) network.heal(...link)
    }
  }

  #otherHosts(): string[] {
    return this.#options.world.nodes.map(({ name }) => name).filter((name) => name !== this.host)
  }

  #addTimelineEvent(what: string): void {
    const { timeline, world } = this.#options
    timeline.push({ atMs: world.nowMs, text: `${this.label} ${what}` })
  }
}
