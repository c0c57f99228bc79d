/** Creates a partition's jobs, and knows which of them are unfinished. */
import type { Job, PartitionQueue } from '@millrace/member'
import type { MessageJob } from './message-job.ts'

export interface FeedJobs<Item extends MessageJob> {
  /** All input partitions of a stream task share one queue. */
  readonly queue: PartitionQueue
  readonly create: (...args: ConstructorParameters<typeof MessageJob>) => Item
  readonly unfinished: readonly Job[]
  readonly unfinishedCount: number
  /** The lowest offset that can't be committed yet; Infinity if there is none. */
  readonly unfinishedOffset: number
  /** The offset of the failed message at which the run has stopped; Infinity if there is none. */
  readonly stoppedOffset: number
}

/** The jobs of a partition that has its own queue. */
export class QueuedJobs<Item extends MessageJob> implements FeedJobs<Item> {
  readonly queue: PartitionQueue
  readonly create: FeedJobs<Item>['create']

  constructor(queue: PartitionQueue, create: FeedJobs<Item>['create']) {
    this.queue = queue
    this.create = create
  }

  /** The cast is safe, because all jobs of the queue come from `create`. */
  get first(): Item | null {
    return this.queue.firstUnfinishedJob as Item | null
  }

  get unfinished(): readonly Job[] {
    return this.queue.unfinishedJobs
  }

  get unfinishedCount(): number {
    return this.queue.unfinishedCount
  }

  get unfinishedOffset(): number {
    return this.queue.unfinishedOffset
  }

  get stoppedOffset(): number {
    return this.queue.stoppedOffset
  }
}
