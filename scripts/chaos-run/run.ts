/** One run: clients, faults, the last reads, and the history of all of it. */
import { createWriteStream } from 'node:fs'
import { finished } from 'node:stream/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { HistoryRecorder } from '@millrace/checker'
import { WAIT_MS } from '../../test/rig/time-limits.ts'
import { ClusterEye } from './cluster-eye.ts'
import { ControlSocket } from './control-socket.ts'
import type { FaultKind, PlannedFault } from './fault.ts'
import { Hand } from './hand.ts'
import { answerByHand } from './hand-answer.ts'
import { Nemesis, type NemesisEvents } from './nemesis.ts'
import { rest } from './rest.ts'
import { minutesForAllKinds, schedule } from './schedule.ts'
import type { TrackedTarget } from './tracked-target.ts'
import type { View } from './view.ts'
import { Workload } from './workload.ts'

export interface RunOptions {
  readonly target: TrackedTarget
  readonly seed: number
  readonly durationMs: number
  /** Those that the target does not support are left out. */
  readonly faults: readonly FaultKind[]
  readonly replicationFactor: number
  readonly topics: number
  readonly partitions: number
  readonly idempotent: boolean
  readonly kcat: string | null
  readonly withTransactions: boolean
  readonly historyFile: string
  readonly view: View
  /** Ends the run early; what was acknowledged until then is judged. */
  readonly signal: AbortSignal
}

export interface RunSummary {
  /** What the history does not show: nodes that exited unexpectedly, and transactions that did not end. */
  readonly problems: readonly string[]
}

const STATUS_MS = 500
const SILENCE_MS = 1000

/** Resolves when the history is complete. */
export async function runChaos(options: RunOptions): Promise<RunSummary> {
  return await withHistory(options, (recorder) => new Run(options, recorder).run())
}

/** Resolves when `run` has ended, and the file is complete. */
export async function withHistory<T>(
  options: Pick<RunOptions, 'historyFile' | 'idempotent'>,
  run: (recorder: HistoryRecorder) => Promise<T>,
): Promise<T> {
  const file = createWriteStream(options.historyFile)
  const recorder = new HistoryRecorder(
    () => Math.round(performance.now()),
    (text) => file.write(text),
  )
  recorder.record({
    proc: 'harness',
    f: 'mode',
    type: 'ok',
    mops: [['m', { idempotent: options.idempotent }]],
  })
  try {
    return await run(recorder)
  } finally {
    file.end()
    await finished(file)
  }
}

class Run {
  readonly #options: RunOptions
  readonly #workload: Workload
  readonly #recorder: HistoryRecorder
  readonly #topics: readonly string[]
  readonly #crashes = new Set<string>()
  #startMs = 0
  #isWriting = true

  constructor(options: RunOptions, recorder: HistoryRecorder) {
    this.#options = options
    this.#recorder = recorder
    this.#topics = Array.from({ length: options.topics }, (_, index) => `chaos-${index}`)
    const { partitions, replicationFactor, idempotent, kcat, target } = options
    this.#workload = new Workload({
      bootstrap: target.bootstrap,
      topics: this.#topics,
      partitions,
      replicationFactor,
      idempotent,
      kcat,
      transactionSeed: options.withTransactions ? options.seed : null,
      recorder,
    })
  }

  async run(): Promise<RunSummary> {
    const { target, durationMs, signal } = this.#options
    await this.#workload.createTopics()
    await using parts = new AsyncDisposableStack()
    const eye = parts.use(
      new ClusterEye({ bootstrap: target.bootstrap, topics: this.#topics, nodes: target.nodes }),
    )
    const nemesis = new Nemesis({ target, recorder: this.#recorder, eye, events: this.#events() })
    parts.use(await this.#takeCommands(nemesis))
    this.#startMs = performance.now()
    const planned = this.#plan(nemesis)
    const writing = this.#workload.run()
    const showing = this.#keepShowing()
    try {
      await nemesis.run(planned, durationMs, signal)
      await rest(this.#startMs + durationMs - performance.now(), signal)
    } finally {
      this.#workload.stop()
      await writing
      this.#isWriting = false
      await showing
    }
    await this.#recover(eye)
    const { transactions } = this.#workload
    const unsettled = (await transactions?.settle()) ?? []
    if (transactions !== null) this.#say(transactions.summary)
    this.#say('reading everything with fresh clients')
    await this.#workload.readAll()
    return { problems: [...this.#crashes, ...unsettled] }
  }

  #plan(nemesis: Nemesis): PlannedFault[] {
    const { target, seed, durationMs, faults: wanted } = this.#options
    const options = { seed, faults: wanted.filter((kind) => !target.missing.has(kind)), nodes: target.nodes }
    const planned = schedule({ ...options, durationMs })
    this.#say(`faults planned by seed ${seed}: ${planned.length}`)
    for (const kind of wanted.filter((each) => planned.every((fault) => fault.kind !== each)))
      nemesis.leaveOut(
        kind,
        target.missing.get(kind) ??
          `the run is too short; this seed needs --minutes ${minutesForAllKinds(options)}`,
      )
    return planned
  }

  /** What is broken by hand still is. */
  async #recover(eye: ClusterEye): Promise<void> {
    const { target } = this.#options
    this.#say('writers have stopped; waiting for all replicas to be in sync')
    await target.heal()
    for (const [name, state] of await target.states()) {
      if (!target.missing.has('hung-disk')) await target.delaySyncs(name, 0)
      if (state === 'paused') await target.resume(name)
      if (state === 'down') await target.start(name)
    }
    const isInSync = await eye.allInSync(WAIT_MS, new AbortController().signal)
    if (!isInSync) this.#say(`not all replicas are in sync ${WAIT_MS / 1000} s after the last fault`)
    for (const crash of await target.crashes()) this.#crashes.add(crash)
  }

  async #takeCommands(nemesis: Nemesis): Promise<ControlSocket | null> {
    const hand = new Hand(this.#options.target, {
      began: (kind, node) => nemesis.began(kind, node),
      ended: (kind, node) => nemesis.ended(kind, node),
    })
    const control = await ControlSocket.open((words) => {
      this.#say(`☞ ${words.join(' ')}`)
      return answerByHand(hand, words)
    })
    this.#say(
      control === null ? 'another run takes the commands' : 'takes commands, such as: scripts/chaos status',
    )
    return control
  }

  #events(): NemesisEvents {
    return {
      onFault: (fault, node) => {
        this.#say(`✗ ${nameOf(fault, node)}${fault.skewMs === 0 ? '' : ` by ${fault.skewMs / 1000} s`}`)
      },
      onHealed: (fault, node) => this.#say(`✓ ${nameOf(fault, node)} is over`),
      onSkipped: (what, reason) => this.#say(`– ${what} left out: ${reason}`),
      onCrash: (crash) => {
        this.#crashes.add(crash)
        this.#say(`! ${crash}`)
      },
    }
  }

  async #keepShowing(): Promise<void> {
    while (this.#isWriting) {
      await this.#showStatus()
      await delay(STATUS_MS)
    }
  }

  async #showStatus(): Promise<void> {
    const { durationMs, view, target } = this.#options
    const { acknowledged, uncertain, silentMs } = this.#workload.progress
    const silence = silentMs > SILENCE_MS ? `, none for ${(silentMs / 1000).toFixed(1)} s` : ''
    const total = (durationMs / 1000).toFixed(0)
    const progress = `${this.#elapsed()} of ${total} s  ${acknowledged} acknowledged, ${uncertain} uncertain${silence}`
    if (!view.isLive) return view.status([progress])
    const states = await target.states()
    const broken = target.nodes.flatMap((node) => target.faultsOf(node).map(({ kind }) => `${kind} ${node}`))
    view.status([
      progress,
      [...states].map(([name, state]) => `${MARKS[state]} ${name}`).join('  '),
      broken.length === 0 ? 'nothing is broken' : `broken: ${[...new Set(broken)].join(', ')}`,
    ])
  }

  #say(what: string): void {
    const time = this.#startMs === 0 ? ''.padStart(8) : this.#elapsed()
    this.#options.view.say(`${time}  ${what}`)
  }

  #elapsed(): string {
    return `${((performance.now() - this.#startMs) / 1000).toFixed(1).padStart(6)} s`
  }
}

const MARKS = { running: '●', paused: '◌', down: '✗' } as const

function nameOf({ kind }: PlannedFault, node: string | null): string {
  return node === null ? kind : `${kind} ${node}`
}
