/**
 * Decides which replica serves a consumer that sets `client.rack` (KIP-392). A leader in another rack redirects it to a
 * follower. That follower serves the consumer while it is known to be in sync, and otherwise sends it back.
 *
 * Must not know: records, waiting.
 * Invariant: whenever a follower rejects consumers, its leader soon stops redirecting them to it. Otherwise a consumer would go
 * back and forth between the two without a record.
 */
import { NO_LEADER_EPOCH, NO_NODE } from '@millrace/base'
import type { LeaderEpoch, NodeId } from '@millrace/base'
import { SCHEMAS_TOPIC } from '@millrace/metadata'
import type { Requester } from '@millrace/net'
import type { Partition } from '@millrace/partition'
import { clientWorkarounds } from '../client-workarounds.ts'
import type { ClusterView } from '../view/cluster-view.ts'
import type { TopicEntry } from '../view/topic-table.ts'
import type { ConsumerPosition, RedirectDecision, Redirections } from './redirections.ts'

export interface ReplicaSelectorDependencies {
  readonly cluster: ClusterView
  readonly redirections: Redirections
  readonly config: { readonly redirectsOldClients: boolean }
}

/** The fraction of responses that return NOT_LEADER_OR_FOLLOWER instead of a redirect: see `refreshStaleLeader`. */
const FORCED_REFRESH_RATIO = 1 / 3

export class ReplicaSelector {
  readonly #rack: string
  readonly #requester: Requester
  readonly #cluster: ClusterView
  readonly #dependencies: ReplicaSelectorDependencies

  private constructor(rack: string, requester: Requester, dependencies: ReplicaSelectorDependencies) {
    this.#rack = rack
    this.#requester = requester
    this.#cluster = dependencies.cluster
    this.#dependencies = dependencies
  }

  /** @returns null if only leaders serve this consumer */
  static forConsumer(
    rack: string,
    requester: Requester,
    dependencies: ReplicaSelectorDependencies,
  ): ReplicaSelector | null {
    if (rack === '') return null
    return new ReplicaSelector(rack, requester, dependencies)
  }

  /**
   * Runs on the leader.
   * @returns the follower that the consumer should read from; `NO_NODE` to serve it; `stale-metadata` to make it refresh that
   */
  preferredFollower(
    partition: Partition,
    position: ConsumerPosition,
    claimedEpoch: LeaderEpoch,
  ): NodeId | 'stale-metadata' {
    const cluster = this.#cluster
    if (!this.mayRedirect(partition)) return NO_NODE
    const sameRack = partition.replica
      .readableFollowers(position.fetchOffset)
      .filter((id) => cluster.image.brokers.get(id)?.rack === this.#rack && cluster.takesReaders(id))
    if (sameRack.length === 0) return NO_NODE
    const decision = this.#decide(partition, position, claimedEpoch)
    if (decision === 'start-serving' && clientWorkarounds.refreshUnknownFollower.appliesTo(this.#requester))
      return 'stale-metadata'
    if (decision !== 'redirect') return NO_NODE
    const follower = sameRack[partition.index % sameRack.length]!
    if (clientWorkarounds.recallFromDeadFollower.appliesTo(this.#requester))
      cluster.onStickyRedirect(partition, follower)
    return follower
  }

  /** Whether the leader would send the consumer to a suitable follower, if there is one. */
  mayRedirect(partition: Partition): boolean {
    return !this.#isInClientRack && this.#allowsFollowers(partition)
  }

  /** Whether the local follower may serve the consumer. A follower that is disconnected from its leader may not. */
  canFollowerServe(partition: Partition): boolean {
    if (!this.#isInClientRack || !this.#allowsFollowers(partition)) return false
    return partition.replica.isReadableFollower && this.#cluster.isConnectedTo(partition.image.leader)
  }

  /**
   * Picks a redirect target when this broker can't serve the consumer.
   * @param chance a number in [0, 1) that differs between requests
   * @returns the leader, as the preferred read replica; `NO_NODE` to return NOT_LEADER_OR_FOLLOWER instead
   */
  leaderToRedirectTo(topic: TopicEntry, index: number, claimedEpoch: LeaderEpoch, chance: number): NodeId {
    const cluster = this.#cluster
    const image = cluster.image.topics.byId(topic.id)?.partitions[index]
    if (
      image === undefined ||
      !this.#isInClientRack ||
      !clientWorkarounds.nameLeaderAsReplica.appliesTo(this.#requester)
    )
      return NO_NODE
    const needsMetadata =
      claimedEpoch === NO_LEADER_EPOCH
        ? chance < FORCED_REFRESH_RATIO && clientWorkarounds.refreshStaleLeader.appliesTo(this.#requester)
        : claimedEpoch !== image.leaderEpoch
    const leader = cluster.advertisedLeader(image)
    return needsMetadata || cluster.isSelf(leader) ? NO_NODE : leader
  }

  #decide(
    { topicId, index }: Partition,
    position: ConsumerPosition,
    claimedEpoch: LeaderEpoch,
  ): RedirectDecision {
    const { config, redirections } = this.#dependencies
    const isOld =
      claimedEpoch === NO_LEADER_EPOCH && clientWorkarounds.keepOldClientAtLeader.appliesTo(this.#requester)
    if (isOld && !config.redirectsOldClients) return 'serve'
    if (!clientWorkarounds.serveReturningConsumer.appliesTo(this.#requester)) return 'redirect'
    const { host, port } = this.#requester.remote
    return redirections.decide(`${host} ${port} ${topicId} ${index}`, position, this.#requester.principal)
  }

  get #isInClientRack(): boolean {
    return this.#rack === this.#cluster.rack
  }

  /** The schemas topic is never read from followers, because the registry needs the leader's true end offset. */
  #allowsFollowers({ topic }: Partition): boolean {
    return this.#cluster.allowsFollowerReads && topic !== SCHEMAS_TOPIC
  }
}
