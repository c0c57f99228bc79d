/** One input partition of a stream task. It shares the task's queue with the other inputs, and looks one message ahead. */
import { PartitionFeed } from '@millrace/handlers'
import type { FeedHost, FeedJobs, PartitionOutcomes } from '@millrace/handlers'
import type { PartitionQueue } from '@millrace/member'
import type { CommitMetadata } from '@millrace/protocol'
import type { AssignedPartitionInit } from '@millrace/reader'
import type { RedrivenRecord } from '../steps/redriven-record.ts'
import type { ForwardedRecord } from '../steps/stored-record.ts'
import { StateJob } from './state-job.ts'
import type { JobTask } from './state-job.ts'

export interface PartitionOwner extends JobTask {
  readonly queue: PartitionQueue
  readonly firstUnfinishedJob: StateJob | null
  /** The redriven records that have no job yet. */
  readonly redriven: RedrivenRecord[]
}

export class TaskPartition implements FeedJobs<StateJob> {
  /** The index of the topic among the stage's inputs. */
  readonly index: number
  readonly queue: PartitionQueue
  readonly create: FeedJobs<StateJob>['create']
  readonly feed: PartitionFeed<StateJob>
  /** The metadata of the committed offset at which the task began. */
  readonly stored: CommitMetadata
  /** The job for the partition's next message. It is not in the queue yet. */
  head: StateJob | null = null
  /** The offset after the last message that was read. Starts at the committed offset, or −1 if there is none. */
  readOffset: number
  /** The state already includes the messages below this offset. See `TaskPolicy.resumeAt`. */
  resumeOffset = -1
  /** The state also includes this many parts of the pack at `resumeOffset`. */
  resumePartCount = 0
  /** The parts of the pack that `head` belongs to, and the index of the next one. While any are left, `head` is set. */
  parts: readonly ForwardedRecord[] = []
  nextPart = 0
  /** Whether the default partitioner would have put all keys so far into this partition. */
  isPlacedByDefault = true
  readonly #task: PartitionOwner

  constructor(
    task: PartitionOwner,
    index: number,
    start: AssignedPartitionInit,
    outcomes: PartitionOutcomes<StateJob>,
    host: FeedHost,
  ) {
    this.index = index
    this.queue = task.queue
    this.create = (offset, key, bytes, kind, message) =>
      new StateJob(task, index, offset, key, bytes, kind, message)
    this.feed = new PartitionFeed(start, this, outcomes, null, host)
    this.stored = start.metadata
    this.readOffset = start.storedOffset
    this.#task = task
  }

  /** Also counts finished messages that are queued behind an unfinished job, because their output can't be committed yet. */
  get unfinishedOffset(): number {
    let job = this.#task.firstUnfinishedJob
    while (job !== null && job.input !== this.index) job = job.following
    return (job ?? this.head)?.offset ?? Infinity
  }

  get unfinished(): FeedJobs<StateJob>['unfinished'] {
    const jobs = this.queue.unfinishedJobs.filter(
      (job) => job instanceof StateJob && job.input === this.index,
    )
    return this.head === null ? jobs : [...jobs, this.head]
  }

  get unfinishedCount(): number {
    return this.unfinished.length
  }

  get stoppedOffset(): number {
    return this.#task.firstUnfinishedJob?.input === this.index ? this.queue.stoppedOffset : Infinity
  }
}
