/**
 * Buffers records until the watermark has passed them, and releases them by event time and id. So the next step's input does not
 * depend on how partitions and topics were interleaved. A record that is behind the watermark is released at once.
 *
 * An entry is one record under the key `ID:KEY`, or a run of packed records (`core/sorted-runs.ts`).
 */
import { getOrInsert } from '@millrace/base'
import type { TopicPartition } from '@millrace/client'
import { Message } from '@millrace/reader'
import { isRun, SortedRuns } from '../core/sorted-runs.ts'
import { SORT_SHAPE } from '../core/stored-shape.ts'
import type { Envelope } from './envelope.ts'
import { andThen } from './maybe-async.ts'
import type { MaybeAsync } from './maybe-async.ts'
import { GRACE_OPTION } from './option-checks.ts'
import { PACK_BYTES_MAX, PackedRecord, packRecord, timeAt } from './packed-record.ts'
import { Step } from './step.ts'
import type { DueRecord, StepContext, StoreSpec, TaskView } from './step.ts'
import { toEntryPrefix } from './stored-form.ts'
import { deserializeRecord, restoreRecord, serializeRecord, valueBytesOf } from './stored-record.ts'

/** Ends the entry key of a record without a key. `toSortKey` escapes the percent sign. */
const NO_KEY = '%:'

export class SortStep extends Step {
  override readonly stores: readonly StoreSpec[]
  override readonly graceMs: number
  /** Each task's open runs, by source topic and partition. */
  readonly #runs = new WeakMap<TaskView, Map<string, SortedRuns[]>>()

  /** @param name the name of the step that needs the order @throws ConfigError */
  constructor(name: string, graceMs: number | undefined) {
    super(name)
    this.stores = [SortStep.storeOf(name)]
    this.graceMs = graceMs ?? GRACE_OPTION.default
  }

  static storeOf(name: string): StoreSpec {
    return { name: `_${name}-buffer`, shape: SORT_SHAPE }
  }

  onRecord(context: StepContext, record: Envelope): unknown {
    const view = this.viewOf(context, record.requireKey())
    const { task } = context
    const { message, ownId, series, time } = record
    // A run breaks ties by arrival, which gives the order of the ids only for source records that have taken one route.
    if (!task.packsRecords || !task.keepsOffsetOrder || ownId !== null || series !== null)
      return void this.store(
        context,
        record,
        series === null ? record.path : `${series}@${task.nextSequence()}`,
        time + 1,
      )
    requireValidValue(record)
    const runs = this.#runsOf(task, message)
    const packed = packRecord(record, view.key, valueBytesOf(record, this.name), message.headers)
    if (packed !== null) return runs.add(view, time, packed)
    // A large record takes its place between the runs.
    runs.close()
    return void this.store(context, record, nextRunName(task, message.topic, message.partition), time + 1)
  }

  override onDue(context: StepContext, entryKey: string): unknown {
    return andThen(this.take(context, entryKey), (record) => this.forward(context, record))
  }

  override onFailed(context: StepContext, entryKey: string, error: unknown): unknown {
    return andThen(this.take(context, entryKey), (record) =>
      context.reportLate(record, this.name, 'failed', error),
    )
  }

  hasReleased(context: StepContext, timeMs: number): boolean {
    return timeMs < this.floorOf(context)
  }

  override describeDue(entryKey: string, value: string): DueRecord {
    if (!isRun(entryKey)) return super.describeDue(entryKey, value)
    const { key, fields } = new PackedRecord(value, 0)
    return { key, id: fields.slice(0, 3).join() }
  }

  /** Gives the record an entry of its own. @param rank orders the entries with the same due time @returns the entry's key */
  protected store(context: StepContext, record: Envelope, rank: string, dueMs: number): string {
    const { draft, table, key } = this.viewOf(context, record.stateKey ?? '')
    const end = record.stateKey === null ? NO_KEY : `:${key}`
    let id = toSortKey(rank)
    requireValidValue(record)
    // Ids repeat if a topic is recreated.
    while (draft.get(table, id + end).value !== null) id += '~'
    draft.set(table, id + end, serializeRecord(record, this.name), dueMs)
    return id + end
  }

  protected take(context: StepContext, entryKey: string): MaybeAsync<Envelope> {
    const { draft, table } = this.viewOf(context, '')
    const { value, dueMs } = draft.get(table, entryKey)
    const first = isRun(entryKey) ? new PackedRecord(value!, 0) : null
    if (first === null || first.end === value!.length) draft.delete(table, entryKey)
    else draft.set(table, entryKey, value!.slice(first.end), timeAt(value!, first.end) + 1)
    context.raiseFloor(this.firstTable, dueMs)
    if (first !== null) return restoreRecord(context, this, first.fields, first)
    return this.read(context, entryKey, value!)
  }

  /** The record of an entry that is no run. */
  protected read(context: StepContext, entryKey: string, value: string): MaybeAsync<Envelope> {
    const hasKey = !entryKey.startsWith(NO_KEY, entryKey.indexOf(':') - 1)
    return deserializeRecord(context, this, hasKey ? this.keyOf(entryKey) : null, value)
  }

  #runsOf(task: TaskView, { topic, partition }: TopicPartition): SortedRuns {
    const byTopic = this.#runs.get(task) ?? new Map<string, SortedRuns[]>()
    const known = byTopic.get(topic)?.[partition]
    if (known !== undefined) return known
    const createKey = (): string => toSortKey(nextRunName(task, topic, partition))
    this.#runs.set(task, byTopic)
    return (getOrInsert(byTopic, topic, () => [])[partition] = new SortedRuns(PACK_BYTES_MAX, createKey))
  }
}

function nextRunName(task: TaskView, topic: string, partition: number): string {
  return `${topic}/${partition}/~${task.nextSequence()}`
}

/** An invalid value must fail before it is buffered, while it can still become a dead letter. */
function requireValidValue(record: Envelope): void {
  if (record.isUnchanged && !record.isValid && Message.valueBytes(record.message) !== null) void record.value
}

/** Each number is preceded by its length, so that offset 9 sorts before offset 10. */
function toSortKey(id: string): string {
  return toEntryPrefix(id.replaceAll(/\d+/g, (digits) => digits.length.toString(36) + digits))
}
