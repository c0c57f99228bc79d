/**
 * Writes a `ShareHistory` from the requests and responses on all clients' connections, so that raw members and our own workers
 * are judged alike. It checks at once what a single response must satisfy (`[share-response]`).
 */
import { type Incarnation, stub } from '@millrace/sim'
import {
  AcknowledgeType,
  type ApiName,
  ErrorCode,
  type RequestInputOf,
  type ResponseOf,
  ShareAcquireMode,
  ShareSessionEpoch,
} from '@millrace/protocol'
import { SharePartition } from '../../../packages/broker/src/share/core/share-partition.ts'
import { ShareStateClient } from '../../../packages/broker/src/share/share-state-client.ts'
import { GroupCoordinator } from '../../../packages/coordinator/src/index.ts'
import { ClientConnection } from '../../../packages/net/src/index.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { decodeBatches } from '../tiering/batch-list.ts'
import {
  type Acknowledgement,
  type Fetch,
  type Reset,
  type Session,
  ShareHistory,
  type SharePartitionHistory,
} from './share-history.ts'

type ShareFetch = RequestInputOf<'ShareFetch'>
type FetchedPartition = ResponseOf<'ShareFetch'>['responses'][number]['partitions'][number]
/** Gets the response, if one arrives. */
type OnResponse<N extends ApiName> = (response: ResponseOf<N>) => void

interface OpenSession {
  readonly session: Session
  readonly partitions: Set<SharePartitionHistory>
  /** An earlier request that opens this member's session had no response. It may still arrive, and replace this session. */
  readonly mayBeReplaced: boolean
}

/** The partition errors at which Java's share consumer does not throw. */
const JAVA_FETCH_ERRORS = [0, -1, 2, 3, 6, 9, 29, 56, 74, 75, 78, 100, 103]
/** After these errors, a reset has certainly changed nothing. */
const RESET_REJECTIONS: readonly number[] = [
  ErrorCode.NON_EMPTY_GROUP,
  ErrorCode.GROUP_ID_NOT_FOUND,
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
]

/**
 * Java's client never sends the tagged field, whose members are also told of deleted records.
 * @param deletedBefore somebody has asked to delete the records below this offset
 */
function isKnownError(
  { errorCode, deletedOffset }: FetchedPartition,
  request: ShareFetch,
  deletedBefore: number,
): boolean {
  if (errorCode !== ErrorCode.OFFSET_OUT_OF_RANGE) return JAVA_FETCH_ERRORS.includes(errorCode)
  return request.handlesDeliveryLimit === true && deletedOffset >= 0 && deletedOffset < deletedBefore
}

export class ShareTap implements Disposable {
  readonly history = new ShareHistory()
  /** Called with a broker's machine when it gets a state write as a coordinator, or has confirmed an acknowledgement. */
  onCriticalMoment: (broker: string) => void = () => {}
  /** The state writes that coordinators have got. */
  readonly writes: RequestInputOf<'WriteShareState'>[] = []
  readonly #cluster: SimCluster
  readonly #sessions = new Map<string, OpenSession>()
  readonly #loaded: SharePartition<unknown>[] = []
  readonly #undo: (() => void)[]

  constructor(cluster: SimCluster) {
    this.#cluster = cluster
    this.#undo = [
      this.#tapClients('request'),
      this.#tapClients('requestPooled'),
      this.#tapCoordinators(),
      ...this.#tapLoads(),
    ]
  }

  /** How many share-partitions have not been unloaded. Those of dead processes count, too. */
  get loadedCount(): number {
    return this.#loaded.filter(({ records }) => records !== null).length
  }

  [Symbol.dispose](): void {
    for (const undo of this.#undo) undo()
  }

  get #nowMs(): number {
    return this.#cluster.world.nowMs
  }

  #tapClients(method: 'request' | 'requestPooled'): () => void {
    const send = Reflect.get(ClientConnection.prototype, method) as (...args: unknown[]) => Promise<never>
    const onRequest = this.#onRequest.bind(this)
    function tapped(this: ClientConnection, api: ApiName, body: never, options: unknown): Promise<unknown> {
      const onResponse = onRequest(this.endpoint.host, api, body)
      const result = send.call(this, api, body, options)
      if (onResponse === null) return result
      return result.then((response: { body: never }) => {
        onResponse(method === 'request' ? (response as never) : response.body)
        return response
      })
    }
    return stub(ClientConnection.prototype, method, tapped)
  }

  #tapCoordinators(): () => void {
    const step = Reflect.get(GroupCoordinator.prototype, 'step')
    const onStep = (event: Parameters<typeof step>[1]): void => {
      if (event.kind !== 'request' || event.request.api !== 'WriteShareState') return
      this.writes.push(structuredClone(event.request.body))
      this.onCriticalMoment(this.#cluster.world.scheduler.owner!.node)
    }
    const tapped: typeof step = function (this: GroupCoordinator, now, event) {
      onStep(event)
      return step.call(this, now, event)
    }
    return stub(GroupCoordinator.prototype, 'step', tapped)
  }

  /** A leader also reads the state to validate it, so only the core can tell which read is a load. */
  #tapLoads(): (() => void)[] {
    const read = Reflect.get(ShareStateClient.prototype, 'read')
    const onLoaded = Reflect.get(SharePartition.prototype, 'onLoaded')
    const { scheduler } = this.#cluster.world
    const byId = this.#byId.bind(this)
    const owners = new WeakMap<object, SharePartitionHistory>()
    const loaded = this.#loaded
    const tappedRead: typeof read = async function (this: ShareStateClient, groupId, key) {
      const state = await read.call(this, groupId, key)
      if (typeof state === 'object') owners.set(state, byId(groupId, key.topicId, key.partition))
      return state
    }
    const tappedLoad: typeof onLoaded = function (this: SharePartition<unknown>, state, ...rest) {
      owners.get(state)!.loads.push({ broker: scheduler.owner!.node, atMs: scheduler.nowMs })
      loaded.push(this)
      onLoaded.call(this, state, ...rest)
    }
    return [
      stub(ShareStateClient.prototype, 'read', tappedRead),
      stub(SharePartition.prototype, 'onLoaded', tappedLoad),
    ]
  }

  #onRequest(broker: string, api: ApiName, body: never): ((response: never) => void) | null {
    const process = this.#cluster.world.scheduler.owner!
    if (this.#cluster.nodes.some(({ plan }) => plan.name === process.node)) return null
    if (api === 'ShareFetch') return this.#onFetch(this.#sessionOf(process, broker, body), body)
    if (api === 'ShareAcknowledge') return this.#onAcknowledge(this.#sessionOf(process, broker, body), body)
    if (api === 'DescribeShareGroupOffsets') return this.#onDescribe(broker)
    if (api === 'AlterShareGroupOffsets') return this.#onAlter(body)
    if (api === 'DeleteShareGroupOffsets') return this.#onDelete(body)
    if (api !== 'DeleteRecords') return null
    for (const { name, partitions } of (body as RequestInputOf<'DeleteRecords'>).topics)
      for (const { partitionIndex, offset } of partitions)
        this.history.onDeleteRecords(name, partitionIndex, offset)
    return null
  }

  #sessionOf(process: Incarnation, broker: string, request: ShareFetch): OpenSession {
    const [group, memberId] = [request.groupId!, request.memberId!]
    const key = `${broker}/${group}/${memberId}`
    const known = this.#sessions.get(key)
    if (known !== undefined && request.shareSessionEpoch !== ShareSessionEpoch.OPEN) return known
    const session = { group, memberId, broker, process, openedMs: this.#nowMs, aliveMs: -1, epoch: -1 }
    const mayBeReplaced = known !== undefined && (known.mayBeReplaced || known.session.epoch === -1)
    const opened = { session, partitions: new Set<SharePartitionHistory>(), mayBeReplaced }
    this.#sessions.set(key, opened)
    this.history.sessions.push(session)
    return opened
  }

  #onFetch(open: OpenSession, request: ShareFetch): OnResponse<'ShareFetch'> {
    const { session, partitions } = open
    const sentMs = this.#nowMs
    for (const { topicId, partitions: named } of request.topics)
      for (const { partitionIndex } of named)
        partitions.add(this.#byId(session.group, topicId, partitionIndex))
    for (const { topicId, partitions: forgotten } of request.forgottenTopicsData ?? []) {
      for (const history of forgotten.map((partition) => this.#byId(session.group, topicId, partition))) {
        partitions.delete(history)
        history.forgettings.push({ session, sentMs })
      }
    }
    const fetch: Fetch = { session, sentMs, receivedMs: Infinity }
    if (request.maxRecords > 0) for (const history of partitions) history.fetches.push(fetch)
    const onAcknowledged = this.#onAcknowledge(open, request)
    return (response) => {
      fetch.receivedMs = this.#nowMs
      onAcknowledged(response)
      let records = 0
      for (const { topicId, partitions: fetched } of response.responses) {
        for (const each of fetched) {
          const history = this.#byId(session.group, topicId, each.partitionIndex)
          if (!isKnownError(each, request, this.history.deletedBefore(history.topic, history.partition)))
            this.#violate(session, `${history.name}: the error ${each.errorCode}, at which Java throws`)
          records += this.#onFetched(history, fetch, each, response.acquisitionLockTimeoutMs)
        }
      }
      const isStrict = request.shareAcquireMode === ShareAcquireMode.RECORD_LIMIT || request.maxRecords === 0
      if (isStrict && records > request.maxRecords)
        this.#violate(session, `${records} records for maxRecords ${request.maxRecords}`)
    }
  }

  /** @returns how many records were acquired */
  #onFetched(
    history: SharePartitionHistory,
    fetch: Fetch,
    fetched: FetchedPartition,
    lockMs: number,
  ): number {
    const violate = (problem: string): void => this.#violate(fetch.session, `${history.name}: ${problem}`)
    const { errorCode, acquiredRecords } = fetched
    if (acquiredRecords.length === 0) return 0
    if (errorCode !== ErrorCode.NONE || lockMs <= 0)
      violate(`records with the error ${errorCode} and locks of ${lockMs} ms`)
    const batches = decodeBatches(Buffer.from(fetched.records ?? []))
    if (typeof batches === 'string') {
      violate(batches)
      return 0
    }
    for (const { baseOffset, lastOffset } of batches)
      history.batchOffsetsMax = Math.max(history.batchOffsetsMax, lastOffset - baseOffset + 1)
    const values = new Map(batches.flatMap(({ records }) => records.map((each) => [each.offset, each.value])))
    let [records, previous] = [0, -1]
    for (const { firstOffset, lastOffset, deliveryCount } of acquiredRecords) {
      if (firstOffset <= previous || lastOffset < firstOffset || deliveryCount < 1)
        violate(`the acquired records ${JSON.stringify(acquiredRecords)}`)
      previous = lastOffset
      for (let offset: number = firstOffset; offset <= lastOffset; offset++) {
        history.deliveries.push({ fetch, offset, deliveryCount, value: values.get(offset) ?? null, lockMs })
        records += Number(values.has(offset))
      }
    }
    return records
  }

  #onAcknowledge(
    { session, mayBeReplaced }: OpenSession,
    { topics, shareSessionEpoch }: RequestInputOf<'ShareAcknowledge'>,
  ): OnResponse<'ShareAcknowledge' | 'ShareFetch'> {
    const sentMs = this.#nowMs
    const sent = new Map<string, Acknowledgement>()
    for (const { topicId, partitions } of topics) {
      for (const { partitionIndex, acknowledgementBatches = [] } of partitions) {
        const types = new Map<number, number>()
        for (const { firstOffset, lastOffset, acknowledgeTypes } of acknowledgementBatches)
          for (let at: number = firstOffset; at <= lastOffset; at++)
            types.set(at, acknowledgeTypes[at - firstOffset] ?? acknowledgeTypes[0]!)
        if (types.size === 0) continue
        const acknowledgement = { session, types, sentMs, receivedMs: Infinity, errorCode: null }
        sent.set(`${topicId}/${partitionIndex}`, acknowledgement)
        this.#byId(session.group, topicId, partitionIndex).acknowledgements.push(acknowledgement)
      }
    }
    return ({ errorCode, responses }) => {
      if (errorCode !== ErrorCode.NONE) return
      if (!mayBeReplaced) session.aliveMs = Math.max(session.aliveMs, sentMs)
      session.epoch = Math.max(session.epoch, shareSessionEpoch)
      for (const { topicId, partitions } of responses) {
        for (const each of partitions) {
          const acknowledgement = sent.get(`${topicId}/${each.partitionIndex}`)
          if (acknowledgement === undefined) continue
          acknowledgement.receivedMs = this.#nowMs
          acknowledgement.errorCode =
            'acknowledgeErrorCode' in each ? each.acknowledgeErrorCode : each.errorCode
          if (acknowledgement.errorCode === ErrorCode.NONE) this.onCriticalMoment(session.broker)
        }
      }
      for (const [name, { errorCode: result }] of sent)
        if (result === null) this.#violate(session, `no result for the acknowledgements of ${name}`)
    }
  }

  #onDescribe(broker: string): OnResponse<'DescribeShareGroupOffsets'> {
    const sentMs = this.#nowMs
    return ({ groups }) => {
      for (const { groupId, topics } of groups.filter(({ errorCode }) => errorCode === ErrorCode.NONE))
        for (const { topicName, partitions } of topics)
          for (const { partitionIndex, startOffset, errorCode } of partitions) {
            const { descriptions } = this.history.of(groupId, topicName, partitionIndex)
            if (errorCode === ErrorCode.NONE && !this.#mayBeStale(broker, groupId, sentMs))
              descriptions.push({ sentMs, receivedMs: this.#nowMs, startOffset })
          }
    }
  }

  /**
   * A restored broker can report old offsets while no replica with newer ones is running (docs/start/guarantees.md).
   * That ends once the group's coordinator has stored an acknowledgement, because it needs the newest records for that.
   */
  #mayBeStale(broker: string, group: string, askedMs: number): boolean {
    const { restoredMs } = this.#cluster.nodeOn(broker)
    if (restoredMs === null) return false
    const isStored = ({ sentMs, receivedMs, errorCode, types }: Acknowledgement): boolean =>
      sentMs > restoredMs &&
      receivedMs < askedMs &&
      errorCode === ErrorCode.NONE &&
      [...types.values()].includes(AcknowledgeType.ACCEPT)
    return !this.history.partitions.some(
      (each) => each.group === group && each.acknowledgements.some(isStored),
    )
  }

  #onAlter({
    groupId,
    topics,
  }: RequestInputOf<'AlterShareGroupOffsets'>): OnResponse<'AlterShareGroupOffsets'> {
    const onResults = topics.flatMap(({ topicName, partitions }) =>
      partitions.map(({ partitionIndex, startOffset }) =>
        this.#onReset(this.history.of(groupId, topicName, partitionIndex), startOffset),
      ),
    )
    return ({ errorCode, responses }) => {
      const results = responses.flatMap(({ partitions }) => partitions)
      onResults.forEach((onResult, i) => onResult(errorCode || results[i]!.errorCode))
    }
  }

  #onDelete({
    groupId,
    topics,
  }: RequestInputOf<'DeleteShareGroupOffsets'>): OnResponse<'DeleteShareGroupOffsets'> {
    const onResults = topics.map(({ topicName }) =>
      Array.from({ length: this.#cluster.checks.facts.named(topicName)[0]!.partitions }, (_, partition) =>
        this.#onReset(this.history.of(groupId, topicName, partition), -1),
      ),
    )
    return ({ errorCode, responses }) => {
      for (const [i, ofTopic] of onResults.entries())
        for (const onResult of ofTopic) onResult(errorCode || responses[i]!.errorCode)
    }
  }

  #onReset({ resets }: SharePartitionHistory, startOffset: number): (errorCode: number) => void {
    const reset: Reset = { startOffset, sentMs: this.#nowMs, receivedMs: Infinity }
    resets.add(reset)
    return (errorCode) => {
      if (errorCode === ErrorCode.NONE) reset.receivedMs = this.#nowMs
      else if (RESET_REJECTIONS.includes(errorCode)) resets.delete(reset)
    }
  }

  #byId(group: string, topicId: string, partition: number): SharePartitionHistory {
    return this.history.of(group, this.#cluster.checks.facts.topic(topicId)!.name, partition)
  }

  #violate({ memberId, broker }: Session, problem: string): void {
    this.#cluster.checks.violate('share-response', `${memberId} gets from ${broker}: ${problem}`)
  }
}
