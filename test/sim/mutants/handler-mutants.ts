/** Bugs of `run` and `runBatches`. The services in `rude/handlers` find them. */
import type { Mutant } from './mutant.ts'

const QUEUE = 'packages/member/src/run/partition-queue.ts'
const SCHEDULER = 'packages/member/src/run/scheduler.ts'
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
    title: 'H2: An attempt that has timed out gives up its key, although its handler still runs',
    edits: [
      {
        file: ATTEMPTS,
        find: '(timeoutMs)`),\n      )',
        replace:
          '(timeoutMs)`),\n      )\n      this.#onThrown(running, RunningAttempt.reason(running.attempt))',
      },
      {
        file: ATTEMPTS,
        find: 'const last = this.#running.pop()!',
        replace: 'if (!this.#running.includes(running)) return\n    const last = this.#running.pop()!',
      },
    ],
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
    id: 'empty-keyQueues-stay',
    trap: 60,
    foundBy: 'handlers seed 1',
    title: 'H3: The queue of a key stays when its last message is finished',
    edits: [{ file: QUEUE, find: 'this.#keyQueues.delete(key)', replace: 'return' }],
  },
  {
    id: 'handover-leaves-gaps',
    trap: 61,
    foundBy: 'handlers seed 4',
    title:
      'C2: A handover waits only for running attempts, so finished messages above a waiting one come again',
    edits: [
      {
        file: QUEUE,
        find: 'return this.#first !== null && this.#first.index < Math.min(this.#finishedEnd, this.#abandonedIndex)',
        replace: 'return false',
      },
    ],
  },
]
