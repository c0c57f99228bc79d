/**
 * Finds the open transactions that block `read_committed` readers, and detects which of them are hanging.
 *
 * Invariant: a transaction that ends normally during the search is never reported as hanging.
 */
import type { Cluster } from '../cluster/cluster.ts'
import { listOffsets } from '../cluster/list-offsets.ts'
import { partitionName, type TopicPartition } from '../cluster/topic-partition.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { requireList } from './require-list.ts'
import { describeProducers, describeTransactions, listTransactions } from './transaction-operations.ts'
import type { ProducerDescription, TransactionDescription } from './transaction-operations.ts'

/** A transaction that is open in one partition. `read_committed` readers stop at its first offset. */
export interface OpenTransaction extends ProducerDescription {
  readonly transactionStartOffset: number
  /** The partition's high watermark. Readers are blocked from `transactionStartOffset` up to this offset. */
  readonly endOffset: number
  /** The coordinator's view of the producer. Null if no coordinator knows it, or the caller may not describe its id. */
  readonly owner: TransactionDescription | null
  /**
   * True if no coordinator reports an unfinished transaction that includes this partition. If `owner` is null, this can be a
   * false alarm: the coordinator's `__transaction_state` partition may have no leader, or you may lack the permission to describe
   * the transactional id.
   */
  readonly isHanging: boolean
}

type ProducerInTransaction = ProducerDescription & { readonly transactionStartOffset: number }

/** The states in which the coordinator still has to write markers. */
const UNFINISHED_STATES: readonly string[] = ['Ongoing', 'PrepareCommit', 'PrepareAbort', 'PrepareEpochFence']

/** @returns the transactions sorted by partition, oldest first within each */
export async function findOpenTransactions(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  scope: CallScope,
): Promise<OpenTransaction[]> {
  requireList('findOpenTransactions', partitions, { topic: 'orders', partition: 0 })
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, at: 'latest' as const }))
  const [stable, written] = await Promise.all([
    listOffsets(cluster, queries, scope, 'read_committed'),
    listOffsets(cluster, queries, scope, 'read_uncommitted'),
  ])
  const held = written.filter(({ offset }, index) => stable[index]!.offset < offset)
  const before = await listProducersInTransaction(cluster, held, scope)
  if (before.length === 0) return []
  const owners = await fetchCoordinatorStates(cluster, before, scope)
  // List the producers again, so that a transaction that ended in the meantime is not reported as hanging.
  const after = new Set((await listProducersInTransaction(cluster, before, scope)).map(transactionKey))
  const ends = new Map(held.map((end) => [partitionName(end), end.offset]))
  return before
    .filter((open) => after.has(transactionKey(open)))
    .map((open) => {
      const owner = owners.get(open.producerId) ?? null
      const endOffset = Math.max(ends.get(partitionName(open))!, open.transactionStartOffset)
      return { ...open, endOffset, owner, isHanging: !isPendingAtCoordinator(owner, open) }
    })
}

async function listProducersInTransaction(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  scope: CallScope,
): Promise<ProducerInTransaction[]> {
  const distinct = new Map(
    partitions.map(({ topic, partition }) => [partitionName({ topic, partition }), { topic, partition }]),
  )
  if (distinct.size === 0) return []
  const producers = await describeProducers(cluster, [...distinct.values()], scope)
  const open = producers.filter(
    (producer): producer is ProducerInTransaction => producer.transactionStartOffset !== null,
  )
  return [...Map.groupBy(open, partitionName).values()].flatMap((inPartition) =>
    inPartition.toSorted((one, other) => one.transactionStartOffset - other.transactionStartOffset),
  )
}

async function fetchCoordinatorStates(
  cluster: Cluster,
  open: readonly ProducerInTransaction[],
  scope: CallScope,
): Promise<ReadonlyMap<number, TransactionDescription>> {
  const producerIds = [...new Set(open.map(({ producerId }) => producerId))]
  const ids = (await listTransactions(cluster, { producerIds }, scope)).map(
    (listed) => listed.transactionalId,
  )
  const described = ids.length === 0 ? [] : await describeTransactions(cluster, ids, scope)
  return new Map(described.map((owner) => [owner.producerId, owner]))
}

function isPendingAtCoordinator(
  owner: TransactionDescription | null,
  { topic, partition }: ProducerInTransaction,
): boolean {
  if (owner === null || !UNFINISHED_STATES.includes(owner.state)) return false
  return owner.partitions.some((entry) => entry.topic === topic && entry.partition === partition)
}

function transactionKey(open: ProducerInTransaction): string {
  return `${partitionName(open)} ${open.producerId} ${open.transactionStartOffset}`
}
