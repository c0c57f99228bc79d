/** Bugs of share groups, of `consumer.work` and of scheduled messages. */
import type { Mutant } from './mutant.ts'

const SHARE = 'packages/broker/src/share'
const COORDINATOR = 'packages/coordinator/src/share'
const WORK = 'packages/handlers/src/work'
const STREAMS = 'packages/streams/src'

export const queueMutants: readonly Mutant[] = [
  {
    id: 'accept-confirmed-unstored',
    trap: 74,
    foundBy: 'scenario queue-unstored-accept',
    title: 'An acknowledgement is confirmed before its write is committed',
    edits: [
      { file: `${SHARE}/core/share-partition.ts`, find: 'version <= this.#storedVersion', replace: 'true' },
    ],
  },
  {
    id: 'archived-without-dead-letter',
    trap: 95,
    foundBy: 'scenario queue-dead-letter-unreachable',
    title: 'A record is archived although its dead letter could not be written',
    edits: [
      { file: `${SHARE}/dead-letter-writer.ts`, find: 'if (problem !== null) return problem', replace: '' },
    ],
  },
  {
    id: 'dead-letter-not-replicated',
    trap: 95,
    foundBy: 'scenario queue-dead-letter-uncommitted',
    title: 'A record is archived once only the leader has its dead letter',
    edits: [{ file: `${SHARE}/dead-letter-writer.ts`, find: 'acks: -1', replace: 'acks: 1' }],
  },
  {
    id: 'archiving-stored-as-complete',
    trap: 95,
    foundBy: 'scenario queue-dead-letter-restart',
    title: 'An archiving record is stored as archived',
    edits: [
      {
        file: `${SHARE}/core/in-flight-records.ts`,
        find: 'archiving.isRejected ? DeliveryState.ARCHIVING : DeliveryState.ARCHIVING_AT_LIMIT',
        replace: 'DeliveryState.ARCHIVED',
      },
    ],
  },
  {
    id: 'dead-letter-before-state',
    trap: 96,
    foundBy: 'scenario queue-dead-letter-unstored',
    title: 'A dead letter is written before its record is stored as archiving',
    edits: [
      {
        file: `${SHARE}/core/dead-letter-rounds.ts`,
        find: 'storedVersion < this.#round.version',
        replace: 'false',
      },
    ],
  },
  {
    id: 'archiving-not-resumed',
    trap: 97,
    foundBy: 'scenario queue-dead-letter-restart',
    title: 'A new leader writes the pending dead letters only after a fetch',
    edits: [{ file: `${SHARE}/share-lag.ts`, find: 'if (isArchiving) {', replace: 'if (false) {' }],
  },
  {
    id: 'deposed-share-write-taken',
    trap: 75,
    foundBy: 'scenario queue-late-writes',
    title: "The coordinator stores a deposed leader's state",
    edits: [
      {
        file: `${COORDINATOR}/share-state.ts`,
        find: 'if (leaderEpoch < state.leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH',
        replace: '',
      },
    ],
  },
  {
    id: 'late-share-write-taken',
    trap: 75,
    foundBy: 'scenario queue-late-writes',
    title: 'The coordinator stores the late retry of an earlier write',
    edits: [
      {
        file: `${COORDINATOR}/share-state.ts`,
        find: 'sequence <= state.sequence',
        replace: 'sequence === state.sequence',
      },
    ],
  },
  {
    id: 'deposed-leader-delivers',
    trap: 26,
    foundBy: 'scenario queue-deposed-leader',
    title: 'A deposed leader delivers records without a lease',
    edits: [
      {
        file: `${SHARE}/core/share-partition.ts`,
        find: 'nowMs < this.#validatedAtMs + STATE_LEASE_MS',
        replace: 'true',
      },
      { file: `${SHARE}/share-partitions.ts`, find: 'cluster.mayHaveNewLeader(partition)', replace: 'false' },
    ],
  },
  {
    id: 'old-timer-releases-lock',
    trap: 76,
    foundBy: 'scenario queue-next-holder',
    title: "An earlier lock's timer releases the next holder",
    edits: [
      { file: `${SHARE}/core/in-flight-records.ts`, find: 'lock.expiresAtMs <= nowMs', replace: 'true' },
    ],
  },
  {
    id: 'acquired-range-overlaps-start',
    trap: 77,
    foundBy: 'scenario queue-next-holder',
    title: 'If the start offset lies inside a batch, an acquired range begins with that batch',
    edits: [
      {
        file: `${SHARE}/core/in-flight-records.ts`,
        find: 'if (taken === null) return',
        replace:
          'if (taken === null) return\nif (batchOffset < this.#startOffset) Object.assign(taken, { firstOffset: batchOffset })',
      },
    ],
  },
  {
    id: 'first-start-offset-unstored',
    trap: 78,
    foundBy: 'scenario queue-latest-start',
    title: 'A leader delivers before it has stored the start offset that it chose',
    edits: [{ file: `${SHARE}/core/share-partition.ts`, find: '? 0 : -1', replace: '? 0 : 0' }],
  },
  {
    id: 'compacted-batch-stays-available',
    trap: 79,
    foundBy: 'scenario queue-compacted-batches',
    title: 'The offsets of a compacted batch stay available',
    edits: [
      {
        file: `${SHARE}/share-reader.ts`,
        find: 'if (pass.offset < skippedEndOffset)',
        replace: 'if (false)',
      },
    ],
  },
  {
    id: 'release-wakes-no-fetch',
    trap: 80,
    foundBy: 'scenario queue-release-wakes-0',
    title: 'A released record wakes no waiting fetch',
    edits: [
      {
        file: `${SHARE}/share-partition-driver.ts`,
        find: 'if (runs.every(isRenewal))',
        replace: 'this.#shouldWake = false\nif (runs.every(isRenewal))',
      },
    ],
  },
  {
    id: 'deleted-record-moves-start',
    trap: 81,
    foundBy: 'scenario queue-deleted-records',
    title: 'The acknowledgement of a deleted record moves the start offset back to it',
    edits: [
      {
        file: `${SHARE}/core/in-flight-records.ts`,
        find: 'for (const { firstOffset, endOffset, type } of runs) {',
        replace:
          'for (const { firstOffset, endOffset, type } of runs) {\nif (endOffset < this.#startOffset && this.#ranges.length === 0) [this.#startOffset, this.version] = [endOffset, this.version + 1]',
      },
    ],
  },
  {
    id: 'closed-session-not-counted',
    trap: 82,
    foundBy: 'scenario queue-crash-loop',
    title: 'A delivery that ends with its session does not count',
    edits: [
      {
        file: `${SHARE}/core/in-flight-records.ts`,
        find: 'releaseMember(memberId: string, policy: FailurePolicy): ReleaseCounts {',
        replace:
          'releaseMember(memberId: string, policy: FailurePolicy): ReleaseCounts {\nfor (const range of this.#ranges) if (range.lock?.memberId === memberId) range.deliveryCount--',
      },
    ],
  },
  {
    id: 'released-records-bypass-lock-limit',
    trap: 83,
    foundBy: 'scenario queue-lock-limit',
    title: 'Records that are delivered again do not count towards the lock limit',
    edits: [
      {
        file: `${SHARE}/core/in-flight-records.ts`,
        find: 'if (range.lock === null) return\n',
        replace: 'if (range.lock === null || range.deliveryCount > 1) return\n',
      },
    ],
  },
  {
    id: 'share-session-outlives-connection',
    trap: 84,
    foundBy: 'scenario queue-at-rest',
    title: 'A share session outlives its connection',
    edits: [
      {
        file: `${SHARE}/share-sessions.ts`,
        find: 'for (const session of sessions)',
        replace: 'for (const session of [])',
      },
    ],
  },
  {
    id: 'unused-share-partition-stays',
    trap: 84,
    foundBy: 'scenario queue-at-rest',
    title: 'A share-partition without sessions and locks stays in memory',
    edits: [{ file: `${SHARE}/share-partition-driver.ts`, find: 'this.#members.size > 0', replace: 'true' }],
  },
  {
    id: 'job-accepted-before-copy',
    trap: 57,
    foundBy: 'scenario queue-killed-worker',
    title: 'A failed job is accepted before its dead letter is stored',
    edits: [
      {
        file: `${WORK}/share-outcomes.ts`,
        find: 'job.isCopying = true',
        replace: 'job.isCopying = true\nthis.acknowledge(job, AcknowledgeType.ACCEPT)',
      },
    ],
  },
  {
    id: 'lost-job-is-retried',
    trap: 85,
    foundBy: 'scenario queue-lost-lock',
    title: 'A worker goes on retrying a job whose lock it has lost',
    edits: [{ file: `${WORK}/share-outcomes.ts`, find: 'this.#withdraw(job, error)', replace: '' }],
  },
  {
    id: 'due-before-calls-are-read',
    trap: 86,
    foundBy: 'scenario queue-timely-cancellation',
    title: 'A due message is sent before the earlier calls have been read',
    edits: [{ file: `${STREAMS}/core/due-gate.ts`, find: ' || offset < barrier.endOffset', replace: '' }],
  },
  {
    id: 'cancellation-behind-transaction',
    trap: 86,
    foundBy: 'scenario queue-timely-cancellation',
    title: 'The scheduler reads calls only up to the last stable offset before it sends',
    edits: [
      {
        file: `${STREAMS}/task/task-gate.ts`,
        find: "scope, 'read_uncommitted')",
        replace: "scope, 'read_committed')",
      },
    ],
  },
  {
    id: 'sent-message-forgotten',
    trap: 87,
    foundBy: 'scenario queue-timely-cancellation',
    title: 'A repeated call schedules a message again after it was sent',
    edits: [
      {
        file: `${STREAMS}/schedule/schedule-rules.ts`,
        find: 'fingerprint === sent?.fingerprint',
        replace: 'false',
      },
    ],
  },
  {
    id: 'schedule-ignores-debt',
    trap: 0,
    foundBy: 'scenario queue-schedule-quota',
    title: "A scheduler sends an occurrence without waiting for its owner's earlier reservations",
    edits: [{ file: `${STREAMS}/schedule/held-occurrence.ts`, find: ': nowMs + waitMs', replace: ': nowMs' }],
  },
  {
    id: 'held-occurrence-pays-again',
    trap: 0,
    foundBy: 'scenario queue-schedule-quota',
    title: "An occurrence loses its place in its owner's queue each time that it is checked",
    edits: [
      {
        file: `${STREAMS}/schedule/held-occurrence.ts`,
        find: 'held?.reservation?.bytes === bytes',
        replace: 'held?.reservation?.bytes === -bytes',
      },
    ],
  },
  {
    id: 'scheduled-message-early',
    trap: 0,
    foundBy: 'scenario queue-timely-cancellation',
    title: 'The scheduler sends what is due within the next second',
    edits: [
      {
        file: `${STREAMS}/task/task-gate.ts`,
        find: 'Math.floor(earliestMs)',
        replace: 'Math.floor(earliestMs) + 1000',
      },
    ],
  },
]
