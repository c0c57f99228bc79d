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
import { resolveGrace } from './option-checks.ts'
import { PACK_BYTES_MAX, PackedRecord, packRecord, timeAt } from './packed-record.ts'
import { Step } from './step.ts'
import type { DueRecord, StepContext, StoreSpec, TaskView } from './step.ts'
import { toEntryPrefix } from './stored-form.ts'
import { deserializeRecord, restoreRecord, serializeRecord, valueBytesOf } from './stored-record.ts'

export class SortStep extends Step {
  override readonly stores: readonly StoreSpec[]
  override readonly graceMs: number
  /** Each task's open runs, by source topic and partition. */
  readonly #runs = new WeakMap<TaskView, Map<string, SortedRuns[]>>()

  /** @param name the name of the step that needs the order @throws ConfigError */
  constructor(name: string, graceMs: number | undefined) {
    super(name)
    this.stores = [{ name: `_${name}-buffer`, shape: SORT_SHAPE }]
    this.graceMs = resolveGrace(graceMs)
  }

  onRecord(context: StepContext, record: Envelope): void {
    const view = this.viewOf(context, record.requireKey())
    const { draft, table, key } = view
    const { message, ownId, series, time } = record
    // An invalid value must fail now, while it can still become a dead letter.
    if (record.isUnchanged && !record.isValid && Message.valueBytes(message) !== null) void record.value
    // A run breaks ties by arrival, which gives the order of the ids only for source records that have taken one route.
    if (context.task.packsRecords && context.task.keepsOffsetOrder && ownId === null && series === null) {
      const packed = packRecord(record, key, valueBytesOf(context, record, this.name), message.headers)
      if (packed !== null) return this.#runsOf(context.task, message).add(view, time, packed)
    }
    let id = toSortKey(series === null ? record.id : `${series}@${context.task.nextSequence()}`)
    // Ids repeat if a topic is recreated.
    while (draft.get(table, `${id}:${key}`).value !== null) id += '~'
    draft.set(table, `${id}:${key}`, serializeRecord(context, record, this.name), time + 1)
  }

  override onDue(context: StepContext, entryKey: string): unknown {
    return andThen(this.#take(context, entryKey), (record) => this.forward(context, record))
  }

  override onFailed(context: StepContext, entryKey: string, error: unknown): unknown {
    return andThen(this.#take(context, entryKey), (record) =>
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

  #take(context: StepContext, entryKey: string): MaybeAsync<Envelope> {
    const { draft, table } = this.viewOf(context, '')
    const { value, dueMs } = draft.get(table, entryKey)
    const first = isRun(entryKey) ? new PackedRecord(value!, 0) : null
    if (first === null || first.end === value!.length) draft.delete(table, entryKey)
    else draft.set(table, entryKey, value!.slice(first.end), timeAt(value!, first.end) + 1)
    context.raiseFloor(this.firstTable, dueMs)
    return first === null
      ? deserializeRecord(context, this, this.keyOf(entryKey), value!)
      : restoreRecord(context, this, first.fields, first)
  }

  #runsOf(task: TaskView, { topic, partition }: TopicPartition): SortedRuns {
    const byTopic = this.#runs.get(task) ?? new Map<string, SortedRuns[]>()
    const known = byTopic.get(topic)?.[partition]
    if (known !== undefined) return known
    const createKey = (): string => toSortKey(`${topic}/${partition}/~${task.nextSequence()}`)
    this.#runs.set(task, byTopic)
    return (getOrInsert(byTopic, topic, () => [])[partition] = new SortedRuns(PACK_BYTES_MAX, createKey))
  }
}

/** Each number is preceded by its length, so that offset 9 sorts before offset 10. */
function toSortKey(id: string): string {
  return toEntryPrefix(id.replaceAll(/\d+/g, (digits) => digits.length.toString(36) + digits))
}
