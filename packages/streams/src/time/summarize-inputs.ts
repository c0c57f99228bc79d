/** Summarizes a run's source topics from this member's clocks and the group's commits. */
import type { PartitionWatermark } from '@millrace/protocol'
import { InputSummary } from '../core/input-summary.ts'
import type { PartitionTimes } from '../core/input-summary.ts'
import type { TimedInput } from './timed-input.ts'

export function summarizeInputs(
  inputs: Iterable<TimedInput>,
  sourceTopics: readonly string[],
  commits: readonly PartitionWatermark[],
  wallMs: number,
): InputSummary {
  const sources = [...inputs].filter(({ options }) => options.fedBy === null)
  const isTable = new Map(sourceTopics.map((topic) => [topic, false]))
  for (const { options } of sources) isTable.set(options.feed.topic, options.isTable)
  const partitions = [
    ...sources.map((input) => ({ topic: input.options.feed.topic, times: timesOf(input) })),
    ...commits.flatMap(({ topic, watermark }) =>
      watermark && isTable.has(topic) ? { topic, times: watermark } : [],
    ),
  ]
  return new InputSummary(
    partitions.map((each) => ({ ...each, isTable: isTable.get(each.topic)! })),
    wallMs,
  )
}

function timesOf({ clock, writers: states }: TimedInput): PartitionTimes {
  const { watermarkMs: inputMs, newestMs, delayMs, producers } = clock
  const writers = clock.writers.map(({ group }) => group).filter((group) => states.isProven(group))
  return { inputMs, producerMs: producers.trustedMs, newestMs, delayMs, writers }
}
