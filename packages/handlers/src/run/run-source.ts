/** Where a run's jobs come from. The partitions of its group member are one source, and a run may bring another. */
import type { TopicPartition } from '@millrace/client'
import type { Scheduler } from '@millrace/member'
import type { GroupReaderStatus } from '@millrace/reader'
import type { JobHandling, MessageJob } from './message-job.ts'
import type { RunThrottle } from './run-throttle.ts'
import type { RunSubscription } from './run-topics.ts'

export interface JobCounts {
  /** The jobs that were fetched, and are not finished. */
  readonly unfinished: number
  /** Those of them that are in a handler. */
  readonly running: number
}

/** Supplies the run's scheduler with jobs. */
export interface RunSource {
  counts(): JobCounts
  /** When the job that has blocked the source for longest first failed; Infinity if none has. */
  failingSinceMs(): number
  setPaused?(isPaused: boolean): void
  /** Whether no handler of the run may start now. */
  blocksStarts?(nowMs: number): boolean
  /** Called after each attempt of a job of any source. */
  onAttemptEnded?(job: MessageJob): void
  /** Called when no more tasks can start. */
  onIdle(): void
}

/** What a run gives to a source of its own. */
export interface SourceHost {
  /** How the messages of the run's topics are handled. */
  readonly handling: JobHandling
  readonly scheduler: Scheduler<MessageJob>
  readonly throttle: RunThrottle | null
  readonly dispatch: () => void
  /** Ends the run with an error, after a drain. */
  readonly stop: (error: Error) => void
}

/** Reads the run's topics in place of its group member. */
export interface RunInput {
  readonly source: RunSource
  readonly partitions: readonly TopicPartition[]
  /** Resolves when the run is ready. @returns what is left for a group member to read; null if the run needs none */
  start(signal: AbortSignal): Promise<RunSubscription | null>
  /** Adds the input's status to that of the group member. Its lag includes the jobs that the source has fetched. */
  status(ofMember: GroupReaderStatus | null): GroupReaderStatus
  /** Drains the source. Never rejects. */
  close(): Promise<void>
}
