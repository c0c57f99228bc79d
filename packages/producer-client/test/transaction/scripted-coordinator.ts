/** A transactional producer on fake brokers. A script gives the answers of its coordinators. */
import { ErrorCode } from '@millrace/protocol'
import { producerRig } from '../producer-rig.ts'
import { loseRequest, tapRequests } from './request-tap.ts'

export const OFFSETS = {
  group: 'g',
  memberId: 'm',
  generationId: 1,
  groupInstanceId: null,
  offsets: [{ topic: 'flights', partition: 0, offset: 0 }],
}
export const STEPS = ['InitProducerId', 'AddPartitionsToTxn', 'AddOffsetsToTxn', 'TxnOffsetCommit', 'EndTxn']
/** The features of a cluster with part 2 of KIP-890. */
export const NEW_PROTOCOL = [{ name: 'transaction.version', maxVersionLevel: 2 }]
const COORDINATOR = { errorCode: 0, nodeId: 1, host: '127.0.0.1', port: 9001 }

/** It has the fields of all those APIs. */
const answerWith = (errorCode, producerEpoch) => ({
  errorCode,
  producerId: 7,
  producerEpoch,
  topics: [
    { name: 'other', partitions: [{ errorCode: 0 }] },
    { name: 'flights', partitions: [{ errorCode }] },
  ],
  resultsByTopicV3AndBelow: [
    {
      name: 'other',
      resultsByPartition: [{ partitionErrorCode: errorCode && ErrorCode.OPERATION_NOT_ATTEMPTED }],
    },
    { name: 'flights', resultsByPartition: [{ partitionErrorCode: errorCode }] },
  ],
})

export function work(tx) {
  tx.addOffsets(OFFSETS)
  return tx.send('flights', { value: 'x' })
}

/** @param errors by API, its first answers: the name of an error, `lost`, or a promise of a name */
export function scriptCoordinators(cluster, errors = {}, finalizedFeatures = []) {
  const tap = tapRequests()
  const asked = []
  let epoch = -1
  tap.rules.set('ApiVersions', () => ({ errorCode: 0, finalizedFeatures }))
  tap.rules.set('FindCoordinator', () => ({ ...COORDINATOR, coordinators: [COORDINATOR] }))
  for (const api of STEPS)
    tap.rules.set(api, async (_, { committed }) => {
      asked.push({ name: committed === false ? 'abort' : api, atMs: cluster.env.clock.monoMs() })
      const error = await (errors[api]?.[tap.bodies(api).length - 1] ?? 'NONE')
      const raisesEpoch = api === 'InitProducerId' || (api === 'EndTxn' && finalizedFeatures === NEW_PROTOCOL)
      if (raisesEpoch && error === 'NONE') epoch++
      return error === 'lost' ? loseRequest() : answerWith(ErrorCode[error], epoch)
    })
  return { tap, asked, names: () => asked.map(({ name }) => name) }
}

export async function scriptedRig(errors = {}, options = {}, finalizedFeatures = []) {
  const { cluster, producer } = await producerRig({ transactionalId: 'id', ...options }, { partitions: 3 })
  const transact = (body = work, limits = {}) => cluster.until(producer.transaction(body, limits))
  return {
    cluster,
    producer,
    ...scriptCoordinators(cluster, errors, finalizedFeatures),
    transact,
    /** `committed`, or the error's code. */
    outcome: (body, limits) =>
      transact(body, limits).then(
        () => 'committed',
        (error) => error.code ?? error,
      ),
  }
}
