/** Draws a seed of `--pipelines`: a tree of runs, the kind of their input, and the faults. */
import { seededRng } from '@millrace/base'
import { pick } from '../rude/plan.ts'
import type { StateFault } from '../state/state-plan.ts'
import { type Flow, inputsOf, type Step, stepsOf } from './flow.ts'
import { LONG_WITHIN_MS, Topology } from './topology.ts'

export interface RunPlan {
  readonly group: string
  /** `retrying` is a stateless transform with a retry topic, and `stateful` a transform with a store. */
  readonly method: 'pipeline' | 'stateless' | 'retrying' | 'stateful' | 'aggregate' | 'join'
  readonly flow: Step
  readonly output: string
  /** The further ends of a pipeline. */
  readonly ends: readonly Step[]
  readonly members: number
}

/**
 * What is wrong with some of the input. `future` is a clock beyond `futureMaxMs`. With `delay`, the last records arrive in order,
 * but after the idle timeout. With `added-partitions`, a source grows, and the runs may find the new partitions late.
 */
type Flaw = 'none' | 'fast-clock' | 'future' | 'slow-clock' | 'delay' | 'added-partitions'

export interface PipelinePlan {
  readonly seed: number
  readonly partitions: number
  readonly keyCount: number
  /** `mixed` keys are strings in several serdes, and `record` keys are objects in JSON and Avro. */
  readonly keys: 'string' | 'mixed' | 'record'
  /** Whether pipelines have a `keyBy` wherever keys meet whose bytes may differ. If not, a run may ask for one. */
  readonly alignsKeys: boolean
  readonly timeFrom: 'timestamp' | 'value'
  /** `history` is written before the runs start, and `backfill` when they have become idle. */
  readonly arrival: 'live' | 'history' | 'backfill'
  readonly flaw: Flaw
  /** How far the clock of one run's first member is ahead. */
  readonly workerClock: { readonly run: number; readonly aheadMs: number } | null
  /** How workers store records. With `both`, each new member writes the other format. */
  readonly format: 'packed' | 'unpacked' | 'both'
  readonly hasReplay: boolean
  /** Whether some windows close only hours after the input. */
  readonly hasLongWindows: boolean
  /** The rolling deploys of the run that has a step with a `change`. Each second one is a rollback. */
  readonly deploys: readonly {
    readonly run: number
    readonly pauseBeforeMs: number
    readonly intervalMs: number
  }[]
  readonly grownSource: string | null
  /** The topics that producers write. */
  readonly sources: readonly string[]
  /** The sources that have only a few records. */
  readonly sparseSources: readonly string[]
  readonly tables: readonly string[]
  /** Writers come before their readers. */
  readonly runs: readonly RunPlan[]
  readonly faults: readonly (StateFault & { readonly run: number })[]
}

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
    'none',
    'none',
    'fast-clock',
    'fast-clock',
    'future',
    'slow-clock',
    'delay',
    'added-partitions',
  ])
  const keys = pick(rng, ['string', 'string', 'string', 'mixed', 'record'] as const)
  const wantsChange = flaw === 'none' && rng.below(3) === 0
  const topology = new Topology(rng.fork('topology'), { flaw, keys, wantsChange })
  topology.addRun('results', pick(rng, [0, 1, 1, 2]))
  const { runs, sources, sparseSources, tables } = topology
  const steps = runs.flatMap(({ flow, ends }) => stepsOf(flow, ...ends))
  const changedRun = runs.findIndex(({ flow }) => stepsOf(flow).some((step) => 'change' in step))
  const deploys = Array.from({ length: wantsChange ? 1 + rng.below(3) : 0 }, () => ({
    run: changedRun,
    pauseBeforeMs: rng.below(15_000),
    intervalMs: pick(rng, [0, 2000, 8000]),
  }))
  const growable = sources.filter((source) => hasNoState(source, steps))
  const isLive = wantsChange || flaw === 'delay' || flaw === 'added-partitions'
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
    keys,
    alignsKeys: rng.below(4) > 0,
    timeFrom: pick(rng, ['timestamp', 'value'] as const),
    arrival: isLive ? 'live' : pick(rng, ['live', 'live', 'live', 'history', 'backfill'] as const),
    flaw,
    workerClock: flaw === 'none' && rng.below(2) === 0 ? workerClock : null,
    hasReplay: rng.below(2) === 0,
    format: pick(seededRng(seed).fork('format'), ['packed', 'packed', 'unpacked', 'both'] as const),
    hasLongWindows: steps.some(isLong),
    deploys,
    grownSource: flaw === 'added-partitions' && growable.length > 0 ? pick(rng, growable) : null,
    sources,
    sparseSources,
    tables,
    runs,
    // An outage of the brokers delays the producers too, so it must end before the idle timeout.
    faults: faults.map((fault) => (fault.kind === 'outage' ? { ...fault, durationMs: 2000 } : fault)),
  }
  // A fast clock is recognized by record timestamps, and those of imported values are only the time of the import.
  return flaw === 'fast-clock' && plan.arrival !== 'live' ? { ...plan, timeFrom: 'timestamp' } : plan
}

function isLong(step: Step): boolean {
  if (step.kind === 'join') return step.withinMs === LONG_WITHIN_MS
  return step.kind === 'aggregate' && step.window !== null && 'calendar' in step.window
}

/** Whether the flow's records meet neither state nor another topic before their key changes. */
function hasNoState(flow: Flow, steps: readonly Step[]): boolean {
  return steps
    .filter((step) => inputsOf(step).includes(flow))
    .every(
      (step) =>
        step.kind === 'keyBy' ||
        (['filter', 'map', 'flatMap', 'to'].includes(step.kind) && hasNoState(step, steps)),
    )
}
