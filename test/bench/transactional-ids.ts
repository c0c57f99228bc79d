/**
 * Many transactional ids, each with one committed transaction. A client library needs a producer with its own connections
 * for each id, and that would be measured instead of the brokers. So this sends the requests itself, in Kafka's protocol.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { Endpoint } from '@millrace/base'
import { Cluster, findCoordinator } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { batchOf } from '../oracle/scenario.ts'

export const IDS_IN_FLIGHT = 8
const PATIENCE_MS = 60_000
const RETRIED: ReadonlySet<number> = new Set([
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.CONCURRENT_TRANSACTIONS,
])

const inVersion = (version: number) => ({ version, timeoutMs: PATIENCE_MS })
let idCount = 0

/** @param topic its partitions 0, 1 and 2 are led by the brokers 1, 2 and 3 */
export async function useNewIds(bootstrap: string, topic: string, count: number): Promise<void> {
  let next = 0
  // Kafka serves one request of a connection at a time, so each worker has its own connections.
  const work = async (): Promise<void> => {
    const client = new Cluster({ bootstrap, wire: 'kafka', allowAutoTopicCreation: false })
    try {
      const { brokers } = await client.requestAny('Metadata', { topics: [] })
      while (next < count) {
        const [id, partition] = [`id-${idCount++}`, next++ % 3]
        const leader = brokers.find(({ nodeId }) => nodeId === partition + 1)!
        await commitOne(client, id, { topic, partition, leader })
      }
    } finally {
      client.close()
    }
  }
  await Promise.all(Array.from({ length: IDS_IN_FLIGHT }, work))
}

async function commitOne(
  client: Cluster,
  transactionalId: string,
  { topic, partition, leader }: { topic: string; partition: number; leader: Endpoint },
): Promise<void> {
  const coordinator = await client.link(
    await findCoordinator(client, transactionalId, undefined, 'transaction'),
  )
  const link = await client.link(leader)
  const { producerId, producerEpoch } = await succeeded('InitProducerId', () =>
    coordinator.request('InitProducerId', { transactionalId, transactionTimeoutMs: 60_000 }, inVersion(4)),
  )
  await succeeded('AddPartitionsToTxn', async () => {
    const request = {
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name: topic, partitions: [partition] }],
    }
    const response = await coordinator.request('AddPartitionsToTxn', request, inVersion(3))
    return { errorCode: response.resultsByTopicV3AndBelow[0]!.resultsByPartition[0]!.partitionErrorCode }
  })
  const producer = { producerId, producerEpoch }
  const records = batchOf([{ value: 'a' }], { ...producer, baseSequence: 0, isTransactional: true })
  await succeeded('Produce', async () => {
    const topicData = [{ name: topic, partitionData: [{ index: partition, records }] }]
    const request = { transactionalId, acks: -1, timeoutMs: PATIENCE_MS, topicData }
    const { responses } = await link.request('Produce', request, inVersion(11))
    return responses[0]!.partitionResponses[0]!
  })
  await succeeded('EndTxn', () =>
    coordinator.request('EndTxn', { transactionalId, ...producer, committed: true }, inVersion(3)),
  )
}

async function succeeded<T extends { errorCode: number }>(api: string, ask: () => Promise<T>): Promise<T> {
  for (const endMs = performance.now() + PATIENCE_MS; ; await delay(1)) {
    const response = await ask()
    if (response.errorCode === ErrorCode.NONE) return response
    if (!RETRIED.has(response.errorCode) || performance.now() > endMs)
      throw new Error(`${api} got error ${response.errorCode}`)
  }
}
