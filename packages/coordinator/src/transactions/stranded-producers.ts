/**
 * Finds the producers on which `__transaction_state` and the partitions disagree, as in a copy of a running broker.
 * No coordinator recovers from that: it hands out epochs that the partitions refuse, or never ends an open transaction.
 *
 * The way out is to end all transactions of such a producer and to delete its transactional id. The id then comes back
 * with a new producer id, which no partition knows.
 */
import { isCommitted, isOpen, RAISING_VERSION, Status } from './transaction-state.ts'
import type { Producer, TransactionState } from './transaction-state.ts'

/** What one partition knows of a producer. */
export interface PartitionProducer extends Producer {
  readonly topic: string
  readonly partition: number
  /** Coordinator epoch of the last marker; −1 if there is none. */
  readonly coordinatorEpoch: number
  /** Offset at which the open transaction began; −1 if none is open. */
  readonly currentTxnFirstOffset: number
}

export interface CoordinatedId {
  readonly transactionalId: string
  readonly state: TransactionState
  /** Leader epoch of the id's partition of `__transaction_state`. */
  readonly coordinatorEpoch: number
}

export interface StrandedProducer {
  readonly producerId: number
  /** Null if no coordinator knows the producer. */
  readonly transactionalId: string | null
  /** The partitions where it has a transaction open, with the marker that each must get. */
  readonly transactions: readonly {
    readonly topic: string
    readonly partition: number
    readonly firstOffset: number
    readonly outcome: 'abort' | 'commit'
  }[]
}

/** Both lists must cover the whole cluster. */
export function findStrandedProducers(
  ids: readonly CoordinatedId[],
  producers: readonly PartitionProducer[],
): StrandedProducer[] {
  const idOf = new Map(ids.map((id) => [id.state.producerId, id]))
  return [...Map.groupBy(producers, ({ producerId }) => producerId)].flatMap(([producerId, entries]) => {
    const id = idOf.get(producerId)
    if (entries.every((entry) => agrees(id, entry))) return []
    const transactions = entries.filter(hasOpenTransaction).map((entry) => {
      const { topic, partition, currentTxnFirstOffset: firstOffset } = entry
      const isCommit = id !== undefined && isCommitted(id.state) && describes(id.state, entry)
      return { topic, partition, firstOffset, outcome: isCommit ? ('commit' as const) : ('abort' as const) }
    })
    return [{ producerId, transactionalId: id?.transactionalId ?? null, transactions }]
  })
}

function agrees(id: CoordinatedId | undefined, entry: PartitionProducer): boolean {
  if (id === undefined) return !hasOpenTransaction(entry)
  const { state, coordinatorEpoch } = id
  if (entry.producerEpoch > state.producerEpoch || entry.coordinatorEpoch > coordinatorEpoch) return false
  return !hasOpenTransaction(entry) || (isOpen(state) && describes(state, entry))
}

function hasOpenTransaction({ currentTxnFirstOffset }: PartitionProducer): boolean {
  return currentTxnFirstOffset >= 0
}

/** Whether the state is that of the transaction which the partition has open. */
function describes(state: TransactionState, { topic, partition, producerEpoch }: PartitionProducer): boolean {
  const isDecided = state.transactionStatus !== Status.Ongoing
  const hasRaisedEpoch = isDecided && state.clientTransactionVersion >= RAISING_VERSION
  if (producerEpoch !== state.producerEpoch - (hasRaisedEpoch ? 1 : 0)) return false
  // A complete state lists no partitions, and in the older protocol many transactions share an epoch.
  if (!isOpen(state)) return hasRaisedEpoch
  return (state.transactionPartitions ?? []).some(
    (listed) => listed.topic === topic && listed.partitionIds.includes(partition),
  )
}
