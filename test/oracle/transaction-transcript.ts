/**
 * The requests of transactional producers, and a line for each answer. Producer ids and topics have names here, because
 * they differ from run to run. A request is repeated while it gets CONCURRENT_TRANSACTIONS, which depends on timing.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { ErrorCode, type RequestInputOf } from '@millrace/protocol'
import { readEndTxnMarker, RecordBatchView } from '@millrace/record'
import {
  batchOf,
  createTopic,
  errorName,
  fetchFrom,
  type Scenario,
  scenario,
  type World,
} from './scenario.ts'

/** Longer than a scenario may take. */
export const TIMEOUT_MS = 300_000
const LOOK_MS = 5
const READ_COMMITTED = 1

/** The versions that a client sends before and since the second part of KIP-890. */
const PROTOCOLS = {
  older: { produce: 11, txnOffsetCommit: 3, endTxn: 3 },
  newer: { produce: 12, txnOffsetCommit: 5, endTxn: 5 },
} as const
type Protocol = keyof typeof PROTOCOLS

export interface TxnProducer {
  readonly transactionalId: string
  readonly producerId: number
  readonly producerEpoch: number
}

interface Write {
  readonly partition?: number
  /** Default: the next one of this producer, epoch and partition. */
  readonly sequence?: number
  readonly version?: number
  readonly acks?: number
  readonly isTransactional?: boolean
  readonly transactionalId?: string | null
}

type Script = (transcript: TransactionTranscript) => Promise<void>

/** A scenario that returns its transcript. It has a topic of two partitions, and a group. */
export function transactionScenario(name: string, script: Script, protocol: Protocol = 'older'): Scenario {
  return scenario(name, async (world) => {
    const topic = await createTopic(world, 'paid', { partitions: 2 })
    await untilLoaded(world)
    const transcript = new TransactionTranscript(world, topic, protocol)
    await script(transcript)
    return transcript.lines
  })
}

export function inBothProtocols(name: string, script: Script): Scenario[] {
  return (['older', 'newer'] as const).map((each) => transactionScenario(`${name} (${each})`, script, each))
}

/** The first questions for coordinators create their topics, which have one partition each here. */
export async function untilLoaded({ connection }: World): Promise<void> {
  for (;;) {
    await connection.request('FindCoordinator', 3, { key: 'any', keyType: 0 })
    await connection.request('FindCoordinator', 3, { key: 'any', keyType: 1 })
    const fetched = await connection.request('OffsetFetch', 7, { groupId: 'any', topics: null })
    const request = { transactionalId: 'any', transactionTimeoutMs: TIMEOUT_MS }
    const granted = await connection.request('InitProducerId', 4, request)
    if (fetched.errorCode === ErrorCode.NONE && granted.errorCode === ErrorCode.NONE) return
    await delay(10 * LOOK_MS)
  }
}

async function unhindered<T extends { errorCode: number }>(ask: () => Promise<T>): Promise<T> {
  for (; ; await delay(LOOK_MS)) {
    const answer = await ask()
    if (answer.errorCode !== ErrorCode.CONCURRENT_TRANSACTIONS) return answer
  }
}

export class TransactionTranscript {
  readonly lines: string[] = []
  /** The timestamp of its records. With an old one, the markers would begin new segments. */
  readonly startMs = Date.now()
  readonly world: World
  readonly topic: string
  readonly groupId: string
  readonly isOlder: boolean
  readonly #versions: (typeof PROTOCOLS)[Protocol]
  readonly #producerIds: number[] = []
  readonly #sequences = new Map<string, number>()

  constructor(world: World, topic: string, protocol: Protocol) {
    this.world = world
    this.topic = topic
    this.groupId = `${topic}-group`
    this.isOlder = protocol === 'older'
    this.#versions = PROTOCOLS[protocol]
  }

  note(what: string, errorCode: number, ...details: readonly unknown[]): void {
    const words = details.map((detail) => JSON.stringify(detail).replaceAll('"', ''))
    const line = [`${this.lines.length + 1} ${what}:`, errorName(errorCode), ...words].join(' ')
    this.lines.push(line.replaceAll(this.topic, 'paid'))
  }

  /** Such as `A/2`: a letter for the producer id, and the epoch. */
  nameOf({ producerId, producerEpoch }: { producerId: number; producerEpoch?: number }): string {
    const letter = 'ABCDEFGHIJKLMNOP'[this.#producerIds.indexOf(producerId)] ?? String(producerId)
    return producerEpoch === undefined ? letter : `${letter}/${producerEpoch}`
  }

  /** A new producer with this transactional id, which is unique to the scenario. */
  start(id = 'a', transactionTimeoutMs = TIMEOUT_MS): Promise<TxnProducer> {
    const producer = { transactionalId: `${this.topic}-${id}`, producerId: -1, producerEpoch: -1 }
    return this.init(producer, { transactionTimeoutMs })
  }

  async init(
    producer: TxnProducer,
    { transactionTimeoutMs = TIMEOUT_MS, version = 5 } = {},
  ): Promise<TxnProducer> {
    const { errorCode, producerId, producerEpoch } = await unhindered(() =>
      this.world.connection.request('InitProducerId', version, { ...producer, transactionTimeoutMs }),
    )
    if (errorCode === ErrorCode.NONE && !this.#producerIds.includes(producerId))
      this.#producerIds.push(producerId)
    const granted = { ...producer, producerId, producerEpoch }
    const asked = producer.producerId === -1 ? '' : ` by ${this.nameOf(producer)}`
    this.note(`init v${version}${asked}`, errorCode, this.nameOf(granted))
    return granted
  }

  async add(producer: TxnProducer, partitions = [0], { version = 3, name = this.topic } = {}): Promise<void> {
    const { results } = await unhindered(async () => {
      const { resultsByTopicV3AndBelow } = await this.world.connection.request(
        'AddPartitionsToTxn',
        version,
        {
          v3AndBelowTransactionalId: producer.transactionalId,
          v3AndBelowProducerId: producer.producerId,
          v3AndBelowProducerEpoch: producer.producerEpoch,
          v3AndBelowTopics: [{ name, partitions }],
        },
      )
      const all = resultsByTopicV3AndBelow.flatMap(({ resultsByPartition }) => resultsByPartition)
      return { errorCode: all[0]?.partitionErrorCode ?? ErrorCode.NONE, results: all }
    })
    const [first = ErrorCode.NONE, ...others] = results
      .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
      .map(({ partitionErrorCode }) => partitionErrorCode)
    this.note(
      `add v${version} [${partitions.join()}] by ${this.nameOf(producer)}`,
      first,
      ...others.map(errorName),
    )
  }

  /** As one broker asks another. */
  async addForBroker(producers: readonly TxnProducer[], verifyOnly: boolean, version = 5): Promise<void> {
    const topics = [{ name: this.topic, partitions: [0, 1] }]
    const transactions = producers.map((producer) => ({ ...producer, verifyOnly, topics }))
    const answer = await this.world.connection.request('AddPartitionsToTxn', version, { transactions })
    const results = producers.map(({ transactionalId }) =>
      answer.resultsByTransaction
        .find((result) => result.transactionalId === transactionalId)!
        .topicResults[0]!.resultsByPartition.toSorted((a, b) => a.partitionIndex - b.partitionIndex)
        .map(({ partitionErrorCode }) => errorName(partitionErrorCode)),
    )
    const names = producers.map((producer) => this.nameOf(producer)).join()
    this.note(`${verifyOnly ? 'verify' : 'add'} v${version} for ${names}`, answer.errorCode, ...results)
  }

  /** One record, without anything before it. */
  async produce(producer: TxnProducer, write: Write = {}): Promise<void> {
    const { partition = 0, version = this.#versions.produce, acks = -1, isTransactional = true } = write
    const { producerId, producerEpoch } = producer
    const { transactionalId = producer.transactionalId } = write
    const place = `${this.nameOf(producer)} to ${partition}`
    const baseSequence = write.sequence ?? this.#sequences.get(place) ?? 0
    const records = batchOf([{ value: 'a', timestamp: this.startMs }], {
      producerId,
      producerEpoch,
      baseSequence,
      isTransactional,
    })
    const topicData = [{ name: this.topic, partitionData: [{ index: partition, records }] }]
    const { errorCode, baseOffset } = await unhindered(async () => {
      const request = { transactionalId, acks, timeoutMs: 30_000, topicData }
      const { responses } = await this.world.connection.request('Produce', version, request)
      return responses[0]!.partitionResponses[0]!
    })
    if (errorCode === ErrorCode.NONE && write.sequence === undefined)
      this.#sequences.set(place, baseSequence + 1)
    this.note(`produce v${version} #${baseSequence} by ${place}`, errorCode, baseOffset)
  }

  /** One record, in the way of this protocol. */
  async write(producer: TxnProducer, partition = 0): Promise<void> {
    if (this.isOlder) await this.add(producer, [partition])
    await this.produce(producer, { partition })
  }

  async addOffsets(producer: TxnProducer, version = 3, groupId = this.groupId): Promise<void> {
    const { errorCode } = await unhindered(() =>
      this.world.connection.request('AddOffsetsToTxn', version, { ...producer, groupId }),
    )
    this.note(`add offsets v${version} by ${this.nameOf(producer)}`, errorCode)
  }

  /** TxnOffsetCommit, without anything before it. */
  async sendOffset(
    producer: TxnProducer,
    committedOffset: number,
    changes: Partial<RequestInputOf<'TxnOffsetCommit'>> = {},
    version: number = this.#versions.txnOffsetCommit,
  ): Promise<void> {
    const topics = [
      { name: this.topic, partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: '' }] },
    ]
    const request = { ...producer, groupId: this.groupId, topics, ...changes }
    const { errorCode } = await unhindered(async () => {
      const answer = await this.world.connection.request('TxnOffsetCommit', version, request)
      return answer.topics[0]!.partitions[0]!
    })
    this.note(`offset ${committedOffset} v${version} by ${this.nameOf(producer)}`, errorCode)
  }

  /** An offset, in the way of this protocol. */
  async writeOffset(producer: TxnProducer, offset: number): Promise<void> {
    if (this.isOlder) await this.addOffsets(producer)
    await this.sendOffset(producer, offset)
  }

  /** Waits for the markers. @returns the producer for the next transaction */
  async end(
    producer: TxnProducer,
    how: 'commit' | 'abort',
    version: number = this.#versions.endTxn,
  ): Promise<TxnProducer> {
    const { errorCode, producerId, producerEpoch } = await unhindered(() =>
      this.world.connection.request('EndTxn', version, { ...producer, committed: how === 'commit' }),
    )
    const next = { ...producer, producerId, producerEpoch }
    this.note(
      `${how} v${version} by ${this.nameOf(producer)}`,
      errorCode,
      ...(version < 5 ? [] : [this.nameOf(next)]),
    )
    if (errorCode !== ErrorCode.NONE) return producer
    await this.untilComplete(producer)
    return version < 5 ? producer : next
  }

  async untilComplete({ transactionalId }: TxnProducer): Promise<void> {
    while (!(await this.#described(transactionalId)).transactionState.startsWith('Complete'))
      await delay(LOOK_MS)
  }

  async describe({ transactionalId }: Pick<TxnProducer, 'transactionalId'>): Promise<void> {
    const state = await this.#described(transactionalId)
    const topics = state.topics.map(
      ({ topic, partitions }) => `${topic}:${partitions.toSorted((a, b) => a - b).join()}`,
    )
    const { errorCode, transactionState, transactionTimeoutMs, transactionStartTimeMs } = state
    if (errorCode !== ErrorCode.NONE) return this.note('describe', errorCode)
    const start = transactionStartTimeMs > 0 ? 'begun' : transactionStartTimeMs
    this.note(
      'describe',
      errorCode,
      transactionState,
      this.nameOf(state),
      transactionTimeoutMs,
      start,
      topics.sort(),
    )
  }

  async #described(transactionalId: string) {
    const answer = await this.world.connection.request('DescribeTransactions', 0, {
      transactionalIds: [transactionalId],
    })
    return answer.transactionStates[0]!
  }

  /** Only this scenario's ids count. */
  async list(what: string, filters: RequestInputOf<'ListTransactions'>, version = 2): Promise<void> {
    const answer = await this.world.connection.request('ListTransactions', version, filters)
    const listed = answer.transactionStates
      .filter(({ transactionalId }) => transactionalId.startsWith(`${this.topic}-`))
      .map((state) => `${state.transactionalId} ${this.nameOf(state)} ${state.transactionState}`)
    this.note(`list ${what}`, answer.errorCode, listed.sort(), answer.unknownStateFilters)
  }

  async producers(partition = 0, name = this.topic): Promise<void> {
    const topics = [{ name, partitionIndexes: [partition] }]
    const answer = await this.world.connection.request('DescribeProducers', 0, { topics })
    const { errorCode, activeProducers } = answer.topics[0]!.partitions[0]!
    const producers = activeProducers.map(
      (each) =>
        `${this.nameOf(each)} #${each.lastSequence} coordinator ${each.coordinatorEpoch} open at ${each.currentTxnStartOffset}`,
    )
    this.note(`producers of ${partition}`, errorCode, producers.sort())
  }

  async marker(producer: TxnProducer, changes: Record<string, unknown> = {}, version = 1): Promise<void> {
    const topics = [{ name: this.topic, partitionIndexes: [0] }]
    const markers = [{ ...producer, transactionResult: false, coordinatorEpoch: 0, topics, ...changes }]
    const answer = await this.world.connection.request('WriteTxnMarkers', version, { markers })
    const { errorCode } = answer.markers[0]!.topics[0]!.partitions[0]!
    this.note(`marker v${version} for ${this.nameOf(producer)}`, errorCode, changes)
  }

  async fetch({
    from = 0,
    partition = 0,
    isolationLevel = READ_COMMITTED,
    partitionMaxBytes = 1 << 20,
  } = {}): Promise<void> {
    // A client without a name gets no aborted batches from Millrace; see docs/reference/kafka.md.
    const software = { clientSoftwareName: 'oracle', clientSoftwareVersion: '1' }
    await this.world.connection.request('ApiVersions', 3, software)
    const answer = await fetchFrom(this.world, this.topic, from, {
      partition,
      isolationLevel,
      partitionMaxBytes,
    })
    const found = answer.responses[0]!.partitions[0]!
    const aborted =
      found.abortedTransactions?.map((each) => `${this.nameOf(each)} from ${each.firstOffset}`) ?? null
    const what = `fetch ${isolationLevel === READ_COMMITTED ? 'committed' : 'all'} of ${partition} from ${from}`
    const ends = `stable ${found.lastStableOffset} of ${found.highWatermark}`
    this.note(what, found.errorCode, ends, this.#batchesOf(found.records), 'aborted', aborted)
  }

  #batchesOf(records: Uint8Array | null): string[] {
    const bytes = Buffer.from(records ?? [])
    const batches: string[] = []
    for (const view = new RecordBatchView(bytes); view.position < bytes.length; view.at(bytes, view.end)) {
      const kind = view.isControl ? readEndTxnMarker(view)!.type : 'record'
      batches.push(`${view.baseOffset} ${kind} ${this.nameOf(view)}`)
    }
    return batches
  }

  /** @param time milliseconds after `startMs`, or one of the negative numbers of ListOffsets */
  async offsetAt(time: number): Promise<void> {
    const timestamp = time < 0 ? time : this.startMs + time
    for (const isolationLevel of [0, READ_COMMITTED]) {
      const topics = [
        { name: this.topic, partitions: [{ partitionIndex: 0, currentLeaderEpoch: -1, timestamp }] },
      ]
      const answer = await this.world.connection.request('ListOffsets', 9, {
        replicaId: -1,
        isolationLevel,
        topics,
      })
      const { errorCode, offset } = answer.topics[0]!.partitions[0]!
      this.note(`offset at ${time} in isolation ${isolationLevel}`, errorCode, offset)
    }
  }

  /** The group's offset, for a consumer that takes what is committed, and for one that wants it stable. */
  async groupOffset(): Promise<void> {
    for (const requireStable of [false, true]) {
      const topics = [{ name: this.topic, partitionIndexes: [0] }]
      const answer = await this.world.connection.request('OffsetFetch', 7, {
        groupId: this.groupId,
        topics,
        requireStable,
      })
      const { errorCode, committedOffset } = answer.topics[0]!.partitions[0]!
      this.note(requireStable ? 'stable offset' : 'offset', errorCode, committedOffset)
    }
  }
}
