/** Bugs in idempotent producing: in the log, the broker and the client. */
import type { Mutant } from './mutant.ts'

const PRODUCERS = 'packages/storage/src/producer'
const STAGED = 'packages/partition/src/staged-appends.ts'
const IDEMPOTENCE = 'packages/producer-client/src/idempotence'

export const producerMutants: readonly Mutant[] = [
  {
    id: 'last-batch-known',
    trap: 42,
    foundBy: 'scenario answers-lost',
    title:
      'Only the last batch of a producer is recognised as a duplicate; an earlier one counts as out of order',
    edits: [
      {
        file: `${PRODUCERS}/producer-table.ts`,
        find: 'entry.batches.find((known) => isDuplicateBatch(known, batch))',
        replace: 'entry.batches.slice(-1).find((known) => isDuplicateBatch(known, batch))',
      },
    ],
  },
  {
    id: 'producers-not-replicated',
    trap: 42,
    foundBy: 'seed 2',
    title: 'A follower does not track the producers of the batches that it stores',
    edits: [
      {
        file: 'packages/storage/src/log/log-appender.ts',
        find: 'epochs.assign(view.partitionLeaderEpoch, view.baseOffset)\n      this.#registerBatch(settings)',
        replace:
          'epochs.assign(view.partitionLeaderEpoch, view.baseOffset)\n      this.#segments.active.addBatch(view, settings.indexIntervalBytes)',
      },
    ],
  },
  {
    id: 'duplicate-without-offset',
    trap: 43,
    foundBy: 'seed 3',
    title: 'A batch that was stored already is answered without its offset',
    edits: [{ file: STAGED, find: 'append.baseOffset = baseOffset\n', replace: '' }],
  },
  {
    id: 'duplicate-has-last-offset',
    trap: 43,
    foundBy: 'seed 3',
    title: 'A batch that was stored already is answered with the offset of its last record',
    edits: [
      {
        file: `${PRODUCERS}/producer-entry.ts`,
        find: 'return (lastOffset - offsetDelta) as Offset',
        replace: 'return (lastOffset - 0 * offsetDelta) as Offset',
      },
    ],
  },
  {
    id: 'producers-dropped-with-segments',
    trap: 43,
    foundBy: 'scenario stored-and-dropped',
    title: 'Producers are forgotten with the segments that retention drops',
    edits: [
      {
        file: `${PRODUCERS}/log-producers.ts`,
        find: 'this.#retainSnapshots((offset) => offset >= firstBaseOffset)',
        replace:
          'this.#retainSnapshots((offset) => offset >= firstBaseOffset)\n    this.table.replaceAll(this.table.entries.filter(({ batches }) => batches.some(({ lastOffset }) => lastOffset >= firstBaseOffset)))',
      },
    ],
  },
  {
    id: 'emptied-log-gets-no-producers',
    trap: 43,
    foundBy: 'scenario deleted-before-fetched',
    title: "A follower whose log is empty joins the ISR without the leader's producers",
    edits: [
      { file: 'packages/replication/src/roles/follower.ts', find: 'mayLackProducers || ', replace: '' },
    ],
  },
  {
    id: 'active-producer-expires',
    trap: 44,
    foundBy: 'scenario producer-of-days',
    title: 'A producer is forgotten a day after its first batch, however active it is',
    edits: [
      {
        file: `${PRODUCERS}/producer-entry.ts`,
        find: 'currentTxnFirstOffset: isControl ? NO_OFFSET : beginsTxn ? batch.baseOffset : firstOffset,\n    lastSeenMs,',
        replace:
          'currentTxnFirstOffset: isControl ? NO_OFFSET : beginsTxn ? batch.baseOffset : firstOffset,\n    lastSeenMs: entry?.lastSeenMs ?? lastSeenMs,',
      },
    ],
  },
  {
    id: 'new-epoch-goes-on',
    trap: 44,
    foundBy: 'scenario power-cut-after-failed-sync',
    title: 'A forgotten producer does not restart its sequence at 0 in its new epoch',
    edits: [
      {
        file: `${IDEMPOTENCE}/partition-sequence.ts`,
        find: 'this.#nextSequence = 0\n    this.#hasGap',
        replace: 'this.#hasGap',
      },
    ],
  },
  {
    id: 'sequence-does-not-wrap',
    trap: 44,
    foundBy: 'seed 2',
    title: 'A leader refuses the sequence 0 that follows the largest one (which is 31 here, to be reached)',
    edits: [
      {
        file: 'packages/record/src/sequence.ts',
        find: 'const SEQUENCE_MAX = 0x7fffffff',
        replace: 'const SEQUENCE_MAX = 31',
      },
      {
        file: 'packages/record/src/sequence.ts',
        find: 'return baseSequence === addToSequence(lastSequence, 1)',
        replace: 'return baseSequence === lastSequence + 1',
      },
    ],
  },
  {
    id: 'producers-not-cut',
    trap: 45,
    foundBy: 'scenario truncated-producer',
    title: 'The producer state is not truncated with the log',
    edits: [
      {
        file: `${PRODUCERS}/log-producers.ts`,
        find: 'if (this.#endOffset <= endOffset) return\n',
        replace: 'if (endOffset >= 0) return\n',
      },
    ],
  },
  {
    id: 'producers-on-wall-clock',
    trap: 44,
    foundBy: 'seed 2',
    title: 'The idle time of producers is measured by the wall clock',
    edits: [
      {
        file: `${PRODUCERS}/log-producers.ts`,
        find: 'this.table.stage(batch, this.#options.clock.monoMs())',
        replace: 'this.table.stage(batch, this.#options.clock.machineMs?.() ?? 0)',
      },
      {
        file: `${PRODUCERS}/log-producers.ts`,
        find: 'this.table.expire(this.#options.clock.monoMs())',
        replace: 'this.table.expire(this.#options.clock.machineMs?.() ?? 0)',
      },
    ],
  },
  {
    id: 'wrap-forgotten',
    trap: 44,
    foundBy: 'scenario sequence-wraps',
    title: 'Sequences do not wrap after 2^31 − 1',
    edits: [
      {
        file: 'packages/record/src/sequence.ts',
        find: 'return sequence > SEQUENCE_MAX - increment\n',
        replace: 'return sequence < 0\n',
      },
    ],
  },
  {
    id: 'producer-snapshot-not-synced',
    trap: 45,
    foundBy: 'scenario power-cut-after-producer-snapshot',
    title: 'A snapshot of the producers counts although its bytes were not synced',
    edits: [
      {
        file: `${PRODUCERS}/log-producers.ts`,
        find: 'flusher.markFileDirty(snapshotPath(directory, offset))\n',
        replace: '',
      },
    ],
  },
  {
    id: 'after-append-is-failure',
    trap: 23,
    foundBy: 'scenario not-enough-after-append',
    title: 'A client takes "not enough replicas after append" for a failure',
    edits: [
      {
        file: 'packages/protocol/src/error-code.ts',
        find: 'NOT_ENOUGH_REPLICAS_AFTER_APPEND: retriable(',
        replace: 'NOT_ENOUGH_REPLICAS_AFTER_APPEND: nonRetriable(',
      },
    ],
  },
  {
    id: 'producer-ids-before-commit',
    trap: 0,
    foundBy: 'scenario producer-ids-once',
    title: 'Producer ids are handed out before their block is committed (barrier: producer-id block)',
    edits: [
      {
        file: 'packages/server/src/controller/active-controller.ts',
        find: 'BrokerHeartbeat: (request) => this.#handleHeartbeat(request),',
        replace:
          "BrokerHeartbeat: (request) => this.#handleHeartbeat(request),\n      AllocateProducerIds: (request) => {\n        if (!this.#isActive) return createErrorResponse('AllocateProducerIds', request, NOT_ACTIVE)\n        const decision = controllerHandlers.AllocateProducerIds(request, this.#decisionContext())\n        void this.#append(decision).catch(() => {})\n        return decision.response\n      },",
      },
    ],
  },
]
