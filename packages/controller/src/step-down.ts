/**
 * Moves the leaderships of a demoted broker to healthy replicas.
 *
 * Invariant: the successor is in sync or eligible (KIP-966), so it has every committed record. Without such a replica,
 * the demoted broker keeps leading.
 */
import { minIsrOf, type NodeId } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import { BrokerFault, isHangFault, type RequestOf } from '@millrace/protocol'
import type { DecidedChanges, DecisionContext } from './decision.ts'
import { isrWithout } from './partition-change.ts'
import { PartitionChanges } from './partition-changes.ts'
import { isReplicaLost } from './replica-directories.ts'

/** @returns one record for each partition that gets a new leader */
export function changesForDemotedBroker(
  brokerId: NodeId,
  context: Pick<DecisionContext, 'image' | 'config' | 'demoted'>,
): DecidedChanges {
  const { image, demoted } = context
  if (demoted?.has(brokerId) !== true) return { records: [] }
  // A broker that is merely slow stays in the ISR. The new leader removes it if `min.insync.replicas` allows.
  const isSlow = demoted.get(brokerId) === BrokerFault.slowDisk
  const changes = new PartitionChanges(context, { brokerId, becomes: 'demoted' })
  for (const located of image.topics.candidatePartitions(brokerId)) {
    const { partition, topic } = located
    const { leader, isr, eligibleLeaderReplicas } = partition
    if (leader !== brokerId) continue
    const rules = changes.rulesFor(topic)
    const mayElectEligible = !isSlow && isr.length < minIsrOf(rules.minInsyncReplicas, partition)
    const candidates = mayElectEligible ? [...isr, ...eligibleLeaderReplicas] : isr
    if (!candidates.some((id) => rules.mayLead(id) && !isReplicaLost(partition, id, rules))) continue
    changes.change(located, {
      isr: isSlow ? isr : isrWithout(isr, brokerId),
      refuser: { id: brokerId, isLastResort: false },
    })
  }
  return { records: changes.records }
}

/**
 * Whether a demoted broker must also be fenced. A hung broker applies no metadata updates, so clients should not use it.
 *
 * A broker with a hung disk still serves reads, so it is fenced only once it leads no partitions. A broker with a blocked shard
 * is fenced at once, because only fencing makes clients abandon their pending requests.
 */
export function needsFencing(
  { brokerId, localFault }: Pick<RequestOf<'BrokerHeartbeat'>, 'brokerId' | 'localFault'>,
  { image, demoted }: Pick<DecisionContext, 'image' | 'demoted'>,
): boolean {
  if (!isHangFault(localFault) || !isHangFault(demoted?.get(brokerId) ?? BrokerFault.none)) return false
  return localFault === BrokerFault.blockedShard || !leadsAnyPartition(brokerId, image)
}

function leadsAnyPartition(brokerId: NodeId, { topics }: MetadataImage): boolean {
  return [...topics.candidatePartitions(brokerId)].some(({ partition }) => partition.leader === brokerId)
}
