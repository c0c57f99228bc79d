/** Tells the operator which groups can't resume at their offsets after a restore, because the backup starts above them. */
import { type Clock, type ObjectStore, ObjectStoreError, partitionName } from '@millrace/base'
import { Catalog } from '@millrace/tiering'
import { BackupError } from '../core/backup-error.ts'
import type { Checkpoint } from '../store/checkpoint.ts'
import { findCommitsBelowStart, readGroupCommits } from './topic/topic-backups.ts'

/** The check downloads all of `__consumer_offsets`, and must not make the restore's request time out. */
const CHECK_MS_MAX = 60_000

/** @returns a warning for each such group. If the check fails, that is a warning too, because a restore works without it. */
export async function describeSkippedRecords(
  store: ObjectStore,
  clock: Pick<Clock, 'monoMs'>,
  backup: Checkpoint,
): Promise<string[]> {
  const partitions = [...backup.image.topics.values()].flatMap((topic) => topic.partitions)
  if (partitions.every(({ head }) => head === undefined || head.startOffset === 0)) return []
  const endMs = clock.monoMs() + CHECK_MS_MAX
  try {
    const commits = await readGroupCommits(new Catalog(store, 0), backup, null, () => {
      if (clock.monoMs() > endMs) throw new BackupError('reading their offsets takes too long')
    })
    const byGroup = Map.groupBy(findCommitsBelowStart(backup, commits), ({ group }) => group)
    return [...byGroup].map(([group, behind]) => {
      const places = behind.map(
        (one) => `${partitionName(one)} (offset ${one.offset}, start ${one.startOffset})`,
      )
      return (
        `group ${group} misses records that were deleted before or during the backup, in ${places.join(', ')}. ` +
        'If it needs them, restore another backup'
      )
    })
  } catch (error) {
    if (!(error instanceof BackupError || error instanceof ObjectStoreError)) throw error
    return [
      `the backup may lack records that its groups have not read. That was not checked: ${error.message}`,
    ]
  }
}
