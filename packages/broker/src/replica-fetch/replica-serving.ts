/**
 * Serves followers' Fetch requests (native protocol, `replicaState` set). Passes each partition's fetch to its leader replica
 * on this shard, and parks the request until one of those replicas replies.
 *
 * Owns: one session per connection. Must not know: replication.
 */
import type { ConnectedContext, RequestContext } from '@millrace/net'
import { NO_NODE, NO_OFFSET } from '@millrace/base'
import type { NodeId } from '@millrace/base'
import { ErrorCode, DeferredResponse } from '@millrace/protocol'
import type { NoResponse, RequestOf } from '@millrace/protocol'
import { Partition } from '@millrace/partition'
import type { ClusterView } from '../view/cluster-view.ts'
import type { TopicTable } from '../view/topic-table.ts'
import {
  type FetchResponse,
  type FollowerConnection,
  type FollowerContext,
  NO_RECORDS,
  ReplicaSession,
  type ReplicaSessionDependencies,
} from './replica-session.ts'

type FetchRequest = RequestOf<'Fetch'>
type TopicRequest = FetchRequest['topics'][number]
type PartitionRequest = TopicRequest['partitions'][number]
type FetchOutcome = FetchResponse | NoResponse

export interface ReplicaServingOptions extends ReplicaSessionDependencies {
  readonly topics: TopicTable
  readonly clusterId: string
  readonly cluster: Pick<ClusterView, 'ports' | 'image' | 'sessionState'>
  readonly isDraining: () => boolean
}

interface FetchActivity {
  readonly firstMs: number
  lastMs: number
  takesReaders: boolean
  reachesController: boolean
}

/** A follower is inactive after this long without a fetch. Even an idle follower fetches at least twice a second. */
const SILENCE_MAX_MS = 1200
/**
 * After a gap in its fetches, a follower must fetch for this long before it counts as following again. The gap may mean that this
 * process was paused. The first requests that it then reads are old ones from the socket buffers, and their sender may have
 * become the leader since.
 */
const ACTIVE_MIN_MS = 250

export class ReplicaServing {
  readonly #options: ReplicaServingOptions
  readonly #sessions = new Map<FollowerConnection, ReplicaSession>()
  /** The times of each follower's first and latest fetch, reset when it is silent for longer than `SILENCE_MAX_MS`. */
  readonly #activity = new Map<NodeId, FetchActivity>()

  constructor(options: ReplicaServingOptions) {
    this.#options = options
  }

  /** Whether the request comes from a follower. Followers always use the native protocol. */
  static isFromFollower(
    { replicaState }: FetchRequest,
    context: RequestContext,
  ): context is ConnectedContext {
    if (replicaState.replicaId === NO_NODE || context.connection === null) return false
    return context.requester.wire === 'native'
  }

  handle(request: FetchRequest, context: FollowerContext): FetchResponse | DeferredResponse<FetchOutcome> {
    // Check the cluster id: a cloned cluster has the same topics, and its brokers may still connect to the original.
    if (request.clusterId !== null && request.clusterId !== this.#options.clusterId)
      return { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID, responses: [] }
    this.#recordActivity(request)
    const session = this.#getOrCreateSession(context.connection)
    session.onRequest(request.maxBytes)
    for (const { topicId, partitions } of request.forgottenTopicsData) {
      for (const index of partitions) session.forgetPartition({ topicId, index })
    }
    for (const topic of request.topics) {
      for (const partition of topic.partitions) this.#handlePartitionFetch(request, topic, partition, session)
    }
    this.#handleFlushReports(request)
    if (session.hasReadyReplies || this.#options.isDraining()) return session.buildResponse(context)
    const pending = new DeferredResponse<FetchOutcome>()
    session.park(pending, context, request.maxWaitMs)
    context.onClosed(() => {
      this.#sessions.delete(context.connection)
      session.close()
    })
    return pending
  }

  /** See `ClusterView.isFollowing`. */
  isFollowing(id: NodeId, partition?: Partition): boolean {
    const { clock, cluster } = this.#options
    const activity = this.#activity.get(id)
    if (activity === undefined || activity.lastMs - activity.firstMs < ACTIVE_MIN_MS) return false
    const sinceMs = clock.monoMs() - SILENCE_MAX_MS
    if (activity.lastMs < sinceMs) return false
    // If the follower can reach a controller while this broker's session has expired, that controller has fenced this broker.
    // Don't wait for the follower's fetches to stop, which would take too long.
    if (activity.reachesController && cluster.sessionState !== 'in-session') return false
    if (partition === undefined) return true
    for (const session of this.#sessions.values())
      if (session.isFetching(id, partition.replica, sinceMs)) return true
    return false
  }

  /** Whether this follower reported in a recent fetch that it can serve consumers in its rack. */
  takesReaders(id: NodeId): boolean {
    const activity = this.#activity.get(id)
    return activity?.takesReaders === true && this.#options.clock.monoMs() - activity.lastMs <= SILENCE_MAX_MS
  }

  onThrottlesChanged(): void {
    for (const session of this.#sessions.values()) session.onThrottlesChanged()
  }

  /** Completes all delayed follower fetches, because the shard is about to stop. */
  drain(): void {
    for (const session of this.#sessions.values()) session.completeAllParked()
  }

  /** Only registered brokers are tracked, so that bogus ids take no memory. */
  #recordActivity({ replicaState: { replicaId: id }, takesReaders, reachesController }: FetchRequest): void {
    const { cluster, clock } = this.#options
    if (!cluster.image.brokers.has(id)) return
    const nowMs = clock.monoMs()
    const activity = this.#activity.get(id)
    if (activity !== undefined && nowMs - activity.lastMs <= SILENCE_MAX_MS) {
      activity.lastMs = nowMs
      activity.takesReaders = takesReaders
      activity.reachesController = reachesController
    } else this.#activity.set(id, { firstMs: nowMs, lastMs: nowMs, takesReaders, reachesController })
  }

  #getOrCreateSession(connection: FollowerConnection): ReplicaSession {
    const existing = this.#sessions.get(connection)
    if (existing !== undefined) return existing
    // When a follower stops sending requests, the session drops its fetches. If the follower is still alive, closing
    // the connection makes it resend those fetches.
    const rangeBytesMin = connection.sendsFiles === true ? this.#options.rangeBytesMin : undefined
    const session = new ReplicaSession({ ...this.#options, rangeBytesMin }, (hadPendingFetches) => {
      this.#sessions.delete(connection)
      if (hadPendingFetches) connection.close('a follower with pending fetches stopped sending requests')
    })
    this.#sessions.set(connection, session)
    return session
  }

  /** Ignores reports for partitions that are not on this shard, because their fetches already got an error. */
  #handleFlushReports({ replicaState, flushReports }: FetchRequest): void {
    const { replicaId, replicaEpoch: brokerEpoch } = replicaState
    for (const { topicId, partition, leaderEpoch, fetchId, fetchOffset } of flushReports) {
      const slot = this.#options.topics.byId(topicId)?.slots[partition]
      if (slot instanceof Partition)
        slot.replica.onFlushReport({ replicaId, brokerEpoch, fetchId, leaderEpoch, fetchOffset })
    }
  }

  #handlePartitionFetch(
    { replicaState }: FetchRequest,
    { topicId }: TopicRequest,
    requested: PartitionRequest,
    session: ReplicaSession,
  ): void {
    const topic = this.#options.topics.byId(topicId)
    const slot = topic?.slots[requested.partition]
    if (!(slot instanceof Partition)) {
      const errorCode = topic === undefined ? ErrorCode.UNKNOWN_TOPIC_ID : ErrorCode.NOT_LEADER_OR_FOLLOWER
      const shardPort =
        slot !== undefined && 'shard' in slot ? (this.#options.cluster.ports.shardPorts[slot.shard] ?? 0) : 0
      const { partition: partitionIndex, fetchId } = requested
      return session.rejectFetch(topicId, {
        partitionIndex,
        errorCode,
        highWatermark: NO_OFFSET,
        records: NO_RECORDS,
        fetchId,
        shardPort,
      })
    }
    const { replica } = slot
    const { replicaId, replicaEpoch: brokerEpoch } = replicaState
    const { fetchId, currentLeaderEpoch: leaderEpoch, partitionMaxBytes: bytesMax } = requested
    session.registerFetch({ replica, replicaId, fetchId, leaderEpoch, bytesMax })
    const { fetchOffset, writtenEndOffset, lastFetchedEpoch, logStartOffset, highWatermark } = requested
    const fetch = {
      replicaId,
      brokerEpoch,
      fetchId,
      leaderEpoch,
      fetchOffset,
      writtenEndOffset,
      lastFetchedEpoch,
      logStartOffset,
      highWatermark,
      isDiskFull: bytesMax === 0,
      hasReaders: requested.hasReaders,
    }
    replica.onReplicaFetch(fetch, session)
  }
}
