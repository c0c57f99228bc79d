/**
 * Stores the outcomes of a run's messages. An ordinary run writes retries and dead letters at once; a transform writes them in
 * its transaction.
 */
import type { ClientOptions, Cluster, TopicPartition } from '@millrace/client'
import type { CommitMetadata } from '@millrace/protocol'
import type { CommitSink, AssignedPartitionInit, Reader, ReadOptions } from '@millrace/reader'
import type { FailedAttempts } from './failed-attempts.ts'
import { QueuedJobs } from './feed-jobs.ts'
import { MessageJob } from './message-job.ts'
import { PartitionFeed } from './partition-feed.ts'
import type { FeedHost, PartitionOutcomes } from './partition-feed.ts'
import type { Route } from './route.ts'
import type { RunTopics } from './run-topics.ts'
import type { RunStateAccess, WatermarkStatus } from './state-access.ts'

export interface OutcomeSink {
  /** Commits offsets in transactions; null if the group member uses ordinary offset commits. */
  readonly commits: CommitSink | null
  /** How many finished messages have output that is not committed yet. */
  readonly uncommittedCount: number
  /** How long the commits have been failing. */
  readonly failingMs: number
  readonly state?: RunStateAccess
  /** Whether nothing is expected that needs a commit. The sink calls `onActive` when that changes. */
  readonly isIdle?: boolean
  /** Called before the member joins. */
  prepare?(signal: AbortSignal): Promise<void>
  /** Whether the sink can take messages from all its partitions. @param isSettled whether the member has its whole assignment */
  isReady?(isSettled: boolean): boolean
  /** Further topics that the member subscribes to for now. */
  foundTopics?(): readonly string[]
  readsFromBeginning?(topic: string): boolean
  watermark?(): WatermarkStatus | null
  /** Returns the error with which the run stops when its reader has failed. */
  explainReadError?(error: Error): Error
  /** @param delayMs the delay of the retry topic that the partition belongs to; null for other topics */
  open(start: AssignedPartitionInit, feeds: FeedHost, delayMs: number | null): PartitionFeed
  onStep?(): void
  close?(): Promise<void>
}

export interface OffsetDetails {
  readonly leaderEpoch: number
  readonly metadata: CommitMetadata
}

export interface OutcomeSinkHost {
  readonly cluster: Cluster
  readonly clientOptions: ClientOptions
  readonly group: string
  readonly groupInstanceId: string | null
  /** Empty while the member has no id. */
  readonly memberId: () => string
  readonly topics: RunTopics
  /** How long a broker may hold a fetch. */
  readonly maxWaitMs: number
  /** Opens a `read_committed` reader that keeps retrying through outages. */
  readonly read: (topic: string, options: ReadOptions) => Reader<Buffer | null, Buffer | null>
  readonly offsetDetailsOf: (feed: PartitionFeed, offset: number) => OffsetDetails
  /** Called when a topic rejects a message's output after its handler has succeeded. */
  readonly onRejected: FailedAttempts['onRejected']
  /** Makes the member drop these partitions without a commit, and start them again at the group's offsets. */
  readonly reread: (partitions: readonly TopicPartition[]) => void
  /** Applies `change` now, or after the current scheduler call returns. */
  readonly outsideScheduler: (change: () => void) => void
  readonly onRoom: () => void
  /** Called when the sink is no longer idle. */
  readonly onActive: () => void
  /** False while the member's session may have expired. */
  readonly mayDeliver: () => boolean
  readonly stop: (error: Error) => void
}

export interface PlannedRoute extends Route {
  readonly outcomes: (host: OutcomeSinkHost) => OutcomeSink
}

export function createDirectSink({ topics, mayDeliver }: OutcomeSinkHost): OutcomeSink {
  const outcomesOf = ({ lost }: AssignedPartitionInit): PartitionOutcomes => ({
    hasRoom: mayDeliver,
    stopOffset: () => Infinity,
    copy: (job, planned) => topics.write(planned, job.message, lost.signal).then(planned.onStored),
  })
  const open: OutcomeSink['open'] = (start, feeds, delayMs) => {
    const queue = feeds.addQueue(start.cursor.name, { next: () => feed.next() })
    const jobs = new QueuedJobs(
      queue,
      (offset, key, bytes, kind, message) => new MessageJob(offset, key, bytes, kind, message),
    )
    const feed: PartitionFeed = new PartitionFeed(start, jobs, outcomesOf(start), delayMs, feeds)
    return feed
  }
  return { commits: null, uncommittedCount: 0, failingMs: 0, open }
}
