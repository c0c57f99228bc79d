/** Planted bugs in how the metadata quorum handles slow, corrupt and restored disks. */
import type { Mutant } from './mutant.ts'

const RAFT = 'packages/raft/src'
const METADATA_LOG = 'packages/metadata-log/src'

export const controllerDiskMutants: readonly Mutant[] = [
  {
    id: 'election-timeout-fixed',
    trap: 0,
    foundBy: 'scenario slow-controllers-3',
    title: 'The election timeout does not grow while elections fail',
    edits: [{ file: `${RAFT}/replica.ts`, find: ' * 2 ** doublings', replace: '' }],
  },
  {
    id: 'silent-while-flushing',
    trap: 0,
    foundBy: 'scenario slow-controllers-3',
    title: 'A follower is silent during a slow flush',
    edits: [{ file: `${RAFT}/roles/follower.ts`, find: 'return this.#sendHeartbeat()', replace: 'return' }],
  },
  {
    id: 'hung-controller-stays',
    trap: 0,
    foundBy: 'scenario hung-controller',
    title: 'A controller with a hung disk keeps leading',
    edits: [{ file: `${RAFT}/roles/leader.ts`, find: 'this.#flushLag.isLagging', replace: 'false' }],
  },
  {
    id: 'votes-with-what-is-left',
    trap: 32,
    foundBy: 'scenario damaged-voter',
    title: 'A voter that has lost records votes by its shorter log',
    edits: [
      { file: `${RAFT}/replica.ts`, find: 'const lostEnd = this.#lostEnd', replace: 'const lostEnd = null' },
    ],
  },
  {
    id: 'stands-with-what-is-left',
    trap: 32,
    foundBy: 'scenario damaged-voter',
    title: 'A voter that has lost records stands for election',
    edits: [{ file: `${RAFT}/replica.ts`, find: 'if (this.hasLostRecords) return false', replace: '' }],
  },
  {
    id: 'loss-forgotten-at-start',
    trap: 32,
    foundBy: 'scenario damaged-voter',
    title: 'A second start forgets that the voter has lost records',
    edits: [
      { file: `${METADATA_LOG}/log/recovered-log.ts`, find: 'ends.push(stored.lostEnd)', replace: 'void 0' },
    ],
  },
  {
    id: 'metadata-repair-takes-any-epoch',
    trap: 32,
    foundBy: 'scenario corrupt-voters-diverged',
    title: 'A voter replaces lost records with those of another epoch',
    edits: [{ file: `${RAFT}/log-repair.ts`, find: 'epoch !== lostEpoch', replace: 'false' }],
  },
  {
    id: 'metadata-scrub-trusts-epochs',
    trap: 0,
    foundBy: 'scenario scrubbed-metadata',
    title: 'A scrub of the metadata log skips the leader epochs',
    edits: [
      {
        file: `${METADATA_LOG}/repair/file-checks.ts`,
        find: 'epochAt(tail.history, offset)',
        replace: 'epochAt([], offset)',
      },
    ],
  },
  {
    id: 'follows-restored-controller',
    trap: 0,
    foundBy: 'scenario restored-controller-running',
    title: 'A leader does not compare its log with what others know to be committed',
    edits: [
      {
        file: `${METADATA_LOG}/peers/quorum-handlers.ts`,
        find: 'restore.checkFetch(request)',
        replace: 'null',
      },
    ],
  },
  {
    id: 'reused-epoch-passes',
    trap: 0,
    foundBy: 'scenario restored-controller-reused-epoch',
    title: 'Equal offsets and epochs count as equal records after a restore',
    edits: [
      {
        file: `${METADATA_LOG}/log/epoch-history.ts`,
        find: 'own.startedAtMs !== epochStartedAtMs',
        replace: 'false',
      },
    ],
  },
  {
    id: 'commit-forgotten-at-start',
    trap: 0,
    foundBy: 'scenario restored-controller-reused-epoch',
    title: 'A restarted broker forgets which metadata is committed',
    edits: [
      {
        file: `${METADATA_LOG}/log/progress-file.ts`,
        find: 'JSON.parse(json) as StoredProgress',
        replace: 'NO_PROGRESS',
      },
    ],
  },
]
