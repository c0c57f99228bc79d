/** Draws a seed of `--pipelines`: a tree of runs, the kind of their input, and the faults. */
import { type Rng, seededRng } from '@millrace/base'
import { pick } from '../rude/plan.ts'
import type { StateFault } from '../state/state-plan.ts'

export type Window =
  | { readonly sizeMs: number; readonly advanceMs?: number }
  | { readonly gapMs: number }
  | { readonly calendar: 'day'; readonly timeZone: string }

type Operation =
  | { readonly kind: 'filter' | 'map' | 'flatMap' | 'keyBy' | 'deduplicate' | 'process' }
  | { readonly kind: 'aggregate'; readonly window: Window }
  | { readonly kind: 'merge'; readonly other: Flow }
  | { readonly kind: 'join'; readonly other: Flow; readonly withinMs: number; readonly isLeft: boolean }
  | { readonly kind: 'joinTable'; readonly table: string; readonly isLeft: boolean }

export type Step = Operation & { readonly name: string; readonly input: Flow }

/** A topic's name, or a step with all that comes before it in the same run. */
export type Flow = string | Step

export interface RunPlan {
  readonly group: string
  /** `retrying` is a stateless transform with a retry topic, and `stateful` a transform with a store. */
  readonly method: 'pipeline' | 'stateless' | 'retrying' | 'stateful' | 'aggregate' | 'join'
  readonly flow: Step
  readonly output: string
  readonly members: number
}

/**
 * What is wrong with some of the input. `future` is a clock beyond `futureMaxMs`. With `delay`, the last records arrive in order,
 * but after the idle timeout.
 */
type Flaw = 'none' | 'fast-clock' | 'future' | 'slow-clock' | 'delay'

export interface PipelinePlan {
  readonly seed: number
  readonly partitions: number
  readonly keyCount: number
  readonly timeFrom: 'timestamp' | 'value'
  /** `history` is written before the runs start, and `backfill` when they have become idle. */
  readonly arrival: 'live' | 'history' | 'backfill'
  readonly flaw: Flaw
  /** How far the clock of one run's first member is ahead. */
  readonly workerClock: { readonly run: number; readonly aheadMs: number } | null
  readonly hasReplay: boolean
  readonly hasCalendar: boolean
  /** The topics that producers write. */
  readonly sources: readonly string[]
  readonly tables: readonly string[]
  /** Writers come before their readers. */
  readonly runs: readonly RunPlan[]
  readonly faults: readonly (StateFault & { readonly run: number })[]
}

const SOURCES_MAX = 3
const STATELESS = ['filter', 'map', 'flatMap', 'keyBy', 'keyBy'] as const
const FAULTS = [
  'backlog',
  'backlog',
  'restart',
  'restart',
  'kill',
  'pause',
  'cut-off',
  'kill-at-commit',
  'hold-commit',
  'outage',
] as const

export function drawPipelinePlan(seed: number): PipelinePlan {
  const rng = seededRng(seed).fork('pipelines')
  const flaw = pick<Flaw>(rng, [
    'none',
    'none',
    'none',
    'none',
    'fast-clock',
    'fast-clock',
    'future',
    'slow-clock',
    'delay',
  ])
  const topology = new Topology(rng.fork('topology'), flaw)
  topology.addRun('results', pick(rng, [0, 1, 1, 2]))
  const { runs, sources, tables, hasCalendar } = topology
  const workerClock = {
    run: rng.below(runs.length),
    aheadMs: pick(rng, [-600_000, -30_000, 30_000, 600_000]),
  }
  const faults = Array.from({ length: rng.below(4) }, () => {
    const run = rng.below(runs.length)
    return {
      kind: pick(rng, FAULTS),
      run,
      member: rng.below(runs[run]!.members),
      broker: 0,
      pauseBeforeMs: rng.below(15_000),
      durationMs: pick(rng, [500, 4000, 20_000, 45_000]),
    }
  })
  const plan: PipelinePlan = {
    seed,
    partitions: pick(rng, [1, 2, 3, 4]),
    keyCount: pick(rng, [2, 5, 9]),
    timeFrom: pick(rng, ['timestamp', 'value'] as const),
    arrival: flaw === 'delay' ? 'live' : pick(rng, ['live', 'live', 'live', 'history', 'backfill'] as const),
    flaw,
    workerClock: flaw === 'none' && rng.below(2) === 0 ? workerClock : null,
    hasReplay: rng.below(2) === 0,
    hasCalendar,
    sources,
    tables,
    runs,
    // An outage of the brokers delays the producers too, so it must end before the idle timeout.
    faults: faults.map((fault) => (fault.kind === 'outage' ? { ...fault, durationMs: 2000 } : fault)),
  }
  // A fast clock is recognized by record timestamps, and those of imported values are only the time of the import.
  return flaw === 'fast-clock' && plan.arrival !== 'live' ? { ...plan, timeFrom: 'timestamp' } : plan
}

class Topology {
  readonly runs: RunPlan[] = []
  readonly sources: string[] = []
  readonly tables: string[] = []
  hasCalendar = false
  readonly #rng: Rng
  readonly #flaw: Flaw
  /** Allows only the steps that count a record either fully or not at all, so that the late topic determines the results. */
  readonly #hasLateInput: boolean
  #nameCount = 0
  #branchCount = 1

  constructor(rng: Rng, flaw: Flaw) {
    this.#rng = rng
    this.#hasLateInput = flaw === 'slow-clock' || flaw === 'delay'
    this.#flaw = flaw
  }

  /** @param depth how many runs come before this one */
  addRun(output: string, depth: number): void {
    const methods: RunPlan['method'][] = ['pipeline', 'pipeline', 'pipeline', 'aggregate', 'aggregate']
    if (output !== 'results') methods.push('stateless', 'stateless', 'stateless', 'retrying', 'retrying')
    if (!this.#hasLateInput) methods.push('stateful')
    if (this.#branchCount < SOURCES_MAX) methods.push('join')
    const method = pick(this.#rng, methods)
    const flow = this.#flow(method, this.#topic(depth))
    this.runs.push({
      group: this.#name('run'),
      method,
      flow,
      output,
      members: pick(this.#rng, [1, 1, 2, 2, 3]),
    })
  }

  #topic(depth: number): string {
    const topic = this.#name(depth === 0 ? 'source' : 'topic')
    if (depth === 0) this.sources.push(topic)
    else this.addRun(topic, depth - 1)
    if (depth > 0 && this.#branchCount < SOURCES_MAX && this.#rng.below(5) === 0) {
      this.#branchCount++
      this.addRun(topic, 0)
    }
    return topic
  }

  #flow(method: RunPlan['method'], topic: string): Step {
    const rng = this.#rng
    if (method === 'stateless' || method === 'retrying') return this.#step(pick(rng, STATELESS), topic)
    if (method === 'stateful') return this.#step(this.#isOrdered(topic) ? 'process' : 'deduplicate', topic)
    if (method === 'join') return this.#step('join', topic, false)
    if (method === 'aggregate')
      return this.#step(method, rng.below(2) === 0 ? topic : this.#step('keyBy', topic))
    let flow: Flow = topic
    for (let count = 2 + rng.below(4); count > 0; count--) {
      const kinds: Step['kind'][] = [
        ...STATELESS,
        'deduplicate',
        'aggregate',
        'aggregate',
        'aggregate',
        'joinTable',
      ]
      if (!this.#hasLateInput) kinds.push('process')
      if (this.#branchCount < SOURCES_MAX) kinds.push('merge', 'join')
      flow = this.#step(pick(rng, kinds), flow)
    }
    return flow as Step
  }

  /** A transform fires a key's timers before any later record of that key, so it needs each key's records from one ordered source. */
  #isOrdered(topic: string): boolean {
    const [writer, second] = this.runs.filter(({ output }) => output === topic)
    if (writer === undefined) return this.#flaw === 'none'
    const { method, flow } = writer
    const keepsOrder =
      method === 'stateless' && flow.kind !== 'keyBy' && this.#isOrdered(flow.input as string)
    return second === undefined && (keepsOrder || method === 'aggregate')
  }

  #step(kind: Step['kind'], input: Flow, isPipeline = true): Step {
    const rng = this.#rng
    const name = this.#name(kind)
    if (kind === 'aggregate') return { input, kind, name, window: this.#window() }
    if (kind === 'joinTable') {
      const table = this.#name('table')
      this.tables.push(table)
      return { input, kind, name, table, isLeft: rng.below(2) === 0 }
    }
    if (kind !== 'merge' && kind !== 'join') return { input, kind, name }
    this.#branchCount++
    const topic = this.#topic(pick(rng, [0, 0, 1]))
    const other =
      isPipeline && rng.below(2) === 0 ? this.#step(pick(rng, ['keyBy', 'aggregate'] as const), topic) : topic
    if (kind === 'merge') return { input, kind, name, other }
    return {
      input,
      kind,
      name,
      other,
      withinMs: pick(rng, [300, 1500]),
      isLeft: !this.#hasLateInput && rng.below(2) === 0,
    }
  }

  #window(): Window {
    const windows: Window[] = [
      { sizeMs: 1000 },
      { sizeMs: 3000 },
      { sizeMs: 5000 },
      { calendar: 'day', timeZone: 'Europe/Berlin' },
    ]
    if (!this.#hasLateInput) windows.push({ sizeMs: 4000, advanceMs: 2000 }, { gapMs: 700 }, { gapMs: 2500 })
    const window = pick(this.#rng, windows)
    this.hasCalendar ||= 'calendar' in window
    return window
  }

  #name(prefix: string): string {
    return `${prefix}${this.#nameCount++}`
  }
}
