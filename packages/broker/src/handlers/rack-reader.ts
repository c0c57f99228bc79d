/**
 * Decides which replica serves a consumer that names its rack (KIP-392). A leader in another rack names a follower. That
 * follower serves the consumer while it is surely in sync, and otherwise sends it back.
 *
 * Must not know: records, waiting.
 * Invariant: each reason for which a follower refuses soon keeps its leader from naming it. Otherwise a consumer would go
 * back and forth between the two without a record.
 */
import { NO_LEADER_EPOCH, NO_NODE } from '@millrace/base'
import type { LeaderEpoch, NodeId, Offset } from '@millrace/base'
import { featureLevel, SCHEMAS_TOPIC } from '@millrace/metadata'
import type { Requester } from '@millrace/net'
import type { Partition } from '@millrace/partition'
import { clientWorkarounds } from '../client-workarounds.ts'
import type { ClusterView } from '../view/cluster-view.ts'
import type { TopicEntry } from '../view/topic-table.ts'

const FOLLOWER_READS_LEVEL = 3
/** The share of answers that keep their error, for `refreshStaleLeader`. */
const ERROR_SHARE = 1 / 3

export class RackReader {
  readonly #rack: string
  readonly #requester: Requester
  readonly #cluster: ClusterView

  private constructor(rack: string, requester: Requester, cluster: ClusterView) {
    this.#rack = rack
    this.#requester = requester
    this.#cluster = cluster
  }

  /** @returns null if only leaders serve this consumer */
  static of(rack: string, requester: Requester, cluster: ClusterView): RackReader | null {
    if (rack === '' || featureLevel(cluster.image) < FOLLOWER_READS_LEVEL) return null
    return new RackReader(rack, requester, cluster)
  }

  /** At the leader. @returns the follower that the consumer should read from, or `NO_NODE` */
  preferredFollower(partition: Partition, fetchOffset: Offset): NodeId {
    const cluster = this.#cluster
    if (this.#isNear || !this.#allowsFollowers(partition)) return NO_NODE
    const near = partition.replica
      .readableFollowers(fetchOffset)
      .filter((id) => cluster.image.brokers.get(id)?.rack === this.#rack && cluster.takesReaders(id))
    return near.length === 0 ? NO_NODE : near[partition.index % near.length]!
  }

  /** At a follower. Without a connection to its leader, it would not learn of new records. */
  isServedBy(partition: Partition): boolean {
    if (!this.#isNear || !this.#allowsFollowers(partition)) return false
    return partition.replica.isReadableFollower && this.#cluster.isConnectedTo(partition.image.leader)
  }

  /**
   * At a broker that refuses the consumer, and may no longer have a replica.
   * @param chance from 0 to below 1; differs between requests
   * @returns the leader to name as the preferred replica; `NO_NODE` if the consumer should get the error
   */
  wayBack(topic: TopicEntry, index: number, claimedEpoch: LeaderEpoch, chance: number): NodeId {
    const { nameLeaderAsReplica, refreshStaleLeader } = clientWorkarounds
    const cluster = this.#cluster
    const image = cluster.image.topics.byId(topic.id)?.partitions[index]
    if (image === undefined || !this.#isNear || !nameLeaderAsReplica.appliesTo(this.#requester))
      return NO_NODE
    const needsMetadata =
      claimedEpoch === NO_LEADER_EPOCH
        ? chance < ERROR_SHARE && refreshStaleLeader.appliesTo(this.#requester)
        : claimedEpoch !== image.leaderEpoch
    const leader = cluster.shownLeader(image)
    return needsMetadata || cluster.isSelf(leader) ? NO_NODE : leader
  }

  get #isNear(): boolean {
    return this.#rack === this.#cluster.rack
  }

  /** A registry needs the true end of its topic, which only a leader with a lease knows. */
  #allowsFollowers({ topic }: Partition): boolean {
    return this.#cluster.allowsFollowerReads && topic !== SCHEMAS_TOPIC
  }
}
