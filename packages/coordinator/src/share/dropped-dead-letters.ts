/** Finds the records that wait for their dead letters, and those that lose them because a request resets or deletes their state. */
import type { Offset } from '@millrace/base'
import type { CoordinatorRecord } from '@millrace/protocol'
import type { DroppedDeadLettersTask } from '../effect.ts'
import type { LiveGroups } from '../live-groups.ts'
import { countRecords } from './state-batches.ts'
import type { ShareTopic } from './stored-share-group.ts'

export function listArchivingGroups({ store }: LiveGroups): string[] {
  const isArchiving = ({ states }: ShareTopic): boolean =>
    [...states.values()].some(
      (state) => state.packedBatches.length > 0 && countRecords(state).archivingCount > 0,
    )
  return [...store.shareGroups()].flatMap(({ groupId, topics }) =>
    [...topics.values()].some(isArchiving) ? groupId : [],
  )
}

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
