/**
 * Computes a run's results from whole arrays. A record that the run has reported is left out at the step that reported it, so equal
 * results prove that counted plus reported records equal the input.
 *
 * Must not know: partitions, watermarks, the order of arrival, or any code of the product.
 */
import type { Flow, RunPlan, Step, Window } from './pipeline-plan.ts'
import { BUCKET_MS, combine, idOf, newKeyOf, TIMER_GRACE_MS, type Value, valuesOf } from './step-logic.ts'

export interface Row {
  readonly key: string
  readonly value: Value
  readonly timeMs: number
  readonly mayBeReported?: boolean
  readonly isDeletion?: boolean
}

/** A record of a late topic. */
export interface Report {
  readonly step: string
  readonly reason: string
  readonly id: string
}

const HOUR_MS = 3_600_000

export class PlainComputation {
  readonly results: readonly Row[]
  /** The reports that no flaw of the input explains. */
  readonly unexplained: Report[]
  /** The records without a table row that were not reported. */
  readonly unreported: Row[] = []
  readonly #isPipeline: boolean
  readonly #topics: ReadonlyMap<string, readonly Row[]>

  constructor(
    { method, flow }: RunPlan,
    topics: ReadonlyMap<string, readonly Row[]>,
    reports: readonly Report[],
  ) {
    this.#isPipeline = method === 'pipeline'
    this.#topics = topics
    this.unexplained = [...reports]
    this.results = this.#rowsOf(flow)
  }

  #rowsOf(flow: Flow): readonly Row[] {
    if (typeof flow === 'string')
      return this.#topics
        .get(flow)!
        .filter((row) => !(row.mayBeReported && this.#takeReport('', 'future', row)))
    const rows = this.#counted(flow, flow.input)
    switch (flow.kind) {
      case 'filter':
      case 'map':
      case 'flatMap':
        return rows.flatMap((row) => valuesOf(flow, row.value).map((value) => ({ ...row, value })))
      case 'keyBy':
        return rows.map((row) => ({ ...row, key: newKeyOf(flow, row.value) }))
      case 'merge':
        return [...rows, ...this.#rowsOf(flow.other)]
      case 'deduplicate':
        return [...new Map(rows.map((row) => [`${row.key} ${idOf(row.value)}`, row])).values()]
      case 'aggregate':
        return aggregate(rows, flow.window, 'gapMs' in flow.window ? 0 : -1)
      case 'process':
        return aggregate(rows, { sizeMs: BUCKET_MS }, this.#isPipeline ? 0 : TIMER_GRACE_MS)
      case 'join':
        return join(rows, this.#counted(flow, flow.other), flow)
      case 'joinTable':
        return rows.flatMap((row) => this.#lookUp(row, flow))
    }
  }

  #counted({ name }: Step, input: Flow): Row[] {
    const step = this.#isPipeline ? name : ''
    return this.#rowsOf(input).filter((row) => !(row.mayBeReported && this.#takeReport(step, 'late', row)))
  }

  #lookUp(row: Row, { name, table, isLeft }: Step & { kind: 'joinTable' }): Row[] {
    const version = this.#topics
      .get(table)!
      .findLast(({ key, timeMs }) => key === row.key && timeMs <= row.timeMs)
    const found = version === undefined || version.isDeletion ? null : version.value
    if (found !== null || isLeft) return [{ ...row, value: combine(row.value, found) }]
    if (!this.#takeReport(name, 'no-row', row)) this.unreported.push(row)
    return []
  }

  #takeReport(step: string, reason: string, { value }: Row): boolean {
    const at = this.unexplained.findIndex(
      (each) => each.step === step && each.reason === reason && each.id === idOf(value),
    )
    if (at >= 0) this.unexplained.splice(at, 1)
    return at >= 0
  }
}

function join(
  lefts: readonly Row[],
  rights: readonly Row[],
  { withinMs, isLeft }: Step & { kind: 'join' },
): Row[] {
  return lefts.flatMap((left) => {
    const partners = rights.filter(
      ({ key, timeMs }) => key === left.key && Math.abs(timeMs - left.timeMs) <= withinMs,
    )
    if (partners.length === 0 && isLeft) return [{ ...left, value: combine(left.value, null) }]
    return partners.map((right) => ({
      key: left.key,
      value: combine(left.value, right.value),
      timeMs: Math.max(left.timeMs, right.timeMs),
      mayBeReported: left.mayBeReported || right.mayBeReported,
    }))
  })
}

/** @param afterEndMs the time of a result, relative to the end of its window */
function aggregate(rows: readonly Row[], window: Window, afterEndMs: number): Row[] {
  return [...Map.groupBy(rows, ({ key }) => key)].flatMap(([key, ofKey]) => {
    const times = ofKey.map(({ timeMs }) => timeMs).toSorted((one, other) => one - other)
    const entries = ofKey.flatMap((row) =>
      spansOf(window, row.timeMs, times).map(([start, end]) => ({ row, start, end })),
    )
    return [...Map.groupBy(entries, ({ start }) => start)].map(([start, members]) => ({
      key,
      value: { start, end: members[0]!.end, value: members.map(({ row }) => idOf(row.value)) },
      timeMs: members[0]!.end + afterEndMs,
      mayBeReported: members.some(({ row }) => row.mayBeReported),
    }))
  })
}

/** The windows that contain `timeMs`. @param times those of all the key's records, ascending */
function spansOf(window: Window, timeMs: number, times: readonly number[]): [start: number, end: number][] {
  if ('gapMs' in window) {
    const start = times.reduceRight(
      (first, each) => (each < first && first - each <= window.gapMs ? each : first),
      timeMs,
    )
    return [
      [
        start,
        times.reduce((last, each) => (each > last && each - last <= window.gapMs ? each : last), timeMs),
      ],
    ]
  }
  if ('calendar' in window) return [dayOf(timeMs - (timeMs % HOUR_MS), window.timeZone)]
  const { sizeMs, advanceMs = sizeMs } = window
  return Array.from({ length: sizeMs / advanceMs }, (_, back) => {
    const start = timeMs - (timeMs % advanceMs) - back * advanceMs
    return [start, start + sizeMs]
  })
}

/** Formatting dates is slow. */
const days = new Map<string, [number, number]>()

function dayOf(hourMs: number, timeZone: string): [number, number] {
  const cacheKey = `${hourMs} ${timeZone}`
  if (!days.has(cacheKey)) {
    const dates = new Intl.DateTimeFormat('en', { timeZone })
    let [start, end] = [hourMs, hourMs]
    while (dates.format(start - 1) === dates.format(hourMs)) start -= HOUR_MS
    while (dates.format(end) === dates.format(hourMs)) end += HOUR_MS
    days.set(cacheKey, [start, end])
  }
  return days.get(cacheKey)!
}
