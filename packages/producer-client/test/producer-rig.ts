/** A producer against fake brokers in virtual time. */
import { Producer } from '@millrace/producer-client'
import type { ProducerOptions } from '@millrace/producer-client'
import { ErrorCode } from '@millrace/protocol'
import type { ApiName, RequestOf } from '@millrace/protocol'
import { readRecords, RecordBatchView } from '@millrace/record'
import { answerRequest } from '../../client/test/fake/fake-broker.ts'
import { FakeCluster } from '../../client/test/fake/fake-cluster.ts'

export interface ProducerRig {
  readonly cluster: FakeCluster
  readonly producer: Producer
}

export async function producerRig(
  options: Partial<ProducerOptions> = {},
  { partitions = 1, brokers = 1 } = {},
): Promise<ProducerRig> {
  const cluster = await FakeCluster.start(brokers)
  if (partitions > 0) cluster.createTopic('flights', partitions)
  const producer = new Producer({ bootstrap: cluster.bootstrap, env: cluster.env, ...options })
  return { cluster, producer }
}

/** Values in a partition's log, by offset. */
export function storedValues(cluster: FakeCluster, partition = 0, topic = 'flights'): string[] {
  return cluster.partition(topic, partition).batches.flatMap(({ bytes }) => valuesOf(bytes))
}

function valuesOf(batch: Buffer): string[] {
  const records = readRecords(batch, { maxDecompressedBytes: 1e9 })
  if ('kind' in records) throw new Error(records.message)
  return [...records].map((record) => record.valueText() ?? 'null')
}

/** Record counts of the batches that arrived at the brokers, in order. */
export function batchSizes(cluster: FakeCluster): number[] {
  return cluster
    .requests('Produce')
    .flatMap(({ topicData }) =>
      topicData.flatMap(({ partitionData }) => partitionData.map(({ records }) => valuesOf(records!).length)),
    )
}

/** Answers each partition of a Produce request with these fields. */
export function produceAnswer({ topicData }: RequestOf<'Produce'>, fields: object): object {
  return {
    responses: topicData.map(({ name, topicId, partitionData }) => ({
      name,
      topicId,
      partitionResponses: partitionData.map(({ index }) => ({
        index,
        errorCode: 0,
        baseOffset: 0,
        ...fields,
      })),
    })),
  }
}

/** What a partition's batches say of their producer: id, epoch and base sequence. */
export function storedSequences(cluster: FakeCluster, partition = 0): string[] {
  return cluster.partition('flights', partition).batches.map(({ bytes }) => {
    const { producerId, producerEpoch, baseSequence } = new RecordBatchView(bytes)
    return `${producerId} ${producerEpoch} ${baseSequence}`
  })
}

/** The next Produce requests meet these fates: the name of an error, `drop` or `ignore`. Later ones are served. */
export function refuseProduce(cluster: FakeCluster, ...fates: string[]): void {
  cluster.intercept('Produce', (request) => {
    const fate = fates.shift()
    if (fate === undefined || fate === 'drop' || fate === 'ignore') return fate
    return produceAnswer(request, { errorCode: ErrorCode[fate] })
  })
}

/** The brokers serve no request of this API until the returned function is called. */
export function holdRequests(cluster: FakeCluster, api: ApiName): () => void {
  const { promise, resolve } = Promise.withResolvers<void>()
  cluster.intercept(api, (_body, brokerId, context) => {
    const { request } = cluster.seen.at(-1)!
    return promise.then(() => answerRequest(cluster, brokerId, request, context))
  })
  return resolve
}

/** A producer that knows the topic `flights`, has its id, and is connected. Partition 0 holds one record. */
export async function warmRig(...given: Parameters<typeof producerRig>): Promise<ProducerRig> {
  const { cluster, producer } = await producerRig(...given)
  await cluster.until(
    Promise.all([producer.send('flights', { value: 'warm', partition: 0 }), producer.flush()]),
  )
  cluster.seen.length = 0
  return { cluster, producer }
}
