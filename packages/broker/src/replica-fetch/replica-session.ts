/**
 * Tracks the fetches that one follower shard has sent to this leader shard. Here a fetch asks for one partition, and a reply is
 * the result for that partition. A request carries only new fetches, and a response carries only the partitions that have a
 * reply. So an idle partition costs nothing (compare the incremental fetch sessions of KIP-227).
 *
 * Owns: the pending fetches, the unsent replies, the delayed requests.
 * Must not know: what a reply means. The session only reads a reply's records when it sends the reply, and checks whether those
 * records are committed.
 * Invariants: each reply is sent once. Replies to in-sync replicas keep their order, and so do replies to replicas that are
 * catching up. Replies that don't fit into one response go into the next. Replicas that are catching up never exceed their share
 * of a response. When the connection closes, all its pending fetches are removed from the replicas.
 */
import type { BufferPool, Clock, LeaderEpoch, NodeId, Timers, Uuid } from '@millrace/base'
import { NO_OFFSET } from '@millrace/base'
import type { Connection, RequestContext } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import type { DeferredResponse, NoResponse, ResponseInputOf } from '@millrace/protocol'
import type { FetchReply } from '@millrace/replication'
import type { RangeReadOptions } from '@millrace/storage'
import { addPartition, PartitionMap } from '@millrace/partition'
import type {
  Deadline,
  Deadlines,
  PartitionKey,
  ReplicaFetchWaiter,
  ReplicationQuota,
  ServingReplica,
  TopicPartitionList,
} from '@millrace/partition'

export type FetchResponse = ResponseInputOf<'Fetch'>
type TopicResponse = FetchResponse['responses'][number]
export type PartitionResponse = TopicResponse['partitions'][number]

/** A follower's connection to this shard, or to the shard that forwards its requests. */
export type FollowerConnection = Pick<Connection, 'unsentBytes' | 'sendsFiles' | 'close'>

export interface FollowerContext extends Pick<RequestContext, 'afterWritten' | 'onClosed'> {
  readonly connection: FollowerConnection
}

export interface ReplicaSessionDependencies {
  readonly clock: Clock
  readonly timers: Timers
  readonly deadlines: Deadlines
  readonly pool: BufferPool
  /** Limit on record bytes per response, whatever the follower asks for. Each partition's first batch is sent whole. */
  readonly responseBytesMax: number
  /** `sendfile.min.bytes`; undefined if the connection can't send from files. */
  readonly rangeBytesMin?: number | undefined
  /** The leader's replication quota. If no rate is set, lagging replicas are limited only by their share of each response. */
  readonly quota: ReplicationQuota
}

/** A follower's pending fetch for one partition. */
export interface SessionFetch {
  readonly replica: ServingReplica
  readonly replicaId: NodeId
  readonly fetchId: number
  readonly leaderEpoch: LeaderEpoch
  readonly bytesMax: number
}

type ReadyReply =
  | { readonly kind: 'reply'; readonly fetch: SessionFetch; readonly reply: FetchReply }
  | { readonly kind: 'refused'; readonly topicId: Uuid; readonly response: PartitionResponse }

interface ParkedRequest {
  readonly answer: DeferredResponse<FetchResponse | NoResponse>
  readonly context: FollowerContext
  readonly deadline: Deadline
}

/**
 * Limit on delayed fetch requests per session. One gets the next response. The second is a spare, so that the response after that
 * need not wait for a new request to arrive.
 */
const PARKED_MAX = 2
/**
 * How long a follower may stay silent before it counts as gone or stalled. A healthy follower sends a new request as
 * soon as it gets a response, and sends keep-alives while a response is arriving.
 */
const IDLE_TIMEOUT_MS = 5000
/**
 * The speed of the slowest network that we support. While a connection has many unsent bytes, the server reads no
 * requests from it. So `IDLE_TIMEOUT_MS` is extended by the time that those bytes take at this speed.
 */
const SEND_BYTES_PER_MS_MIN = 64
/**
 * Replicas that are catching up get at most a quarter of each response. The rest is for in-sync replicas, because
 * producers wait for those. A quarter of 8 MiB delays the follower by less than a millisecond.
 */
const CATCH_UP_DIVISOR = 4
/** Roughly what one producer's state adds to a response. */
const PRODUCER_BYTES = 128
export const NO_RECORDS = Buffer.alloc(0)

export class ReplicaSession implements ReplicaFetchWaiter {
  readonly #dependencies: ReplicaSessionDependencies
  readonly #onFollowerIdle: (hadPendingFetches: boolean) => void
  /** Fetches by partition, until they are answered, dropped or replaced. */
  readonly #fetches = new PartitionMap<{ readonly fetch: SessionFetch; isReplied: boolean }>()
  /** When each replica's last fetch was served. The follower sends the next one after it has stored the records. */
  readonly #servedAtMs = new WeakMap<ServingReplica, number>()
  #followerId: NodeId | null = null
  #ready: ReadyReply[] = []
  /** Replies for replicas that lack committed records. Such replicas are not in sync, whatever the ISR says. */
  #catchingUp: ReadyReply[] = []
  readonly #parked: ParkedRequest[] = []
  #bytesMax: number
  #idleTimer: Deadline | null = null
  #quotaWait: Deadline | null = null
  #isScheduled = false

  /** @param onFollowerIdle called when the follower stops sending requests */
  constructor(
    dependencies: ReplicaSessionDependencies,
    onFollowerIdle: (hadPendingFetches: boolean) => void = () => {},
  ) {
    this.#dependencies = dependencies
    this.#onFollowerIdle = onFollowerIdle
    this.#bytesMax = dependencies.responseBytesMax
  }

  get hasReadyReplies(): boolean {
    return this.#ready.length > 0 || this.#catchingUp.some((ready) => !this.#isBlockedByQuota(ready))
  }

  /**
   * Call this before passing the request's fetches to `registerFetch`.
   * @param bytesMax the follower's limit for one response; 0 for a keep-alive
   */
  onRequest(bytesMax: number): void {
    this.#bytesMax = Math.min(this.#dependencies.responseBytesMax, bytesMax)
    this.#cancelIdleTimer()
  }

  /** Whether a fetch of this follower waits at the replica, or was served since `sinceMs`. */
  isFetching(followerId: NodeId, replica: ServingReplica, sinceMs: number): boolean {
    if (followerId !== this.#followerId) return false
    if (this.#fetches.get(replica)?.isReplied === false) return true
    return (this.#servedAtMs.get(replica) ?? -Infinity) >= sinceMs
  }

  registerFetch(fetch: SessionFetch): void {
    this.#followerId = fetch.replicaId
    this.#fetches.set(fetch.replica, { fetch, isReplied: false })
  }

  rejectFetch(topicId: Uuid, response: PartitionResponse): void {
    this.forgetPartition({ topicId, index: response.partitionIndex })
    this.#ready.push({ kind: 'refused', topicId, response })
  }

  forgetPartition(partition: PartitionKey): void {
    const known = this.#fetches.get(partition)
    if (known === undefined) return
    this.#fetches.delete(partition)
    const { replica, replicaId, fetchId } = known.fetch
    this.#servedAtMs.delete(replica)
    if (!known.isReplied) replica.onReplicaFetchDropped(replicaId, fetchId)
  }

  respond(replica: ServingReplica, fetchId: number, reply: FetchReply): void {
    const known = this.#fetches.get(replica)
    if (known?.fetch.replica !== replica || known.fetch.fetchId !== fetchId) return
    known.isReplied = true
    if (reply.kind !== 'error') this.#servedAtMs.set(replica, this.#dependencies.clock.monoMs())
    const { fetch } = known
    const enqueue = (): void => {
      const queue = isCatchUp(reply) ? this.#catchingUp : this.#ready
      queue.push({ kind: 'reply', fetch, reply })
      this.#scheduleResponse()
    }
    const cold = this.#findUncachedRead(fetch, reply)
    if (cold === null) return enqueue()
    replica.log.ranges.prefetch(cold, () => {
      if (this.#fetches.get(replica) === known) enqueue()
    })
  }

  /** Returns the log range that a reply needs, if that range is not in the page cache. Only lagging replicas are checked. */
  #findUncachedRead({ replica, bytesMax }: SessionFetch, reply: FetchReply): RangeReadOptions | null {
    const minBytes = this.#dependencies.rangeBytesMin
    if (minBytes === undefined || reply.kind !== 'records' || !isCatchUp(reply)) return null
    const maxBytes = Math.min(bytesMax, this.#dependencies.responseBytesMax)
    const read = { offset: reply.offset, endOffset: reply.endOffset, maxBytes, minBytes }
    return replica.log.ranges.needsPrefetch(read) ? read : null
  }

  onThrottlesChanged(): void {
    if (this.#catchingUp.length === 0) return
    this.#cancelQuotaWait()
    this.#scheduleResponse()
  }

  park(answer: ParkedRequest['answer'], context: FollowerContext, maxWaitMs: number): void {
    const parked = {
      answer,
      context,
      deadline: this.#setTimer(maxWaitMs, () => this.#completeParked(parked)),
    }
    this.#parked.push(parked)
    if (this.#parked.length > PARKED_MAX) this.#completeOldestParked()
  }

  completeAllParked(): void {
    while (this.#parked.length > 0) this.#completeOldestParked()
  }

  /** Drops all pending fetches, replies and timers. Called when the connection closes or the follower goes silent. */
  close(): void {
    for (const { fetch } of this.#fetches.values()) this.forgetPartition(fetch.replica)
    const { deadlines } = this.#dependencies
    for (const { deadline } of this.#parked) deadlines.cancel(deadline)
    this.#cancelQuotaWait()
    this.#cancelIdleTimer()
    this.#parked.length = 0
    this.#ready = []
    this.#catchingUp = []
  }

  /** Builds the response to the request of `context`, from all replies that fit. */
  buildResponse(context: FollowerContext): FetchResponse {
    const answer = new FetchResponseBuilder(this.#dependencies)
    const catchUpBytesMax = Math.floor(this.#bytesMax / CATCH_UP_DIVISOR)
    this.#ready = this.#addInSyncReplies(answer, this.#bytesMax - catchUpBytesMax)
    if (this.#catchingUp.length > 0) this.#catchingUp = this.#addCatchUpReplies(answer, catchUpBytesMax)
    if (this.hasReadyReplies) this.#scheduleResponse()
    else this.#waitForQuota()
    if (this.#parked.length === 0 && this.#idleTimer === null) this.#startIdleTimer(context.connection)
    return answer.build(context)
  }

  /** @returns the replies that did not fit */
  #addInSyncReplies(answer: FetchResponseBuilder, bytesMax: number): ReadyReply[] {
    const endBytes = answer.bytes + bytesMax
    let addedCount = 0
    for (const ready of this.#ready) {
      if (answer.bytes >= endBytes) break
      addedCount += 1
      const bytes = this.#addReply(ready, answer, endBytes - answer.bytes)
      if (bytes > 0 && isThrottled(ready)) this.#dependencies.quota.recordUnthrottled(bytes)
    }
    return this.#ready.slice(addedCount)
  }

  /** @returns the replies that did not fit, or are throttled */
  #addCatchUpReplies(answer: FetchResponseBuilder, bytesMax: number): ReadyReply[] {
    const { quota } = this.#dependencies
    const endBytes = answer.bytes + bytesMax
    return this.#catchingUp.filter((ready) => {
      if (answer.bytes >= endBytes || this.#isBlockedByQuota(ready)) return true
      const bytesLeft = endBytes - answer.bytes
      if (isThrottled(ready)) quota.spend(this.#addReply(ready, answer, Math.min(bytesLeft, quota.bytesMax)))
      else this.#addReply(ready, answer, bytesLeft)
      return false
    })
  }

  /** @returns bytes of records that were added */
  #addReply(ready: ReadyReply, answer: FetchResponseBuilder, bytesLeft: number): number {
    const before = answer.bytes
    if (ready.kind === 'refused') answer.add(ready.topicId, ready.response)
    else if (this.#removeIfCurrent(ready.fetch)) answer.addReply(ready.fetch, ready.reply, bytesLeft)
    return answer.bytes - before
  }

  /** @returns false when the follower has forgotten or replaced the fetch since */
  #removeIfCurrent(fetch: SessionFetch): boolean {
    if (this.#fetches.get(fetch.replica)?.fetch !== fetch) return false
    this.#fetches.delete(fetch.replica)
    return true
  }

  #isBlockedByQuota(ready: ReadyReply): boolean {
    return isThrottled(ready) && this.#dependencies.quota.waitMs > 0
  }

  /** Schedules a response for when the replication quota allows sending again. A change of the rate cancels the timer. */
  #waitForQuota(): void {
    if (this.#catchingUp.length === 0 || this.#quotaWait !== null) return
    const { waitMs } = this.#dependencies.quota
    if (waitMs === Infinity) return
    this.#quotaWait = this.#setTimer(waitMs, () => {
      this.#quotaWait = null
      this.#scheduleResponse()
    })
  }

  #cancelQuotaWait(): void {
    if (this.#quotaWait !== null) this.#dependencies.deadlines.cancel(this.#quotaWait)
    this.#quotaWait = null
  }

  /** Responds at the end of the event loop turn, so that replies for other partitions join the same response. */
  #scheduleResponse(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#dependencies.timers.endOfTurn(() => {
      this.#isScheduled = false
      if (this.hasReadyReplies) this.#completeOldestParked()
      else this.#waitForQuota()
    })
  }

  #completeOldestParked(): void {
    const [oldest] = this.#parked
    if (oldest !== undefined) this.#completeParked(oldest)
  }

  #completeParked(parked: ParkedRequest): void {
    this.#parked.splice(this.#parked.indexOf(parked), 1)
    this.#dependencies.deadlines.cancel(parked.deadline)
    parked.answer.complete(this.buildResponse(parked.context))
  }

  #startIdleTimer(connection: FollowerConnection, waitedMs = IDLE_TIMEOUT_MS): void {
    const before = connection.unsentBytes
    this.#idleTimer = this.#setTimer(IDLE_TIMEOUT_MS, () => {
      const { unsentBytes } = connection
      // The follower does not count as idle while a response is still being sent to it. Its next request may already be waiting,
      // unread, in the socket.
      const isSending = unsentBytes !== before || unsentBytes > waitedMs * SEND_BYTES_PER_MS_MIN
      if (isSending) this.#startIdleTimer(connection, waitedMs + IDLE_TIMEOUT_MS)
      else this.#onIdleTimeout()
    })
  }

  #onIdleTimeout(): void {
    this.#idleTimer = null
    const hadPendingFetches = !this.#fetches.isEmpty
    this.close()
    this.#onFollowerIdle(hadPendingFetches)
  }

  #cancelIdleTimer(): void {
    if (this.#idleTimer !== null) this.#dependencies.deadlines.cancel(this.#idleTimer)
    this.#idleTimer = null
  }

  #setTimer(delayMs: number, onDue: () => void): Deadline {
    return this.#dependencies.deadlines.after(delayMs, onDue)
  }
}

/** One Fetch response under construction, and the memory of its records. */
class FetchResponseBuilder {
  /** Record bytes so far. */
  bytes = 0
  readonly #dependencies: ReplicaSessionDependencies
  readonly #responses: TopicPartitionList<PartitionResponse>[] = []
  readonly #reads: { release(): void }[] = []

  constructor(dependencies: ReplicaSessionDependencies) {
    this.#dependencies = dependencies
  }

  add(topicId: Uuid, response: PartitionResponse): void {
    addPartition(this.#responses, topicId, response)
  }

  addReply(fetch: SessionFetch, reply: FetchReply, bytesLeft: number): void {
    const { topicId, log } = fetch.replica
    const response = this.#readPartition(fetch, reply, bytesLeft)
    const sendsProducers = reply.kind === 'records' && reply.sendsProducers === true
    const producers = sendsProducers ? log.producerTransfer.listBefore(reply.offset) : []
    this.bytes += producers.length * PRODUCER_BYTES
    this.add(topicId, producers.length === 0 ? response : { ...response, producers })
  }

  build(context: FollowerContext): FetchResponse {
    const reads = this.#reads
    if (reads.length > 0) context.afterWritten(() => reads.forEach((read) => read.release()))
    return { responses: this.#responses }
  }

  #readPartition(fetch: SessionFetch, reply: FetchReply, bytesLeft: number): PartitionResponse {
    if (reply.kind === 'error')
      return { ...toPartitionResponse(fetch, reply), errorCode: ErrorCode[reply.error] }
    if (reply.kind === 'diverging') return { ...toPartitionResponse(fetch, reply), divergingEpoch: reply.end }
    const { offset, endOffset, highWatermark } = reply
    if (offset >= endOffset) return toPartitionResponse(fetch, reply, highWatermark)
    const { pool, rangeBytesMin } = this.#dependencies
    const range = { offset, endOffset, maxBytes: Math.min(fetch.bytesMax, bytesLeft), rangeBytesMin }
    const read = fetch.replica.readForReplica(fetch.leaderEpoch, range, pool)
    if (read.kind === 'failed')
      return { ...toPartitionResponse(fetch, reply), errorCode: mapReadError(read.errorCode) }
    this.#reads.push(read)
    this.bytes += read.records.length
    return toPartitionResponse(fetch, reply, highWatermark, read)
  }
}

function toPartitionResponse(
  { replica, fetchId }: SessionFetch,
  reply: FetchReply,
  highWatermark = NO_OFFSET,
  read?: Pick<PartitionResponse, 'records' | 'droppedTombstonesEnd' | 'tombstonesStartOffset' | 'arrivedMs'>,
): PartitionResponse {
  return {
    partitionIndex: replica.index,
    errorCode: ErrorCode.NONE,
    highWatermark,
    logStartOffset: reply.logStartOffset,
    records: read?.records ?? NO_RECORDS,
    fetchId,
    droppedTombstonesEnd: read?.droppedTombstonesEnd,
    tombstonesStartOffset: read?.tombstonesStartOffset,
    arrivedMs: isCatchUp(reply) ? read?.arrivedMs : undefined,
    takesFlushReports: true,
    isTiered: replica.isTiered,
    hasComparedDeleted: reply.kind === 'records' && reply.hasComparedDeleted === true,
  }
}

/** Whether the follower is catching up, that is, fetching records below the high watermark. */
function isCatchUp(reply: FetchReply): boolean {
  return reply.kind === 'records' && reply.offset < reply.endOffset && reply.offset < reply.highWatermark
}

/** Whether the reply counts against the quota, even if its follower is in sync. */
function isThrottled(ready: ReadyReply): boolean {
  return ready.kind === 'reply' && ready.fetch.replica.isThrottledAsLeader
}

/**
 * Makes OFFSET_OUT_OF_RANGE retriable. Here it means that the log start offset moved after the reply was made. The
 * follower's next fetch learns the new start.
 */
function mapReadError(errorCode: number): number {
  return errorCode === ErrorCode.OFFSET_OUT_OF_RANGE ? ErrorCode.NOT_LEADER_OR_FOLLOWER : errorCode
}
