/** Bugs of `cluster restore`. The runs of `--restores` find them. */
import type { Mutant } from './mutant.ts'

const COMMIT = 'packages/backup/src/restore/restore-commit.ts'
const COPY = 'packages/backup/src/restore/backup-copy.ts'

export const restoreMutants: readonly Mutant[] = [
  {
    id: 'restore-unpinned',
    trap: 0,
    foundBy: 'restores seed 132',
    title: 'A restore does not pin its backup',
    edits: [{ file: COMMIT, find: 'await pin(dependencies, backup, storeId)', replace: '' }],
  },
  {
    id: 'running-source-swept',
    trap: 0,
    foundBy: 'restores seed 17',
    title: 'A takeover deletes the objects of a source that still runs',
    edits: [
      {
        file: 'packages/backup/src/collect/sweep.ts',
        find: 'if (numbers !== null) sweep.silent.set(sourceId, numbers)',
        replace: 'sweep.silent.set(sourceId, { get: () => Infinity })',
      },
      {
        file: 'packages/backup/src/collect/sweep.ts',
        find: 'limit?.(id) ?? Infinity',
        replace: 'Infinity',
      },
    ],
  },
  {
    id: 'copy-checkpoint-first',
    trap: 0,
    foundBy: 'restores seed 2',
    title: 'A copy is listed as a backup before it has its objects',
    edits: [
      {
        file: COPY,
        find: 'const copy = new ObjectCopy(',
        replace: 'await writeCheckpoint(target, backup)\n  const copy = new ObjectCopy(',
      },
    ],
  },
]
