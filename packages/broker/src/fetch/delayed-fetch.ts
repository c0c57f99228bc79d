/**
 * One fetch of a consumer, from its arrival to its response. It reads the stale partitions of its session on their shards. If that
 * brings too little, it waits until the session reports enough bytes or the deadline passes, and reads again. It waits on the
 * connection's shard only, so other shards do nothing for it until one of its partitions changes.
 *
 * Must not know: where sessions are kept, whether a source is another thread.
 * Invariants: `onDone` runs exactly once. Each read with records is released exactly once.
 */
import { getOrInsert, NO_NODE, type Timers } from '@millrace/base'
import type { Permissions, RequestContext } from '@millrace/net'
import type { Deadline, Deadlines } from '@millrace/partition'
import { ErrorCode, topicAction } from '@millrace/protocol'
import type { MemoryWait } from '../unsent-records.ts'
import type { ClusterView } from '../view/cluster-view.ts'
import type { TopicTable } from '../view/topic-table.ts'
import { failedRead, partitionError } from './failed-read.ts'
import { fullResponses, incrementalResponses, recordReport } from './fetch-session.ts'
import type { CachedPartition, FetchSession } from './fetch-session.ts'
import type {
  FetchRequest,
  FetchResponse,
  FetchSlice,
  FetchSource,
  PartitionResponse,
  SliceRead,
} from './fetch-source.ts'
import type { PartitionWatches } from './partition-watches.ts'
import { type RequestRotations, rotationKey } from './request-rotations.ts'
import { type PlannedSlice, ResponsePlan } from './response-plan.ts'
import { FINAL_EPOCH, type SessionUse } from './session-cache.ts'

export interface DelayedFetchDependencies {
  readonly topics: TopicTable
  readonly cluster: Pick<ClusterView, 'mayBeFenced' | 'shardPort'>
  readonly permissions: Pick<Permissions, 'authorizerFor' | 'hasAuthorizer'>
  readonly watches: PartitionWatches
  readonly timers: Timers
  readonly deadlines: Deadlines
  readonly rotations: RequestRotations
  /** `fetch.max.bytes` */
  readonly responseBytesMax: number
  /** @returns undefined while that shard is down */
  sourceOf(shard: number): FetchSource | undefined
}

export interface DelayedFetchOptions {
  readonly request: FetchRequest
  readonly context: RequestContext
  readonly use: SessionUse
  /** See `FetchSlice`. */
  readonly chance: number
  readonly mayWait: boolean
  /** @param response null if the client is gone */
  onDone(response: FetchResponse | null): void
}

interface CompletedRead {
  readonly shard: number
  readonly read: SliceRead
}

type Plan = ResponsePlan<CachedPartition, SliceRead>

/**
 * Cap on `minBytes`. A fetch has to read the records to find out whether there are enough, and a delayed fetch later
 * reads them all again. With a large `minBytes` these repeated reads would hold up all other clients.
 */
const MIN_BYTES_MAX = 1024 * 1024
/** An incremental request that has more partitions to read waits for the end of the turn. */
const IMMEDIATE_PARTITIONS_MAX = 64
const SHARD_PORT_MIN_VERSION = 17

export class DelayedFetch {
  readonly #dependencies: DelayedFetchDependencies
  readonly #options: DelayedFetchOptions
  readonly #session: FetchSession
  readonly #minBytes: number
  /** The partitions that this fetch has read. The client already knows the responses of all others. */
  readonly #readPartitions = new Set<CachedPartition>()
  /** Null unless the fetch reads, or holds the records of a read. */
  #plan: Plan | null = null
  /** The reads of all rounds of the plan. */
  readonly #reads: CompletedRead[] = []
  /** Null unless the order of a full request matters. */
  #rotationKey: number | null = null
  #pendingReads = 0
  #state: 'reading' | 'waiting' | 'woken' | 'done' = 'reading'
  #isFirstRead = true
  /** Whether the partitions have reported the missing bytes. Other changes of a partition wake the fetch without any. */
  #hasCountedEnough = false
  #mayWaitForRecords: boolean
  #mayWaitForMemory: boolean
  #isAbandoned = false
  #isDenied = false
  /** The bytes that have yet to become readable before the next read. */
  #missingBytes = 0
  #deadline: Deadline | null = null
  #memoryWait: MemoryWait | null = null

  constructor(dependencies: DelayedFetchDependencies, options: DelayedFetchOptions) {
    const { request, use, mayWait } = options
    this.#dependencies = dependencies
    this.#options = options
    this.#session = use.slot.session
    this.#minBytes = Math.min(request.minBytes, request.maxBytes, MIN_BYTES_MAX)
    this.#mayWaitForRecords = mayWait && request.maxWaitMs > 0 && this.#session.size > 0
    this.#mayWaitForMemory = mayWait
  }

  /** The response may be ready before this call returns. */
  start(): void {
    this.#session.onReadable = (bytes) => this.#onReadable(bytes)
    // Another shard may have acknowledged a record whose change has not arrived here yet. The cached end offset would hide
    // that record from a client that knows of it.
    let pending = 1
    const onCurrent = (): void => void (--pending === 0 && this.#read())
    for (const shard of this.#session.shards) {
      const source = this.#dependencies.sourceOf(shard)
      if (source === undefined || source.isCurrent) continue
      pending++
      source.whenCurrent(onCurrent)
    }
    // One socket read can hold thousands of incremental requests, and each could cost as much as a full one. While this one
    // waits, its session rejects them.
    const isCostly = this.#options.use.listed === null && this.#session.stale.size > IMMEDIATE_PARTITIONS_MAX
    if (isCostly) this.#dependencies.timers.endOfTurn(onCurrent)
    else onCurrent()
  }

  /** Responds with what is available, because the shard is about to stop. */
  complete(): void {
    this.#mayWaitForMemory = false
    this.#stopWaiting()
  }

  /** Ends the fetch without a response, because the client is gone. */
  abandon(): void {
    this.#isAbandoned = true
    if (this.#state === 'waiting' || this.#state === 'woken') this.#finish(null)
  }

  #stopWaiting(): void {
    this.#mayWaitForRecords = false
    if (this.#state === 'waiting' || this.#state === 'woken') this.#read()
  }

  #onReadable(bytes: number): void {
    this.#missingBytes -= bytes
    if (this.#state === 'waiting' && this.#memoryWait === null && this.#missingBytes <= 0) this.#wake()
  }

  /** Reads at the end of the turn, so that the response includes other partitions that become readable in this turn. */
  #wake(): void {
    this.#state = 'woken'
    this.#hasCountedEnough = this.#missingBytes > -Infinity
    this.#dependencies.timers.endOfTurn(() => this.#state === 'woken' && this.#read())
  }

  #read(): void {
    this.#state = 'reading'
    this.#memoryWait?.abandon()
    this.#memoryWait = null
    this.#missingBytes = this.#minBytes
    // A leader that may have been replaced must not report end offsets. No partition reports that, because it depends on time.
    if (this.#dependencies.cluster.mayBeFenced) this.#session.invalidateAll()
    const { responseBytesMax } = this.#dependencies
    const partitions = this.#rotate(this.#authorize(this.#session.takeStale()))
    this.#plan = new ResponsePlan(partitions, Math.min(this.#options.request.maxBytes, responseBytesMax))
    this.#readRound(this.#plan)
  }

  /** @returns the partitions that the client may read */
  #authorize(stale: CachedPartition[]): CachedPartition[] {
    const { permissions } = this.#dependencies
    const { request, context } = this.#options
    for (const cached of stale) this.#readPartitions.add(cached)
    // The permission step has checked a request without a session. It can't check partitions that a request doesn't list.
    if (!permissions.hasAuthorizer || request.sessionEpoch === FINAL_EPOCH) return stale
    const permit = permissions.authorizerFor(context.requester)
    return stale.filter((cached) => {
      const denial = permit.errorFor(topicAction('Read', cached))
      if (denial === ErrorCode.NONE) return true
      this.#isDenied = true
      this.#session.onRead(cached, partitionError(cached.partition, denial), false)
      return false
    })
  }

  #rotate(partitions: CachedPartition[]): CachedPartition[] {
    const { request, context, use } = this.#options
    if (use.listed === null || partitions.length < 2) return partitions
    this.#rotationKey ??= rotationKey(request, context.requester.clientId)
    return this.#dependencies.rotations.rotate(this.#rotationKey, partitions)
  }

  #readRound(plan: Plan): void {
    const slices = plan.planRound((cached) => this.#watchOnShard(cached))
    this.#pendingReads = slices.length + 1
    for (const planned of slices) {
      const slice = this.#sliceOf(planned)
      const onRead = (read: SliceRead): void => {
        this.#reads.push({ shard: planned.shard, read })
        plan.onRead(planned, read)
        this.#onReadCompleted(plan)
      }
      const source = this.#dependencies.sourceOf(planned.shard)
      if (source === undefined) onRead(failedRead(slice, ErrorCode.NOT_LEADER_OR_FOLLOWER))
      else source.read(slice, onRead)
    }
    this.#onReadCompleted(plan)
  }

  /** @returns the partition's shard. An unknown partition stays on this shard, because any shard can report that it is unknown. */
  #watchOnShard(cached: CachedPartition): number {
    const { topics, watches } = this.#dependencies
    const topic = topics.find(cached.topic, cached.topicId)
    const owner = topics.shardOf(topic, cached.partition)
    if (owner >= 0) watches.add(cached, topic!.name)
    const shard = owner < 0 ? topics.ownShard : owner
    this.#session.shards.add(shard)
    return shard
  }

  #sliceOf(planned: PlannedSlice<CachedPartition>): FetchSlice {
    const { request, context, chance } = this.#options
    const { replicaId, replicaState } = request
    const { positions, maxBytes, reservedBytes, shareBytes, mayExceed } = planned
    return {
      requester: context.requester,
      positions,
      maxBytes,
      reservedBytes,
      shareBytes,
      mayExceed,
      minBytes: request.minBytes === 0 ? 0 : Math.max(1, this.#minBytes),
      isCommittedOnly: this.#session.isCommittedOnly,
      rackId: request.rackId,
      replicaId: replicaId === NO_NODE ? replicaState.replicaId : replicaId,
      chance,
      sendsFiles: context.connection?.sendsFiles === true,
      isFirstRead: this.#isFirstRead,
    }
  }

  #onReadCompleted(plan: Plan): void {
    if (--this.#pendingReads > 0) return
    if (plan.settle()) this.#onPlanSettled(plan)
    else this.#readRound(plan)
  }

  #onPlanSettled(plan: Plan): void {
    const { bytes } = plan
    for (const { partition, shard, read, at, response } of plan.settled)
      this.#session.onRead(partition, this.#withShardPort(response, shard), read.isCacheable[at]!)
    if (this.#isAbandoned) return this.#finish(null)
    const mustAnswer =
      this.#isDenied || (plan.hasMoreRecords && bytes > 0) || this.#reads.some(({ read }) => read.mustAnswer)
    const isEnough = mustAnswer || bytes >= this.#minBytes || (bytes > 0 && this.#hasCountedEnough)
    const blocked =
      bytes > 0 || mustAnswer ? undefined : this.#reads.find(({ read }) => read.isBlockedOnMemory)
    const blockedSource = blocked === undefined ? undefined : this.#dependencies.sourceOf(blocked.shard)
    this.#isFirstRead = false
    if (blockedSource !== undefined && this.#mayWaitForMemory) this.#waitForMemory(blockedSource)
    else if (!isEnough && this.#mayWaitForRecords) this.#waitForRecords(bytes)
    else this.#finish(this.#buildResponse(plan))
  }

  #waitForRecords(availableBytes: number): void {
    const { deadlines } = this.#dependencies
    this.#discardReads()
    this.#state = 'waiting'
    this.#deadline ??= deadlines.after(this.#options.request.maxWaitMs, () => this.#stopWaiting())
    this.#onReadable(availableBytes)
  }

  /** This wait has its own time limit, and the read after it is the last. */
  #waitForMemory(source: FetchSource): void {
    this.#discardReads()
    this.#state = 'waiting'
    this.#mayWaitForMemory = false
    if (this.#deadline !== null) this.#dependencies.deadlines.cancel(this.#deadline)
    this.#memoryWait = source.whenMemoryAvailable(this.#options.context.requester.principal, () =>
      this.#stopWaiting(),
    )
  }

  #buildResponse(plan: Plan): FetchResponse {
    const { request, context, use } = this.#options
    const changed = request.sessionEpoch === FINAL_EPOCH ? [] : [...this.#readPartitions].filter(recordReport)
    const responses =
      use.listed === null ? incrementalResponses(changed) : fullResponses(request.topics, use.listed)
    const sent = this.#onResponse(plan)
    const reads = this.#takeReads()
    for (const read of reads) {
      const indexes = sent.get(read)
      if (indexes !== undefined) {
        read.onSent(indexes)
        context.afterWritten(() => read.release())
      } else if (read.bytes > 0) read.release()
    }
    const leaders = reads.flatMap(({ nodeEndpoints }) => nodeEndpoints)
    const nodeEndpoints = leaders.filter(
      ({ nodeId }, at) => leaders.findIndex((one) => one.nodeId === nodeId) === at,
    )
    return { responses, nodeEndpoints }
  }

  /** Gives the next turn to the partitions that got no records. @returns for each read, the indexes of its responses with records */
  #onResponse({ settled, hasMoreRecords }: Plan): Map<SliceRead, number[]> {
    if (hasMoreRecords && this.#rotationKey !== null)
      this.#dependencies.rotations.onRecordsLeftOut(this.#rotationKey, this.#options.chance)
    const sent = new Map<SliceRead, number[]>()
    for (const { partition, read, at, response } of settled) {
      if (response.records!.length === 0) continue
      getOrInsert(sent, read, () => []).push(at)
      this.#session.moveToEnd(partition)
      // A consumer that has caught up will probably find as much again.
      partition.expectedBytes = read.extents[at]!.unreadBytes || partition.expectedBytes
    }
    return sent
  }

  /** Tells our own clients which partitions they could read without a forward between shards. */
  #withShardPort(response: PartitionResponse, shard: number): PartitionResponse {
    const { topics, cluster } = this.#dependencies
    const { requester } = this.#options.context
    if (requester.wire !== 'native' || requester.apiVersion < SHARD_PORT_MIN_VERSION) return response
    const shardPort = shard === topics.ownShard ? 0 : cluster.shardPort(shard, requester)
    return shardPort === 0 ? response : { ...response, shardPort }
  }

  /** Removes the records from the session, which may outlive them. Their partitions are stale anyway. */
  #takeReads(): SliceRead[] {
    for (const { partition, response } of this.#plan?.settled ?? [])
      if (response.records!.length > 0) partition.response = null
    this.#plan = null
    return this.#reads.splice(0).map(({ read }) => read)
  }

  #discardReads(): void {
    for (const read of this.#takeReads()) if (read.bytes > 0) read.release()
  }

  #finish(response: FetchResponse | null): void {
    this.#state = 'done'
    this.#session.onReadable = null
    this.#discardReads()
    this.#memoryWait?.abandon()
    if (this.#deadline !== null) this.#dependencies.deadlines.cancel(this.#deadline)
    this.#options.onDone(response)
  }
}
