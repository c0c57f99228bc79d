/** A job of a stream task: a message, a redriven record, or a due state entry such as a timer or a window's end. */
import type {
  AnyMessage,
  FailureRecord,
  JobHandling,
  OutputRecord,
  PartitionFeed,
  RunningAttempt,
} from '@millrace/handlers'
import type { OrderKey } from '@millrace/member'
import { Message } from '@millrace/reader'
import type { FinishedJob } from '../core/change-log.ts'
import type { StateWrite } from '../core/state-table.ts'
import { Envelope } from '../steps/envelope.ts'
import { findRedriveStep, takeRedriven } from '../steps/redriven-record.ts'
import type { RedrivenRecord } from '../steps/redriven-record.ts'
import { ForwardedStep } from '../steps/repartition.ts'
import { crashIdOf } from '../steps/step.ts'
import type { DueRecord, OutgoingPart } from '../steps/step.ts'
import type { ForwardedRecord } from '../steps/stored-record.ts'
import { toText } from '../steps/stored-form.ts'
import { TimedJob } from '../time/timed-input.ts'
import type { TimedInput } from '../time/timed-input.ts'
import { StepAttempt } from './step-attempt.ts'
import type { AttemptTask, DueEntry } from './step-attempt.ts'

const NONE: readonly never[] = []

export interface JobTask extends AttemptTask {
  /** Null if each job goes through the scheduler. */
  readonly batch: { continueAfter(first: StateJob, attempt: RunningAttempt): unknown } | null
}

export class StateJob extends TimedJob implements FinishedJob {
  readonly task: JobTask
  /** The index of the message's topic among the stage's inputs; −1 for a due entry or a redriven record. */
  readonly input: number
  source: TimedInput | null = null
  /** Set for a record of a repartition topic. `broadcast` marks one that carries no record. */
  forwarded: ForwardedRecord | 'broadcast' | null = null
  /** If the job has a part of a pack, and not its last one: the number of parts up to and including it. Otherwise 0. */
  partCount = 0
  /** With a due entry, `timeMs` is the task's watermark at which the entry became due. */
  due: DueEntry | null = null
  redriven: RedrivenRecord | null = null
  /** The running or last attempt. */
  attempt: StepAttempt | null = null

  /** The job's final results: those of the successful attempt, or the dead letter if the job failed. */
  lateCount = 0
  floors: readonly number[] | null = null
  writes: readonly StateWrite[] = NONE
  records: readonly (OutputRecord | OutgoingPart)[] = NONE
  copy: FailureRecord | null = null
  /** The next job in the task's queue order. */
  following: StateJob | null = null
  #stateKey: string | null
  #failure: { readonly error: unknown } | null = null

  constructor(
    task: JobTask,
    input: number,
    offset: number,
    key: OrderKey | null,
    bytes: number,
    kind: JobHandling,
    message: AnyMessage,
  ) {
    super(offset, key, bytes, kind, message)
    this.task = task
    this.input = input
    this.#stateKey = key as string | null
  }

  /** The bytes of the key under which the job's state is stored. */
  get stateKey(): string | null {
    return (this.#stateKey ??= Message.keyBytes(this.message))
  }

  get producerMs(): number {
    return this.stamp === null ? this.watermarkMs : this.source!.clock.producers.trustedMs
  }

  override get culprit(): string | null {
    const timerName = this.attempt?.timerName ?? null
    if (this.redriven !== null)
      return `a redriven record of the key ${JSON.stringify(toText(this.redriven.contents.key ?? ''))}`
    if (this.due === null && timerName === null) return null
    const step = this.due && this.task.stage.stores[this.due.tableIndex]!.step
    const entry = step?.onFailed ? 'a buffered record' : 'the end of a window'
    const what = timerName === null ? entry : `the timer ${JSON.stringify(timerName)}`
    return `${what} of the key ${JSON.stringify(toText(this.#dueRecord?.key ?? this.stateKey ?? ''))}${step?.name ? ` in the step ${step.name}` : ''}`
  }

  override get crashId(): number {
    return this.input < 0 ? crashIdOf(this.identity) : this.offset
  }

  /** Whether the scheduler has nothing to add to the job's first attempt. */
  get isPlain(): boolean {
    return this.kind.problem === null && !this.isAlone && this.failures === 0
  }

  override callHandler(running: RunningAttempt): unknown {
    const result = this.run(running)
    const mayBatch = result === undefined && running.number === 1 && this.isPlain
    return mayBatch ? this.task.batch?.continueAfter(this, running) : result
  }

  clone(): StateJob {
    const { task, input, offset, key, kind, message } = this
    return new StateJob(task, input, offset, key, 0, kind, message).become(this)
  }

  /** Takes over the other job's work, and keeps its own place in the scheduler. */
  become(other: StateJob): this {
    const { queue, index, before, after, keyQueue, behind, bytes, key } = this
    this.#stateKey = other.#stateKey
    this.#failure = other.#failure
    return Object.assign(this, other, { queue, index, before, after, keyQueue, behind, bytes, key })
  }

  /** @returns undefined if the attempt has succeeded, and otherwise a promise */
  run(running: RunningAttempt): unknown {
    const attempt = (this.attempt = new StepAttempt(this.task, running, this.taskWatermarkMs, this.due))
    if (this.isAlone) attempt.blame = (this.feed as PartitionFeed).entryGuard.blameFor(this, running)
    try {
      return attempt.finish(
        this.due === null ? this.#handleMessage(attempt) : this.#handleDue(attempt, this.due),
      )
    } catch (error) {
      return attempt.fail(error)
    }
  }

  override onGivenUp(): void {
    this.source?.onGivenUp(this)
  }

  /** Identifies the job's message or entry when its task has been restarted. */
  get identity(): string {
    if (this.redriven !== null) return `${this.redriven.step} ${this.redriven.id}`
    const { task, due, input, offset, partCount } = this
    const source = [input, offset, partCount, due?.tableIndex, this.#dueRecord?.id]
    return [task.stage.inputs[0]!.topic, task.partition, ...source].join()
  }

  get #dueRecord(): DueRecord | null {
    const { task, due } = this
    return due && task.stage.stores[due.tableIndex]!.step.describeDue(due.slot.key, due.head)
  }

  /** Whether the job has a buffered or redriven record, which can go to the late topic if it fails. */
  get canReportFailure(): boolean {
    if (this.redriven !== null) return this.#failure === null
    const step = this.due && this.task.stage.stores[this.due.tableIndex]!.step
    return (
      step?.onFailed !== undefined && this.#failure === null && (this.attempt?.timerName ?? null) === null
    )
  }

  override reportFailure(error: unknown): boolean {
    if (!this.canReportFailure) return false
    this.#failure = { error }
    this.kind = { ...this.kind, problem: null }
    return true
  }

  #handleMessage(attempt: StepAttempt): unknown {
    if (this.redriven !== null) return this.#handleRedriven(attempt, this.redriven)
    const { forwarded, message, timeMs, watermarkMs } = this
    const { stage, plan } = this.task
    const { step, side } = stage.inputs[this.input]!.next!
    if (forwarded === 'broadcast') return undefined
    if (forwarded?.fields && step instanceof ForwardedStep)
      return step.onForwarded(attempt, forwarded, forwarded.fields)
    const record = new Envelope(
      message,
      forwarded ? forwarded.stateKey : this.stateKey,
      timeMs === -Infinity ? message.timestamp : timeMs,
      watermarkMs,
    )
    if (this.trust === 'future' && plan.reportsFutureRecords) return attempt.reportLate(record, '', 'future')
    attempt.isTimeSuspect = this.trust === 'suspect' || this.trust === 'future'
    return step.onRecord(attempt, record, side)
  }

  #handleRedriven(attempt: StepAttempt, redriven: RedrivenRecord): unknown {
    return takeRedriven(attempt, findRedriveStep(this.task.stage, redriven.step)!, redriven, this.#failure)
  }

  #handleDue(attempt: StepAttempt, { tableIndex, slot }: DueEntry): unknown {
    const { step } = this.task.stage.stores[tableIndex]!
    if (this.#failure !== null) return step.onFailed!(attempt, slot.key, this.#failure.error)
    return step.onDue!(attempt, slot.key, tableIndex)
  }
}

/** The number by which the crash guard knows the entry's store. @param due null for a redriven record */
export function guardedStoreOf(due: DueEntry | null): number {
  return due === null ? 0 : due.tableIndex + 1
}
