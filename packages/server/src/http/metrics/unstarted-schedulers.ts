/** Describes the schedule topics whose scheduler has no group, because no message was due yet or no worker has run. */
import { setTimeout as delay } from 'node:timers/promises'
import { mapConcurrent, SCHEDULE_PARTITIONS, targetOfScheduleTopic } from '@millrace/base'
import type { Logger } from '@millrace/base'
import type { ShardMetrics, WaitingCalls } from '@millrace/broker'
import { coordinatorPartitionFor } from '@millrace/protocol'
import type { NodeView } from '../../node/node.ts'

export interface UnstartedScheduler {
  /** The name of the schedule topic, and of the group. */
  readonly name: string
  /** Null if they could not be read. */
  readonly calls: WaitingCalls | null
  /** Whether no call needs a scheduler yet. */
  readonly isWaiting: boolean
}

const READS_MAX = 8
/** After this long, the remaining topics are not read. */
const TIMEOUT_MS = 2000

/** The broker that would coordinate a group reports it. */
export async function findUnstartedSchedulers(
  node: NodeView,
  shards: Iterable<ShardMetrics>,
  { logger, nowMs }: { readonly logger: Logger; readonly nowMs: number },
): Promise<UnstartedScheduler[]> {
  const { topics } = node.quorum.image
  const groups = new Set([...shards].flatMap(({ commits }) => commits.groups))
  const coordinators = topics.byName('__consumer_offsets')?.partitions
  const unstarted = [...topics.values()].filter(({ name, partitions }) => {
    if (targetOfScheduleTopic(name) === null || groups.has(name)) return false
    const reporter = coordinators?.[coordinatorPartitionFor(name, coordinators.length)] ?? partitions[0]
    return reporter?.leader === node.nodeId
  })
  if (unstarted.length === 0) return []
  let isLate = false
  const timeout = delay(TIMEOUT_MS, null, { ref: false }).finally(() => (isLate = true))
  return await mapConcurrent(unstarted, READS_MAX, async ({ name, id: topicId, partitions }) => {
    const leaders = partitions.slice(0, SCHEDULE_PARTITIONS).map(({ leader }) => leader)
    const read = (): Promise<WaitingCalls | null> =>
      node.readWaitingCalls({ topicId, leaders }).catch((error: unknown) => {
        // A leader may be down. The calls then count as stalled until a later scrape reads them.
        logger.debug({ topic: name, error }, "can't read the calls of a schedule topic")
        return null
      })
    const calls = isLate ? null : await Promise.race([read(), timeout])
    return { name, calls, isWaiting: calls !== null && calls.untilMs > nowMs }
  })
}
