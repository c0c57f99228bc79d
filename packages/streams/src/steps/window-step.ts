/** The step of `Consumer.aggregate` and `Stream.aggregate`. */
import { applyDefaults } from '@millrace/base'
import { ConfigError, requireBetween } from '@millrace/client'
import type { WindowResult } from '@millrace/handlers'
import { alignedWindows, FixedWindows } from '../core/fixed-windows.ts'
import { SessionWindows } from '../core/session-windows.ts'
import type { StateTable } from '../core/state-table.ts'
import { aggregateShape } from '../core/stored-shape.ts'
import type { WindowShape } from '../core/stored-shape.ts'
import type {
  StoredWindow,
  Sum,
  WindowAttempt,
  WindowQuery,
  Windows,
  WindowSettings,
} from '../core/windows.ts'
import type { WriteBuffer } from '../core/write-buffer.ts'
import { WINDOW_OPTIONS } from '../state-options.ts'
import type {
  Aggregation,
  CalendarWindow,
  SessionWindows as Sessions,
  TimeWindows,
} from '../state-options.ts'
import { Aggregates } from './aggregates.ts'
import type { Item } from './aggregates.ts'
import { CalendarWindows, WEEKDAYS } from './calendar-windows.ts'
import { Envelope } from './envelope.ts'
import { andThen, eachInOrder } from './maybe-async.ts'
import { requireFunction } from './option-checks.ts'
import { Step } from './step.ts'
import type { StepContext, StoreSpec } from './step.ts'
import { toIdPart } from './stored-form.ts'
import { keyMessage } from './stored-record.ts'

export type AnyAggregation = Aggregation<never, unknown>

type GivenWindow = Partial<TimeWindows & Sessions & CalendarWindow>

const WINDOWS_PER_RECORD_MAX = 1000

export class WindowStep extends Step {
  override readonly stores: readonly StoreSpec[]
  override readonly graceMs: number
  override readonly holdMs: number
  /** Whether a window can have several results. */
  readonly revisesResults: boolean
  readonly #windows: Windows
  readonly #aggregates: Aggregates

  /** @param writesJson whether the results go straight to a JSON topic @throws ConfigError */
  constructor(name: string, options: AnyAggregation, { hasBy = false, writesJson = false } = {}) {
    super(name)
    this.#aggregates = new Aggregates(`sum of a window${name && ` of the step ${name}`}`, options, writesJson)
    const window: GivenWindow = options.window
    const emitsUpdates = options.emit === 'updates'
    const { graceMs, allowedLatenessMs: latenessMs } = applyDefaults(WINDOW_OPTIONS, window)
    // Every update already replaces the previous one, so the window simply stays open for the allowed lateness.
    const { windows, shape } = resolveWindows(window, options, {
      emitsUpdates,
      latenessMs: emitsUpdates ? 0 : latenessMs,
    })
    const entriesPerKey = emitsUpdates && windows instanceof FixedWindows ? 2 : 1
    this.stores = [
      { name: `_${name || 'windows'}`, shape: aggregateShape(shape, hasBy, emitsUpdates), entriesPerKey },
    ]
    this.graceMs = graceMs + (emitsUpdates ? latenessMs : 0)
    // An update leaves at once, and like a correction, it does not make later steps wait for the allowed lateness.
    this.holdMs = emitsUpdates ? -latenessMs : (window.gapMs ?? 0)
    this.revisesResults = emitsUpdates || latenessMs > 0
    this.#windows = windows
  }

  onRecord(context: StepContext, record: Envelope, side: number): unknown {
    this.keyCheck?.onRecord(context, record, side)
    const attempt = new AggregateAttempt(
      this.#aggregates,
      context,
      this.firstTable,
      record.requireKey(),
      this.name === '' ? record.message : record,
    )
    const isCounted = this.#windows.add(
      attempt,
      record.time,
      record.watermarkMs - this.graceMs,
      this.floorOf(context),
    )
    const emitted = attempt.results === null ? undefined : this.#emit(context, attempt, record)
    return isCounted ? emitted : andThen(emitted, () => context.reportLate(record, this.name, 'late'))
  }

  override onDue(context: StepContext, entryKey: string): unknown {
    const attempt = new AggregateAttempt(
      this.#aggregates,
      context,
      this.firstTable,
      this.keyOf(entryKey),
      null,
    )
    context.raiseFloor(this.firstTable, this.#windows.close(attempt, entryKey))
    return attempt.results === null ? undefined : this.#emit(context, attempt, null)
  }

  find(
    key: string,
    read: WindowQuery['read'],
    timeMs: number,
    taskWatermarkMs: number,
  ): WindowResult<unknown>[] {
    const aggregates = this.#aggregates
    const query: WindowQuery = {
      key,
      read,
      merge: (earlier, later) => aggregates.merge(earlier, later),
    }
    return this.#windows
      .find(query, timeMs, taskWatermarkMs - this.lagMs)
      .map((window) => resultOf(aggregates, window))
  }

  /**
   * A result's event time is the last millisecond of its window, and an update's is the highest of the window's records. So a
   * result is never older than one that it replaces.
   */
  #emit(context: StepContext, { key, results }: AggregateAttempt, cause: Envelope | null): unknown {
    const causeWatermarkMs = (cause?.watermarkMs ?? -Infinity) - this.graceMs - this.holdMs
    return andThen(keyMessage(context, this, key), (message) =>
      eachInOrder(results!, ([result, window]) => {
        const lastMs = this.#windows instanceof SessionWindows ? result.end : result.end - 1
        const timeMs = window.latestMs ?? lastMs
        const revision = cause?.path ?? window.revision ?? 0
        const id =
          this.name &&
          `${this.name}@${result.start}/${result.end}/${toIdPart(key)}${revision === 0 ? '' : `@${revision}`}`
        const record = new Envelope(message, key, timeMs, Math.max(causeWatermarkMs, timeMs))
        if (this.revisesResults) record.series = this.seriesOf(key)
        return this.forward(context, record.withValue(result, id))
      }),
    )
  }
}

function resolveWindows(
  window: GivenWindow,
  { merge }: AnyAggregation,
  settings: WindowSettings,
): { windows: Windows; shape: WindowShape } {
  const { sizeMs, advanceMs = sizeMs, gapMs, calendar } = window
  const { timeZone, weekStart } = applyDefaults(WINDOW_OPTIONS, window)
  const kinds = [advanceMs, gapMs, calendar ?? window.timeZone].filter((each) => each !== undefined)
  if (kinds.length !== 1 || (sizeMs ?? gapMs ?? calendar) === undefined)
    throw new ConfigError(
      'window must be { sizeMs }, { sizeMs, advanceMs }, { gapMs } or { calendar, timeZone }, each with an optional graceMs',
    )
  if (window.weekStart !== undefined && calendar !== 'week')
    throw new ConfigError("window.weekStart needs calendar: 'week'")
  if (gapMs !== undefined) {
    requireFunction('merge, which sessions need,', merge, '(earlier, later) => earlier + later')
    return { windows: new SessionWindows(gapMs, settings), shape: { gapMs } }
  }
  if (sizeMs === undefined) {
    const bounds = new CalendarWindows(calendar!, timeZone, WEEKDAYS.indexOf(weekStart))
    const shape = { calendar: calendar === 'week' ? `week from ${weekStart}` : calendar!, timeZone }
    return { windows: new FixedWindows(bounds, settings), shape }
  }
  requireBetween('window.advanceMs', advanceMs!, 1, sizeMs)
  if (sizeMs / advanceMs! > WINDOWS_PER_RECORD_MAX)
    throw new ConfigError(
      `each record would be in ${Math.ceil(sizeMs / advanceMs!)} windows, and ${WINDOWS_PER_RECORD_MAX} are the limit: raise window.advanceMs`,
    )
  return {
    windows: new FixedWindows(alignedWindows(sizeMs, advanceMs!), settings),
    shape: { sizeMs, advanceMs: advanceMs! },
  }
}

function resultOf(aggregates: Aggregates, { startMs, endMs, sum }: StoredWindow): WindowResult<unknown> {
  return { start: startMs, end: endMs, value: aggregates.decode(sum) }
}

class AggregateAttempt implements WindowAttempt {
  readonly draft: WriteBuffer
  readonly table: StateTable
  readonly key: string
  results: [result: WindowResult<unknown>, window: StoredWindow][] | null = null
  readonly #aggregates: Aggregates
  readonly #item: Item | null
  readonly #context: StepContext

  constructor(
    aggregates: Aggregates,
    context: StepContext,
    tableIndex: number,
    key: string,
    item: Item | null,
  ) {
    this.#context = context
    this.draft = context.draft
    this.table = context.task.tables[tableIndex]!
    this.key = key
    this.#aggregates = aggregates
    this.#item = item
  }

  add(sum: Sum | null): Sum {
    return this.#aggregates.add(this.#context, this, sum, this.#item!) ?? this.#aggregates.encode(null)
  }

  merge(earlier: Sum, later: Sum): string {
    return this.#aggregates.merge(earlier, later)
  }

  emit(window: StoredWindow, replaced?: readonly StoredWindow[]): void {
    const result = resultOf(this.#aggregates, window)
    const replaces = replaced?.map((each) => resultOf(this.#aggregates, each))
    ;(this.results ??= []).push([replaces === undefined ? result : { ...result, replaces }, window])
  }
}
