/** Bugs in the schema registry, and in topics that insist on schemas. */
import type { Mutant } from './mutant.ts'

const DRIVER = 'packages/broker/src/registry/registry-driver.ts'
const READER = 'packages/broker/src/registry/schemas-reader.ts'
const STORE = 'packages/broker/src/registry/schemas-partition.ts'
const WRITERS = 'packages/broker/src/registry/former-schemas-leaders.ts'
const FETCH = 'packages/broker/src/fetch/fetch-read.ts'
const DELETING = 'packages/registry/src/deleting.ts'
const REGISTERING = 'packages/registry/src/registering.ts'
const SUBJECT = 'packages/partition/src/schemas/subject-ids.ts'
const VALIDATOR = 'packages/partition/src/schemas/schema-validator.ts'
const PARTITION = 'packages/partition/src/partition.ts'
const BATCH = 'packages/record/src/batch-validator.ts'

export const schemaMutants: readonly Mutant[] = [
  {
    id: 'registry-unfenced',
    trap: 0,
    foundBy: 'scenario registry-uncommitted',
    title: 'the registry writes behind records that it has not read',
    edits: [{ file: STORE, find: 'partition.log.logEndOffset !== position.endOffset', replace: 'false' }],
  },
  {
    id: 'registry-answers-early',
    trap: 0,
    foundBy: 'scenario registry-replaced-writer',
    title: 'a schema is acknowledged before it is committed',
    edits: [
      {
        file: STORE,
        find: 'failure === null ? await promise',
        replace: "failure === null ? { kind: 'committed', reason: '' }",
      },
    ],
  },
  {
    id: 'registry-forgets-last-id',
    trap: 0,
    foundBy: 'scenario registry-compacted',
    title: 'compaction frees the id of a schema that was deleted for good',
    edits: [
      {
        file: DELETING,
        find: "{ type: 'LAST_ID', id: image.lastId, skipped: image.idsSkipped }, ",
        replace: '',
      },
    ],
  },
  {
    id: 'registry-misses-tombstones',
    trap: 0,
    foundBy: 'scenario registry-compacted',
    title: 'an idle broker reads on after compaction has dropped tombstones',
    edits: [{ file: READER, find: '&& this.#mayLackTombstones(copy)', replace: '&& false' }],
  },
  {
    id: 'registry-shares-read',
    trap: 0,
    foundBy: 'scenario registry-slow-read',
    title: 'a call shares a read that began before it',
    edits: [
      {
        file: READER,
        find: '(this.#queuedRead ??= this.#runningRead.then(startNextRead, startNextRead))',
        replace: 'this.#runningRead',
      },
    ],
  },
  {
    id: 'registry-trusts-absence',
    trap: 0,
    foundBy: 'scenario registry-late-metadata',
    title: 'a broker with old metadata takes the registry for empty',
    edits: [{ file: READER, find: 'await topic.verifyAbsence()', replace: 'null' }],
  },
  {
    id: 'registry-trusts-old-leader',
    trap: 0,
    foundBy: 'scenario registry-unread-records',
    title: 'a leader that was replaced takes its own log for complete',
    edits: [{ file: READER, find: 'if (result.highWatermark < 0)', replace: 'if (false)' }],
  },
  {
    id: 'registry-trusts-new-leader',
    trap: 0,
    foundBy: 'scenario registry-new-leader',
    title: "a new leader's first high watermark is taken for the end",
    edits: [{ file: READER, find: 'isEndSure && ', replace: '' }],
  },
  {
    id: 'registry-ignores-lease',
    trap: 0,
    foundBy: 'scenario registry-moved',
    title: 'a new leader writes while a removed one still has its lease',
    edits: [{ file: STORE, find: 'formerLeaders.mayServeStaleReads(partition)', replace: 'false' }],
  },
  {
    id: 'registry-trusts-silent-follower',
    trap: 0,
    foundBy: 'scenario registry-moved-late',
    title: 'a new leader writes before the former one has fetched from it',
    edits: [{ file: WRITERS, find: 'endOffset === NO_OFFSET', replace: 'false' }],
  },
  {
    id: 'registry-reads-without-lease',
    trap: 0,
    foundBy: 'scenario registry-fenced',
    title: 'a fenced leader takes recent fetches as proof that it still leads',
    edits: [
      { file: FETCH, find: 'this.#wantsEndOffset && partition.topic === SCHEMAS_TOPIC', replace: 'false' },
      // The follower's flag would hide the bug.
      {
        file: 'packages/partition/src/replica/fetcher/leader-link.ts',
        find: 'this.#options.reachesController?.()',
        replace: 'false',
      },
    ],
  },
  {
    id: 'registry-misses-election',
    trap: 0,
    foundBy: 'scenario registry-brief-leader',
    title: 'a new leader waits only for the last leader that it has seen',
    edits: [{ file: WRITERS, find: 'partition.leaderEpoch > leaderEpoch + 1', replace: 'false' }],
  },
  {
    id: 'registry-ignores-revision',
    trap: 0,
    foundBy: 'scenario registry-crowd',
    title: 'a decision goes on although the image changed while it waited for a job',
    edits: [
      { file: DRIVER, find: 'this.#reader.image !== image || image.revision !== revision', replace: 'false' },
    ],
  },
  {
    id: 'registry-takes-incompatible',
    trap: 0,
    foundBy: 'schemas seed 1',
    title: 'an incompatible schema is registered',
    edits: [{ file: REGISTERING, find: 'if (problems.length > 0)', replace: 'if (false)' }],
  },
  {
    id: 'registry-repeats-version',
    trap: 0,
    foundBy: 'schemas seed 1',
    title: 'the number of a soft-deleted version is given again',
    edits: [
      {
        file: REGISTERING,
        find: 'image.versions(subject, true).at(-1)',
        replace: 'image.versions(subject).at(-1)',
      },
      { file: REGISTERING, find: 'taken !== schema.id', replace: 'false' },
    ],
  },
  {
    id: 'registry-deletes-referenced',
    trap: 0,
    foundBy: 'schemas seed 2',
    title: 'a version is deleted although another refers to it',
    edits: [{ file: DELETING, find: 'if (referrer === undefined) continue', replace: 'continue' }],
  },
  {
    id: 'insisting-skips-plain',
    trap: 0,
    foundBy: 'schemas seed 1',
    title: 'uncompressed batches are not checked for schemas',
    edits: [{ file: BATCH, find: 'limits.schemas === undefined', replace: 'true' }],
  },
  {
    id: 'insisting-refuses-new-id',
    trap: 0,
    foundBy: 'schemas seed 1',
    title: 'an unknown id is refused without a look-up',
    edits: [
      {
        file: VALIDATOR,
        find: 'return isUnknownSchema(error) ? revalidate : error',
        replace: 'return error',
      },
    ],
  },
  {
    id: 'insisting-trusts-last-look-up',
    trap: 0,
    foundBy: 'schemas seed 4',
    title: 'a look-up from just before a batch decides about it',
    edits: [
      {
        file: SUBJECT,
        find: 'this.#isBusy ? this.#queueLookUp()',
        replace: 'this.#isBusy ? Promise.resolve(true)',
      },
    ],
  },
  {
    id: 'insisting-keeps-deleted',
    trap: 0,
    foundBy: 'scenario insisting-deleted-schema',
    title: 'an idle topic trusts its old ids',
    edits: [{ file: SUBJECT, find: 'if (ageMs >= CACHE_TTL_MS) return false', replace: '' }],
  },
  {
    id: 'insisting-denies-stored',
    trap: 0,
    foundBy: 'scenario insisting-deleted-schema',
    title: 'the retry of a stored batch is refused once its schema is deleted',
    edits: [{ file: PARTITION, find: 'this.#staged.isDuplicate(append, batch)', replace: 'false' }],
  },
  {
    id: 'insisting-refuses-in-outage',
    trap: 0,
    foundBy: 'scenario insisting-registry-away',
    title: 'an id that could not be looked up is refused for good',
    edits: [{ file: VALIDATOR, find: 'areFresh.every(Boolean)', replace: 'true' }],
  },
]
