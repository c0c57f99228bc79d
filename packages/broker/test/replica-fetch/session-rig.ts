/** Fakes around a follower's session: leader replicas that reply on demand, and requests that record their responses. */
import { BufferPool, nodeId, offset } from '@millrace/base'
import type { LeaderEpoch, NodeId, Offset, Uuid } from '@millrace/base'
import {
  type ConnectedContext,
  type Connection,
  localRequester,
  type Requester,
  type WireName,
} from '@millrace/net'
import { DeferredResponse } from '@millrace/protocol'
import type { NoResponse } from '@millrace/protocol'
import type { FetchReply, FollowerFetch } from '@millrace/replication'
import { Deadlines } from '../../../partition/src/deadlines.ts'
import type {
  ReplicaFetchWaiter,
  ReplicaRead,
  ServingReplica,
} from '../../../partition/src/replica/replica-fetch.ts'
import type { ReplicationQuota } from '../../../partition/src/replica/replication-quota.ts'
import {
  type FetchResponse,
  type PartitionResponse,
  ReplicaSession,
} from '../../src/replica-fetch/replica-session.ts'
import { testQuota } from '../../../partition/test/support/test-quota.ts'
import { VirtualTime } from '../../../partition/test/support/virtual-time.ts'

export const TOPIC_ID = 'bWlsbHJhY2UtYnJva2VyMQ' as Uuid
export const FOLLOWER = nodeId(2)
const EPOCH = 3 as LeaderEpoch

export class NativeConnection implements Connection {
  readonly id = 1
  readonly wire: WireName
  authenticated = true
  unsentBytes = 0
  closedBecause: string | null = null

  constructor(wire: WireName = 'native') {
    this.wire = wire
  }

  whenClosed(): void {}

  close(reason: string): void {
    this.closedBecause ??= reason
  }
}

/** A request of the follower, and what becomes of it. */
export class TestRequest implements ConnectedContext {
  readonly connection: NativeConnection
  readonly requester: Requester
  readonly receivedAtMs = 0
  readonly late = new DeferredResponse<FetchResponse | NoResponse>()
  answer: FetchResponse | null = null
  readonly #releases: (() => void)[] = []
  readonly #closed: (() => void)[] = []

  constructor(connection = new NativeConnection()) {
    this.connection = connection
    this.requester = { ...localRequester('broker-2', 17), wire: connection.wire }
    this.late.whenComplete((answer) => void (this.answer = answer as FetchResponse))
  }

  afterWritten(callback: () => void): void {
    this.#releases.push(callback)
  }

  onClosed(callback: () => void): void {
    this.#closed.push(callback)
  }

  /** The connection breaks. */
  close(): void {
    for (const callback of this.#closed) callback()
  }

  written(): void {
    for (const release of this.#releases) release()
  }

  /** Partitions that the answer tells of, and how many bytes of records. */
  get told(): [index: number, bytes: number][] | null {
    return (
      this.partitions?.map(({ partitionIndex, records }) => [partitionIndex, records?.length ?? 0]) ?? null
    )
  }

  get partitions(): PartitionResponse[] | null {
    return this.answer?.responses.flatMap(({ partitions }) => partitions) ?? null
  }
}

/** Leads a log of one byte per offset. */
export class TestLeader implements ServingReplica {
  readonly topicId = TOPIC_ID
  readonly index: number
  isThrottledAsLeader = false
  readonly fetches: FollowerFetch[] = []
  readonly dropped: [replicaId: NodeId, fetchId: number][] = []
  reads = 0
  released = 0
  failsWith: number | null = null
  waiter: ReplicaFetchWaiter | null = null

  constructor(index: number) {
    this.index = index
  }

  onReplicaFetch(fetch: FollowerFetch, waiter: ReplicaFetchWaiter): void {
    this.fetches.push(fetch)
    this.waiter = waiter
  }

  onReplicaFetchDropped(replicaId: NodeId, fetchId: number): void {
    this.dropped.push([replicaId, fetchId])
  }

  readForReplica(
    _leaderEpoch: LeaderEpoch,
    range: { readonly offset: Offset; readonly endOffset: Offset; readonly maxBytes: number },
  ): ReplicaRead {
    this.reads += 1
    if (this.failsWith !== null) return { kind: 'failed', errorCode: this.failsWith }
    const bytes = Math.max(1, Math.min(range.maxBytes, range.endOffset - range.offset))
    const release = (): void => void (this.released += 1)
    return { kind: 'ok', records: Buffer.alloc(bytes), droppedTombstonesEnd: 0 as Offset, release }
  }
}

interface SessionChoices {
  readonly responseBytesMax?: number
  readonly quota?: ReplicationQuota
  readonly time?: VirtualTime
  readonly rangeBytesMin?: number
}

export class SessionRig {
  readonly time: VirtualTime
  readonly session: ReplicaSession
  /** Whether it waited for something each time that it found its follower absent. */
  readonly absences: boolean[] = []
  #nextFetchId = 1

  constructor({
    responseBytesMax = 1000,
    time = new VirtualTime(),
    quota = testQuota(time),
    rangeBytesMin,
  }: SessionChoices = {}) {
    this.time = time
    this.session = new ReplicaSession(
      {
        clock: this.time,
        timers: this.time,
        deadlines: new Deadlines(this.time, this.time),
        pool: new BufferPool({ maxPooledBytes: 1 << 20 }),
        responseBytesMax,
        quota,
        rangeBytesMin,
      },
      (waited) => void this.absences.push(waited),
    )
  }

  /** The follower asks for `leaders`, and its request is parked. */
  park(leaders: readonly TestLeader[] = [], maxWaitMs = 500): TestRequest {
    const request = new TestRequest()
    this.session.onRequest(1 << 30)
    for (const leader of leaders) this.expect(leader)
    this.session.park(request.late, request, maxWaitMs)
    return request
  }

  /** @returns its fetch id */
  expect(replica: TestLeader, bytesMax = 1 << 20): number {
    const fetchId = this.#nextFetchId++
    this.session.registerFetch({ replica, replicaId: FOLLOWER, fetchId, leaderEpoch: EPOCH, bytesMax })
    return fetchId
  }

  /** `replica` replies to the fetch with the given id: there are `bytes` that nobody else has yet. */
  reply(replica: TestLeader, fetchId: number, bytes: number): void {
    this.session.respond(replica, fetchId, recordsOf(bytes, 100))
  }

  /** As to one that lacks what is committed. */
  replyBehind(replica: TestLeader, fetchId: number, bytes: number): void {
    this.session.respond(replica, fetchId, recordsOf(bytes, 100 + bytes))
  }
}

function recordsOf(bytes: number, highWatermark = 100): FetchReply & { readonly kind: 'records' } {
  return {
    kind: 'records',
    offset: offset(100),
    endOffset: offset(100 + bytes),
    highWatermark: offset(highWatermark),
    logStartOffset: offset(4),
  }
}
