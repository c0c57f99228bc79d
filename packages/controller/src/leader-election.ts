/**
 * Changes the leaders and ISRs of a broker's partitions when the broker joins, leaves or is about to leave.
 * `partition-change.ts` decides how each partition changes.
 */
import { NO_NODE, type NodeId } from '@millrace/base'
import { isAvailable, type LocatedPartition, type MetadataImage } from '@millrace/metadata'
import type { DecisionContext } from './decision.ts'
import { isrWithout } from './partition-change.ts'
import { PartitionChanges } from './partition-changes.ts'
import { isDirectoryOutdated } from './replica-directories.ts'

type Context = Pick<DecisionContext, 'image' | 'config' | 'logs'>

/**
 * For a broker that is gone or fenced: it leaves each ISR that has another member, and leads nothing.
 */
export function changesForGone(context: Context, brokerId: NodeId): PartitionChanges {
  return changesWithout(context, brokerId, () => false)
}

/**
 * For a new process. It must catch up before it is in sync again (KIP-841, KIP-903), and does not inherit the previous
 * process's leaderships. If acknowledged records may have been lost, it is not eligible either (KIP-966).
 * @param mayLack whether the new process may lack records of the partition that the previous one acknowledged
 */
export function changesForNewProcess(
  context: Context,
  brokerId: NodeId,
  mayLack: (located: LocatedPartition) => boolean,
): PartitionChanges {
  return changesWithout(context, brokerId, mayLack)
}

/**
 * For a broker that is about to be unregistered. This also records the current log directories of its replicas, which
 * are unknown once the registration is gone. Without that record, a replica that has caught up on a new disk would
 * count as empty if the leader failed later.
 */
export function changesForUnregistered(context: Context, brokerId: NodeId): PartitionChanges {
  const changes = changesForGone(context, brokerId)
  for (const topic of context.image.topics.values()) {
    const rules = changes.rules(topic)
    for (const partitionId of topic.partitions.keys()) {
      const located = changes.find(topic, partitionId)!
      if (isDirectoryOutdated(located.partition, brokerId, rules)) {
        changes.change(located, { isRecordedAnyway: true })
      }
    }
  }
  return changes
}

function changesWithout(
  context: Context,
  brokerId: NodeId,
  mayLack: (located: LocatedPartition) => boolean,
): PartitionChanges {
  const changes = new PartitionChanges(context, { brokerId, becomes: 'gone' })
  for (const located of context.image.topics.candidatePartitions(brokerId)) {
    changes.change(located, {
      isr: isrWithout(located.partition.isr, brokerId),
      ...(mayLack(located) && { distrusted: brokerId }),
    })
  }
  return changes
}

/**
 * For a broker in controlled shutdown. It hands over the partitions that another in-sync replica can take, and leaves
 * their ISRs (KIP-841). It keeps leading its other partitions, which stay readable and writable until it is fenced.
 */
export function changesForShutdown(context: Context, brokerId: NodeId): PartitionChanges {
  const { image } = context
  const changes = new PartitionChanges(context, { brokerId, becomes: 'stopping' })
  for (const located of image.topics.candidatePartitions(brokerId)) {
    const { isr } = located.partition
    const hasSuccessor = isr.some((id) => id !== brokerId && isAvailableIn(image, id))
    if (hasSuccessor && isr.includes(brokerId)) changes.change(located, { isr: isrWithout(isr, brokerId) })
  }
  return changes
}

/** For a broker that may lead again: its leaderless partitions may get a leader. */
export function changesForLive(context: Context, brokerId: NodeId): PartitionChanges {
  const changes = new PartitionChanges(context, { brokerId, becomes: 'live' })
  for (const located of context.image.topics.leaderlessPartitions()) {
    if (located.partition.replicas.includes(brokerId)) changes.change(located, {})
  }
  return changes
}

/** For partitions with new reports: elects leaders, and stores the positions that have become known as committed. */
export function changesForReports(context: Context, reported: readonly LocatedPartition[]): PartitionChanges {
  const changes = new PartitionChanges(context)
  for (const { topic, partitionId } of reported) {
    const located = changes.find(topic, partitionId)!
    const isNews = changes.logsOf(located).committed !== located.partition.committed
    if (isNews || located.partition.leader === NO_NODE)
      changes.change(located, { election: 'reported', ...(isNews && { isRecordedAnyway: true }) })
  }
  return changes
}

function isAvailableIn(image: MetadataImage, id: NodeId): boolean {
  const broker = image.brokers.get(id)
  return broker !== undefined && isAvailable(broker)
}
