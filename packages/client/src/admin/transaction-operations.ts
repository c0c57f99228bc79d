/** Transactions: finding and describing them, and ending those that block readers (KIP-664). */
import type { ProducerEpoch, ProducerId } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { ResponseOf } from '@millrace/protocol'
import { requestByLeader } from '../cluster/by-leader.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { findCoordinator } from '../cluster/find-coordinator.ts'
import { resultOrError, runBatchOperation } from '../cluster/batch-operation.ts'
import type { ItemOutcome } from '../cluster/batch-operation.ts'
import { groupByTopic, partitionName } from '../cluster/topic-partition.ts'
import type { TopicPartition } from '../cluster/topic-partition.ts'
import { BrokerError, ConfigError } from '../errors.ts'
import type { CallOptions, CallScope } from '../retry/call-scope.ts'
import { requireList } from './require-list.ts'

/** One transactional id in the result of `listTransactions`. */
export interface TransactionListing {
  readonly transactionalId: string
  readonly producerId: number
  /** Kafka's name: `Empty`, `Ongoing`, `PrepareCommit`, `PrepareAbort`, `CompleteCommit`, `CompleteAbort`, … */
  readonly state: string
  /** The id of the broker that coordinates the transactional id. */
  readonly coordinator: number
}

/** What the coordinator knows about a transactional id. */
export interface TransactionDescription extends TransactionListing {
  readonly producerEpoch: number
  readonly timeoutMs: number
  /** When the latest transaction began, in milliseconds since 1970; null if there has been none. */
  readonly startedAt: number | null
  /** The partitions of the unfinished transaction, sorted. */
  readonly partitions: readonly TopicPartition[]
}

export interface ListTransactionsOptions extends CallOptions {
  /** Only transactional ids in one of these states, such as `['Ongoing']`. */
  readonly states?: readonly string[] | undefined
  /** Only the transactional ids of these producer ids. */
  readonly producerIds?: readonly number[] | undefined
  /** Only ids whose latest transaction began more than this long ago. Needs Kafka 3.8. */
  readonly olderThanMs?: number | undefined
}

/** The state that a partition's leader keeps for one producer. */
export interface ProducerDescription extends TopicPartition {
  readonly producerId: number
  readonly producerEpoch: number
  readonly lastSequence: number
  /** The timestamp of the producer's latest batch or transaction marker, in milliseconds since 1970. */
  readonly lastTimestamp: number
  /** Epoch of the coordinator that wrote the producer's latest transaction marker; −1 if there is none. */
  readonly coordinatorEpoch: number
  /** The first offset of the producer's open transaction in this partition; null if there is none. */
  readonly transactionStartOffset: number | null
}

/** Identifies an open transaction in one partition. `describeProducers` gives these fields. */
export type TransactionToAbort = Pick<
  ProducerDescription,
  'topic' | 'partition' | 'producerId' | 'producerEpoch' | 'coordinatorEpoch'
>

/** A transactional id, with the producer id and epoch that it has after fencing. */
export type FencedProducer = Pick<TransactionDescription, 'transactionalId' | 'producerId' | 'producerEpoch'>

/** Fencing starts no transaction, so any timeout will do as long as it is within the coordinator's limit. */
const FENCE_TIMEOUT_MS = 1000

export async function listTransactions(
  cluster: Cluster,
  { states = [], producerIds = [], olderThanMs }: ListTransactionsOptions,
  scope: CallScope,
): Promise<TransactionListing[]> {
  const request = {
    stateFilters: states,
    producerIdFilters: producerIds as readonly ProducerId[],
    durationFilter: olderThanMs ?? -1,
  }
  const what = 'list transactions'
  return await cluster.retrying(what, scope, async (signal) => {
    await cluster.refresh()
    const found = new Map<string, TransactionListing>()
    const requests = cluster.metadata.brokers.map(async (broker) => {
      const response = await cluster.request(broker, 'ListTransactions', request, { signal })
      if (response.errorCode !== ErrorCode.NONE) throw new BrokerError(response.errorCode, what)
      if (response.unknownStateFilters.length > 0)
        throw new ConfigError(
          `${response.unknownStateFilters.join(', ')} is not a transaction state: use Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit or CompleteAbort`,
        )
      for (const { transactionalId, producerId, transactionState: state } of response.transactionStates)
        found.set(transactionalId, { transactionalId, producerId, state, coordinator: broker.nodeId })
    })
    await Promise.all(requests)
    return [...found.values()].sort((one, other) => (one.transactionalId < other.transactionalId ? -1 : 1))
  })
}

export async function describeTransactions(
  cluster: Cluster,
  transactionalIds: readonly string[],
  scope: CallScope,
): Promise<TransactionDescription[]> {
  requireList('describeTransactions', transactionalIds, 'payments-1')
  return await requestPerTransactionalId(
    cluster,
    'describe transactions',
    transactionalIds,
    scope,
    async (id, signal) => {
      const coordinator = await findCoordinator(cluster, id, signal, 'transaction')
      const request = { transactionalIds: [id] }
      const response = await cluster.request(coordinator, 'DescribeTransactions', request, { signal })
      const [found] = response.transactionStates
      const errorCode = found?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR
      return resultOrError(
        errorCode,
        `describe transactional id ${id}`,
        null,
        () => toTransactionDescription(found!, coordinator.nodeId),
        cluster.needs('describe', { transactionalId: id }),
      )
    },
  )
}

function toTransactionDescription(
  found: ResponseOf<'DescribeTransactions'>['transactionStates'][number],
  coordinator: number,
): TransactionDescription {
  const { transactionalId, producerId, producerEpoch, transactionStartTimeMs, topics } = found
  return {
    transactionalId,
    producerId,
    producerEpoch,
    state: found.transactionState,
    coordinator,
    timeoutMs: found.transactionTimeoutMs,
    startedAt: transactionStartTimeMs < 0 ? null : transactionStartTimeMs,
    partitions: topics
      .toSorted((one, other) => (one.topic < other.topic ? -1 : 1))
      .flatMap(({ topic, partitions }) =>
        partitions.toSorted((one, other) => one - other).map((partition) => ({ topic, partition })),
      ),
  }
}

export async function fenceProducers(
  cluster: Cluster,
  transactionalIds: readonly string[],
  scope: CallScope,
): Promise<FencedProducer[]> {
  requireList('fenceProducers', transactionalIds, 'payments-1')
  return await requestPerTransactionalId(
    cluster,
    'fence producers',
    transactionalIds,
    scope,
    async (id, signal) => {
      const coordinator = await findCoordinator(cluster, id, signal, 'transaction')
      const request = { transactionalId: id, transactionTimeoutMs: FENCE_TIMEOUT_MS }
      const response = await cluster.request(coordinator, 'InitProducerId', request, { signal })
      const { errorCode, producerId, producerEpoch } = response
      const fenced = { transactionalId: id, producerId, producerEpoch }
      return resultOrError(
        errorCode,
        `fence transactional id ${id}`,
        null,
        () => fenced,
        cluster.needs('write', { transactionalId: id }),
      )
    },
  )
}

function requestPerTransactionalId<Result>(
  cluster: Cluster,
  what: string,
  keys: readonly string[],
  scope: CallScope,
  sendRequest: (transactionalId: string, signal: AbortSignal) => Promise<ItemOutcome<Result>>,
): Promise<Result[]> {
  return runBatchOperation(cluster, { what, keys }, scope, async (pending, signal) => {
    const requests = pending.map(async (id): Promise<[string, ItemOutcome<Result>]> => {
      try {
        return [id, await sendRequest(id, signal)]
      } catch (error) {
        // FindCoordinator may reject one id, which must not fail the others.
        if (error instanceof BrokerError) return [id, error]
        throw error
      }
    })
    return new Map(await Promise.all(requests))
  })
}

export async function describeProducers(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  scope: CallScope,
): Promise<ProducerDescription[]> {
  requireList('describeProducers', partitions, { topic: 'orders', partition: 0 })
  const what = 'describe the producers'
  const found = await requestByLeader(cluster, what, scope, partitions, async (leader, asked, signal) => {
    const topics = groupByTopic(asked).map(([name, inTopic]) => ({
      name,
      partitionIndexes: inTopic.map(({ partition }) => partition),
    }))
    const response = await cluster.request(leader, 'DescribeProducers', { topics }, { signal })
    return new Map(
      response.topics.flatMap(({ name: topic, partitions: results }) =>
        results.map(({ partitionIndex: partition, errorCode, errorMessage, activeProducers }) => {
          const name = partitionName({ topic, partition })
          const producers = activeProducers
            .toSorted((one, other) => one.producerId - other.producerId)
            .map(({ currentTxnStartOffset: start, ...producer }): ProducerDescription => ({
              topic,
              partition,
              ...producer,
              transactionStartOffset: start < 0 ? null : start,
            }))
          return [
            name,
            resultOrError(
              errorCode,
              `${what} of ${name}`,
              errorMessage,
              () => producers,
              cluster.needs('read', { topic }),
            ),
          ] as const
        }),
      ),
    )
  })
  return found.flat()
}

export async function abortTransaction(
  cluster: Cluster,
  target: TransactionToAbort,
  scope: CallScope,
): Promise<void> {
  const { topic, partition, producerId, producerEpoch, coordinatorEpoch } = { ...target }
  if (
    typeof topic !== 'string' ||
    ![partition, producerId, producerEpoch, coordinatorEpoch].every(Number.isInteger)
  )
    throw new ConfigError(
      'abortTransaction takes what describeProducers returns: { topic, partition, producerId, producerEpoch, coordinatorEpoch }',
    )
  const name = partitionName(target)
  const what = `abort the transaction of producer ${producerId}`
  const marker = {
    producerId: producerId as ProducerId,
    producerEpoch: producerEpoch as ProducerEpoch,
    transactionResult: false,
    topics: [{ name: topic, partitionIndexes: [partition] }],
    coordinatorEpoch,
  }
  await requestByLeader(cluster, what, scope, [target], async (leader, _asked, signal) => {
    const { markers } = await cluster.request(leader, 'WriteTxnMarkers', { markers: [marker] }, { signal })
    const errorCode = markers[0]?.topics[0]?.partitions[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR
    return new Map([
      [name, resultOrError(errorCode, `${what} in ${name}`, null, () => null, cluster.needs('alter'))],
    ])
  })
}
