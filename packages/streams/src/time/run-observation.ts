/** Shows a run to the testkit, which advances its event time. Nobody subscribes in production. */
import { channel } from 'node:diagnostics_channel'
import { RUN_CHANNEL } from '@millrace/base'
import type { ObservedInput, ObservedRun } from '@millrace/base'
import type { OutcomeSinkHost } from '@millrace/handlers'
import { parseCommitMetadata, topicHash } from '@millrace/protocol'
import type { TimedInput } from './timed-input.ts'

export function publishRun(
  { cluster, group }: Pick<OutcomeSinkHost, 'cluster' | 'group'>,
  sourceTopics: readonly string[],
  current: ReadonlySet<TimedInput>,
  closing: AbortSignal,
): void {
  const observe: ObservedRun['observe'] = () => {
    if (closing.aborted) return null
    const inputs = [...current]
    const others = inputs.flatMap(({ options: { stage } }) => [
      ...(stage.inputTopics ?? []),
      ...stage.siblingTopics,
    ])
    const { clusterId } = cluster.metadata
    return { clusterId, topics: [...sourceTopics, ...others], inputs: inputs.map(observeInput) }
  }
  channel(RUN_CHANNEL).publish({ group, observe } satisfies ObservedRun)
}

function observeInput(input: TimedInput): ObservedInput {
  const { feed, stage, fedBy, lagMs } = input.options
  const { newestMs, producers } = input.clock
  return {
    topic: feed.topic,
    partition: feed.partition,
    stage: String(stage.inputTopics),
    lagMs,
    fedByStage: fedBy && String(fedBy.topics),
    newestMs: Math.max(newestMs, producers.trustedMs, producers.suspectMs),
    writes: (topic) => stage.outputs.includes(topicHash(topic)),
    outputMsOf: (metadata) => parseCommitMetadata(metadata).watermark?.outputMs ?? -Infinity,
    expectUpTo: (timeMs) => void (input.expectedMs = Math.max(input.expectedMs, timeMs)),
    advanceTo: (timeMs) => input.advanceTo(timeMs),
  }
}
