/** Bugs in the checks of backups, in their verification, and in partial backups. */
import type { Mutant } from './mutant.ts'

const DELETION = 'packages/backup/src/collect/backup-deletion.ts'
const HEADS = 'packages/backup/src/take/backup-heads.ts'
const PARTITION = 'packages/partition/src/partition.ts'
const POINT = 'packages/tiering/src/core/backup-point.ts'
const ROUND = 'packages/backup/src/take/backup-round.ts'
const STALE = 'packages/backup/src/core/stale-partitions.ts'
const UPLOADS = 'packages/tiering/src/core/upload-machine.ts'
const VERIFIER = 'packages/backup/src/verify/backup-verifier.ts'

function bug(
  id: string,
  scenario: string,
  title: string,
  file: string,
  find: string,
  replace: string,
): Mutant {
  return { id, trap: 0, foundBy: `scenario ${scenario}`, title, edits: [{ file, find, replace }] }
}

export const backupMutants: readonly Mutant[] = [
  bug(
    'deletion-ignores-heads',
    'bucket-full',
    'A deletion of backups also deletes the tiered records of live partitions',
    DELETION,
    'await this.#mark([base.image, image], kept, pins, listing)',
    'await this.#marks.update(storeId, [], [])',
  ),
  bug(
    'delete-records-overtakes-backup',
    'bucket-slow-backup-deleted',
    'DeleteRecords removes records from the disk that a running backup has yet to upload',
    PARTITION,
    ' || before > this.remote.keptOffset',
    '',
  ),
  bug(
    'retention-overtakes-backup',
    'bucket-slow-backup-expired',
    'Retention removes records that a running backup has yet to upload',
    PARTITION,
    'Math.min(limitOffset, this.remote?.keptOffset ?? Infinity)',
    'limitOffset',
  ),
  {
    id: 'backup-starts-at-its-end',
    trap: 0,
    foundBy: 'scenario bucket-slow-backup-tiered',
    title: 'A backup starts where the log starts when its upload ends',
    edits: [
      { file: UPLOADS, find: 'kept === null || kept.startOffset >= committed.startOffset', replace: 'true' },
      { file: POINT, find: 'uploaded.startOffset <= this.startOffset', replace: 'true' },
      { file: POINT, find: 'trimRemoteHead(uploaded, this.startOffset)', replace: 'uploaded' },
    ],
  },
  bug(
    'delete-records-precedes-cut',
    'bucket-trim-at-cut',
    "A backup's start offsets are chosen after the groups' offsets",
    'packages/backup/src/take/cut-backup.ts',
    '!begun.has(uploader) && partition.logStartOffset === 0',
    'begun.get(uploader) === undefined || (begun.get(uploader)!.isVoid = true)',
  ),
  bug(
    'backup-keeps-disk-full',
    'bucket-slow-backup-frees-full-disk',
    'A slow backup keeps deleted records on a full disk',
    'packages/partition/src/partition-retention.ts',
    'if (needsSpace) remote',
    'if (false) remote',
  ),
  bug(
    'deletion-leaves-checkpoints',
    'bucket-full',
    'A deletion of backups removes their objects while the bucket still lists them',
    DELETION,
    'const gone = await deletions.delete(',
    'const gone = new Set(',
  ),
  bug(
    'deletion-without-fence',
    'bucket-deletion-overtakes-backup',
    'A backup is recorded although a deletion has removed its objects',
    ROUND,
    'present.deletionNumber > number &&',
    'false &&',
  ),
  bug(
    'hollow-backup',
    'backup-requested-lacks-data',
    'A backup names objects that it has not looked for',
    HEADS,
    'if (lost.length === 0) return',
    'if (true) return',
  ),
  bug(
    'seen-for-ever',
    'backup-scheduled-lacks-data',
    'An object that was seen once is taken to exist',
    ROUND,
    'await seen.forgetVanished(remoteStore.storeId)',
    '',
  ),
  bug(
    'loss-forgotten',
    'backup-lost-tiered-object',
    'A scheduled backup trusts its cache although the last one found a loss',
    ROUND,
    'if (isScheduled) {',
    'if (false) {',
  ),
  bug(
    'partial-at-once',
    'backup-brief-outage',
    'A backup gives up on a partition without waiting',
    STALE,
    'if (unknown.length > 0 && ',
    'if (false && ',
  ),
  bug(
    'partial-as-complete',
    'backup-dead-broker',
    'A partial backup is stored as a complete one',
    ROUND,
    'const isPartial = stale.length > 0',
    'const isPartial = false',
  ),
  bug(
    'stale-transaction-open',
    'backup-stale-transaction',
    'A restore leaves a transaction open in a stale partition',
    HEADS,
    'head = await abortOpenTransactions(store, head)',
    'void head',
  ),
  bug(
    'stale-groups-not-rewound',
    'backup-few-replicas',
    'A stale head does not tell a restore to rewind its groups',
    'packages/backup/src/take/stale-head.ts',
    ', staleEndOffset: recoveredEndOffset(head) }',
    ' }',
  ),
  bug(
    'partial-counts-as-verified',
    'backup-dead-broker',
    'A partial backup replaces the last verified one',
    VERIFIER,
    'lost.length === 0 && !isPartial',
    'lost.length === 0',
  ),
  bug(
    'corruption-not-repaired',
    'backup-verifies-and-repairs',
    'A backup ignores what verification has found',
    HEADS,
    'findLoss(id, head, this.#lostOffsets.get(id))',
    'findLoss(id, head)',
  ),
  bug(
    'expired-while-verified',
    'backup-verification-resumes',
    'Garbage collection deletes the backup that is being verified',
    'packages/backup/src/core/sweep-plan.ts',
    '!mayBeVerified(name, current)',
    'true',
  ),
]
