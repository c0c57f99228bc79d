/** Seeds of applications that misbehave, one after the other in this process. */
import { shardsArgument } from '../../test/sim/cluster/shard-plan.ts'
import { drawCorruptionPlan, runCorruptionSeed } from '../../test/sim/corruption/corruption-run.ts'
import { pipelineMutants } from '../../test/sim/mutants/pipeline-mutants.ts'
import { drawPipelinePlan } from '../../test/sim/pipelines/pipeline-plan.ts'
import { runPipelineSeed } from '../../test/sim/pipelines/pipeline-run.ts'
import { drawRestoresPlan } from '../../test/sim/restores/restores-plan.ts'
import { runRestoresSeed } from '../../test/sim/restores/restores-run.ts'
import { drawHandlerPlan } from '../../test/sim/rude/handlers/handler-plan.ts'
import { drawKafkajsPlan, drawRudePlan } from '../../test/sim/rude/plan.ts'
import { runHandlerSeed, runKafkajsSeed, runRudeSeed } from '../../test/sim/rude/simulated-stage.ts'
import { drawStatePlan } from '../../test/sim/state/state-plan.ts'
import { runStateSeed } from '../../test/sim/state/state-run.ts'

const monoMs = performance.now.bind(performance)

/** `rude` applications use loops, `handlers` use `run` and `runBatches`, `kafkajs` that library's API, `state` stores and windows, and `pipelines` chains of runs. `corruption` damages segments, and `restores` has clusters that share a bucket. */
export const CASTS = {
  rude: { draw: drawRudePlan, run: runRudeSeed },
  handlers: { draw: drawHandlerPlan, run: runHandlerSeed },
  kafkajs: { draw: drawKafkajsPlan, run: runKafkajsSeed },
  state: { draw: drawStatePlan, run: runStateSeed },
  pipelines: { draw: drawPipelinePlan, run: runPipelineSeed },
  corruption: { draw: drawCorruptionPlan, run: runCorruptionSeed },
  restores: { draw: drawRestoresPlan, run: runRestoresSeed },
}
export type Cast = keyof typeof CASTS

interface RudeRange {
  readonly from: number
  /** The last seed. */
  readonly to?: number
  readonly seconds?: number
}

/** For the check: seeds that have found a fault or find the consumer's planted bugs, and some with the consumer protocol. */
export const KNOWN_RUDE_SEEDS: readonly number[] = [
  1, 3, 8, 10, 19, 24, 67, 421, 3_000_000_001, 3_000_000_002,
]

/** The same for `run` and `runBatches`. In 139, 333 and 449, messages kill the process. 11 and 30 have a canary, 17 and 30 a brake. */
export const KNOWN_HANDLER_SEEDS: readonly number[] = [
  1, 4, 5, 11, 17, 30, 139, 333, 449, 1917141201, 3_000_000_003,
]

/** The same for kafkajs programs. 5 grows the topic, 16 creates it again, and 21 has an outage and a crash. */
export const KNOWN_KAFKAJS_SEEDS: readonly number[] = [1, 5, 16, 21, 23, 3_000_000_001]

/** The same for applications with state. 4, 15 and 50 have timers, 20 has windows with `by`, and 35 a join and a reset. */
export const KNOWN_STATE_SEEDS: readonly number[] = [4, 15, 20, 35, 50]

/** For the long check: two backfills, a slow worker clock, and the seeds that find the planted bugs, which must pass without them. */
export const PIPELINE_SEEDS: ReadonlySet<number> = new Set([
  8,
  140,
  196633309,
  ...pipelineMutants.map(({ foundBy }) => Number(foundBy.split(' ').at(-1))),
])

export function* seedsOf(
  cast: Cast,
  { from, to = Infinity, seconds = Infinity }: RudeRange,
): Generator<number> {
  const endMs = monoMs() + seconds * 1000
  if (from === to) console.log(JSON.stringify(CASTS[cast].draw(from)))
  for (let seed = from; seed <= to && monoMs() < endMs; seed++) yield seed
}

/** Prints a line for each broken promise, and a summary. @returns whether nothing broke */
export async function huntRude(cast: Cast, seeds: Iterable<number>): Promise<boolean> {
  const counts = new Map<string, number>()
  let [count, failed, handled] = [0, 0, 0]
  let from: number | undefined
  for (const seed of seeds) {
    from ??= seed
    count += 1
    let violations: ReadonlyMap<string, string>
    try {
      const judge = await CASTS[cast].run(seed)
      violations = judge.violations
      handled += judge.handledCount
    } catch (error) {
      violations = new Map([['run', String(error)]])
    }
    if (violations.size > 0) failed += 1
    for (const [promise, text] of violations) {
      counts.set(promise, (counts.get(promise) ?? 0) + 1)
      console.log(`${shardsArgument()}--${cast} --seed ${seed}: [${promise}] ${text}`)
    }
  }
  const kinds = [...counts]
    .map(([promise, count]) => ` ${promise}: ${count}`)
    .toSorted()
    .join()
  console.log(`${cast}: ${count} seeds from ${from}, ${handled} messages, ${failed} with violations${kinds}`)
  return failed === 0
}
