/** Finds the records that lose their dead letters because a request resets or deletes the state of their share-partition. */
import type { Offset } from '@millrace/base'
import type { CoordinatorRecord } from '@millrace/protocol'
import type { DroppedDeadLettersTask } from '../effect.ts'
import type { LiveGroups } from '../live-groups.ts'
import { countRecords } from './state-batches.ts'

/**
 * Call this before the records are replayed.
 * @returns the effects for the step in which the records are appended
 */
export function planDropWarnings(
  { store }: LiveGroups,
  records: readonly CoordinatorRecord[],
): (endOffset: Offset) => DroppedDeadLettersTask[] {
  const dropped = records.flatMap(({ type, key }) => {
    if (type !== 'ShareGroupPartitionState') return []
    const state = store.get(key.groupId)?.share?.state(key.topicId, key.partition)
    const count = state === undefined ? 0 : countRecords(state).archivingCount
    return count === 0 ? [] : { ...key, count }
  })
  return (committedOffset) => (dropped.length === 0 ? [] : [{ kind: 'task', committedOffset, dropped }])
}
