/**
 * Finds the groups' positions in a topic that is restored under a new id. A group gets its position from the chosen backup. A
 * stateful group gets its last one in the deleted topic instead, because its state already includes the records below that.
 */
import { BackupError } from '../../core/backup-error.ts'
import {
  type GroupOffsets,
  mergeOffsets,
  restoredGroups,
  type RestoredGroups,
  statefulGroups,
} from '../../core/restore-rules.ts'
import type { Checkpoint } from '../../store/checkpoint.ts'
import type { NewTopicPlan, RestoreDependencies } from './restore-plan.ts'
import { readBackup, readGroupOffsets, readNewestBackup } from './topic-backups.ts'

interface ReadOptions {
  /** A backup that has the groups' offsets in the topic that is replaced. */
  readonly withLive: Checkpoint | null
  readonly isDryRun: boolean
}

/** @throws BackupError, ObjectStoreError */
export async function readGroups(
  dependencies: RestoreDependencies,
  plan: NewTopicPlan,
  { withLive, isDryRun }: ReadOptions,
): Promise<{ groups: RestoredGroups; stateful: string[] }> {
  const { catalog } = dependencies.remote
  const { name, backup, source, live, heads } = plan
  let inDeleted = await readGroupOffsets(catalog, backup, source)
  const addLastCommits = async (newer: Checkpoint | null): Promise<void> => {
    if (newer?.name.storeId !== backup.name.storeId) return
    const commits = await readGroupOffsets(catalog, newer, source, backup)
    inDeleted = mergeOffsets(inDeleted, statefulGroups(commits))
  }
  if (name === source.name) {
    await addLastCommits(await readNewestBackup(dependencies))
    // A replacement has just made a backup.
    if (!isDryRun && live === undefined && statefulGroups(inDeleted).size > 0)
      await addLastCommits(await tryBackUp(dependencies, name))
  }
  const inReplaced: GroupOffsets =
    live === undefined || withLive === null ? new Map() : await readGroupOffsets(catalog, withLive, live)
  return {
    groups: restoredGroups(heads, inDeleted, inReplaced).filter(({ offsets }) => offsets.length > 0),
    stateful: [...statefulGroups(mergeOffsets(inDeleted, inReplaced)).keys()].sort(),
  }
}

/** The restore can do without this backup, because an application stops if its offsets are older than its state. */
async function tryBackUp(dependencies: RestoreDependencies, topic: string): Promise<Checkpoint | null> {
  try {
    return await readBackup(dependencies, await dependencies.backUp())
  } catch (error) {
    if (!(error instanceof BackupError && error.needsOperator)) throw error
    dependencies.context.env.log.warn(
      { topic, reason: error.message },
      'stateful groups get their offsets from an earlier backup',
    )
    return null
  }
}
