/** The delays that the manual documents, and the slack that the test adds to them. */
import type { PipelinePlan } from './pipeline-plan.ts'

/** The defaults of `graceMs` and `idleMs`. */
export const GRACE_MS = 1000
export const IDLE_MS = 10_000
/** The delay of a retry topic. It is longer than the idle timeout. */
export const RETRY_DELAY_MS = 15_000
/** A record becomes visible in the next topic. */
export const COMMIT_MS = 2000
/** The watermark reaches the next topic: an idle run commits it every five seconds, and the reader polls for it. */
export const WATERMARK_COMMIT_MS = 6000

/** A record proves a worker's clock slow only if it is this far ahead of that clock. */
export const SLOW_CLOCK_PROOF_MS = 10_000

/** A time in which the runs need not work, in wall time. */
export interface Disturbance {
  readonly startMs: number
  readonly endMs: number
}

/** How long a group takes to work again after a fault. It notices a member that has not left only after the session timeout. */
export function recoveryMsOf(kind: PipelinePlan['faults'][number]['kind']): number {
  return kind === 'restart' || kind === 'backlog' ? 5000 : 50_000
}

/** @param catchUpMs how long a result may take once its input is there, and the runs work */
export function deadlineOf(dueMs: number, disturbances: readonly Disturbance[], catchUpMs: number): number {
  return disturbances
    .toSorted((one, other) => one.startMs - other.startMs)
    .reduce(
      (deadlineMs, { startMs, endMs }) =>
        startMs > deadlineMs ? deadlineMs : Math.max(deadlineMs, endMs + catchUpMs),
      dueMs,
    )
}
