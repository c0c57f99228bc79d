/** Bugs of `run` and `runBatches`. The services in `rude/handlers` find them. */
import type { Mutant } from './mutant.ts'

const QUEUE = 'packages/member/src/run/partition-queue.ts'
const SCHEDULER = 'packages/member/src/run/scheduler.ts'
const PROGRESS = 'packages/member/src/run/partition-progress.ts'
const ATTEMPTS = 'packages/handlers/src/run/attempts.ts'
const FAILED = 'packages/handlers/src/run/failed-attempts.ts'
const WATCH = 'packages/handlers/src/run/retry-topic-watch.ts'
const THROTTLE = 'packages/member/src/run/throttle.ts'
const BREAKER = 'packages/member/src/run/circuit-breaker.ts'
const RUN_THROTTLE = 'packages/handlers/src/run/run-throttle.ts'

export const handlerMutants: readonly Mutant[] = [
  {
    id: 'commits-highest-finished',
    trap: 56,
    foundBy: 'handlers seed 2',
    title: 'H1: A run commits the highest finished offset, although earlier messages are unfinished',
    edits: [
      {
        file: QUEUE,
        find: 'if (this.#isAscending) return offset',
        replace:
          'if (this.#isAscending) return offset + Math.max(0, this.#finishedEndIndex - (this.#first?.index ?? 0))',
      },
    ],
  },
  {
    id: 'commit-before-copy',
    trap: 57,
    foundBy: 'handlers seed 1',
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
    foundBy: 'handlers seed 8',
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
      {
        file: PROGRESS,
        find: 'if (recordsFinished) this.#inheritedRanges',
        replace: 'if (false) this.#inheritedRanges',
      },
    ],
  },
  {
    id: 'note-names-unfinished',
    trap: 62,
    foundBy: 'handlers seed 1',
    title: 'H1: The finished offsets in a note include an unfinished one',
    edits: [
      { file: PROGRESS, find: 'Math.max(start, each.offset + 1)', replace: 'Math.max(start, each.offset)' },
    ],
  },
  {
    id: 'note-outlives-reset',
    trap: 63,
    foundBy: 'handlers seed 2',
    title: 'H1: A note counts although somebody has moved the offset',
    edits: [{ file: PROGRESS, find: 'validAt !== storedOffset ||', replace: 'Number.isNaN(validAt) ||' }],
  },
  {
    id: 'foreign-note-is-read',
    trap: 64,
    foundBy: 'handlers seed 3',
    title: 'H1: Metadata in an unknown form is read as finished offsets',
    edits: [
      {
        file: 'packages/protocol/src/commit-metadata/offset-ranges.ts',
        find: '/^b[\\w-]*$/.test(text)',
        replace: 'true',
      },
    ],
  },
  {
    id: 'retry-topic-not-adopted',
    trap: 0,
    foundBy: 'handlers seed 62',
    title: 'H6: A run without delays or dead letters adopts no retry topic',
    edits: [{ file: WATCH, find: 'else if (this.#watching !== null)', replace: 'else if (false)' }],
  },
  {
    id: 'canary-retries-unread',
    trap: 0,
    foundBy: 'handlers seed 37',
    title: 'H6: A run with delays or dead letters reads only its own retry topics',
    edits: [
      { file: WATCH, find: 'this.found = this.#filterAuthorized(topics, READ)', replace: 'this.found = []' },
    ],
  },
  {
    id: 'unknown-retry-fails',
    trap: 0,
    foundBy: 'handlers seed 11',
    title: 'H7: The retry of a topic that the member does not know goes to onFailure',
    edits: [
      {
        file: 'packages/handlers/src/run/retry-record.ts',
        find: 'hasForwardTimeout && wallMs - sinceMs >= FORWARD_TIMEOUT_MS',
        replace: 'true',
      },
    ],
  },
  {
    id: 'unknown-retry-dropped',
    trap: 0,
    foundBy: 'handlers seed 11',
    title: 'H6: The retry of a topic that the member does not know is finished without a copy',
    edits: [
      {
        file: FAILED,
        find: 'return void this.#copyToTopic(task, { ...passOn, onStored }, error)',
        replace: "return scheduler.onSettled(task, { kind: 'finished' })",
      },
    ],
  },
  {
    id: 'batch-counts-as-one',
    trap: 0,
    foundBy: 'handlers seed 40',
    title: 'H8: The rate limit counts a batch as one message',
    edits: [
      {
        file: THROTTLE,
        find: 'this.#rateLimiter?.recordStarts(task.jobs.length, nowMs)',
        replace: 'this.#rateLimiter?.recordStarts(1, nowMs)',
      },
    ],
  },
  {
    id: 'rate-slot-ends-early',
    trap: 0,
    foundBy: 'handlers seed 40',
    title: 'H8: Later starts of a slot leave the window together with its first',
    edits: [
      {
        file: 'packages/member/src/run/rate-limiter.ts',
        find: 'last.endMs >= nowMs + perMs',
        replace: 'last.endMs > nowMs',
      },
    ],
  },
  {
    id: 'shorter-delay-wins',
    trap: 0,
    foundBy: 'handlers seed 30',
    title: 'H9: A short delay from an error replaces a longer one',
    edits: [{ file: THROTTLE, find: 'Math.max(this.#retryAfterUntilMs, untilMs)', replace: 'untilMs' }],
  },
  {
    id: 'delay-costs-attempt',
    trap: 0,
    foundBy: 'handlers seed 30',
    title: 'H9: An error that asks for a delay uses up an attempt',
    edits: [
      {
        file: FAILED,
        find: 'if (requestedRetryAtMs !== null) return this.#retryWithoutPenalty(task, error, requestedRetryAtMs)',
        replace:
          "if (requestedRetryAtMs !== null) return scheduler.onSettled(task, { kind: 'retry', atMs: requestedRetryAtMs })",
      },
    ],
  },
  {
    id: 'old-success-is-witness',
    trap: 0,
    foundBy: 'handlers seed 4',
    title: 'H10: A success from before an outage makes the failures in it count',
    edits: [
      { file: BREAKER, find: 'this.#healthProofTick > suspect.tick', replace: 'this.#healthProofTick > 0' },
    ],
  },
  {
    id: 'proven-without-witness',
    trap: 0,
    foundBy: 'handlers seed 4',
    title: 'H10: A message counts as bad without a witness, so an outage uses up its attempts',
    edits: [
      { file: BREAKER, find: 'suspect.isKnownBad ||= hasHealthProof', replace: 'suspect.isKnownBad = true' },
    ],
  },
  {
    id: 'failed-check-is-witness',
    trap: 0,
    foundBy: 'handlers seed 17',
    title: 'H10: A check that returns false counts as passed',
    edits: [{ file: RUN_THROTTLE, find: 'undefined)) === false)', replace: 'undefined)) === null)' }],
  },
  {
    id: 'breaker-excuses-all',
    trap: 0,
    foundBy: 'handlers seed 17',
    title: 'H11: With a breaker, no failure counts, so a bad message is retried for ever',
    edits: [{ file: BREAKER, find: 'suspect.hasHealthProof && !isExcused', replace: 'false' }],
  },
  {
    id: 'check-is-not-repeated',
    trap: 0,
    foundBy: 'handlers seed 17',
    title: 'H11: An open breaker does not repeat its check',
    edits: [
      {
        file: BREAKER,
        find: 'return this.isOpen || this.#suspectTick > this.#healthProofTick ?',
        replace: 'return !this.isOpen && this.#suspectTick > this.#healthProofTick ?',
      },
    ],
  },
  {
    id: 'crash-blames-committed-offset',
    trap: 0,
    foundBy: 'handlers seed 149',
    title: 'H5: A search blames the message at the committed offset for the crashes of a later one',
    edits: [
      {
        file: 'packages/member/src/run/crash-guard.ts',
        find: 'crashes: this.#crashesAt(offset)',
        replace: 'crashes: Math.max(0, ...this.#crashes.values())',
      },
    ],
  },
]
