/** What a job's handler does, and how long the job must wait after each failure. */
import { backoffMs } from '@millrace/base'

export const GROUP = 'workers'
/** From the highest priority to the lowest. */
export const TOPICS = ['urgent', 'normal'] as const
export type JobTopic = (typeof TOPICS)[number]

export interface RetryPlan {
  readonly attempts: number
  readonly backoffMs: number
  readonly backoffMaxMs: number
  readonly delaysMs: readonly number[]
}

export interface JobPlan {
  readonly topic: JobTopic
  /** The length of the attempt that succeeds, or that kills the process. The others are short. */
  readonly workMs: number
  /** The attempts up to this number fail. */
  readonly failures: number
  /** The handler first postpones the job by each of these. */
  readonly postponesMs: readonly number[]
  readonly onAbort: 'throws' | 'returns' | 'continues'
  readonly killsProcess: boolean
  /** The job's own options. */
  readonly retry?: RetryPlan | undefined
  /** Set if the job is a scheduled message. */
  readonly delayMs?: number | undefined
}

export const QUICK_JOB: JobPlan = {
  topic: 'normal',
  workMs: 100,
  failures: 0,
  postponesMs: [],
  onAbort: 'throws',
  killsProcess: false,
}

/** @returns the shortest and the longest wait after this attempt has failed; null if it was the last one */
export function waitAfter(retry: RetryPlan, attempt: number): readonly [number, number] | null {
  const backoff = { initialMs: retry.backoffMs, maxMs: retry.backoffMaxMs }
  if (attempt < retry.attempts) return [backoffMs(backoff, attempt, 0), backoffMs(backoff, attempt, 2 ** 32)]
  const delayMs = retry.delaysMs[attempt - retry.attempts]
  return delayMs === undefined ? null : [delayMs, delayMs]
}
