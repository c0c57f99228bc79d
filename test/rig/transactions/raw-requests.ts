/** The requests of a transaction in either generation of the protocol, as values that can be sent any number of times. */
import type { ProducerEpoch, ProducerId } from '@millrace/base'
import { Cluster, findCoordinator, MillraceError, type TopicPartition } from '@millrace/client'
import { type ApiName, ErrorCode, type RequestInputOf, type ResponseOf } from '@millrace/protocol'
import { RecordBatchBuilder } from '@millrace/record'
import { type PlannedOffset, type PlannedRecord, recordKeyOf } from './transaction-book.ts'
import { IMPATIENT, type TransactorOptions, unlessFailed } from './transactor.ts'

/** `old`: the client adds partitions, and the epoch stays. `new`: KIP-890's second part. */
export type Generation = 'old' | 'new'

export interface Identity {
  readonly producerId: ProducerId
  readonly producerEpoch: ProducerEpoch
}

export interface RawAnswer extends Partial<Identity> {
  /** NETWORK_EXCEPTION if there was no answer. */
  readonly errorCode: number
  readonly baseOffset?: number
}

/** Sends the same bytes each time, to the broker that is in charge then. Each lane has its own connections. */
export type RawRequest = (lane: string) => Promise<RawAnswer>

type RawOptions = Omit<TransactorOptions, 'rng' | 'pauseMsMax' | 'book' | 'signal'>

type Recipient = TopicPartition | { readonly group: string } | 'coordinator'

const VERSIONS = {
  old: { Produce: 11, TxnOffsetCommit: 4, EndTxn: 4, AddPartitionsToTxn: 3 },
  new: { Produce: 12, TxnOffsetCommit: 5, EndTxn: 5, AddPartitionsToTxn: 3 },
} as const

export class RawRequests implements Disposable {
  readonly #cluster: Cluster
  readonly #options: RawOptions
  readonly #versions: Partial<Record<ApiName, number>>

  constructor(options: RawOptions, generation: Generation) {
    const { env, bootstrap, proc: clientId } = options
    const settings = { env, bootstrap, clientId, wire: 'kafka', allowAutoTopicCreation: false } as const
    this.#cluster = new Cluster({ ...IMPATIENT, ...settings })
    this.#options = options
    this.#versions = VERSIONS[generation]
  }

  init(): RawRequest {
    const { transactionalId, transactionTimeoutMs } = this.#options
    return this.#request('coordinator', 'InitProducerId', { transactionalId, transactionTimeoutMs }, same)
  }

  addPartition(identity: Identity, { topic, partition }: TopicPartition): RawRequest {
    const body = {
      v3AndBelowTransactionalId: this.#options.transactionalId,
      v3AndBelowProducerId: identity.producerId,
      v3AndBelowProducerEpoch: identity.producerEpoch,
      v3AndBelowTopics: [{ name: topic, partitions: [partition] }],
    }
    return this.#request('coordinator', 'AddPartitionsToTxn', body, (answer) => ({
      errorCode: answer.resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode,
    }))
  }

  produce(identity: Identity, record: PlannedRecord, baseSequence: number): RawRequest {
    const { env, transactionalId } = this.#options
    const builder = new RecordBatchBuilder({ maxBytes: 1024 })
    builder.tryAppend(env.clock.wallMs(), recordKeyOf(record.value), String(record.value))
    const records = builder.build({ ...identity, baseSequence, isTransactional: true })
    const topicData = [{ name: record.topic, partitionData: [{ index: record.partition, records }] }]
    const body = { transactionalId, acks: -1, timeoutMs: IMPATIENT.requestTimeoutMs, topicData }
    return this.#request(record, 'Produce', body, ({ responses }) => responses[0]!.partitionResponses[0]!)
  }

  addOffsets(identity: Identity, { group: groupId }: PlannedOffset): RawRequest {
    return this.#request('coordinator', 'AddOffsetsToTxn', { ...this.#named(identity), groupId }, same)
  }

  commitOffset(identity: Identity, { group, topic, partition, offset }: PlannedOffset): RawRequest {
    const partitions = [{ partitionIndex: partition, committedOffset: offset, committedMetadata: '' }]
    const body = { ...this.#named(identity), groupId: group, topics: [{ name: topic, partitions }] }
    return this.#request({ group }, 'TxnOffsetCommit', body, ({ topics }) => topics[0]!.partitions[0]!)
  }

  end(identity: Identity, committed: boolean): RawRequest {
    return this.#request('coordinator', 'EndTxn', { ...this.#named(identity), committed }, same)
  }

  [Symbol.dispose](): void {
    this.#cluster.close()
  }

  #named(identity: Identity): Identity & { readonly transactionalId: string } {
    return { ...identity, transactionalId: this.#options.transactionalId }
  }

  #request<Name extends ApiName>(
    recipient: Recipient,
    api: Name,
    body: RequestInputOf<Name>,
    answerOf: (response: ResponseOf<Name>) => RawAnswer,
  ): RawRequest {
    const send: RawRequest = async (lane) => {
      const link = await this.#cluster.link(await this.#find(recipient), { lane })
      const limits = { timeoutMs: IMPATIENT.requestTimeoutMs, version: this.#versions[api] }
      return answerOf(await link.request(api, body, limits))
    }
    return async (lane) => {
      const answer = (await unlessFailed(send(lane))) ?? { errorCode: ErrorCode.NETWORK_EXCEPTION }
      if (answer.errorCode !== ErrorCode.NONE && typeof recipient === 'object' && 'topic' in recipient)
        void this.#cluster.refreshSoon([recipient.topic])
      return answer
    }
  }

  async #find(recipient: Recipient) {
    const cluster = this.#cluster
    if (recipient === 'coordinator')
      return await findCoordinator(cluster, this.#options.transactionalId, undefined, 'transaction')
    if ('group' in recipient) return await findCoordinator(cluster, recipient.group, undefined)
    const { topic, partition } = recipient
    if (cluster.route(topic, partition) === undefined) await cluster.refresh([topic])
    const leader = cluster.route(topic, partition)
    if (leader === undefined) throw new MillraceError('NO_LEADER', `${topic}-${partition} has no leader`)
    return leader
  }
}

function same(response: RawAnswer): RawAnswer {
  return response
}
