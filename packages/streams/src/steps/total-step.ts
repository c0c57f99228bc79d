/**
 * The step of `Stream.aggregate` without a window. A key's entry is `TIME,SUM`, where the time is the highest of its records. A
 * total has that time, so later steps that sort keep the order of a key's totals. A null total deletes the entry.
 */
import { TOTALS_SHAPE } from '../core/stored-shape.ts'
import { writeSum } from '../core/windows.ts'
import { Aggregates } from './aggregates.ts'
import type { AggregateFunctions } from './aggregates.ts'
import type { Envelope } from './envelope.ts'
import { Step } from './step.ts'
import type { StepContext, StoreSpec } from './step.ts'

export class TotalStep extends Step {
  override readonly stores: readonly StoreSpec[]
  readonly revisesResults = true
  readonly #aggregates: Aggregates

  /** @throws ConfigError */
  constructor(name: string, options: AggregateFunctions) {
    super(name)
    this.stores = [{ name: `_${name}`, shape: TOTALS_SHAPE }]
    this.#aggregates = new Aggregates(`total of the step ${name}`, options)
  }

  onRecord(context: StepContext, record: Envelope, side: number): unknown {
    this.keyCheck?.onRecord(context, record, side)
    const view = this.viewOf(context, record.requireKey())
    const { draft, table, key } = view
    const { head: entry, tail } = draft.get(table, key)
    const timeMs = entry === null ? record.time : Math.max(record.time, Number.parseFloat(entry))
    const sum = this.#aggregates.add(context, view, tail ?? (entry && sumOf(entry)), record)
    if (sum === null) draft.delete(table, key)
    else writeSum(view, key, `${timeMs},`, sum, Infinity)
    const total = record.withValue(sum === null ? null : this.#aggregates.decode(sum), record.ownId, timeMs)
    total.series = this.seriesOf(key)
    return this.forward(context, total)
  }

  override keyOf(entryKey: string): string {
    return entryKey
  }

  totalOf(entry: string): unknown {
    return this.#aggregates.decode(sumOf(entry))
  }
}

function sumOf(entry: string): string {
  return entry.slice(entry.indexOf(',') + 1)
}
