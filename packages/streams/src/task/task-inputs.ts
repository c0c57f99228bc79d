/**
 * Picks a stream task's next job: a due state entry, or else the message with the earliest event time.
 *
 * Invariants: a message is picked only when every input has a next message or has caught up, so the order does not depend on which
 * fetch arrives first. A message makes nothing due before it has succeeded.
 */
import { assert } from '@millrace/base'
import type { AnyMessage, JobHandling } from '@millrace/handlers'
import { hashPartition } from '@millrace/producer-client'
import { Message } from '@millrace/reader'
import { readForwarded } from '../steps/repartition.ts'
import { unpack } from '../steps/repartition-pack.ts'
import type { Step } from '../steps/step.ts'
import { toRecordBytes } from '../steps/stored-form.ts'
import type { ForwardedRecord } from '../steps/stored-record.ts'
import type { EventTime } from '../time/event-time.ts'
import { createFutureError } from '../time/timed-input.ts'
import type { TimedInput } from '../time/timed-input.ts'
import { guardedStoreOf, StateJob } from './state-job.ts'
import type { DueEntry } from './step-attempt.ts'
import type { PartitionOwner, TaskPartition } from './task-partition.ts'

export interface TaskInputsOptions {
  readonly task: PartitionOwner
  readonly partitions: readonly TaskPartition[]
  /** One for each of `partitions`. */
  readonly clocks: readonly TimedInput[]
  readonly time: EventTime
  readonly treatment: JobHandling
  /** If the job was handled before and a topic rejected its output, returns that error. */
  readonly rejectionOf: (job: StateJob) => Error | undefined
  readonly onRewound: (partition: TaskPartition, offset: number) => void
  /** Called for the first message of each input whose key the default partitioner would have put into a different partition. */
  readonly onMisplaced: (job: StateJob, partition: number) => void
}

export class TaskInputs {
  readonly clocks: readonly TimedInput[]
  readonly #options: TaskInputsOptions
  readonly #placeholderMessage: AnyMessage
  readonly #hasKeyedStores: boolean
  #admittedTimeMs = -Infinity
  #isRewound = false
  #wasClockTimerLast = false

  constructor(options: TaskInputsOptions) {
    this.clocks = options.clocks
    this.#options = options
    this.#hasKeyedStores = options.task.stage.stores.some(({ isUnkeyed }) => !isUnkeyed)
    this.#placeholderMessage = Message.standIn(options.partitions[0]!.feed)
  }

  /** The task's watermark as of its finished jobs, before any grace period. */
  get watermarkMs(): number {
    return Math.min(
      this.#admittedWatermarkMs(),
      this.#options.task.firstUnfinishedJob?.taskWatermarkMs ?? Infinity,
    )
  }

  /** The watermark at which the earliest entry in event time is due; Infinity if none is due by `limitMs`. @throws StateFileError */
  earliestDueMs(limitMs: number): number {
    const { tables, stage } = this.#options.task
    return stage.stores.reduce((earliestMs, { step, isDueByClock }, at) => {
      const slot = isDueByClock ? undefined : tables[at]!.firstDue(limitMs - step.lagMs)
      return slot === undefined ? earliestMs : Math.min(earliestMs, slot.dueMs + step.lagMs)
    }, Infinity)
  }

  /** @param isInBatch whether to leave a message that must go through the scheduler @throws StateFileError */
  next(isInBatch: boolean): StateJob | null {
    const { partitions, clocks } = this.#options
    let earliest: StateJob | null = null
    let isBlocked = false
    for (let input = 0; input < partitions.length; input++) {
      const head = partitions[input]!.head ?? this.#readAhead(input)
      if (head === null) isBlocked ||= partitions.length > 1 && !clocks[input]!.isCaughtUp
      else if (earliest === null || orderTimeOf(head) < orderTimeOf(earliest)) earliest = head
    }
    if (this.#isRewound) return null
    // Alternate wall-clock timers with messages, so that a slow periodic timer can't starve the messages.
    const mayFireClockTimer = !this.#wasClockTimerLast || earliest === null || isBlocked
    const first = this.#firstDue(mayFireClockTimer)
    const due = first && this.#skipPostponed(first, mayFireClockTimer)
    if (due !== null || this.#options.task.redriven.length > 0) return this.#nextEntry(due, isInBatch)
    if (earliest === null || isBlocked) return first && this.#nextEntry(first, isInBatch)
    if (isInBatch && !earliest.isPlain) return null
    const earlierMs = this.#admittedWatermarkMs()
    this.#wasClockTimerLast = false
    partitions[earliest.input]!.head = null
    clocks[earliest.input]!.admit(earliest)
    earliest.taskWatermarkMs = Math.min(earlierMs, clocks[earliest.input]!.clock.watermarkMs)
    this.#admittedTimeMs = orderTimeOf(earliest)
    if (earliest.partCount > 0) this.#readAhead(earliest.input)
    return earliest
  }

  /** Whether a job may be ready after a tick. @throws StateFileError */
  hasWork(): boolean {
    if (this.#options.task.redriven.length > 0) return true
    return this.#firstDue(true) !== null || this.#options.partitions.some(({ head }) => head !== null)
  }

  /**
   * An input whose next message waits for the other inputs has reached that message's time. Otherwise a sparse input would hold
   * back a whole replay. But the task never gets ahead of the last message that it has admitted.
   */
  #admittedWatermarkMs(): number {
    const { partitions, clocks, time } = this.#options
    if (!time.knowsWriters) return -Infinity
    if (clocks.length === 1) return clocks[0]!.clock.watermarkMs
    let lowestMs = Infinity
    for (let input = 0; input < clocks.length; input++) {
      const { watermarkMs, writers, producers } = clocks[input]!.clock
      const { head } = partitions[input]!
      const isAtHead =
        head?.trust === 'trusted' && head.stamp === null && writers.length === 0 && !producers.isHeld
      lowestMs = Math.min(
        lowestMs,
        Math.max(watermarkMs, isAtHead ? Math.min(head.timeMs, this.#admittedTimeMs) : -Infinity),
      )
    }
    return lowestMs
  }

  #readAhead(input: number): StateJob | null {
    const { task, partitions, clocks, rejectionOf, onRewound } = this.#options
    const partition = partitions[input]!
    const isInPack = partition.nextPart < partition.parts.length
    const job = isInPack ? this.#createPartJob(partition) : this.#takeUnapplied(partition)
    if (job === null) return null
    if (job.offset < partition.readOffset && !isInPack) {
      this.#isRewound = true
      onRewound(partition, job.offset)
    }
    partition.readOffset = job.offset + 1
    job.source = clocks[input]!
    if (task.plan.policy.hasEventTime) job.source.read(job)
    try {
      if (task.stage.inputs[input]!.upstream === null) this.#readSource(job, partition)
      else this.#readForwarded(job, isInPack ? this.#takePart(job, partition) : this.#open(job, partition))
      const rejection = rejectionOf(job)
      if (rejection !== undefined) throw rejection
    } catch (error) {
      job.trust = 'ignored'
      job.kind = { ...job.kind, problem: { error, mayBeSkipped: true } }
    }
    return (partition.head = job)
  }

  #takeUnapplied(partition: TaskPartition): StateJob | null {
    for (;;) {
      const job = partition.feed.next()
      if (job === null || job === 'finished') return null
      if (job.offset >= partition.resumeOffset || job.offset < partition.readOffset) return job
      partition.readOffset = job.offset + 1
    }
  }

  #readSource(job: StateJob, partition: TaskPartition): void {
    const { plan, stageOutput } = this.#options.task
    // With `by`, the downstream stage counts and traces the message.
    job.isMessage = plan.isPipeline || plan.stages.length === 1
    if (partition.isPlacedByDefault && this.#hasKeyedStores) this.#checkKeyPartition(partition, job)
    // Don't call the application's `time` for a message that crashes the process, because that function may be the cause.
    if (job.kind.problem === null && plan.policy.hasEventTime) job.source!.extractTime(job, plan.needsTime)
    if (job.trust === 'future' && plan.needsTime && plan.failsFutureRecords)
      throw createFutureError(job, stageOutput.settings.futureMaxMs)
  }

  /** The record's own job takes the first unfinished part of a pack, and with it what the crash guard knows about the offset. */
  #open(job: StateJob, partition: TaskPartition): ForwardedRecord | null {
    const parts = unpack(job.message)
    if (parts === null) return readForwarded(job.message, this.#options.task.plan.stages[0]!.inputs[0]!.topic)
    partition.parts = parts
    partition.nextPart = job.offset === partition.resumeOffset ? partition.resumePartCount : 0
    return this.#takePart(job, partition)
  }

  #takePart(job: StateJob, partition: TaskPartition): ForwardedRecord {
    const part = partition.parts[partition.nextPart++]
    assert(part !== undefined, 'the state includes more parts than the pack has')
    if (partition.nextPart < partition.parts.length) job.partCount = partition.nextPart
    else partition.parts = []
    return part
  }

  #createPartJob({ feed, parts, nextPart, readOffset, create }: TaskPartition): StateJob {
    const job = create(readOffset - 1, null, 0, this.#options.treatment, parts[nextPart]!.message)
    job.feed = feed
    job.isAlone = feed.guard.mustRunAlone(job.offset)
    return job
  }

  #readForwarded(job: StateJob, forwarded: ForwardedRecord | null): void {
    const { plan, stageOutput } = this.#options.task
    job.forwarded = forwarded ?? 'broadcast'
    job.isMessage = forwarded !== null && !plan.isPipeline
    if (forwarded === null) return
    const { message, timeMs, watermarkMs, groupWatermarkMs } = forwarded
    job.message = message
    job.timeMs = timeMs
    job.trust = 'trusted'
    job.stamp = { group: stageOutput.group, writerTimeMs: timeMs, watermarkMs, groupWatermarkMs }
  }

  #checkKeyPartition(partition: TaskPartition, job: StateJob): void {
    const { task, onMisplaced } = this.#options
    if (job.stateKey === null) return
    const expected = hashPartition(toRecordBytes(job.stateKey), task.partitionCountOf(partition.feed.topic))
    partition.isPlacedByDefault = expected === task.partition
    if (!partition.isPlacedByDefault) onMisplaced(job, expected)
  }

  /** The entries of later steps wait with a postponed one, because its record may belong into their windows. */
  #skipPostponed(first: DueEntry, mayFireClockTimer: boolean): DueEntry | null {
    const { task, treatment } = this.#options
    const { timeoutMs } = treatment.route.settings
    let due: DueEntry | null = first
    while (
      due !== null &&
      task.stage.stores[due.tableIndex]!.step.mayPostpone?.(task, due.slot.key, timeoutMs) === true
    )
      due = this.#firstDue(mayFireClockTimer, due.tableIndex)
    return due
  }

  /** In a tie, the earlier step wins, because its results may still belong into the later step's window. */
  #firstDue(mayFireClockTimer: boolean, tableCount = this.#options.task.tables.length): DueEntry | null {
    const { tables, stage, wallMs } = this.#options.task
    // The entries of a removed step are due even before the watermark is known.
    const watermarkMs = Math.max(this.watermarkMs, -Number.MAX_VALUE)
    let first: DueEntry | null = null
    let firstMs = Infinity
    for (let tableIndex = 0; tableIndex < tableCount; tableIndex++) {
      const { step, isDueByClock } = stage.stores[tableIndex]!
      if (isDueByClock && !mayFireClockTimer) continue
      const slot = tables[tableIndex]!.firstDue(isDueByClock ? wallMs : this.#watermarkOf(step, watermarkMs))
      if (slot === undefined || slot.dueMs + step.lagMs >= firstMs) continue
      first = { tableIndex, slot, head: slot.head! }
      firstMs = slot.dueMs + step.lagMs
    }
    return first
  }

  #watermarkOf({ lagMs, graceMs, dueByTopic, isDueAtOnce }: Step, taskWatermarkMs: number): number {
    if (isDueAtOnce) return Number.MAX_VALUE
    if (dueByTopic === null || !this.#options.time.knowsWriters) return taskWatermarkMs - lagMs
    const { clock } = this.clocks.find(({ options }) => options.feed.topic === dueByTopic)!
    return Math.max(taskWatermarkMs - lagMs, clock.watermarkMs - graceMs)
  }

  /** @param due null for the next redriven record */
  #nextEntry(due: DueEntry | null, isInBatch: boolean): StateJob | null {
    const { task, partitions, rejectionOf } = this.#options
    const { feed } = partitions[0]!
    const store = guardedStoreOf(due)
    // The run that delivers scheduled messages, the only one without event time, calls no application code and needs no guard.
    if (task.plan.policy.hasEventTime && !feed.entryGuard.mayStart(store)) return null
    if (isInBatch && feed.guard.entries.isSearchingIn(store)) return null
    const job = due === null ? this.#createRedrivenJob() : this.#createDueJob(due)
    job.feed = feed
    job.isMessage = false
    feed.entryGuard.prepare(job, store)
    const rejection = rejectionOf(job)
    if (rejection !== undefined) job.reportFailure(rejection)
    return job
  }

  /** No clock sees the job, so the record's old time has no effect on the watermark. */
  #createRedrivenJob(): StateJob {
    const { task, treatment } = this.#options
    const redriven = task.redriven.shift()!
    const job = new StateJob(task, -1, -1, redriven.contents.key, 0, treatment, this.#placeholderMessage)
    job.redriven = redriven
    job.taskWatermarkMs = this.watermarkMs
    return job
  }

  #createDueJob(due: DueEntry): StateJob {
    const { task, treatment } = this.#options
    const { step, isDueByClock = false } = task.stage.stores[due.tableIndex]!
    const job = new StateJob(task, -1, -1, step.keyOf(due.slot.key), 0, treatment, this.#placeholderMessage)
    job.due = due
    job.timeMs = isDueByClock ? Infinity : due.slot.dueMs + step.lagMs
    job.taskWatermarkMs = this.watermarkMs
    task.tables[due.tableIndex]!.claimDue(due.slot)
    this.#wasClockTimerLast = isDueByClock
    return job
  }
}

/** A table's rows go first, because they may be in any order. So does a time that seems wrong, or it would hold up its partition. */
function orderTimeOf({ trust, timeMs, stamp, source }: StateJob): number {
  if (source!.options.isTable) return -Infinity
  return trust === 'trusted' || trust === 'unproven'
    ? Math.min(timeMs, stamp?.watermarkMs ?? Infinity)
    : -Infinity
}
