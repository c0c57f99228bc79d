/** Finds what a backup has of a stateful application, for `group restore`. The command then restores the topics one by one. */
import { storeOfTopic } from '@millrace/base'
import { isInternalTopic, type TopicImage } from '@millrace/metadata'
import { BackupError } from '../../core/backup-error.ts'
import { lineageOf } from '../../core/restore-rules.ts'
import type { Checkpoint } from '../../store/checkpoint.ts'
import { type RestoreDependencies, type RestoreRequest, validateRequest } from './restore-plan.ts'
import {
  chooseTopicBackup,
  findCommitsBelowStart,
  type GroupCommit,
  readGroupCommits,
} from './topic-backups.ts'

export interface GroupBackup {
  readonly backup: Checkpoint
  /** The topics that are named like the group's stores. */
  readonly topics: readonly TopicImage[]
  readonly offsets: readonly (GroupCommit & { readonly isContinued: boolean })[]
}

/** @param request its topic is the group's checkpoint topic @throws BackupError, ObjectStoreError */
export async function readGroupBackup(
  dependencies: RestoreDependencies,
  request: RestoreRequest,
  group: string,
): Promise<GroupBackup> {
  const { cluster } = dependencies.context
  validateRequest(request, request.topic, cluster.image)
  await dependencies.state.awaitLatestImage()
  const backup = await chooseTopicBackup(dependencies, request)
  const isStore = (name: string): boolean => storeOfTopic(group, name) !== null
  const stale = backup.stale?.find(({ topic }) => isStore(topic) || isInternalTopic(topic))
  if (stale !== undefined)
    throw new BackupError(
      `The backup ${backup.name.id} has ${stale.topic}-${stale.partition} only in an earlier state, so its state and offsets may not match. Choose another one.`,
      true,
    )
  // After a restore of the cluster, its offsets may have other records than in the backups of the old cluster.
  if (backup.name.storeId !== cluster.image.remoteStore!.storeId)
    throw new BackupError(`The backup ${backup.name.id} is of an earlier cluster. Choose a later one.`, true)
  const commits = await readGroupCommits(dependencies.remote.catalog, backup, group)
  const trimmed = findCommitsBelowStart(backup, commits).find(({ topic }) => isStore(topic))
  if (trimmed !== undefined)
    throw new BackupError(
      `The backup ${backup.name.id} lacks records of ${trimmed.topic}-${trimmed.partition} that its state does not include, because they were deleted while it was made. Choose another one.`,
      true,
    )
  return {
    backup,
    topics: [...backup.image.topics.values()].filter(({ name }) => isStore(name)),
    offsets: commits.map((commit) => {
      const live = cluster.image.topics.byName(commit.topic)
      const { id } = backup.image.topics.byName(commit.topic)!
      return { ...commit, isContinued: live !== undefined && lineageOf(live).includes(id) }
    }),
  }
}
