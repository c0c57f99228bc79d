/** Bugs of stores, timers, windows and joins. The applications in `state/` find them. */
import type { Mutant } from './mutant.ts'

const CACHE = 'packages/streams/src/task/state-cache.ts'
const CHECKPOINT = 'packages/streams/src/core/checkpoint.ts'
const COMMITS = 'packages/handlers/src/transform/transform-commits.ts'
const INPUT = 'packages/streams/src/time/timed-input.ts'
const KEYED = 'packages/streams/src/steps/keyed-step.ts'
const RESTORE = 'packages/streams/src/task/restore.ts'

export const stateMutants: readonly Mutant[] = [
  {
    id: 'state-kept-after-abort',
    trap: 65,
    foundBy: 'state seed 4',
    title: 'A partition that comes back to its member still has the changes that were never committed',
    edits: [{ file: CACHE, find: 'state.dropUncommitted()', replace: '' }],
  },
  {
    id: 'state-ahead-of-offsets',
    trap: 66,
    foundBy: 'state seed 15',
    title: "A commit stores a key's latest value, although its message is behind an unfinished one",
    edits: [
      {
        file: 'packages/streams/src/task/task-commit-unit.ts',
        find: 'const writes = lastWritesByTable(changeSets)',
        replace:
          'const writes = new Map(\n      [...lastWritesByTable(changeSets)].map(([table, all]) => [table, all.map((write) => write.slot.latest ?? write)]),\n    )',
      },
    ],
  },
  {
    id: 'offset-ahead-of-output',
    trap: 56,
    foundBy: 'state seed 5',
    title:
      "A commit passes a finished message whose output waits for a timer, or for another topic's message",
    edits: [
      {
        file: 'packages/streams/src/task/task-partition.ts',
        find: 'job = job.following',
        replace: 'job = job.after',
      },
    ],
  },
  {
    id: 'restore-before-marker',
    trap: 67,
    foundBy: 'state seed 8',
    title:
      "A new owner restores when the offsets are committed, before the stores' topics have their markers",
    edits: [{ file: RESTORE, find: "'read_uncommitted'", replace: "'read_committed'" }],
  },
  {
    id: 'file-of-deleted-topic',
    trap: 68,
    foundBy: 'state seed 27',
    title: 'A state file is trusted after its topics were created again',
    edits: [
      {
        file: 'packages/streams/src/core/partition-state.ts',
        find: ' && each[1] === topicId',
        replace: '',
      },
      { file: RESTORE, find: 'mismatch === null && !isAhead', replace: 'mismatch === null' },
      {
        file: 'packages/streams/src/core/state-mismatch.ts',
        find: '!isSameTotals(expected, found)',
        replace: 'false',
      },
    ],
  },
  {
    id: 'timer-outside-transaction',
    trap: 69,
    foundBy: 'state seed 15',
    title: 'The output of a timer or a closed window is sent at once, outside the transaction',
    edits: [
      {
        file: COMMITS,
        find: 'onStart(cursor: PartitionCursor, account: CommitUnit): void {',
        replace:
          "#plain: Producer | undefined\n  sendNow(records: OutputEntry['records']): void {\n    this.#plain ??= new Producer(pickClientOptions(this.#options.clientOptions))\n    for (const { topic, record } of records) this.#plain.send(topic, record).catch(() => {})\n  }\n\n  onStart(cursor: PartitionCursor, account: CommitUnit): void {",
      },
      {
        file: 'packages/streams/src/task/change-set-output.ts',
        find: 'records: output.records,',
        replace: 'records: job?.due ? (this.#commits.sendNow(output.records), []) : output.records,',
      },
    ],
  },
  {
    id: 'timers-lost-at-handover',
    trap: 70,
    foundBy: 'state seed 30',
    title: 'A restored timer or window is stored, but never comes due',
    edits: [
      {
        file: 'packages/streams/src/core/state-table.ts',
        find: 'this.#setDue(slot, value === null ? Infinity : dueMs)',
        replace: 'this.#setDue(slot, value === null ? Infinity : dueMs)\n    this.#due.remove(slot)',
      },
    ],
  },
  {
    id: 'clock-moves-time-in-backlog',
    trap: 71,
    foundBy: 'state seed 5',
    title: 'Event time follows the clock while the partition has a backlog',
    edits: [
      {
        file: INPUT,
        find: 'isCaughtUp: isSilent,\n      idleUntilMs: isSilent ? this.#idle.onCaughtUp(cursor.readableEndAtMs) : null,',
        replace:
          'isCaughtUp: true,\n      idleUntilMs: isSilent ? this.#idle.onCaughtUp(cursor.readableEndAtMs) : monoMs - this.options.stage.settings.idleMs,',
      },
    ],
  },
  {
    id: 'fastest-source-closes-windows',
    trap: 72,
    foundBy: 'state seed 20',
    title: 'Entries are due by the source that is furthest ahead',
    edits: [
      {
        file: 'packages/streams/src/core/group-watermark.ts',
        find: 'if (watermarkMs < lowest.watermarkMs)',
        replace: 'if (partition === 0 || watermarkMs > lowest.watermarkMs)',
      },
    ],
  },
  {
    id: 'time-lost-at-handover',
    trap: 70,
    foundBy: 'state seed 55',
    title: 'A new owner begins without an event time, so a late record opens a closed window again',
    edits: [
      {
        file: CHECKPOINT,
        find: 'floors.get(name) ?? -Infinity',
        replace: '-Infinity',
      },
      {
        file: 'packages/streams/src/task/stream-task.ts',
        find: 'stored.watermark ?? checkpointedClock(checkpoint, feed.topic)',
        replace: 'checkpointedClock(null, feed.topic)',
      },
    ],
  },
  {
    id: 'message-passes-timer',
    trap: 0,
    foundBy: 'state seed 15',
    title: "A message does not wait for a due timer that its key's previous message has just set",
    edits: [
      {
        file: KEYED,
        find: 'onTimer === undefined || key === null) return null',
        replace: 'onTimer === undefined || this.#record !== null) return null',
      },
    ],
  },
  {
    id: 'expiry-passes-timer',
    trap: 0,
    foundBy: 'state seed 103',
    title: 'A value is deleted before an earlier timer that a running message has just set',
    edits: [{ file: KEYED, find: 'Math.min(watermarkMs, timerMs)', replace: 'watermarkMs' }],
  },
  {
    id: 'failed-attempt-keeps-changes',
    trap: 65,
    foundBy: 'state seed 15',
    title: 'A retry sees what the failed attempt has written',
    edits: [
      {
        file: 'packages/streams/src/task/state-job.ts',
        find: 'return attempt.finish(',
        replace: 'attempt.draft = this.draft ??= attempt.draft\n    return attempt.finish(',
      },
    ],
  },
  {
    id: 'added-partitions-unnoticed',
    trap: 73,
    foundBy: 'state seed 7',
    title: 'A run commits without looking for added partitions',
    edits: [
      {
        file: 'packages/streams/src/task/state-topics.ts',
        find: 'if (partitionsAddedError !== null) throw partitionsAddedError',
        replace: '',
      },
    ],
  },
]
