/**
 * Gives the broker the long-lived state of many transactions: idle ids, ended producers in many partitions, pending offsets,
 * transactions that stay open, and transactions that time out together. The seed chooses the shape.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { offset, type Rng } from '@millrace/base'
import { Admin } from '@millrace/client'
import { type ApiName, ErrorCode, type RequestInputOf, type ResponseOf } from '@millrace/protocol'
import { RecordBatchBuilder } from '@millrace/record'
import { RawConnection } from '../../rig/raw-connection.ts'
import { WAIT_MS } from '../../rig/time-limits.ts'

export interface Flood {
  readonly ids: number
  readonly idLength: number
  readonly partitions: number
  /** One in so many transactions has records, and one in so many has offsets. */
  readonly writersOneIn: number
}

const TOPIC = 'flood'
const SHORT_TIMEOUT_MS = 3000
const LONG_TIMEOUT_MS = 900_000
/** One in so many transactions stays open while the fuzzer runs. */
const STAYING_ONE_IN = 50
const CONNECTIONS = 32
const LOOK_MS = 200

/** @param markersMax limits ids times partitions */
export function planFlood(rng: Rng, markersMax: number): Flood {
  const partitions = [4, 50, 200][rng.below(3)]!
  const ids = Math.ceil(Math.min(markersMax / partitions, markersMax / 25) / (1 + rng.below(2)))
  return { ids, partitions, idLength: [10, 500, 5000][rng.below(3)]!, writersOneIn: [2, 20][rng.below(2)]! }
}

/** Refusals for lack of memory are fine. @returns how many transactions have begun */
export async function beginTransactions(port: number, flood: Flood): Promise<number> {
  await using admin = new Admin({ bootstrap: `127.0.0.1:${port}`, apiTimeoutMs: WAIT_MS })
  await admin.createTopics([{ name: TOPIC, partitions: flood.partitions }])
  // These two wait until their coordinators exist.
  await admin.alterGroupOffsets(TOPIC, [{ topic: TOPIC, partition: 0, offset: 0 }])
  await admin.fenceProducers([TOPIC])
  let [next, begun] = [0, 0]
  const work = async (): Promise<void> => {
    using connection = await RawConnection.open(port, 'kafka')
    while (next < flood.ids) if (await begin(connection, flood, next++)) begun++
  }
  await Promise.all(Array.from({ length: CONNECTIONS }, work))
  return begun
}

async function begin(connection: RawConnection, flood: Flood, index: number): Promise<boolean> {
  const ask = <N extends ApiName>(api: N, body: RequestInputOf<N>): Promise<ResponseOf<N>> =>
    connection.request(api, api === 'Produce' ? 9 : 3, body)
  const stays = index % STAYING_ONE_IN === 0
  const transactionalId = `${stays ? 'staying' : 'passing'}-${index}`.padEnd(flood.idLength, '-')
  const transactionTimeoutMs = stays ? LONG_TIMEOUT_MS : SHORT_TIMEOUT_MS
  const { errorCode, producerId, producerEpoch } = await ask('InitProducerId', {
    transactionalId,
    transactionTimeoutMs,
  })
  if (errorCode !== ErrorCode.NONE) return false
  const producer = { transactionalId, producerId, producerEpoch }
  const indexes = [...Array(flood.partitions).keys()]
  const { resultsByTopicV3AndBelow: results } = await ask('AddPartitionsToTxn', {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: TOPIC, partitions: indexes }],
  })
  if (index % flood.writersOneIn === 0) {
    const builder = new RecordBatchBuilder({ maxBytes: 1000 })
    builder.tryAppend(Date.now(), null, 'value')
    const records = builder.build({ producerId, producerEpoch, baseSequence: 0, isTransactional: true })
    const topicData = [{ name: TOPIC, partitionData: indexes.map((each) => ({ index: each, records })) }]
    await ask('Produce', { transactionalId, acks: -1, timeoutMs: WAIT_MS, topicData })
  } else if (index % flood.writersOneIn === 1) {
    const groupId = `${TOPIC}-${index % 7}`
    const partitions = indexes.map((partitionIndex) => ({
      partitionIndex,
      committedOffset: offset(1),
      committedMetadata: '',
    }))
    await ask('AddOffsetsToTxn', { ...producer, groupId })
    await ask('TxnOffsetCommit', { ...producer, groupId, topics: [{ name: TOPIC, partitions }] })
  }
  if (!stays && index % 3 === 0) await ask('EndTxn', { ...producer, committed: index % 2 === 0 })
  return results[0]!.resultsByPartition[0]!.partitionErrorCode === ErrorCode.NONE
}

/** Waits until only the transactions with a long timeout are left. @throws Error if others stay */
export async function awaitTimeouts(port: number): Promise<void> {
  using connection = await RawConnection.open(port, 'kafka')
  const stateFilters = ['Ongoing', 'PrepareCommit', 'PrepareAbort']
  for (const endMs = performance.now() + WAIT_MS; performance.now() < endMs; await delay(LOOK_MS)) {
    const { errorCode, transactionStates } = await connection.request('ListTransactions', 0, { stateFilters })
    const isOver = transactionStates.every(({ transactionalId }) => transactionalId.startsWith('staying'))
    if (errorCode === ErrorCode.NONE && isOver) return
  }
  throw new Error(`transactions are unfinished ${WAIT_MS / 1000} s after their timeout`)
}
