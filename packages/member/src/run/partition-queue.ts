/**
 * The scheduler's state for one assigned partition: which of its jobs are unfinished, and which may run next.
 *
 * Invariants: the jobs of an ordering key enter tasks in offset order, and belong to one task at a time. `unfinishedOffset` never
 * passes an unfinished job. A key without unfinished jobs has no key queue.
 */
import { assert, DueHeap } from '@millrace/base'
import { KeyQueue } from './key-queue.ts'

export type OrderKey = string | number

/** A message as the scheduler sees it, from its admission until it is finished. */
export class Job<Kind extends object = object> {
  readonly offset: number
  /** Jobs of one partition with the same key run one after another; null if the job may run beside any other. */
  readonly key: OrderKey | null
  /** The approximate memory size of the job's message. */
  readonly bytes: number
  /** Only jobs of the same kind are batched together. The kind must not change once the job is queued. */
  kind: Kind
  /** Whether the job must run with nothing else in progress, because it is suspected of crashing the process. */
  isAlone = false
  /**
   * How many attempts have failed in which this job was not batched with others. Includes attempts by the
   * partition's previous owners.
   */
  failures = 0

  /** This field and those below are managed by the job's `PartitionQueue`. */
  queue!: PartitionQueue
  /** The job's sequence number in its queue. Unlike an offset, it has no gaps and never decreases. */
  index = -1
  /** Links in the queue's doubly linked list of unfinished jobs. */
  before: Job | null = null
  after: Job | null = null
  keyQueue: KeyQueue<Job> | null = null
  behind: Job | null = null

  constructor(offset: number, key: OrderKey | null, bytes: number, kind: Kind) {
    this.offset = offset
    this.key = key
    this.bytes = bytes
    this.kind = kind
  }

  /** The throttle remembers a message's failures by this object. Jobs for the same message may share it. */
  get throttleKey(): object {
    return this
  }

  /** A batch size limit for this kind of job. It applies if it is lower than the scheduler's `batchSize`. */
  get batchSize(): number {
    return Infinity
  }
}

interface FillableTask {
  readonly jobs: readonly Job[]
  readonly isFull: boolean
  accepts(job: Job): boolean
  add(job: Job): void
}

/** Supplies a queue's jobs. It is polled only when a concurrency slot is free, so most jobs start as soon as they exist. */
export interface JobSource {
  /**
   * The partition's next job, or `finished` for a message that an earlier owner has finished. Null if there is none now;
   * the driver calls `wake` when there may be one again.
   */
  next(): Job | 'finished' | null
}

/** The memory use and limit of waiting jobs, shared by all partition queues. */
export interface WaitingBudget {
  bytes: number
  readonly bytesMax: number
  /**
   * The fraction of `bytesMax` and `aheadMax` that is normally usable. The circuit breaker reserves the rest, so that it can
   * still try a new message when failing messages have filled the queues.
   */
  readonly share: number
  /**
   * Whether the circuit breaker needs to run another message now, to tell an outage from a bad message. The capacity that `share`
   * holds back may then be used.
   */
  needsHealthProof: boolean
}

export interface QueueLimits {
  readonly aheadMax: number
  /** Whether all jobs have the same order key. */
  readonly isSequential: boolean
}

/** Each queue may hold this many waiting bytes even if the shared budget is full, so a stuck partition can't starve others. */
const GUARANTEED_WAITING_BYTES = 64 * 1024
const MAP_REBUILD_INSERTS = 4096

export class PartitionQueue {
  readonly name: string
  /** Whether this queue is in the scheduler's list of queues that may have work. */
  isAwake = false
  /**
   * Whether the partition is being released. The queue then takes no new jobs. It only finishes the jobs that must be done so
   * that the next owner doesn't process any message a second time.
   */
  isDraining = false
  /**
   * Whether releasing the partition only has to wait for the jobs that are running. That is enough if the commit metadata can
   * list the finished messages, because the next owner then skips them.
   */
  isSettling = false
  /** The offset of the failed message at which the run has stopped; Infinity if there is none. */
  stoppedOffset = Infinity
  /** Whether the queue has stopped for good, leaving its unfinished jobs to the partition's next owner. */
  isClosed = false
  /** Whether the queue last stopped admitting jobs because the budget was used up. */
  isOverBudget = false
  /** The number of this queue's jobs that a handler is processing. */
  runningCount = 0
  /** The number of this queue's jobs that are being written to a retry or dead-letter topic. */
  copyingCount = 0
  unfinishedCount = 0
  readonly feed: JobSource
  readonly #budget: WaitingBudget
  readonly #aheadMax: number
  #keyQueues = new Map<OrderKey, KeyQueue<Job>>()
  /** How many key queues were added since `#keyQueues` was made. */
  #insertsSinceRebuild = 0
  /** The single key queue that holds all jobs if the partition is processed sequentially; otherwise null. */
  readonly #sequentialQueue: KeyQueue<Job> | null
  /** The key queues that have waiting jobs, and whose key no task is processing. */
  readonly #runnableKeyQueues = new DueHeap<KeyQueue<Job>>()
  #first: Job | null = null
  #last: Job | null = null
  /** Whether the unfinished jobs are in offset order. A log truncation can break that order. */
  #isAscending = true
  #admittedCount = 0
  #waitingBytes = 0
  /** One more than the highest `index` of any job that has started. `#finishedEndIndex` is the same for finished jobs. */
  #startedEndIndex = 0
  #finishedEndIndex = 0
  /** The index of the lowest job that will stay unfinished, because the run is stopping. */
  #abandonedIndex = Infinity

  constructor(name: string, feed: JobSource, budget: WaitingBudget, { aheadMax, isSequential }: QueueLimits) {
    this.name = name
    this.feed = feed
    this.#budget = budget
    this.#aheadMax = aheadMax
    this.#sequentialQueue = isSequential ? new KeyQueue<Job>() : null
  }

  /** The lowest offset of an unfinished job; Infinity if there is none. */
  get unfinishedOffset(): number {
    let offset = this.#first?.offset ?? Infinity
    if (this.#isAscending) return offset
    for (let job = this.#first; job !== null; job = job.after) offset = Math.min(offset, job.offset)
    return offset
  }

  get firstUnfinishedJob(): Job | null {
    return this.#first
  }

  get unfinishedJobs(): Job[] {
    const jobs: Job[] = []
    for (let job = this.#first; job !== null; job = job.after) jobs.push(job)
    return jobs
  }

  /**
   * Whether giving the partition to another member now would make it process a message again. That is so while a message is being
   * worked on, or while a finished message can't be committed because an earlier one is unfinished.
   */
  get blocksHandover(): boolean {
    if (this.isClosed) return false
    if (this.runningCount + this.copyingCount > 0) return true
    if (this.isSettling) return false
    return this.#first !== null && this.#first.index < Math.min(this.#finishedEndIndex, this.#abandonedIndex)
  }

  /** How many order keys have unfinished jobs. */
  get keyQueueCount(): number {
    return this.#keyQueues.size
  }

  /** Adds jobs to the task, oldest first, until the task is full or no job may run. */
  fillTask(task: FillableTask): void {
    while (!task.isFull) {
      const keyQueue = this.#runnableKeyQueues.first
      if (keyQueue !== undefined) {
        if (!this.#canAddToTask(keyQueue.first!, task)) return
        this.#runnableKeyQueues.remove(keyQueue)
        do this.#addToTask(keyQueue.shift(), task)
        while (keyQueue.first !== null && this.#canAddToTask(keyQueue.first, task))
        continue
      }
      const job = this.#mayAdmit(task) ? this.feed.next() : null
      if (job === null) return
      if (job === 'finished') this.#admittedCount++
      else this.#admit(job, task)
    }
  }

  onStarted(job: Job): void {
    this.runningCount++
    this.#startedEndIndex = Math.max(this.#startedEndIndex, job.index + 1)
    this.#addWaitingBytes(-job.bytes)
  }

  /** The job's attempt has settled, whatever its result. */
  onSettled(job: Job): void {
    this.runningCount--
    this.#addWaitingBytes(job.bytes)
  }

  finish(job: Job): void {
    if (this.isClosed) return
    const { before, after } = job
    assert(before !== null || this.#first === job, 'a job was finished twice')
    if (before === null) this.#first = after
    else before.after = after
    if (after === null) this.#last = before
    else after.before = before
    job.before = job.after = null
    if (--this.unfinishedCount === 0) this.#isAscending = true
    this.#finishedEndIndex = Math.max(this.#finishedEndIndex, job.index + 1)
    this.#addWaitingBytes(-job.bytes)
    this.#releaseKey(job)
  }

  /**
   * Gives up on a job. It stays unfinished, so later jobs with the same key can't run. Releasing the partition won't wait for
   * later jobs, because the committed offset can't move past this one.
   */
  abandon(job: Job): void {
    // Reset the count, so that after a restart, perhaps with a fixed handler, the message gets all its attempts again.
    job.failures = 0
    this.#abandonedIndex = Math.min(this.#abandonedIndex, job.index)
  }

  /** Stops the queue and frees its memory budget. `unfinishedOffset` keeps its value for the final commit. */
  close(): void {
    this.#addWaitingBytes(-this.#waitingBytes)
    this.isClosed = true
    this.#keyQueues.clear()
    this.#runnableKeyQueues.clear()
  }

  #canAddToTask(job: Job, task: FillableTask): boolean {
    if (!this.isDraining) return task.accepts(job)
    if (this.isSettling) return false
    const end = this.runningCount + this.copyingCount > 0 ? this.#startedEndIndex : this.#finishedEndIndex
    return job.index < Math.min(end, this.#abandonedIndex) && task.accepts(job)
  }

  #mayAdmit(task: FillableTask): boolean {
    this.isOverBudget = false
    if (this.isDraining || this.isClosed) return false
    const first = this.#first
    if (first === null) return true
    const budget = this.#budget
    const share = budget.needsHealthProof && task.jobs.length === 0 ? 1 : budget.share
    // During the search for a message that crashes the process, first let the writes to retry and dead-letter topics finish. If
    // the next message crashed the process, unfinished writes would be repeated after the restart.
    if (first.isAlone && this.copyingCount > 0) return false
    if (this.#admittedCount - first.index >= this.#aheadMax * share) return false
    if (this.#sequentialQueue !== null && this.#sequentialQueue.holder !== task) return false
    this.isOverBudget =
      budget.bytes >= budget.bytesMax * share && this.#waitingBytes >= GUARANTEED_WAITING_BYTES * share
    return !this.isOverBudget
  }

  #admit(job: Job, task: FillableTask): void {
    const last = this.#last
    job.queue = this
    job.index = this.#admittedCount++
    job.before = last
    if (last === null) this.#first = job
    else last.after = job
    if (last !== null && job.offset <= last.offset) this.#isAscending = false
    this.#last = job
    this.unfinishedCount++
    this.#addWaitingBytes(job.bytes)
    const keyQueue = (job.keyQueue = this.#keyQueueFor(job))
    const isNext = keyQueue === null || (keyQueue.first === null && (keyQueue.holder ?? task) === task)
    if (isNext && task.accepts(job)) return this.#addToTask(job, task)
    // A job without a key gets a key queue of its own to wait in.
    const waitsIn = (job.keyQueue ??= new KeyQueue<Job>())
    waitsIn.push(job)
    if (waitsIn.holder === null && waitsIn.position < 0) this.#runnableKeyQueues.add(waitsIn)
  }

  #keyQueueFor({ key }: Job): KeyQueue<Job> | null {
    if (this.#sequentialQueue !== null || key === null) return this.#sequentialQueue
    const known = this.#keyQueues.get(key)
    if (known !== undefined) return known
    // Replace the Map now and then, to keep its garbage out of V8's old generation. A Map with many inserts and deletes keeps
    // replacing its hash table, and each old table references the next. So once one table is promoted, all later ones are too.
    if (++this.#insertsSinceRebuild > MAP_REBUILD_INSERTS + 16 * this.#keyQueues.size) {
      this.#keyQueues = new Map(this.#keyQueues)
      this.#insertsSinceRebuild = 0
    }
    const keyQueue = new KeyQueue<Job>()
    this.#keyQueues.set(key, keyQueue)
    return keyQueue
  }

  #addToTask(job: Job, task: FillableTask): void {
    task.add(job)
    if (job.keyQueue === null) return
    assert((job.keyQueue.holder ?? task) === task, 'two tasks hold one order key')
    job.keyQueue.holder = task
    job.keyQueue.heldCount++
  }

  #releaseKey({ keyQueue, key }: Job): void {
    if (keyQueue === null || --keyQueue.heldCount > 0) return
    keyQueue.holder = null
    if (keyQueue.first !== null) this.#runnableKeyQueues.add(keyQueue)
    else if (key !== null && keyQueue !== this.#sequentialQueue) this.#keyQueues.delete(key)
  }

  #addWaitingBytes(bytes: number): void {
    if (this.isClosed) return
    this.#waitingBytes += bytes
    this.#budget.bytes += bytes
  }
}
