/**
 * Decides which messages a handler gets, and when. The driver calls `nextTask` until it returns null, and reports how each
 * attempt ended. These are plain calls instead of events and effects, because they happen for every message.
 *
 * Owns: the concurrency slots, the tasks that wait for a retry, the batch that is filling up. Must not know: messages, promises,
 * timers, the group.
 * Invariants: at most `concurrency` attempts run at once. An attempt keeps its slot and its order keys until it is reported, even
 * after its partition is gone. Partitions are served round-robin, but those that are being revoked come first.
 */
import { assert, DueHeap } from '@millrace/base'
import type { Throttle } from './throttle.ts'
import { PartitionQueue } from './partition-queue.ts'
import type { JobSource, Job, QueueLimits, WaitingBudget } from './partition-queue.ts'
import { Task } from './task.ts'

export interface SchedulerConfig extends QueueLimits {
  readonly concurrency: number
  /** The most jobs in one task. */
  readonly batchSize: number
  /** How long a task waits for more jobs. */
  readonly batchWaitMs: number
  /** The memory limit for jobs that wait for their key or for a retry. */
  readonly waitingBytesMax: number
  readonly throttle?: Throttle | undefined
}

/** What the scheduler should do with a task after a handler call. */
export type AttemptOutcome =
  /** The jobs are finished: the handler has returned, or they are skipped. */
  | { readonly kind: 'finished' }
  | { readonly kind: 'retry'; readonly atMs: number }
  /** The attempt was interrupted, and does not count. */
  | { readonly kind: 'again' }
  /** Run the task again at `atMs` without counting a failure: the attempt never began, or its failure is exempt. */
  | { readonly kind: 'later'; readonly atMs: number }
  | { readonly kind: 'halve' }
  /**
   * The driver writes the messages to a retry or dead-letter topic, and then calls `onCopied`. Meanwhile the task's concurrency
   * slot is free, but later messages with the same order keys still wait.
   */
  | { readonly kind: 'copy' }
  /** The jobs stay unfinished, and the run stops. */
  | { readonly kind: 'abandon' }

/** Called when a queue has drained. @param hasGaps whether throttling left unfinished jobs below finished ones */
type OnDrained = (queue: PartitionQueue, hasGaps: boolean) => void

/**
 * With more queues than this, changing the queue for every task would miss the CPU's caches each time. A queue then keeps its turn
 * for a few tasks, but only while they are quick, so that slow handlers are still shared fairly.
 */
const CACHED_QUEUES_MAX = 256
const TURN_TASKS_MAX = 64
const TURN_MS_MAX = 0.2

export class Scheduler<Work extends Job> {
  /** While true, no task starts. Set while the member's session may have expired. */
  isSuspended = false
  /** How many attempts are running. */
  runningCount = 0
  /** The time at which to call `nextTask` again after it returned null; Infinity if no timer is needed. */
  wakeAtMs = Infinity
  readonly #config: SchedulerConfig
  readonly #budget: WaitingBudget
  readonly #onDrained: OnDrained
  readonly #queues = new Set<PartitionQueue>()
  /** The queues that may have a runnable job, in round-robin order. */
  readonly #awakeQueues: PartitionQueue[] = []
  /** Closed queues whose handlers are still running. If the partition is assigned again, its new queue waits for them. */
  readonly #closedBusyQueues = new Set<PartitionQueue>()
  /** The tasks that wait for a backoff, or only for a concurrency slot. */
  readonly #waitingTasks = new DueHeap<Task<Work>>()
  /** The tasks that were skipped when picking a circuit breaker probe, oldest first. Some may have started since. */
  readonly #tasksSkippedByProbes: Task<Work>[] = []
  #fillingTask: Task<Work>
  /** How many tasks the first awake queue has had in its turn, and since when. */
  #turnTaskCount = 0
  #turnStartMs = 0
  #isExclusiveTaskRunning = false
  #hasQueueOverBudget = false
  #isPaused = false

  constructor(config: SchedulerConfig, onDrained: OnDrained) {
    this.#config = config
    const share = config.throttle?.breaker?.capacityShare ?? 1
    this.#budget = { bytes: 0, bytesMax: config.waitingBytesMax, share, needsHealthProof: false }
    this.#onDrained = onDrained
    this.#fillingTask = new Task(config.batchSize)
  }

  get hasFreeSlot(): boolean {
    return this.runningCount < this.#config.concurrency && !this.#isExclusiveTaskRunning && !this.isSuspended
  }

  /** How many new jobs could start now. None can while a task runs alone, or waits to do so. */
  get freeSlotCount(): number {
    const waitsToRunAlone = this.#waitingTasks.first?.dueMs === -Infinity && this.#waitingTasks.first.isAlone
    return this.hasFreeSlot && !waitsToRunAlone ? this.#config.concurrency - this.runningCount : 0
  }

  /** Whether a concurrency slot is free, and no queue has a job for it. */
  get isStarving(): boolean {
    return this.hasFreeSlot && !this.#isPaused && this.#awakeQueues.length === 0
  }

  get isEmpty(): boolean {
    const hasTasks = this.runningCount + this.#waitingTasks.size + this.#fillingTask.jobs.length > 0
    const hasJobs = [...this.#queues].some((queue) => queue.unfinishedCount + queue.keyQueueCount > 0)
    return !hasTasks && !hasJobs && this.#budget.bytes === 0
  }

  /** Whether a running task of this queue may go on with the queue's next job, without asking for a task. */
  mayContinue({ isDraining, isClosed }: PartitionQueue): boolean {
    return !isDraining && !isClosed && !this.#isPaused && !this.isSuspended && !this.#config.throttle
  }

  /** Creates the queue for a partition. `feed` must supply jobs of type `Work`. */
  addQueue(name: string, feed: JobSource, limits: QueueLimits = this.#config): PartitionQueue {
    const queue = new PartitionQueue(name, feed, this.#budget, limits)
    this.#queues.add(queue)
    return queue
  }

  /** Marks the queue as possibly having a runnable job, so that the scheduler polls it again. */
  wake(queue: PartitionQueue): void {
    if (queue.isAwake || queue.isClosed) return
    queue.isAwake = true
    if (queue.isDraining) this.#awakeQueues.unshift(queue)
    else this.#awakeQueues.push(queue)
  }

  wakeAll(): void {
    for (const queue of this.#queues) this.wake(queue)
  }

  /** While paused, the scheduler starts only the tasks that must finish before a revoked partition can be released. */
  setPaused(isPaused: boolean): void {
    this.#isPaused = isPaused
    if (!isPaused) return this.wakeAll()
    this.#scheduleTask(this.#fillingTask, 0)
    this.#fillingTask = new Task(this.#config.batchSize)
  }

  /** Prepares to release a partition: runs the unfinished jobs below its highest finished job, then closes the queue. */
  drain(queue: PartitionQueue): void {
    queue.isDraining = true
    this.#onQueueChanged(queue)
  }

  /** Makes a drain wait only for running jobs. The caller must be able to record all finished jobs in its commit. */
  drainRunningOnly(queue: PartitionQueue): void {
    queue.isSettling = true
    this.#pruneTasks()
    this.#onQueueChanged(queue)
  }

  /** Starts no more of the queue's jobs, and ignores how its running attempts end. */
  closeQueue(queue: PartitionQueue): void {
    if (!this.#queues.delete(queue)) return
    queue.close()
    if (queue.runningCount > 0) this.#closedBusyQueues.add(queue)
    if (queue.unfinishedCount > 0) this.#pruneTasks()
  }

  #pruneTasks(): void {
    if (!this.#fillingTask.dropRevokedJobs()) this.#fillingTask = new Task(this.#config.batchSize)
    const waiting = this.#takeAllWaitingTasks()
    for (const task of waiting) if (task.dropRevokedJobs()) this.#waitingTasks.add(task)
  }

  /** Gives a concurrency slot to a task. The driver must run it, and call `onSettled`. @returns null if nothing may start now */
  nextTask(nowMs: number): Task<Work> | null {
    this.wakeAtMs = Infinity
    if (!this.hasFreeSlot) return null
    const { throttle } = this.#config
    const task = throttle
      ? this.#takeThrottledTask(throttle, nowMs)
      : (this.#takeDueTask(nowMs) ?? this.#takeNewTask(nowMs))
    if (task === null) return null
    if (task.isAlone && this.runningCount > 0) {
      // This task must run alone. Queue it first, so that no other task starts while the running ones finish.
      this.#scheduleTask(task, -Infinity)
      return null
    }
    this.#isExclusiveTaskRunning = task.isAlone
    this.runningCount++
    for (const job of task.jobs) job.queue.onStarted(job)
    return task
  }

  onSettled(task: Task<Work>, outcome: AttemptOutcome): void {
    const { jobs } = task
    assert(this.runningCount > 0, 'an attempt was reported without a place')
    this.runningCount--
    this.#isExclusiveTaskRunning = false
    for (const job of jobs) job.queue.onSettled(job)
    if (outcome.kind === 'finished') this.#finish(task)
    else this.#onUnfinished(task, outcome)
    for (const { queue } of jobs) this.#onQueueChanged(queue)
  }

  /** Called after a write to a retry or dead-letter topic. @param isStored false if the write failed, which stops the run */
  onCopied(task: Task<Work>, isStored: boolean): void {
    const { jobs } = task
    for (const { queue } of jobs) queue.copyingCount--
    if (isStored) this.#finish(task)
    else this.#abandon(task)
    for (const { queue } of jobs) this.#onQueueChanged(queue)
  }

  /** Finishes a task without another attempt, if it is waiting for one. */
  dropWaiting(task: Task<Work>): void {
    if (task.position < 0) return
    this.#waitingTasks.remove(task)
    this.#finish(task)
    for (const { queue } of task.jobs) this.#onQueueChanged(queue)
  }

  #onUnfinished(task: Task<Work>, outcome: Exclude<AttemptOutcome, { kind: 'finished' }>): void {
    switch (outcome.kind) {
      case 'retry':
        task.failures++
        if (task.jobs.length === 1) task.jobs[0]!.failures = task.failures
        return this.#scheduleTask(task, outcome.atMs)
      case 'again':
        return this.#scheduleTask(task, 0)
      case 'later':
        return this.#scheduleTask(task, outcome.atMs)
      case 'halve':
        task.halve()
        return this.#scheduleTask(task, 0)
      case 'copy':
        for (const { queue } of task.jobs) queue.copyingCount++
        return
      case 'abandon':
        for (const { queue, offset } of task.jobs) queue.stoppedOffset = Math.min(queue.stoppedOffset, offset)
        return this.#abandon(task)
    }
  }

  #finish(task: Task<Work>): void {
    for (const job of task.jobs) job.queue.finish(job)
    if (task.advanceToNextHalf()) this.#scheduleTask(task, 0)
  }

  #abandon(task: Task<Work>): void {
    do for (const job of task.jobs) job.queue.abandon(job)
    while (task.advanceToNextHalf())
    for (const queue of this.#queues) this.#onQueueChanged(queue)
  }

  #scheduleTask(task: Task<Work>, dueMs: number): void {
    if (!task.dropRevokedJobs()) return
    task.dueMs = dueMs
    this.#waitingTasks.add(task)
  }

  #onQueueChanged(queue: PartitionQueue): void {
    if (queue.isClosed) {
      if (queue.runningCount === 0 && this.#closedBusyQueues.delete(queue)) this.wakeAll()
    } else if (!queue.isDraining || (queue.blocksHandover && !this.#isStalled(queue))) this.wake(queue)
    else {
      const hasGaps = queue.blocksHandover
      this.closeQueue(queue)
      this.#onDrained(queue, hasGaps)
    }
  }

  /** Whether the queue has no work in progress, and the throttle would hold up its handover for too long. */
  #isStalled({ runningCount, copyingCount }: PartitionQueue): boolean {
    return this.#config.throttle?.isStalled === true && runningCount + copyingCount === 0
  }

  /** The next task, if the throttle lets it start. */
  #takeThrottledTask(throttle: Throttle, nowMs: number): Task<Work> | null {
    if (this.#queues.size === 0) return null
    if (throttle.blockedUntilMs <= nowMs) {
      const needsHealthProof = throttle.breaker?.needsHealthProof === true
      if (needsHealthProof && !this.#budget.needsHealthProof) this.wakeAll()
      this.#budget.needsHealthProof = needsHealthProof
      while (this.#tasksSkippedByProbes.length > 0 && !isUntried(this.#tasksSkippedByProbes.at(-1)!))
        this.#tasksSkippedByProbes.pop()
      const untried =
        throttle.breaker?.prefersUntried === true
          ? this.#takeProbeTask(throttle.breaker.probeStride, nowMs)
          : null
      const task = untried ?? this.#takeDueTask(nowMs) ?? this.#takeNewTask(nowMs)
      if (task === null || throttle.checkRateLimit(task, nowMs)) return task
      this.#scheduleTask(task, -Infinity)
    }
    this.wakeAtMs = throttle.blockedUntilMs
    return null
  }

  /**
   * Picks the task with which the circuit breaker tests whether the outage is over. Skips `stride` − 1 untried tasks and takes
   * the next one. If there are too few, takes the last skipped task. The other skipped tasks keep their order.
   */
  #takeProbeTask(stride: number, nowMs: number): Task<Work> | null {
    if (this.#isPaused) return this.#takeNewTask(nowMs)
    const { needsHealthProof } = this.#budget
    // The tasks that are skipped below must not use the capacity that is reserved for the probe.
    this.#budget.needsHealthProof = false
    for (let count = 1; count < stride; count++) {
      const task = this.#takeNewTask(nowMs)
      if (task === null) break
      this.#scheduleTask(task, nowMs - 1 / count)
      this.#tasksSkippedByProbes.push(task)
    }
    this.#budget.needsHealthProof = needsHealthProof
    if (needsHealthProof) this.wakeAll()
    const task = this.#takeNewTask(nowMs) ?? this.#tasksSkippedByProbes.pop() ?? null
    if (task !== null) this.#waitingTasks.remove(task)
    return task
  }

  #takeDueTask(nowMs: number): Task<Work> | null {
    const task = this.#isPaused ? this.#findHandoverTask() : this.#waitingTasks.first
    if (task === undefined) return null
    if (task.dueMs <= nowMs) {
      this.#waitingTasks.remove(task)
      return task
    }
    this.wakeAtMs = task.dueMs
    return null
  }

  /** Finds the first waiting task that must finish before a revoked partition can be released. */
  #findHandoverTask(): Task<Work> | undefined {
    if (![...this.#queues].some(({ isDraining }) => isDraining)) return undefined
    const waiting = this.#takeAllWaitingTasks()
    for (const task of waiting) this.#waitingTasks.add(task)
    return waiting.find(isForHandover)
  }

  #takeAllWaitingTasks(): Task<Work>[] {
    const tasks: Task<Work>[] = []
    for (let task = this.#waitingTasks.first; task !== undefined; task = this.#waitingTasks.first) {
      this.#waitingTasks.remove(task)
      tasks.push(task)
    }
    return tasks
  }

  #takeNewTask(nowMs: number): Task<Work> | null {
    const task = this.#fillingTask
    this.#fillTask(task, nowMs)
    if (task.jobs.length === 0) return null
    if (!task.isFull) {
      task.dueMs = Math.min(task.dueMs, nowMs + this.#config.batchWaitMs)
      if (nowMs < task.dueMs && !isForHandover(task)) {
        this.wakeAtMs = Math.min(this.wakeAtMs, task.dueMs)
        return null
      }
    }
    this.#fillingTask = new Task(this.#config.batchSize)
    return task
  }

  #fillTask(task: Task<Work>, nowMs: number): void {
    const awake = this.#awakeQueues
    if (this.#hasQueueOverBudget && this.#budget.bytes < this.#budget.bytesMax * this.#budget.share) {
      this.#hasQueueOverBudget = false
      this.wakeAll()
    }
    while (!task.isFull && awake.length > 0) {
      const queue = awake[0]!
      if ((queue.isDraining || !this.#isPaused) && !this.#awaitsClosedQueue(queue)) queue.fillTask(task)
      if (queue.isOverBudget) this.#hasQueueOverBudget = true
      if (task.isFull && (awake.length === 1 || queue.isDraining)) return
      if (task.isFull && awake.length > CACHED_QUEUES_MAX && this.#extendTurn(nowMs)) return
      this.#turnTaskCount = 0
      awake.shift()
      if (task.isFull) awake.push(queue)
      else queue.isAwake = false
    }
  }

  #extendTurn(nowMs: number): boolean {
    if (this.#turnTaskCount++ === 0) this.#turnStartMs = nowMs
    return this.#turnTaskCount < TURN_TASKS_MAX && nowMs - this.#turnStartMs < TURN_MS_MAX
  }

  #awaitsClosedQueue({ name }: PartitionQueue): boolean {
    return this.#closedBusyQueues.size > 0 && [...this.#closedBusyQueues].some((queue) => queue.name === name)
  }
}

function isUntried({ position, startTick }: Task): boolean {
  return position >= 0 && startTick === 0
}

function isForHandover({ jobs, rest }: Task): boolean {
  return [jobs, ...(rest ?? [])].some((part) => part.some(({ queue }) => queue.isDraining && !queue.isClosed))
}
