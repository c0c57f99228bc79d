/**
 * Buffers records until the watermark has passed them, and releases them by event time and id. So the next step's input does not
 * depend on how partitions and topics were interleaved. A record that is behind the watermark is released at once.
 */
import { SORT_SHAPE } from '../core/stored-shape.ts'
import type { Envelope } from './envelope.ts'
import { andThen } from './maybe-async.ts'
import type { MaybeAsync } from './maybe-async.ts'
import { resolveGrace } from './option-checks.ts'
import { Step } from './step.ts'
import type { StepContext, StoreSpec } from './step.ts'
import { toEntryPrefix } from './stored-form.ts'
import { deserializeRecord, serializeRecord } from './stored-record.ts'

export class SortStep extends Step {
  override readonly stores: readonly StoreSpec[]
  override readonly graceMs: number

  /** @param name the name of the step that needs the order @throws ConfigError */
  constructor(name: string, graceMs: number | undefined) {
    super(name)
    this.stores = [{ name: `_${name}-buffer`, shape: SORT_SHAPE }]
    this.graceMs = resolveGrace(graceMs)
  }

  onRecord(context: StepContext, record: Envelope): void {
    const { draft, table, key } = this.viewOf(context, record.requireKey())
    // An invalid value must fail now, while it can still become a dead letter.
    if (record.message.raw.value !== null) void record.value
    const rank = record.series === null ? record.id : `${record.series}@${context.task.nextSequence()}`
    // Each number is preceded by its length, so that offset 9 sorts before offset 10.
    let id = toEntryPrefix(rank.replaceAll(/\d+/g, (digits) => digits.length.toString(36) + digits))
    // Ids repeat if a topic is recreated.
    while (draft.get(table, `${id}:${key}`).value !== null) id += '~'
    draft.set(table, `${id}:${key}`, serializeRecord(context, record, this.name), record.time + 1)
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

  #take(context: StepContext, entryKey: string): MaybeAsync<Envelope> {
    const { draft, table, key } = this.viewOf(context, this.keyOf(entryKey))
    const { value, dueMs } = draft.get(table, entryKey)
    draft.delete(table, entryKey)
    context.raiseFloor(this.firstTable, dueMs)
    return deserializeRecord(context, this, key, value!)
  }
}
