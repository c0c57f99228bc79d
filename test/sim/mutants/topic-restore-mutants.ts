/** Bugs of the restore of one topic. The scenarios `topic-restore-*` find them. */
import type { Mutant } from './mutant.ts'

const RESTORE = 'packages/backup/src/restore/topic'
const RULES = 'packages/backup/src/core/restore-rules.ts'

function mutant(
  id: string,
  scenario: string,
  title: string,
  file: string,
  find: string,
  replace: string,
): Mutant {
  return {
    id,
    trap: 0,
    foundBy: `scenario topic-restore-${scenario}`,
    title,
    edits: [{ file, find, replace }],
  }
}

export const topicRestoreMutants: readonly Mutant[] = [
  mutant(
    'restore-reuses-offsets',
    'deleted',
    'A restored topic continues right after the backup',
    `${RESTORE}/restore-plan.ts`,
    'isRenamed ? recoveredEndOffset(head)',
    'true ? recoveredEndOffset(head)',
  ),
  mutant(
    'restore-keeps-topic-tag',
    'groups',
    'Restored offsets name the deleted topic, so consumers start at the beginning',
    RULES,
    'metadata: retag(one.metadata)',
    'metadata: one.metadata',
  ),
  mutant(
    'restore-guesses-end',
    'after-restart',
    'A restore takes an unknown end for that of the backup',
    RULES,
    'backedUp + UNKNOWN_OFFSETS_SKIPPED',
    'backedUp',
  ),
  mutant(
    'restore-keeps-sequences',
    'deleted',
    "The restored records' sequences count for the producers",
    'packages/partition/src/partition.ts',
    'this.#image.head?.origin?.nextOffset',
    'undefined',
  ),
  mutant(
    'restore-without-fence',
    'recreated',
    'A topic that is being replaced accepts writes',
    'packages/partition/src/staged-appends.ts',
    'this.#options.isFenced() &&',
    'false &&',
  ),
  mutant(
    'restore-fence-stays',
    'crash',
    'Nobody lifts the fence of a crashed restore',
    `${RESTORE}/unfinished-restores.ts`,
    'void this.#watch()',
    '',
  ),
  mutant(
    'restore-keeps-stale-commit',
    'late-crash',
    'A commit of a position in the replaced topic overrides the restored one',
    'packages/coordinator/src/offsets/restore-commit.ts',
    'isCommitted && !removesMembers',
    'isCommitted',
  ),
  mutant(
    'restore-ignores-later-backups',
    'retention',
    'Only the chosen backup supplies deleted records',
    `${RESTORE}/restore-plan.ts`,
    'lineage.includes(topic.id)',
    'false',
  ),
  mutant(
    'restore-overwrites-race',
    'table',
    'A key that is written during a restore gets its old value',
    `${RESTORE}/key-rewrite.ts`,
    'if (isKept) state.isKept = true',
    'if (isKept) continue',
  ),
  mutant(
    'restored-objects-expire',
    'old-records',
    'Retention deletes restored objects at once',
    'packages/tiering/src/merge-policy.ts',
    'restoredAtMs >= Math.max(0, oldestMs)',
    'false',
  ),
]
