/** Lends a consumer's connections to `@millrace/feed`. */
import { listOffsets } from '@millrace/client'
import { createReadPlan, newCursor, WaitTimeout } from '@millrace/reader'
import type { ConsumedTopic, FeedHost, ReaderPlan } from '@millrace/reader'
import type { ConsumerCore } from './consumer-core.ts'

const STRICT = { offsetReset: 'error', isolationLevel: 'read_committed', minBytes: 1 } as const
/** These readers are short-lived, so they share a connection where they can, and fetch little ahead. */
const RANGE_OPTIONS = { ...STRICT, isBackground: true, prefetchBytes: 2 * 1024 * 1024 } as const

export function createFeedHost(core: ConsumerCore): FeedHost {
  const { cluster } = core
  return {
    env: cluster.env,
    warnings: cluster.warnings,
    closing: core.closing.signal,
    async lookUp(topic, timeoutMs, signal) {
      const scope = cluster.scope({ timeoutMs, signal })
      await cluster.retrying(`look up topic ${topic}`, scope, () => cluster.refresh([topic]))
      const { topicId, partitions } = await cluster.topic(topic, scope)
      const list = async (at: 'earliest' | 'latest'): Promise<number[]> => {
        const queries = partitions.map((_, partition) => ({ topic, partition, at }))
        return (await listOffsets(cluster, queries, scope)).map(({ offset }) => offset)
      }
      return { topicId, startOffsets: await list('earliest'), endOffsets: await list('latest') }
    },
    topicIdOf: (topic) => cluster.metadata.topic(topic)?.topicId,
    follow: (topic, offsets) => core.openReader(planOf(topic, offsets), STRICT),
    readRanges(topic, offsets, endOffsets) {
      const cursors = endOffsets.flatMap((endOffset, partition) => {
        const range = { from: { offset: offsets[partition] ?? 0 }, until: { offset: endOffset } }
        return range.from.offset < endOffset ? newCursor(topic.name, partition, range) : []
      })
      return core.openReader({ ...planOf(topic, []), cursors, wholeTopics: null }, RANGE_OPTIONS)
    },
  }
}

function planOf<Key, Value>(
  topic: ConsumedTopic<Key, Value>,
  offsets: readonly number[],
): ReaderPlan<Key, Value> {
  const options = { from: new Map(offsets.entries()), missingTopic: 'error', tracing: false } as const
  return createReadPlan(topic, options, new WaitTimeout(Infinity))
}
