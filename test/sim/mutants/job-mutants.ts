/** Bugs of a job's retries, crashes, priorities and pauses in `consumer.work`. */
import type { Mutant } from './mutant.ts'

const WORK = 'packages/handlers/src/work'

export const jobMutants: readonly Mutant[] = [
  {
    id: 'retry-accepted-unstored',
    trap: 57,
    foundBy: 'scenario jobs-unstored-retry',
    title: 'A job is accepted before its retry is stored',
    edits: [
      {
        file: `${WORK}/share-outcomes.ts`,
        find: 'const { message, failures, lastError, progress } = job',
        replace:
          'const { message, failures, lastError, progress } = job\nthis.acknowledge(job, AcknowledgeType.ACCEPT)',
      },
    ],
  },
  {
    id: 'stored-retry-forgets-attempts',
    trap: 88,
    foundBy: 'scenario jobs-waits-across-deploy',
    title: 'A stored retry starts with its first attempt',
    edits: [{ file: `${WORK}/job-reader.ts`, find: 'job.failures = failure.deliveryCount', replace: '' }],
  },
  {
    id: 'short-backoff-lost-in-deploy',
    trap: 88,
    foundBy: 'scenario jobs-waits-across-deploy',
    title: 'A closing worker passes a job on without the rest of its backoff',
    edits: [{ file: `${WORK}/job-store.ts`, find: 'waitMs > 0 ?', replace: 'false ?' }],
  },
  {
    id: 'scheduled-retry-early',
    trap: 88,
    foundBy: 'scenario jobs-waits-across-deploy',
    title: 'A stored retry is due after three quarters of its wait',
    edits: [
      {
        file: `${WORK}/job-store.ts`,
        find: 'clock.monoMs() + waitMs',
        replace: 'clock.monoMs() + 0.75 * waitMs',
      },
    ],
  },
  {
    id: 'own-retry-options-lost',
    trap: 88,
    foundBy: 'scenario jobs-waits-across-deploy',
    title: "A stored retry gets the worker's options instead of its own",
    edits: [
      {
        file: `${WORK}/job-reader.ts`,
        find: 'this.#handlingOf(record.headers, topic)',
        replace: 'this.#handlingOf(isRetry ? [] : record.headers, topic)',
      },
    ],
  },
  {
    id: 'busy-worker-keeps-due-job',
    trap: 89,
    foundBy: 'scenario jobs-busy-worker',
    title: 'A worker without a free slot keeps a due job',
    edits: [
      {
        file: `${WORK}/share-feed.ts`,
        find: 'scheduler.freeSlotCount === 0 ? START_WAIT_MS',
        replace: 'scheduler.freeSlotCount === 0 ? Infinity',
      },
    ],
  },
  {
    id: 'paused-worker-keeps-due-job',
    trap: 89,
    foundBy: 'scenario jobs-busy-worker',
    title: 'A paused worker keeps the jobs that wait for a retry',
    edits: [
      {
        file: `${WORK}/share-feed.ts`,
        find: 'if (job.isWaiting) this.outcomes.giveBack(job)',
        replace: 'if (job.isWaiting && !this.#isPaused) this.outcomes.giveBack(job)',
      },
    ],
  },
  {
    id: 'lost-connection-is-crash',
    trap: 90,
    foundBy: 'scenario jobs-lost-connections',
    title: 'A lost connection counts as a crash',
    edits: [{ file: `${WORK}/share-outcomes.ts`, find: 'else if (!wasBlocked)', replace: 'else if (false)' }],
  },
  {
    id: 'killed-deploy-is-crash',
    trap: 90,
    foundBy: 'scenario jobs-killed-deploys',
    title: 'SIGKILL after the grace period counts as a crash',
    edits: [
      { file: `${WORK}/share-feed.ts`, find: "void outcomes.report(job, 'survived')", replace: 'void 0' },
    ],
  },
  {
    id: 'held-suspect-is-blamed',
    trap: 91,
    foundBy: 'scenario jobs-poison-neighbor',
    title: 'A crash counts against a suspect that had not started',
    edits: [
      {
        file: 'packages/member/src/share/delivery-history.ts',
        find: 'index < SUSPECT_CRASHES || this.#deliveries.has(id)',
        replace: 'true',
      },
    ],
  },
  {
    id: 'aborted-job-reported-finished',
    trap: 92,
    foundBy: 'scenario jobs-lost-connections',
    title: 'A handler that returns because of its signal has finished its job',
    edits: [{ file: `${WORK}/share-outcomes.ts`, find: ' && !job.hasSeenSignal', replace: '' }],
  },
  {
    id: 'rejoin-unprepared',
    trap: 93,
    foundBy: 'scenario jobs-deleted-group',
    title: "A worker sets its group's configs only before it first joins",
    edits: [
      {
        file: 'packages/reader/src/share/share-membership.ts',
        find: 'if (isJoining) await prepare(signal)',
        replace: 'if (!this.wasPrepared) await prepare(signal)\nthis.wasPrepared = true',
      },
    ],
  },
  {
    id: 'lower-priority-first',
    trap: 0,
    foundBy: 'scenario jobs-priorities',
    title: 'The last topic has the highest priority',
    edits: [
      {
        file: `${WORK}/queue-topics.ts`,
        find: 'this.#sources.indexOf(',
        replace: 'this.#sources.toReversed().indexOf(',
      },
    ],
  },
  {
    id: 'pause-ignored-at-start',
    trap: 94,
    foundBy: 'scenario jobs-paused-start',
    title: 'A worker fetches before it has read the pauses',
    edits: [
      { file: `${WORK}/share-run.ts`, find: 'await abortable(this.#control.sync(), signal)', replace: '' },
    ],
  },
]
