/**
 * Finds the groups with pending offsets in a transaction. No API lists them, so this checks each group stored in the
 * transaction's `__consumer_offsets` partitions. The result may include groups whose offsets belong to another open transaction.
 */
import { type Admin, BrokerError, type TopicPartition } from '@millrace/client'
import { coordinatorPartitionFor } from '@millrace/protocol'
import type { TransactionScan, TransactionReport } from './transaction-report.ts'

export interface WaitingGroup {
  readonly group: string
  /** The partitions for which the group has offsets pending in an open transaction. */
  readonly partitions: readonly TopicPartition[]
}

const GROUPS_TOPIC = '__consumer_offsets'

export async function findWaitingGroups(
  admin: Admin,
  { places }: TransactionScan,
  { partitions }: TransactionReport,
): Promise<WaitingGroup[]> {
  const held = new Set(
    partitions
      .filter(({ topic, startOffset }) => topic === GROUPS_TOPIC && startOffset !== null)
      .map(({ partition }) => partition),
  )
  if (held.size === 0) return []
  const count = places.filter(({ topic }) => topic === GROUPS_TOPIC).length
  const found: WaitingGroup[] = []
  for (const { group, type } of await admin.listGroups()) {
    if (type === 'share' || !held.has(coordinatorPartitionFor(group, count))) continue
    const pending = await admin.findPendingOffsets(group, places).catch((error: unknown) => {
      // A user may be allowed to list a group, but not to describe it.
      if (error instanceof BrokerError && error.code === 'GROUP_AUTHORIZATION_FAILED') return []
      throw error
    })
    if (pending.length > 0) found.push({ group, partitions: pending })
  }
  return found
}
