/** Bugs of `run` and `runBatches`. The services in `rude/handlers` find them. */
import type { Mutant } from './mutant.ts'

const QUEUE = 'packages/member/src/run/partition-queue.ts'
const SCHEDULER = 'packages/member/src/run/scheduler.ts'
const NOTE = 'packages/member/src/run/progress-note.ts'
const ATTEMPTS = 'packages/handlers/src/run/attempts.ts'

export const handlerMutants: readonly Mutant[] = [
  {
    id: 'commits-highest-finished',
    trap: 56,
    foundBy: 'handlers seed 1',
    title: 'H1: A run commits the highest finished offset, although earlier messages are unfinished',
    edits: [
      {
        file: QUEUE,
        find: 'if (this.#isAscending) return offset',
        replace:
          'if (this.#isAscending) return offset + Math.max(0, this.#finishedEnd - (this.#first?.index ?? 0))',
      },
    ],
  },
  {
    id: 'commit-before-copy',
    trap: 57,
    foundBy: 'handlers seed 13',
    title: 'H1: A failed message counts as finished before its copy is acknowledged',
    edits: [
      {
        file: SCHEDULER,
        find: 'for (const { queue } of task.jobs) queue.copyingCount++',
        replace: 'this.#finish(task)',
      },
      {
        file: SCHEDULER,
        find: 'onCopied(task: Task<Work>, isStored: boolean): void {',
        replace: 'onCopied(task: Task<Work>, isStored: boolean): void {\n    return',
      },
    ],
  },
  {
    id: 'timeout-frees-key',
    trap: 58,
    foundBy: 'handlers seed 1',
    title:
      'H2: An attempt that has timed out gives up its key at once, although its handler may be about to end',
    edits: [{ file: ATTEMPTS, find: 'const GRACE_MS = 1000', replace: 'const GRACE_MS = 0' }],
  },
  {
    id: 'retry-goes-to-back',
    trap: 59,
    foundBy: 'handlers seed 4',
    title: "H2: A message that is to be retried goes to the back of its key's queue",
    edits: [
      {
        file: SCHEDULER,
        find: 'task.failures++\n',
        replace: `task.failures++
        if (task.jobs.length === 1 && task.jobs[0].keyQueue?.first && !task.jobs[0].queue.isClosed) {
          task.jobs[0].keyQueue.push(task.jobs[0])
          task.jobs = [task.jobs[0].keyQueue.shift()]
          task.failures = 0
        }
`,
      },
    ],
  },
  {
    id: 'empty-key-queues-stay',
    trap: 60,
    foundBy: 'handlers seed 1',
    title: 'H3: The queue of a key stays when its last message is finished',
    edits: [{ file: QUEUE, find: 'this.#keyQueues.delete(key)', replace: 'return' }],
  },
  {
    id: 'handover-leaves-gaps',
    trap: 61,
    foundBy: 'handlers seed 4',
    title: 'C2: A handover notes no finished messages, so those above a waiting one come again',
    edits: [
      { file: NOTE, find: 'if (notesFinished) this.#inherited', replace: 'if (false) this.#inherited' },
    ],
  },
  {
    id: 'note-names-unfinished',
    trap: 62,
    foundBy: 'handlers seed 1',
    title: 'H1: The finished offsets in a note include an unfinished one',
    edits: [
      { file: NOTE, find: 'Math.max(start, each.offset + 1)', replace: 'Math.max(start, each.offset)' },
    ],
  },
  {
    id: 'note-outlives-reset',
    trap: 63,
    foundBy: 'handlers seed 2',
    title: 'H1: A note counts although somebody has moved the offset',
    edits: [{ file: NOTE, find: 'validAt !== storedOffset ||', replace: 'Number.isNaN(validAt) ||' }],
  },
  {
    id: 'foreign-note-is-read',
    trap: 64,
    foundBy: 'handlers seed 3',
    title: 'H1: Metadata in an unknown form is read as finished offsets',
    edits: [
      { file: 'packages/member/src/run/offset-ranges.ts', find: '/^b[\\w-]*$/.test(text)', replace: 'true' },
    ],
  },
]
