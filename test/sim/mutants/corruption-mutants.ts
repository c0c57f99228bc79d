/** Bugs in the detection and repair of corrupt batches. */
import type { Mutant } from './mutant.ts'

const INTEGRITY = 'packages/storage/src/integrity'

function mutant(id: string, scenario: string, title: string, edit: Mutant['edits'][number]): Mutant {
  return { id, trap: 0, foundBy: `scenario corrupt-${scenario}`, title, edits: [edit] }
}

export const corruptionMutants: readonly Mutant[] = [
  mutant(
    'truncates-at-corruption',
    'keeps-the-rest',
    'A follower truncates at a corrupt batch as soon as it has a leader',
    {
      file: 'packages/replication/src/roles/follower.ts',
      find: 'config.awaitsRepair === true',
      replace: 'false',
    },
  ),
  mutant(
    'resync-unverified',
    'keeps-the-rest',
    "A follower truncates although its leader's copy is corrupt too",
    {
      file: 'packages/partition/src/repair/replica-resync.ts',
      find: 'return missing === null',
      replace: 'return true',
    },
  ),
  mutant('epoch-unverified', 'every-field', "A flipped bit in a batch's leader epoch goes unnoticed", {
    file: `${INTEGRITY}/segment-verifier.ts`,
    find: 'epoch < 0 || epoch === partitionLeaderEpoch',
    replace: 'true',
  }),
  mutant('appends-trusted-for-ever', 'for-follower', 'A leader never verifies what it has appended itself', {
    file: `${INTEGRITY}/trusted-reads.ts`,
    find: 'RECENTLY_VERIFIED_MS = 2000',
    replace: 'RECENTLY_VERIFIED_MS = 2e9',
  }),
  mutant(
    'changed-file-trusted',
    'after-verification',
    'A verified range stays trusted after a write to its file',
    {
      file: `${INTEGRITY}/trusted-reads.ts`,
      find: 'now.fileVersion !== range.stamp.fileVersion',
      replace: 'false',
    },
  ),
  mutant(
    'corruption-cut-as-torn',
    'every-replica',
    'An acknowledged batch above the recovery point is cut as a torn write',
    {
      file: 'packages/storage/src/recovery/survey.ts',
      find: 'repair?.keepsTornTail === true',
      replace: 'false',
    },
  ),
  mutant('new-start-unsaved', 'new-log', "A new log's start offset is saved only by the next checkpoint", {
    file: 'packages/storage/src/log/log-open.ts',
    find: 'if (isStartUnsaved &&',
    replace: 'if (false &&',
  }),
  mutant(
    'splice-revives-key',
    'deleted-key',
    'A repair combines replicas that have dropped different tombstones',
    {
      file: `${INTEGRITY}/replacement-batches.ts`,
      find: 'droppedEnd <= offset || droppedEnd <= earlier',
      replace: 'true',
    },
  ),
  mutant('compaction-only-retries', 'for-compaction', 'Compaction does not report a corrupt batch', {
    file: 'packages/broker/src/shard/log-cleaner.ts',
    find: 'partition.repair.reportSuspectRange(ZERO_OFFSET, partition.log.logEndOffset)',
    replace: '',
  }),
]
