/**
 * The smallest driver that there can be: a log in memory, virtual time, and every message through Kafka's codec, so that a
 * response that doesn't fit its version fails here.
 */
import { assert, type Offset, type ProducerEpoch, type ProducerId, type Uuid } from '@millrace/base'
import {
  type CoordinatorRecord,
  decodeCoordinatorRecord,
  decodeKafkaRequest,
  decodeKafkaResponse,
  encodeCoordinatorRecord,
  encodeKafkaRequest,
  encodeKafkaResponse,
  type ErrorCode,
  type RequestInputOf,
  type ResponseOf,
} from '@millrace/protocol'
import { groupCoordinatorArea, type GroupCoordinatorConfig } from '../src/coordinator-config.ts'
import type { EndOffsetsTask } from '../src/effect.ts'
import type { CoordinatorEvent, LoadedMarker, LoadedRecord } from '../src/event.ts'
import { GroupCoordinator } from '../src/group-coordinator.ts'
import { DEFAULT_OWNER, holdingsIn, type ShardBudget } from '../src/memory-limit.ts'
import type {
  GroupApiName,
  GroupRequest,
  RestoredTopicOffsets,
  TopicAccess,
  TopicsView,
} from '../src/message.ts'

const CONFIG: GroupCoordinatorConfig = {
  ...groupCoordinatorArea.defaults,
  initialRebalanceDelayMs: 0,
  groupMaxSize: 1000,
  stateBytesMax: 100_000_000,
}

export type LogEntry = LoadedRecord | LoadedMarker

const SLICE_LENGTH = 20

export const DAY_MS = 24 * 3_600_000

const TOPIC_IDS = new Map<string, Uuid>()

/** @param generation a topic that is deleted and made again has another */
export function topicsNamed(names: readonly string[], generation = 0, partitionCount = 4): TopicsView {
  const topics = names.map((name) => {
    const key = `${name} ${generation}`
    const id = TOPIC_IDS.get(key) ?? (`${String(TOPIC_IDS.size + 1).padStart(21, 'T')}A` as Uuid)
    TOPIC_IDS.set(key, id)
    return { name, id, partitions: { length: partitionCount } }
  })
  return {
    byName: (name) => topics.find((topic) => topic.name === name),
    byId: (id) => topics.find((topic) => topic.id === id),
    values: () => topics,
    valuesNotIn: () => topics,
  }
}

export interface Sent<N extends GroupApiName> {
  readonly api: N
  readonly version: number
  readonly connectionId: number
  /** Null while it waits. */
  response: ResponseOf<N> | null
  committedOffset: Offset | null
}

interface AppendError {
  readonly errorCode: ErrorCode
  readonly isRefused: boolean
  /** The records are in the log all the same. */
  readonly isWritten?: boolean
}

export interface From {
  readonly connectionId?: number
  readonly clientId?: string
  readonly intervalIsTimeout?: boolean
  readonly dropsPartitionsIfUnknown?: boolean
  readonly topicAccess?: TopicAccess
  readonly heartbeatsInBackground?: boolean
}

const NEWEST: Readonly<Record<GroupApiName, number>> = {
  ConsumerGroupHeartbeat: 1,
  ConsumerGroupDescribe: 1,
  JoinGroup: 9,
  SyncGroup: 5,
  Heartbeat: 4,
  LeaveGroup: 5,
  OffsetCommit: 9,
  TxnOffsetCommit: 5,
  OffsetFetch: 9,
  OffsetDelete: 0,
  ListGroups: 5,
  DescribeGroups: 6,
  DeleteGroups: 2,
  ShareGroupHeartbeat: 1,
  ShareGroupDescribe: 1,
  DescribeShareGroupOffsets: 1,
  AlterShareGroupOffsets: 0,
  DeleteShareGroupOffsets: 0,
  ReadShareState: 0,
  WriteShareState: 0,
}

interface HeldAnswer {
  readonly requestId: number
  readonly response: unknown
  readonly committedOffset: Offset
}

/** What is read back of a record. */
function asStored(record: CoordinatorRecord): CoordinatorRecord {
  const { key, value } = encodeCoordinatorRecord(record)
  const decoded = decodeCoordinatorRecord(key, value)
  assert(!('kind' in decoded), JSON.stringify(decoded))
  return decoded
}

export class GroupDriver {
  /** Offsets are its indices. */
  readonly log: LogEntry[] = []
  /** Answers that tell of what lies behind wait. */
  highWatermark = Infinity
  #held: HeldAnswer[] = []
  config: GroupCoordinatorConfig
  topics: TopicsView
  core: GroupCoordinator
  monoMs = 1_000_000
  wallMs = 1_700_000_000_000
  /** Like the broker's settled time within an hour of a jump, it ignores changes of `wallMs`. */
  settledMs = this.wallMs
  timerAtMonoMs: number | null = null
  /** The next appends fail with this. */
  appendError: AppendError | null = null
  hasAskedForReload = false
  /** The used part of the shard's budget. */
  budgetFill = 0
  /** The size of the shard's budget, which the core's state adds to `budgetFill`. */
  budgetBytes = Infinity
  /** The sender of the next requests. */
  principal = DEFAULT_OWNER
  /** The principals that a memory limit has rejected. */
  readonly rejected = new Set<string>()
  /** Records in the longest append. */
  longestAppend = 0
  /** Whether the last append asked for a single batch. */
  wasAtomic = false
  /** False spares records the codec, which is slow for long names. */
  checksRecords = true
  /** `share.auto.offset.reset` of all groups. */
  offsetReset: 'earliest' | 'latest' = 'earliest'
  /** The start offsets that a topic's restore has for any share group. */
  restoredShareOffsets: RestoredTopicOffsets[] = []
  /** The requests for end offsets that the core has not had a result for. */
  tasks: EndOffsetsTask[] = []
  #stateEpoch = 0
  readonly #sent = new Map<number, Sent<GroupApiName>>()
  #nextRequestId = 1

  constructor(config: Partial<GroupCoordinatorConfig> = {}, topics = topicsNamed(['t', 'u'])) {
    this.config = { ...CONFIG, ...config }
    this.topics = topics
    this.core = this.#newCore()
    this.load()
  }

  #newCore(): GroupCoordinator {
    const cluster = {
      groupConfig: () => ({}),
      shareSettings: () => ({ ...this.config.share.defaults, offsetReset: { kind: this.offsetReset } }),
      newStateEpoch: () => ++this.#stateEpoch,
      restoredOffsets: (_groupId: string, type?: 'share') =>
        type === 'share' ? this.restoredShareOffsets : [],
    }
    const budget: ShardBudget = {
      fill: (addedBytes) => this.budgetFill + (this.core.bytes + addedBytes) / this.budgetBytes,
      holdings: (owner) => holdingsIn(this.core.usage, owner),
      onRejected: (owner) => void this.rejected.add(owner),
    }
    this.tasks = []
    return new GroupCoordinator({ config: this.config, topics: this.topics, budget, cluster })
  }

  get now() {
    return { monoMs: this.monoMs, wallMs: this.wallMs, settledMs: this.settledMs }
  }

  /** Requests that have no answer. */
  get waiting(): Sent<GroupApiName>[] {
    return [...this.#sent.values()]
  }

  step(event: CoordinatorEvent): void {
    for (const effect of this.core.step(this.now, event)) {
      switch (effect.kind) {
        case 'respond':
          this.#answer(effect.requestId, effect.response, effect.committedOffset)
          break
        case 'timer':
          this.timerAtMonoMs = effect.atMonoMs
          break
        case 'task':
          if ('partitions' in effect) this.tasks.push(effect)
          break
        case 'reload':
          this.hasAskedForReload = true
          break
        case 'append':
          this.wasAtomic = effect.isAtomic === true
          this.#append(
            effect.records.map((record) => ({
              record: this.checksRecords ? asStored(record) : record,
              ...(effect.producer && { producerId: effect.producer.producerId }),
            })),
          )
          break
        case 'append-marker':
          this.#append([{ producerId: effect.marker.producerId, isCommit: effect.marker.type === 'commit' }])
      }
    }
  }

  #append(records: readonly (Omit<LoadedRecord, 'offset'> | Omit<LoadedMarker, 'offset'>)[]): void {
    assert(records.length > 0, 'an append without records')
    this.longestAppend = Math.max(this.longestAppend, records.length)
    if (this.appendError?.isWritten !== true && this.appendError !== null)
      return this.#failAppend(this.appendError)
    for (const entry of records) this.log.push({ offset: this.log.length as Offset, ...entry })
    if (this.appendError !== null) return this.#failAppend(this.appendError)
    this.step({ kind: 'appended', endOffset: this.log.length as Offset })
  }

  #failAppend({ errorCode, isRefused }: AppendError): void {
    this.step({ kind: 'append-failed', errorCode, isRefused })
  }

  /** Everything below is committed. */
  commitUpTo(offset: number): void {
    this.highWatermark = offset
    const held = this.#held
    this.#held = []
    for (const { requestId, response, committedOffset } of held)
      this.#answer(requestId, response, committedOffset)
  }

  #answer(requestId: number, response: unknown, committedOffset: Offset): void {
    const sent = this.#sent.get(requestId)
    if (committedOffset > this.highWatermark) {
      this.#held.push({ requestId, response, committedOffset })
      return
    }
    assert(sent !== undefined, `request ${requestId} is answered twice, or on a closed connection`)
    this.#sent.delete(requestId)
    sent.committedOffset = committedOffset
    // The response to one marker is not a message of the wire.
    if ((sent.api as string) === 'WriteTxnMarkers') return void (sent.response = response as never)
    const frame = Buffer.concat(encodeKafkaResponse(sent.api, sent.version, 1, response as never))
    const decoded = decodeKafkaResponse(sent.api, sent.version, frame.subarray(4))
    assert(decoded.kind === 'response', JSON.stringify(decoded))
    sent.response = decoded.body
  }

  send<N extends GroupApiName>(
    api: N,
    body: RequestInputOf<N>,
    version = NEWEST[api],
    {
      connectionId = 1,
      clientId = 'client',
      heartbeatsInBackground = true,
      topicAccess,
      intervalIsTimeout,
      dropsPartitionsIfUnknown,
    }: From = {},
  ): Sent<N> {
    const header = { correlationId: 1, clientId }
    const frame = Buffer.concat(encodeKafkaRequest(api, version, header, body))
    const request = decodeKafkaRequest(frame.subarray(4))
    assert(request.kind === 'request', JSON.stringify(request))
    const requestId = this.#nextRequestId++
    const sent: Sent<N> = { api, version, connectionId, response: null, committedOffset: null }
    this.#sent.set(requestId, sent as unknown as Sent<GroupApiName>)
    this.step({
      kind: 'request',
      requestId,
      request: { api, version, body: request.body } as unknown as GroupRequest,
      requester: {
        principal: this.principal,
        clientId,
        clientHost: '/127.0.0.1',
        connectionId,
        heartbeatsInBackground,
        topicAccess,
        intervalIsTimeout,
        dropsPartitionsIfUnknown,
      },
      memberUuid: `uuid${requestId}`,
    })
    // The frame's memory is used again.
    frame.fill(0xff)
    return sent
  }

  /** Sends the marker that ends a producer's transaction. */
  endTransaction(
    producerId: number,
    isCommit: boolean,
  ): { readonly response: { errorCode: ErrorCode } | null } {
    const requestId = this.#nextRequestId++
    const sent = {
      api: 'WriteTxnMarkers',
      version: 2,
      connectionId: -1,
      response: null,
      committedOffset: null,
    }
    this.#sent.set(requestId, sent as unknown as Sent<GroupApiName>)
    const producer = { producerId: producerId as ProducerId, producerEpoch: 1 as ProducerEpoch }
    const body = {
      ...producer,
      type: isCommit ? ('commit' as const) : ('abort' as const),
      coordinatorEpoch: 0,
      transactionVersion: 2,
    }
    this.step({
      kind: 'request',
      requestId,
      request: { api: 'WriteTxnMarkers', version: 2, body },
      requester: { clientId: null, clientHost: '', connectionId: -1 },
      memberUuid: '',
    })
    return sent
  }

  /** For requests that are answered at once. */
  ask<N extends GroupApiName>(api: N, body: RequestInputOf<N>, version?: number, from?: From): ResponseOf<N> {
    const { response } = this.send(api, body, version, from)
    assert(response !== null, `${api} waits`)
    return response
  }

  close(connectionId: number, unansweredMs = 0): void {
    for (const [requestId, sent] of this.#sent) {
      if (sent.connectionId === connectionId) this.#sent.delete(requestId)
    }
    this.#held = this.#held.filter(({ requestId }) => this.#sent.has(requestId))
    this.step({ kind: 'connection-closed', connectionId, unansweredMs })
  }

  /** Lets time pass, with every timer on the way. */
  advance(ms: number): void {
    const endMonoMs = this.monoMs + ms
    let early = 0
    while (this.timerAtMonoMs !== null && this.timerAtMonoMs <= endMonoMs) {
      early = this.timerAtMonoMs > this.monoMs ? 0 : early + 1
      assert(early < 100, 'the core asks for a time that has passed, again and again')
      this.#passTo(Math.max(this.timerAtMonoMs, this.monoMs))
      this.timerAtMonoMs = null
      this.step({ kind: 'timer' })
    }
    this.#passTo(endMonoMs)
  }

  #passTo(monoMs: number): void {
    this.wallMs += monoMs - this.monoMs
    this.settledMs += monoMs - this.monoMs
    this.monoMs = monoMs
  }

  /** Whether the next load is that of a backup. */
  isRestored = false

  /** The core loads the log, in slices. @param meanwhile what happens after each but the last */
  load(records: readonly LogEntry[] = this.log, meanwhile = (): void => {}): void {
    for (let i = 0; i < records.length; i += SLICE_LENGTH) {
      const slice = records.slice(i, i + SLICE_LENGTH)
      const markers = slice.filter((entry) => 'isCommit' in entry)
      this.step({
        kind: 'loaded',
        records: slice.filter((entry) => 'record' in entry),
        markers,
        isLast: false,
      })
      meanwhile()
    }
    this.step({ kind: 'loaded', records: [], isLast: true, isRestored: this.isRestored })
  }

  /** Another leader takes over. @param records what compaction left of the log */
  failOver(records: readonly LogEntry[] = this.log, meanwhile?: () => void): void {
    this.step({ kind: 'resign' })
    for (const { requestId } of this.#held) this.#sent.delete(requestId)
    this.#held = []
    assert(this.#sent.size === 0, 'requests are left without an answer at the end')
    this.core = this.#newCore()
    this.timerAtMonoMs = null
    this.hasAskedForReload = false
    this.load([...records], meanwhile)
  }
}
