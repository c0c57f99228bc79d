/** What becomes of a run's finished and failed messages. A plain run writes copies at once, and a transform with its commits. */
import type { ClientOptions, Cluster, TopicPartition } from '@millrace/client'
import type { CommitSink, PartitionCursor } from '@millrace/reader'
import type { Tried } from './attempts.ts'
import type { FailedAttempts, PlannedCopy } from './failed-attempts.ts'
import type { MessageJob } from './message-job.ts'
import type { Route } from './route.ts'
import type { RunTopics } from './run-topics.ts'

export interface Outcomes {
  /** Null if a handler's success is final, and the member commits as usual. */
  readonly commits: CommitSink | null
  /** How many finished messages have output that is not committed yet. */
  readonly uncommittedCount: number
  /** How long the commits have been failing. */
  readonly failingMs: number
  open(cursor: PartitionCursor, lost: AbortSignal): PartitionOutcomes
  onStep?(): void
  close?(): Promise<void>
}

/** The outcomes of one partition, for one ownership. */
export interface PartitionOutcomes {
  /** Whether a further message may begin; with `job`, whether that one may. */
  hasRoom(job?: MessageJob): boolean
  /** The offset that no commit may pass, because the run has stopped there; otherwise Infinity. */
  stopOffset(): number
  onFinished?(tried: Tried): void
  /** Resolves when the job may count as finished. */
  copy(job: MessageJob, planned: PlannedCopy): Promise<void>
  onDrop?(): void
}

export interface OutcomesHost {
  readonly cluster: Cluster
  readonly clientOptions: ClientOptions
  readonly group: string
  readonly topics: RunTopics
  /** A message that had counted as handled has failed after all. */
  readonly onRefused: FailedAttempts['onRefused']
  /** Makes the member drop these partitions without a commit, and start them again at the group's offsets. */
  readonly reread: (partitions: readonly TopicPartition[]) => void
  readonly onRoom: () => void
  readonly stop: (error: Error) => void
}

export interface PlannedRoute extends Route {
  readonly outcomes: (host: OutcomesHost) => Outcomes
}

export function plainOutcomes({ topics }: OutcomesHost): Outcomes {
  const open: Outcomes['open'] = (_cursor, lost) => ({
    hasRoom: () => true,
    stopOffset: () => Infinity,
    copy: (job, planned) => topics.write(planned, job.message, lost).then(planned.onStored),
  })
  return { commits: null, uncommittedCount: 0, failingMs: 0, open }
}
