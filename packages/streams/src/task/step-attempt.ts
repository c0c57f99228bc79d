/** One attempt at a job of a stream task. It collects the steps' state changes, output and late records. */
import { inspect } from 'node:util'
import { messageOf } from '@millrace/base'
import type { SchemaWait } from '@millrace/client'
import { AttemptOutput, restoreMessage, TIME_HEADER } from '@millrace/handlers'
import type { AnyMessage, Attempt, Output, OutputRecord, OutputStamper } from '@millrace/handlers'
import type { TableSlot } from '../core/state-table.ts'
import type { WriteBuffer } from '../core/write-buffer.ts'
import type { LateRecord } from '../pipeline-options.ts'
import type { Envelope } from '../steps/envelope.ts'
import { isThenable } from '../steps/maybe-async.ts'
import type { MaybeAsync } from '../steps/maybe-async.ts'
import { findRedriveStep, redriveHeaders } from '../steps/redriven-record.ts'
import type { Stage } from '../steps/stage.ts'
import { formatStateJson } from '../steps/state-json.ts'
import type { OutgoingPart, StepContext, TaskView } from '../steps/step.ts'
import { OutputTime } from '../time/stage-output.ts'
import type { StageOutput } from '../time/stage-output.ts'
import type { StatePlan } from './state-plan.ts'

export interface AttemptTask extends TaskView {
  readonly plan: StatePlan
  readonly stage: Stage
  readonly stageOutput: StageOutput
  /** Null if the run has no such topic. */
  readonly lateTopic: string | null
  newDraft(): WriteBuffer
}

export interface DueEntry {
  readonly tableIndex: number
  readonly slot: TableSlot
  /** The entry's `head` when it became due. */
  readonly head: string
}

export interface LateReport extends Pick<LateRecord, 'step' | 'reason'> {
  readonly record: Envelope
  readonly error: string | undefined
}

/** The header of a record in the late topic. Its value is JSON with the fields `reason`, `step`, `id` and perhaps `error`. */
const LATE_HEADER = 'millrace.late'
const ERROR_LENGTH_MAX = 1000
/** The approximate memory of the objects that wrap a record. */
const RECORD_OVERHEAD_BYTES = 300

export class StepAttempt implements StepContext, OutputStamper {
  readonly task: AttemptTask
  readonly attempt: Attempt
  readonly draft: WriteBuffer
  /** Created on demand, because most records of an aggregate cause no output. */
  collected: AttemptOutput | null = null
  /** The records for internal topics. */
  written: (OutputRecord | OutgoingPart)[] | null = null
  readonly taskWatermarkMs: number
  isTimeSuspect = false
  timerName: string | null = null
  blame: StepContext['blame'] = null
  /** The task's floors with this attempt's changes; null if there are none. */
  floors: readonly number[] | null = null
  late: LateReport[] | null = null
  readonly #due: DueEntry | null
  #time: OutputTime | null = null

  constructor(task: AttemptTask, attempt: Attempt, taskWatermarkMs: number, due: DueEntry | null) {
    this.task = task
    this.attempt = attempt
    this.draft = task.newDraft()
    this.taskWatermarkMs = taskWatermarkMs
    this.#due = due
  }

  groupWatermarkOf(topic: string): number {
    return this.#groupWatermarkMs + this.task.stageOutput.leadMsOf(topic)
  }

  get progressMs(): number {
    const due = this.#due
    if (due === null) return this.taskWatermarkMs
    const { step } = this.task.stage.stores[due.tableIndex]!
    return Math.min(this.taskWatermarkMs, due.slot.dueMs + step.lagMs - 1)
  }

  get #groupWatermarkMs(): number {
    const { stage, stageOutput } = this.task
    return Math.min(stageOutput.groupWatermarkMs, this.progressMs - stage.lagMs)
  }

  /** Ends the attempt once the steps have returned, and their output has been validated. */
  finish(returned: unknown): unknown {
    if (returned === undefined && this.collected === null) return undefined
    const result = this.#collector.collect(() => returned)
    return isThenable(result) ? Promise.resolve(result).catch((error: unknown) => this.fail(error)) : result
  }

  /** Ends the output, and rethrows. The task learns of a damaged state file before the failure is blamed on the message. */
  fail(error: unknown): unknown {
    this.task.onError(error)
    return this.#collector.collect(() => {
      throw error
    })
  }

  outputAt(timeMs: number, watermarkMs: number): Output {
    this.#time = new OutputTime(this.task.stageOutput, this.#groupWatermarkMs, timeMs, watermarkMs)
    return this.#collector.output
  }

  stamp(encoded: OutputRecord): OutputRecord {
    return this.#time!.stamp(encoded)
  }

  write(topic: string, record: OutputRecord['record'], bytes: number): void {
    this.writePart({ topic, record, bytes: bytes + RECORD_OVERHEAD_BYTES })
  }

  writePart(part: OutputRecord | OutgoingPart): void {
    if (this.written === null) this.written = [part]
    else this.written.push(part)
  }

  restore(...[source, record]: Parameters<StepContext['restore']>): MaybeAsync<AnyMessage> {
    const message = restoreMessage(this.task.cluster, source, record)
    return typeof message === 'function' ? message(this.createSchemaWait()) : message
  }

  createSchemaWait(): SchemaWait {
    return this.#collector.createSchemaWait()
  }

  raiseFloor(tableIndex: number, floorMs: number): void {
    const floors = this.floors ?? this.task.floors
    if (floorMs > floors[tableIndex]!) this.floors = floors.with(tableIndex, floorMs)
  }

  reportLate(record: Envelope, step: string, reason: LateRecord['reason'], thrown?: unknown): unknown {
    const { plan, lateTopic, stage, stageOutput, partition } = this.task
    const { message, time, watermarkMs, id } = record
    const error = thrown === undefined ? undefined : messageOf(thrown).slice(0, ERROR_LENGTH_MAX)
    ;(this.late ??= []).push({ record, step, reason, error })
    if (plan.onLate !== undefined) {
      const item = plan.isPipeline ? toLateRecord(record, step, reason) : message
      const { number, origin, signal } = this.attempt
      const attempt = { number, origin, signal, id: step === '' ? id : `${step}@${id}` }
      return plan.onLate(item as never, this.outputAt(time, watermarkMs), attempt)
    }
    if (lateTopic === null) return undefined
    const value = lateValueOf(record)
    const headers = [
      ...record.headersFor(true, record.isUnchanged),
      { key: LATE_HEADER, value: JSON.stringify({ reason, step, id, error }) },
      { key: TIME_HEADER, value: String(time) },
    ]
    if ((reason === 'no-row' || reason === 'failed') && findRedriveStep(stage, step))
      headers.push(
        ...redriveHeaders(record, {
          group: stageOutput.group,
          partition,
          step,
          reason,
          error,
          ownCount: headers.length - 2,
        }),
      )
    return this.write(lateTopic, { key: message.raw.key, value, headers, partition: 0 }, value?.length ?? 0)
  }

  get #collector(): AttemptOutput {
    return (this.collected ??= new AttemptOutput(this.task.cluster, this.attempt, this))
  }
}

function lateValueOf(record: Envelope): Buffer | string | null {
  if (record.isUnchanged) return record.message.raw.value
  try {
    return formatStateJson(record.value)
  } catch {
    // A value that was never meant to be stored, such as a class instance, is kept as text. The id leads to its source.
    return JSON.stringify(inspect(record.value, { depth: null, breakLength: Infinity }))
  }
}

/** Its properties are enumerable, so that it can be spread or sent as JSON. The value is decoded only if it is used. */
function toLateRecord(record: Envelope, step: string, reason: LateRecord['reason']): LateRecord {
  const { time, id, header } = record
  return {
    get key() {
      return record.stateKey === null ? null : record.key
    },
    get value() {
      return record.value
    },
    time,
    id,
    step,
    reason,
    header,
  }
}
