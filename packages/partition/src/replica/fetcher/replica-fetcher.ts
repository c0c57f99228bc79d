/** Sends the fetches of this shard's followers to their leaders, validates the responses, and delivers them to the replicas. */
import { asBuffer, assert, NO_NODE } from '@millrace/base'
import type { BufferPool, Env, NodeId } from '@millrace/base'
import { MetadataImage } from '@millrace/metadata'
import type { DialNode } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import type { FetchResult, FetchError, FollowerFetch } from '@millrace/replication'
import type { FetchingReplica, ReplicaFetchSender } from '../replica-fetch.ts'
import type { ReplicationQuota } from '../replication-quota.ts'
import { parseFetchedRecords } from './fetched-records.ts'
import { ThrottledFetches } from './throttled-fetches.ts'
import { LeaderLink, type PartitionResponse } from './leader-link.ts'
import { CATCH_UP_BYTES_MAX, type SentFetch } from './pending-fetches.ts'

export interface ReplicaFetcherOptions {
  readonly env: Pick<Env, 'timers' | 'clock' | 'log'>
  readonly dialNode: DialNode
  readonly nodeId: NodeId
  readonly clusterId: string
  readonly pool: BufferPool
  /** Whether leaders may choose this broker as a preferred read replica. Default: false. */
  readonly takesReaders?: () => boolean
  /** Whether a controller has just accepted a heartbeat of this broker. Default: false. */
  readonly reachesController?: () => boolean
  readonly quota: ReplicationQuota
  /** Called when a leader is most likely dead, or turns out to be alive. */
  readonly onLostChanged: (leaderId: NodeId, isLost: boolean) => void
}

interface Route {
  readonly leaderId: NodeId
  /** The leader shard's own port, once a redirect has named it; 0 for the broker's port. */
  readonly port: number
}

/** A connection that was idle for this long is closed on the next metadata change. */
const LINK_IDLE_MAX_MS = 30_000

export class ReplicaFetcher implements ReplicaFetchSender {
  readonly #options: ReplicaFetcherOptions
  /** By leader and port. */
  readonly #links = new Map<number, LeaderLink>()
  /** Each replica's route. The map is weak because `cancel` is not called for a replica that stops during a flush. */
  #routes = new WeakMap<FetchingReplica, Route>()
  readonly #blockedLeaders = new Set<NodeId>()
  readonly #throttled: ThrottledFetches
  #image = MetadataImage.empty('')

  constructor(options: ReplicaFetcherOptions) {
    this.#options = options
    const { quota, env } = options
    this.#throttled = new ThrottledFetches({
      quota,
      timers: env.timers,
      responseBytesMax: CATCH_UP_BYTES_MAX,
    })
  }

  fetch(replica: FetchingReplica, leaderId: NodeId, fetch: FollowerFetch): void {
    assert(leaderId !== NO_NODE, 'a fetch from nobody')
    const route = this.#routeTo(leaderId, replica)
    if (route !== this.#routes.get(replica)) this.cancel(replica)
    this.#throttled.sendOrQueue(replica, () => this.#send({ replica, fetch, isRedirected: false }, route))
  }

  reportFlush(replica: FetchingReplica, leaderId: NodeId, fetch: FollowerFetch): void {
    const route = this.#routeTo(leaderId, replica)
    if (
      this.#throttled.replaceQueued(replica, () => this.#send({ replica, fetch, isRedirected: false }, route))
    )
      return
    this.#links.get(routeKey(route))?.reportFlush(replica, fetch)
  }

  cancel(replica: FetchingReplica): void {
    this.#throttled.remove(replica)
    const route = this.#routes.get(replica)
    if (route === undefined) return
    this.#routes.delete(replica)
    this.#links.get(routeKey(route))?.remove(replica)
  }

  onImage(image: MetadataImage): void {
    const { brokers: before } = this.#image
    this.#image = image
    for (const [key, link] of this.#links) {
      if (link.idleMs > LINK_IDLE_MAX_MS) {
        link.close()
        this.#links.delete(key)
      } else link.onImage(before.get(link.leaderId)?.epoch !== image.brokers.get(link.leaderId)?.epoch)
    }
  }

  onThrottlesChanged(): void {
    this.#throttled.sendEligible()
  }

  isConnected(leaderId: NodeId): boolean {
    for (const link of this.#links.values()) if (link.leaderId === leaderId && link.isConnected) return true
    return false
  }

  /** Whether this shard is opening its first connection to the leader, as it may after a leader change. */
  isConnecting(leaderId: NodeId): boolean {
    for (const link of this.#links.values()) if (link.leaderId === leaderId && link.isOpening) return true
    return false
  }

  /**
   * The ids of the leader brokers from which this shard's fetches keep failing. A broker is listed if the link to any one of its
   * shards is failing.
   */
  unreachableLeaders(): NodeId[] {
    return [...this.#links.values()].filter(({ isFailing }) => isFailing).map(({ leaderId }) => leaderId)
  }

  /**
   * The time since which the leader has been presumed dead; null if it is presumed alive. A leader counts as alive while there is
   * a connection to any of its shards.
   */
  lostAtMs(leaderId: NodeId): number | null {
    let lostAtMs: number | null = null
    for (const link of this.#links.values()) {
      if (link.leaderId !== leaderId) continue
      if (link.isConnected) return null
      lostAtMs = link.lostAtMs ?? lostAtMs
    }
    return lostAtMs
  }

  close(): void {
    this.#throttled.close()
    for (const link of this.#links.values()) link.close()
    this.#links.clear()
    this.#routes = new WeakMap()
  }

  #routeTo(leaderId: NodeId, replica: FetchingReplica): Route {
    const known = this.#routes.get(replica)
    return known?.leaderId === leaderId ? known : { leaderId, port: 0 }
  }

  #send(sent: SentFetch, route: Route): void {
    this.#routes.set(sent.replica, route)
    this.#getOrCreateLink(route).add(sent)
  }

  #getOrCreateLink(route: Route): LeaderLink {
    const existing = this.#links.get(routeKey(route))
    if (existing !== undefined) return existing
    const { leaderId, port } = route
    const link = new LeaderLink({
      ...this.#options,
      leaderId,
      shardPort: port,
      blockedLeaders: this.#blockedLeaders,
      brokerEndpoint: () => this.#image.brokers.get(leaderId)?.endpoints[0] ?? null,
      onResponse: (sent, response) => this.#onResponse(sent, response),
      onLostChanged: () => this.#options.onLostChanged(leaderId, this.lostAtMs(leaderId) !== null),
    })
    this.#links.set(routeKey(route), link)
    return link
  }

  #onResponse(sent: SentFetch, response: PartitionResponse | null): void {
    const { replica } = sent
    const route = this.#routes.get(replica)
    const isElsewhere = response !== null && response.shardPort !== 0
    if (isElsewhere && !sent.isRedirected && route !== undefined && route.port !== response.shardPort) {
      const redirectRoute = { leaderId: route.leaderId, port: response.shardPort }
      return this.#send({ ...sent, isRedirected: true }, redirectRoute)
    }
    if (response === null || isElsewhere) {
      // Forget the route: the leader may have restarted with other shards. The replica pauses before it retries, so
      // repeated redirects can't become a busy loop.
      this.#routes.delete(replica)
      return this.#deliverResult(sent, null)
    }
    this.#deliverResult(sent, this.#toFetchResult(response, replica), response.isTiered)
  }

  #deliverResult({ replica, fetch }: SentFetch, result: FetchResult | null, isTiered = false): void {
    this.#throttled.onResponse(replica, fetch, result)
    replica.onFetchResult(fetch.fetchId, result, isTiered)
  }

  #toFetchResult(response: PartitionResponse, { topicId, index }: FetchingReplica): FetchResult | null {
    const { errorCode, divergingEpoch, logStartOffset, highWatermark, droppedTombstonesEnd } = response
    if (errorCode !== ErrorCode.NONE) return { kind: 'error', error: toFetchError(errorCode), logStartOffset }
    if (divergingEpoch.endOffset >= 0) return { kind: 'diverging', end: divergingEpoch, logStartOffset }
    const records = parseFetchedRecords(asBuffer(response.records ?? NO_BYTES))
    if (typeof records === 'string') {
      this.#options.env.log.error(
        { topicId, partition: index, problem: records },
        'a leader sent damaged records',
      )
      return null
    }
    const { hasComparedDeleted, isTiered, arrivedMs, producers, tombstonesStartOffset } = response
    return {
      kind: 'records',
      records: records !== null && arrivedMs >= 0 ? { ...records, arrivedMs } : records,
      highWatermark,
      logStartOffset,
      droppedTombstonesEnd,
      ...(tombstonesStartOffset >= 0 && { deletedKeysEnd: tombstonesStartOffset }),
      hasComparedDeleted,
      isTiered,
      ...(producers !== null && { producers }),
    }
  }
}

const NO_BYTES = Buffer.alloc(0)

/** Any error without special handling is treated as NOT_LEADER_OR_FOLLOWER, so the replica retries later. */
function toFetchError(code: number): FetchError {
  switch (code) {
    case ErrorCode.FENCED_LEADER_EPOCH:
      return 'FENCED_LEADER_EPOCH'
    case ErrorCode.UNKNOWN_LEADER_EPOCH:
      return 'UNKNOWN_LEADER_EPOCH'
    case ErrorCode.OFFSET_OUT_OF_RANGE:
      return 'OFFSET_OUT_OF_RANGE'
    case ErrorCode.KAFKA_STORAGE_ERROR:
      return 'KAFKA_STORAGE_ERROR'
    default:
      return 'NOT_LEADER_OR_FOLLOWER'
  }
}

function routeKey({ leaderId, port }: Route): number {
  return leaderId * 2 ** 16 + port
}
