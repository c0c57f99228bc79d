/** One operator of a stage. A record passes all steps of its stage in one attempt, unless a step buffers it. */
import { raw } from '@millrace/client'
import type { Cluster, RawInput, SchemaWait, Serde } from '@millrace/client'
import type { AnyMessage, Attempt, CrashBlame, Output, Route } from '@millrace/handlers'
import { CrashGuard } from '@millrace/member'
import type { ProducerRecord } from '@millrace/producer-client'
import type { Message } from '@millrace/reader'
import { rowHash } from '../core/row-hash.ts'
import type { StateTable } from '../core/state-table.ts'
import type { StoredShape } from '../core/stored-shape.ts'
import { recordKeyOfEntry } from '../core/windows.ts'
import type { KeyView } from '../core/windows.ts'
import type { StoredEntry, WriteBuffer } from '../core/write-buffer.ts'
import type { LateRecord } from '../pipeline-options.ts'
import type { Envelope } from './envelope.ts'
import type { MaybeAsync } from './maybe-async.ts'

export interface StoreSpec {
  readonly name: string
  readonly shape?: StoredShape
  readonly ttlMs?: number
  readonly isDueByClock?: true
  /** How many entries the statistics count as one key. Default 1. */
  readonly entriesPerKey?: number
  /** Set if it does not matter in which partition a key's entries are. */
  readonly isUnkeyed?: true
  readonly floorShiftMs?: number
}

/** The part of a stream task that steps may use. */
export interface TaskView extends Pick<Route, 'serdesOf'> {
  readonly cluster: Cluster
  /** One table and one floor per store of the stage. */
  readonly tables: readonly StateTable[]
  readonly floors: readonly number[]
  readonly partition: number
  /** The time up to which wall-clock entries are due, updated every tenth of a second. In a scheduler, see `DueGate`. */
  readonly wallMs: number
  /** `DueGate.outageEndMs` in a scheduler; otherwise −Infinity. */
  readonly outageEndMs: number
  /** `DueGate.backlogMs` in a scheduler; otherwise −Infinity. */
  readonly backlogMs: number
  /** Whether the task has lost its partitions, and its stores with them. */
  readonly isClosed: boolean
  /** Aborts when the task closes. */
  readonly closing: AbortSignal
  /** Whether the run looks for what crashes the process. The application's code must then run only within its own job. */
  readonly isSearching: boolean
  /** Whether several records may share one record of a repartition or changelog topic. */
  readonly packsRecords: boolean
  /** Whether the records of a source partition arrive in the order of their offsets. After a second change of key, they don't. */
  readonly keepsOffsetOrder: boolean
  partitionCountOf(topic: string): number
  /** Two numbers with a dot between them, which rise with each call, also from one owner of the partition to the next. */
  nextSequence(): string
  /** Reports a store error to the task before it is thrown to the handler, which might swallow it. */
  onError(error: unknown): void
  /** Stops the run, and ends the task without a commit. */
  stopRun(error: Error): void
  /** Ends the task without a commit. The records since the last commit are then handled again. */
  close(): void
}

/** One attempt at a job. Its state changes and output take effect only if it succeeds. */
export interface StepContext {
  readonly task: TaskView
  readonly draft: WriteBuffer
  readonly attempt: Attempt
  /** The task's watermark when the job was queued, before any grace period. */
  readonly taskWatermarkMs: number
  /** The task's watermark as far as its due entries have been handled. */
  readonly progressMs: number
  /** Whether the time of the job's message is ahead of the clock, or of the messages after it. */
  readonly isTimeSuspect: boolean
  /** The timer that is firing, for error messages. */
  timerName: string | null
  /** Set if the job has been in a crash, whose cause may be one of the timers that it fires. */
  readonly blame: CrashBlame | null
  /** A watermark that all tasks of the stage have committed for a topic that it writes. */
  groupWatermarkOf(topic: string): number
  /** Returns the output, whose records get this event time from now on. */
  outputAt(timeMs: number, watermarkMs: number): Output
  /** Writes bytes that nobody changes any more to an internal topic. */
  write(topic: string, record: ProducerRecord<RawInput, RawInput>, bytes: number): void
  writePart(part: OutgoingPart): void
  restore(...args: ConstructorParameters<typeof Message<unknown, unknown>>): MaybeAsync<AnyMessage>
  createSchemaWait(): SchemaWait
  raiseFloor(tableIndex: number, floorMs: number): void
  reportLate(record: Envelope, step: string, reason: LateRecord['reason'], error?: unknown): unknown
}

/** A packed record on its way to a repartition topic. */
export interface OutgoingPart {
  readonly topic: string
  readonly partition: number
  readonly packed: string
  readonly groupWatermarkMs: number
}

/** What a due entry is about. `id` stays the same when the task is restarted. */
export interface DueRecord {
  readonly key: string
  readonly id: string
}

/** Where records go next. `side` is 1 for the second input of a join. */
export interface StepLink {
  readonly step: Step
  readonly side: number
}

/** Examines a step's keys. Each method throws if the run must stop. */
export interface StepCheck {
  onRestored(step: Step, table: StateTable, warnings: Cluster['warnings']): void
  onRecord(context: StepContext, record: Envelope, side: number): void
}

export abstract class Step {
  /** Empty for the single step of a transform, aggregate or join, whose callbacks get messages instead of records. */
  readonly name: string
  readonly stores: readonly StoreSpec[] = []
  readonly graceMs: number = 0
  /** How much older than the step's watermark its results can be. */
  readonly holdMs: number = 0
  /** Whether the step's entries are due whatever the watermark is. */
  readonly isDueAtOnce: boolean = false
  /** `StagePlanner` sets these five when it adds the step to a stage. */
  next: StepLink | null = null
  keySerde: Serde<unknown, never> = raw()
  /** A step with state or several inputs passes it each record first. */
  keyCheck: StepCheck | null = null
  firstTable = 0
  /** How far the step's watermark is behind the task's. −Infinity for a removed step, whose entries are all due. */
  lagMs = 0
  /** If set, the step's entries are also due when the watermark of this input alone is the grace period past them. */
  dueByTopic: string | null = null

  constructor(name = '') {
    this.name = name
  }

  abstract onRecord(context: StepContext, record: Envelope, side: number): unknown

  /** Handles an entry of one of the step's stores, once the step's watermark has reached its due time. */
  onDue?(context: StepContext, entryKey: string, tableIndex: number): unknown

  /** Since when an entry of the first store is due, if that can be before its stored due time. */
  findDueMs?(entry: StoredEntry): number

  /** Whether the task should rather take a record, or an earlier step's entry, than this one. */
  mayPostpone?(task: TaskView, entryKey: string, timeoutMs: number): boolean

  /** Reports and removes a buffered record on which the later steps keep failing. */
  onFailed?(context: StepContext, entryKey: string, error: unknown): unknown

  /** Takes a record that the step has reported as `no-row` or `failed`. The step's last store remembers which it has taken. */
  onRedriven?(context: StepContext, record: Envelope): unknown

  keyOf(entryKey: string): string {
    return recordKeyOfEntry(entryKey)
  }

  /** The side whose record has made the entry. */
  sideOf(_entryKey: string): number {
    return 0
  }

  describeDue(entryKey: string, _value: string): DueRecord {
    return { key: this.keyOf(entryKey), id: entryKey }
  }

  protected forward(context: StepContext, record: Envelope): unknown {
    return this.next?.step.onRecord(context, record, this.next.side)
  }

  /** The `Envelope.series` of the step's results for one key. */
  protected seriesOf(key: string): string {
    return `${this.name}/${key}`
  }

  protected viewOf({ draft, task }: StepContext, key: string): KeyView {
    return { draft, table: task.tables[this.firstTable]!, key }
  }

  protected floorOf({ task }: StepContext): number {
    return task.floors[this.firstTable]!
  }

  /** What the application's callbacks get. */
  protected itemOf(record: Envelope): never {
    return (this.name === '' ? record.message : record) as never
  }
}

/** @param identity names an entry, and is the same for every owner of the partition */
export function crashIdOf(identity: string): number {
  return CrashGuard.entryIdOf(rowHash(identity, '', Infinity))
}
