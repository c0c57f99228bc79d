/** The step of `Stream.joinTable`. A `SortStep` before it holds each record until the table's watermark has passed it too. */
import { applyDefaults } from '@millrace/base'
import { partitionName } from '@millrace/client'
import { ParseCache } from '../core/parse-cache.ts'
import { TABLE_JOIN_SHAPE } from '../core/stored-shape.ts'
import { VersionedRows } from '../core/versioned-rows.ts'
import { TABLE_JOIN_OPTIONS } from '../pipeline-options.ts'
import type { TableJoinOptions } from '../pipeline-options.ts'
import type { Envelope } from './envelope.ts'
import { andThen } from './maybe-async.ts'
import type { MaybeAsync } from './maybe-async.ts'
import { requireSync } from './option-checks.ts'
import { RecentTimes } from './recent-times.ts'
import type { SortStep } from './sort-step.ts'
import { Step } from './step.ts'
import type { StepContext, StoreSpec } from './step.ts'
import { parseRecord, restoreRecord, serializeRecord } from './stored-record.ts'

export type AnyTableJoinOptions = TableJoinOptions<unknown, never, unknown, unknown, string>

interface ParsedRow {
  readonly parsed: ReturnType<typeof parseRecord>
  primitive?: Pick<Envelope, 'value'>
}

export class TableJoinStep extends Step {
  override readonly stores: readonly StoreSpec[]
  readonly #buffer: SortStep
  readonly #combine: AnyTableJoinOptions['combine']
  readonly #isLeftJoin: boolean
  readonly #historyMs: number
  /** The times of the records that a left join has combined with null. */
  readonly #unmatched = new RecentTimes()
  readonly #rows = new ParseCache((stored): ParsedRow => ({ parsed: parseRecord('', stored) }))

  constructor(buffer: SortStep, options: AnyTableJoinOptions) {
    super(buffer.name)
    this.stores = [{ name: `_${buffer.name}`, shape: TABLE_JOIN_SHAPE }]
    this.#buffer = buffer
    this.#combine = options.combine
    this.#isLeftJoin = options.kind === 'left'
    this.#historyMs = applyDefaults(TABLE_JOIN_OPTIONS, options).historyMs
  }

  onRecord(context: StepContext, record: Envelope, side: number): unknown {
    this.keyCheck?.onRecord(context, record, side)
    const key = record.requireKey()
    const rows = new VersionedRows(this.viewOf(context, key), this.#historyMs)
    if (side === 1) return this.#onRow(context, rows, record)
    return this.#lookUp(context, rows, record, false)
  }

  override onRedriven(context: StepContext, record: Envelope): unknown {
    const rows = new VersionedRows(this.viewOf(context, record.requireKey()), this.#historyMs)
    return this.#lookUp(context, rows, record, !this.#isLeftJoin)
  }

  #lookUp(context: StepContext, rows: VersionedRows, record: Envelope, acceptsLaterRow: boolean): unknown {
    let stored = rows.at(record.time)
    if (stored === undefined && record.time < this.floorOf(context))
      return context.reportLate(record, this.name, 'late')
    if (acceptsLaterRow) stored ??= rows.firstAfter(record.time)
    const join = (row: unknown): unknown =>
      this.forward(context, record.withValue(requireSync('combine', this.#combine(record.value, row))))
    if (typeof stored === 'string') return andThen(this.#valueOf(context, stored), ({ value }) => join(value))
    if (!this.#isLeftJoin) return context.reportLate(record, this.name, 'no-row')
    this.#unmatched.add(context.task, record.requireKey(), record.time)
    return join(null)
  }

  override sideOf(entryKey: string): number {
    return entryKey.startsWith('r') ? 0 : 1
  }

  override onDue(context: StepContext, entryKey: string): void {
    const rows = new VersionedRows(this.viewOf(context, this.keyOf(entryKey)), this.#historyMs)
    context.raiseFloor(this.firstTable, rows.expire())
  }

  /** An object is decoded for each lookup, because `combine` may change it. */
  #valueOf(context: StepContext, stored: string): MaybeAsync<Pick<Envelope, 'value'>> {
    const row = this.#rows.get(stored)
    return (
      row.primitive ??
      andThen(restoreRecord(context, this, ...row.parsed), ({ value }) => {
        if (Object(value) !== value) row.primitive = { value }
        return { value }
      })
    )
  }

  /** A row that replaces a version which records may already have used is stored, and also reported. */
  #onRow(context: StepContext, rows: VersionedRows, row: Envelope): unknown {
    const isLate = this.#buffer.hasReleased(context, row.time) && typeof rows.at(row.time) === 'string'
    // Reading the value makes an invalid row fail here, instead of every record that would use it.
    const isDeleted = row.message.raw.value === null || row.value === null
    rows.put(row.time, isDeleted ? null : serializeRecord(row, this.name))
    return isLate
      ? context.reportLate(row, this.name, 'late')
      : this.#maybeWarnOfMissedRow(context, rows, row)
  }

  /** A row that is valid from long ago is normal, so only one that a record has needed causes a warning. */
  #maybeWarnOfMissedRow({ task }: StepContext, rows: VersionedRows, row: Envelope): void {
    const unmatchedMs = this.#unmatched.find(task, row.requireKey(), row.time)
    if (unmatchedMs === null || typeof rows.at(unmatchedMs) !== 'string') return
    const { message } = row
    task.cluster.warnings.warn(
      `state:missed-row:${message.topic}:${this.name}`,
      `the row at offset ${message.offset} of ${partitionName(message)} has reached the step ${this.name} too late: a record for which it is valid was already combined with null. Raise the step's graceMs, or its idleMs if the table was quiet. Only the first such row is logged`,
    )
  }
}
