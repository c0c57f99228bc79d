/**
 * The watermark that a stopped run would have if it ran. The run must have no unread records.
 *
 * Invariant: the watermark is never ahead of what the run itself would commit, so a restart makes no record late that running would not.
 */
import { assert } from '@millrace/base'
import type { CommittedWatermark, PartitionWatermark } from '@millrace/protocol'
import { IDLE_MS_DEFAULT } from './producer-clock.ts'
import { RECOVERY_MS } from './writer-state.ts'
import type { WritesFinding } from './writer-state.ts'

export interface WriterOutput extends Pick<WritesFinding, 'finishedMs' | 'mayOweResults'> {
  readonly watermarkMs: number
}

export interface Stop {
  readonly group: string
  readonly commits: readonly PartitionWatermark[]
  /** The wall clock before the run's inputs were last found without unread records. */
  readonly wallMs: number
  /** For how long that has been so. */
  readonly drainedMs: number
  /** The runs that write this run's inputs. */
  readonly upstream: readonly (WriterOutput & { readonly topic: string })[]
  /** Whether the run has open windows, timers or buffered records, or has a writer of which nothing is known. */
  readonly mayOweResults: boolean
}

export function presumeOutput({
  group,
  commits,
  wallMs,
  drainedMs,
  upstream,
  mayOweResults,
}: Stop): WriterOutput {
  const all = commits.flatMap(({ topic, watermark }) => (watermark ? { topic, ...watermark } : []))
  // A repartition or retry topic only passes on the time of the run's sources. It stands in for them if they are deleted or hidden.
  const external = all.filter(({ writers }) => !writers.includes(group))
  const sources = Map.groupBy(external.length > 0 ? external : all, ({ topic }) => topic)
  assert(sources.size > 0, 'a writer has no watermark in its commits')
  let inputMs = Infinity
  let isFinished = upstream.every(({ finishedMs }) => finishedMs < Infinity)
  for (const [topic, partitions] of sources) {
    const newest = partitions.reduce((one, other) => (other.newestMs > one.newestMs ? other : one))
    const { delayMs, idleMs = IDLE_MS_DEFAULT } = newest
    inputMs = Math.min(inputMs, drainedMs < idleMs ? -Infinity : wallMs - idleMs - delayMs)
    for (const writer of upstream)
      if (writer.topic === topic) inputMs = Math.min(inputMs, writer.watermarkMs - delayMs)
    isFinished &&= drainedMs >= (mayOweResults ? RECOVERY_MS : Math.min(idleMs, IDLE_MS_DEFAULT))
  }
  const highestMs = all.reduce(
    (highest, each) => Math.max(highest, each.inputMs, each.newestMs, each.producerMs),
    -Infinity,
  )
  return {
    watermarkMs: mayOweResults ? -Infinity : Math.floor(inputMs - lagOf(all)),
    finishedMs: isFinished ? highestMs : Infinity,
    mayOweResults: mayOweResults || upstream.some((writer) => writer.mayOweResults),
  }
}

/** The sum of the stages' grace periods. In each stage, the output of the slowest input is behind by just that. */
function lagOf(all: readonly CommittedWatermark[]): number {
  const known = all.filter(({ inputMs, outputMs }) => inputMs > -Infinity && outputMs > -Infinity)
  let lagMs = 0
  for (const stage of Map.groupBy(known, ({ inputs }) => inputs.join()).values())
    lagMs += stage.reduce((least, { inputMs, outputMs }) => Math.min(least, inputMs - outputMs), Infinity)
  return Math.max(0, lagMs)
}
