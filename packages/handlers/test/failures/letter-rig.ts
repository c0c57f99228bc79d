/** A fake cluster with the topics `orders` and `dlq.billing`, and ways to put letters in and to see what was sent. */
import { parseBootstrap } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import type { ConsumerOptions, DeadLetter, Failure, MessageHeader } from '@millrace/consumer-client'
import { readRecords, RecordBatchBuilder } from '@millrace/record'
import { FakeCluster } from '../../../client/test/fake/fake-cluster.ts'
import { failureHeaders } from '../../src/failures/failure-headers.ts'

export const FAILURE: Failure = {
  origin: { topic: 'orders', partition: 0, offset: 7 },
  timestamp: 1000,
  group: 'billing',
  deliveryCount: 3,
  delayCount: 0,
  message: 'card declined',
  exception: 'Error',
  stacktrace: 'Error: card declined\n    at charge',
}

export interface Letter {
  readonly key?: string | Buffer | null
  readonly value: string | Buffer | null
  readonly headers?: readonly MessageHeader[]
  /** null: a record without the failure's headers. */
  readonly failure?: Partial<Failure> | null
}

export interface Stored {
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: MessageHeader[]
}

const bufferOf = (bytes: Uint8Array | null): Buffer | null => bytes && Buffer.from(bytes)

export class LetterRig {
  readonly cluster: FakeCluster
  readonly warnings: string[] = []
  readonly consumer: Consumer
  /** The answer about the group's committed offsets: their topics, or an error code. */
  committed: readonly string[] | number = ['orders', 'trips']
  #timestamp = 0

  private constructor(cluster: FakeCluster) {
    this.cluster = cluster
    this.consumer = this.newConsumer()
    cluster.intercept('FindCoordinator', (_, brokerId) => {
      const found = {
        errorCode: 0,
        errorMessage: null,
        nodeId: brokerId,
        ...parseBootstrap(cluster.bootstrap)[0]!,
      }
      return { ...found, coordinators: [{ ...found, key: 'billing' }] }
    })
    cluster.intercept('OffsetFetch', () => {
      const { committed } = this
      const partitions = [{ partitionIndex: 0, committedOffset: 8, metadata: '', errorCode: 0 }]
      const topics =
        typeof committed === 'number'
          ? []
          : committed.map((name) => ({ name, topicId: cluster.topics.get(name)?.topicId, partitions }))
      const answer = { errorCode: typeof committed === 'number' ? committed : 0, topics }
      return { ...answer, groups: [{ ...answer, groupId: 'billing' }] }
    })
  }

  static async start(partitions = 1): Promise<LetterRig> {
    const cluster = await FakeCluster.start()
    cluster.createTopic('orders', partitions)
    cluster.createTopic('dlq.billing', partitions)
    cluster.intercept('DescribeConfigs', ({ resources }) => ({
      results: resources.map((resource) => ({ ...resource, errorCode: 0, errorMessage: null, configs: [] })),
    }))
    return new LetterRig(cluster)
  }

  newConsumer(options: Partial<ConsumerOptions> = {}): Consumer {
    const { bootstrap, env } = this.cluster
    const ignore = (): void => undefined
    const warn = (_fields: object, message: string): void => void this.warnings.push(message)
    const log = { debug: ignore, info: ignore, error: warn, warn }
    return new Consumer({ bootstrap, env, group: 'billing', log, ...options })
  }

  /** Appends the letters in batches of up to 100. A string is a letter's value. */
  add(letters: readonly (Letter | string)[], { topic = 'dlq.billing', partition = 0 } = {}): void {
    for (let from = 0; from < letters.length; from += 100) {
      const builder = new RecordBatchBuilder({ maxBytes: 1e8 })
      for (const given of letters.slice(from, from + 100)) {
        const letter: Letter = typeof given === 'string' ? { value: given } : given
        const { key = null, value, headers = [], failure = {} } = letter
        const origin = { ...FAILURE.origin, partition }
        const ours = failure === null ? [] : failureHeaders({ ...FAILURE, origin, ...failure })
        builder.tryAppend(++this.#timestamp, key, value, [...headers, ...ours])
      }
      this.cluster.partition(topic, partition).append(builder.build())
    }
  }

  stored(topic: string, partition = 0): Stored[] {
    return (this.cluster.topics.get(topic)?.partitions[partition]?.batches ?? []).flatMap(({ bytes }) => {
      const records = readRecords(bytes, { maxDecompressedBytes: 1e8 })
      if ('kind' in records) throw new Error(records.message)
      return Array.from(records, (record) => ({
        key: bufferOf(record.keyBuffer()),
        value: bufferOf(record.valueBuffer()),
        headers: record.headers.map(({ key, value }) => ({ key, value: bufferOf(value) })),
      }))
    })
  }

  values(topic = 'retry.billing.0', partition = 0): string[] {
    return this.stored(topic, partition).map(({ value }) => String(value))
  }

  until<T>(promise: Promise<T>): Promise<T> {
    return this.cluster.until(promise)
  }

  redrive(options?: Parameters<Consumer['redrive']>[0]): Promise<{ sent: number }> {
    return this.until(this.consumer.redrive(options))
  }

  list(options?: Parameters<ReturnType<Consumer['deadLetters']>['list']>[0]): Promise<DeadLetter[]> {
    return this.until(Array.fromAsync(this.consumer.deadLetters().list(options)))
  }

  /** Answers each Produce request for the topic with this error, or not at all, whenever `when` says so. */
  refuse(topic: string, errorCode: number | 'ignore', when: () => boolean = () => true): void {
    this.cluster.intercept('Produce', ({ topicData }) => {
      if (!topicData.some(({ name }) => name === topic) || !when()) return undefined
      if (errorCode === 'ignore') return 'ignore'
      const responses = topicData.map(({ name, partitionData }) => ({
        name,
        partitionResponses: partitionData.map(({ index, records }) =>
          name === topic
            ? { index, errorCode, baseOffset: -1 }
            : { index, errorCode: 0, baseOffset: this.cluster.partition(name, index).append(records!) },
        ),
      }))
      return { responses }
    })
  }

  heal(): void {
    this.cluster.intercept('Produce', () => undefined)
  }
}
