/**
 * Brings consumers back from a dead follower if their library leaves a follower only when the partition's leader epoch changes.
 * The leader remembers the followers to which it has redirected such consumers. When one of them leaves the ISR, the leader asks
 * the controller for a new leader epoch.
 *
 * Nothing needs to be stored: a leader that restarts or is replaced ends its epoch anyway.
 * Invariant: an entry lasts no longer than its leader epoch, so there is at most one for each partition that this shard leads.
 */
import { type LeaderEpoch, minIsrOf, type NodeId } from '@millrace/base'
import type { MetadataImage, PartitionImage } from '@millrace/metadata'
import type { AlterPartitionQueue, Partition } from '@millrace/partition'

export class StickyConsumers {
  readonly #proposals: Pick<AlterPartitionQueue, 'bumpLeaderEpoch'>
  readonly #redirected = new Map<
    Partition,
    { readonly epoch: LeaderEpoch; readonly followers: Set<NodeId> }
  >()

  constructor(proposals: Pick<AlterPartitionQueue, 'bumpLeaderEpoch'>) {
    this.#proposals = proposals
  }

  onRedirected(partition: Partition, follower: NodeId): void {
    const epoch = partition.image.leaderEpoch
    const known = this.#redirected.get(partition)
    if (known?.epoch === epoch) known.followers.add(follower)
    else this.#redirected.set(partition, { epoch, followers: new Set([follower]) })
  }

  onImage({ topics }: MetadataImage): void {
    for (const [partition, { epoch, followers }] of this.#redirected) {
      const image = topics.byId(partition.topicId)?.partitions[partition.index]
      if (image?.leaderEpoch !== epoch) this.#redirected.delete(partition)
      else if ([...followers].some((id) => !image.isr.includes(id)) && canCommitLog(partition, image)) {
        this.#redirected.delete(partition)
        this.#proposals.bumpLeaderEpoch(partition.replica, epoch)
      }
    }
  }
}

/**
 * In a new epoch, the leader reports no end offset until its whole log is committed (KIP-207). If the ISR is too small for that,
 * the new epoch must wait, or it would hold up every other consumer.
 */
function canCommitLog({ settings, highWatermark, log }: Partition, image: PartitionImage): boolean {
  return image.isr.length >= minIsrOf(settings.minInsyncReplicas, image) || highWatermark === log.logEndOffset
}
