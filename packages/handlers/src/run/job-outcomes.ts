/** How a run hands the result of an attempt to the feed that the job has come from. */
import type { JobSource } from '@millrace/member'
import type { MessageTask } from './attempts.ts'
import type { CopyPlan, MessageJob } from './message-job.ts'

export interface PlannedCopy extends CopyPlan {
  readonly onStored: () => void
}

export interface RetryWait {
  readonly task: MessageTask
  /** When the next attempt is due, on the monotonic clock. */
  readonly atMs: number
  readonly cause: 'backoff' | 'delay' | 'postponed'
  readonly error: unknown
  readonly onStored: () => void
}

/** Handles the finished and failed messages of a feed. */
export interface JobOutcomes<Item extends MessageJob = MessageJob> {
  /** Whether there is capacity to start `job`, or any further message if `job` is omitted. */
  hasRoom(job?: Item): boolean
  /** @param failures the number of attempts that failed before the successful one */
  onFinished?(job: Item, failures: number): void
  /** Writes the message to a retry or dead-letter topic. Resolves when the job can be marked finished. */
  copy(job: Item, planned: PlannedCopy): Promise<void>
  /** If set, a delay that has no retry topic goes to `onWaiting` too. */
  readonly storesWaits?: boolean
  /** Called when the job waits in the scheduler for another attempt. The feed may take it out, and store it. */
  onWaiting?(job: Item, wait: RetryWait): void
}

export function outcomesOf({ feed }: MessageJob): JobOutcomes {
  return (feed as JobSource & { readonly outcomes: JobOutcomes }).outcomes
}
