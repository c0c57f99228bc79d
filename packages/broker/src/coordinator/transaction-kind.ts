/** The `CoordinatorKind` for transactions: `__transaction_state`, its records, and the tasks of its core. */
import { toCoordinatorError, TransactionCoordinator, transactionErrorResponse } from '@millrace/coordinator'
import type {
  IncomingTxnRequest,
  TransactionBudget,
  TransactionOutcome,
  TransactionResponse,
  TransactionTask,
} from '@millrace/coordinator'
import { isInternalTopic, TRANSACTIONS_TOPIC } from '@millrace/metadata'
import { decodeTransactionRecord, encodeTransactionRecord, type TransactionRecord } from '@millrace/protocol'
import type { ShardConfig } from '../config.ts'
import { NoProducerIdError, type ProducerIds } from '../transactions/producer-ids.ts'
import type { MarkerSender } from '../transactions/marker-sender.ts'
import type { CoordinatorKind } from './runtime/coordinator-kind.ts'
import type { CoordinatorTopic } from './runtime/coordinator-topic.ts'
import { ownerOf } from './state-budget.ts'
import type { TransactionNotices } from './transaction-notices.ts'

/** One record lists all partitions of a transaction, and that record must fit into one batch. */
const BATCH_BYTES_MAX = 4 * 1024 * 1024
/** If a write is not committed within this time, the client is told to find its coordinator again. */
const COMMIT_TIMEOUT_MS = 5000

export interface TxnCoordinatorTypes {
  readonly call: IncomingTxnRequest
  readonly response: TransactionResponse
  readonly record: TransactionRecord
  readonly view: Pick<TransactionCoordinator, 'transactions' | 'idleIds'>
  readonly task: TransactionTask
  readonly outcome: TransactionOutcome
}

export interface TransactionKindDependencies {
  readonly markers: Pick<MarkerSender, 'send'>
  readonly producerIds: Pick<ProducerIds, 'take'>
  readonly groupsTopic: Pick<CoordinatorTopic, 'name' | 'partitionOf'>
  readonly notices: Pick<TransactionNotices, 'report'>
  readonly budget: TransactionBudget
}

export function createTransactionKind(
  { transactions, staticEntries }: Pick<ShardConfig, 'transactions' | 'staticEntries'>,
  { markers, producerIds, groupsTopic, notices, budget }: TransactionKindDependencies,
): CoordinatorKind<TxnCoordinatorTypes> {
  const internalTopics = { has: isInternalTopic, offsetsTopic: groupsTopic.name }
  const minIsr = staticEntries.get('transaction.state.log.min.isr')
  const configs = minIsr === undefined ? {} : { 'min.insync.replicas': minIsr.trim() }
  return {
    noun: 'transaction',
    topic: { name: TRANSACTIONS_TOPIC, ...transactions.topic, batchBytesMax: BATCH_BYTES_MAX, configs },
    codec: {
      encode: encodeTransactionRecord,
      decode: decodeTransactionRecord,
      describe: ({ transactionalId }) => ({ transactionalId: transactionalId.slice(0, 200) }),
    },
    commitTimeoutMs: COMMIT_TIMEOUT_MS,
    newCore: (topics) =>
      new TransactionCoordinator({ config: transactions.coordinator, topics, internalTopics, budget }),
    createCall: (request, { requester }, connectionId) => ({
      request,
      requester: { connectionId, principal: ownerOf(requester) },
      offsetsPartition:
        request.api === 'AddOffsetsToTxn'
          ? { topic: groupsTopic.name, partitionIds: [groupsTopic.partitionOf(request.body.groupId)] }
          : null,
    }),
    errorResponse: transactionErrorResponse,
    mapCommitError: toCoordinatorError,
    runTask: (task, owner) => {
      if (task.work === 'notify') return notices.report(task.notice)
      if (task.work === 'write-markers') {
        const { transactionalId } = task.markers
        return markers.send(task.markers, owner, () =>
          owner.report({ kind: 'markers-written', transactionalId }),
        )
      }
      void producerIds
        .take()
        .catch(nullIfNoProducerId)
        .then((producerId) => owner.report({ kind: 'producer-id', requestId: task.requestId, producerId }))
    },
  }
}

/** Turns a failure to allocate a producer id into null. The coordinator then tells the client to retry. */
function nullIfNoProducerId(error: unknown): null {
  if (error instanceof NoProducerIdError) return null
  throw error
}
