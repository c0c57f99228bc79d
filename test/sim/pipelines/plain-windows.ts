/** Assigns whole arrays of rows to windows, and checks the updates and corrections of a window against its final result. */
import { type Aggregation, emitsUpdates, type Step, type Window } from './flow.ts'
import { type Finding, type KeyedValue, resultOf, type Row, rowText, some, without } from './row.ts'
import { entriesOf, entryOf, idOf, type WindowValue } from './step-logic.ts'

export interface PlainWindow {
  readonly key: string
  readonly start: number
  readonly end: number
  readonly members: readonly Row[]
}

const HOUR_MS = 3_600_000

/** @param window null for one window of all time @returns the earliest window first */
export function windowsOf(rows: readonly Row[], window: Window | null): PlainWindow[] {
  return [...Map.groupBy(rows, ({ key }) => key)].flatMap(([key, ofKey]) => {
    if (window === null) return [{ key, start: -Infinity, end: Infinity, members: ofKey }]
    const times = ofKey.map(({ timeMs }) => timeMs).toSorted((one, other) => one - other)
    const entries = ofKey.flatMap((row) =>
      spansOf(window, row.timeMs, times).map(([start, end]) => ({ row, start, end })),
    )
    return [...Map.groupBy(entries, ({ start }) => start)]
      .map(([start, each]) => ({ key, start, end: each[0]!.end, members: each.map(({ row }) => row) }))
      .toSorted((one, other) => one.start - other.start)
  })
}

/** The time of a window's final result. */
export function lastMsOf(window: Window, end: number): number {
  return 'gapMs' in window ? end : end - 1
}

/**
 * Which revisions appear depends on the order of arrival. But each must add to those that it replaces, and the last is the total.
 * @param closingMs how long after its end a window closes, by the wall clock
 * @returns the revisions as the input of later steps
 */
export function checkRevisions(
  step: Step & Aggregation,
  windows: readonly PlainWindow[],
  revisions: readonly KeyedValue[],
  closingMs: number,
): { rows: Row[]; finding: Finding | null } {
  const rows: Row[] = []
  const current = new Map(windows.map((window) => [window, [] as Row[]]))
  const seriesEnds = new Map<PlainWindow, Row>()
  const isSession = step.window !== null && 'gapMs' in step.window
  for (const revision of revisions) {
    const window = windows.find(
      (each) =>
        each.key === revision.key &&
        contains(each, spanOf(revision)) &&
        (isSession || each.start === spanOf(revision).start),
    )
    const replaced = (window ? current.get(window)! : []).filter((row) =>
      contains(spanOf(revision), spanOf(row)),
    )
    const unused = Map.groupBy(window?.members ?? [], ({ value, timeMs }) => entryOf(value, timeMs))
    const members = entriesOf(revision.value).flatMap((entry) => unused.get(entry)?.pop() ?? [])
    const problem = problemOf(step, revision, members, replaced)
    if (problem !== null)
      return { rows, finding: [problem[0], `${step.name} has ${rowText(revision)}, which ${problem[1]}`] }
    const row = resultOf(members, revision, emitsUpdates(step) ? -Infinity : spanOf(revision).end + closingMs)
    // Two sessions that will merge have no order yet.
    const isInSeries = !seriesEnds.has(window!) || replaced.includes(seriesEnds.get(window!)!)
    rows.push(isInSeries ? { ...row, series: [`${step.name}/${window!.key}/${window!.start}`] } : row)
    if (isInSeries) seriesEnds.set(window!, rows.at(-1)!)
    current.set(window!, [...current.get(window!)!.filter((each) => !replaced.includes(each)), rows.at(-1)!])
  }
  const open = windows.filter((window) => {
    const [last, second] = current.get(window)!
    return last === undefined || second !== undefined || entriesOf(last.value).length < window.members.length
  })
  const texts = open.map(({ key, start, end }) => `${key} ${start}..${end}`)
  return {
    rows,
    finding:
      open.length === 0 ? null : ['all-accounted-for', `${step.name} lacks the total in ${some(texts)}`],
  }
}

function problemOf(
  step: Aggregation,
  revision: KeyedValue,
  members: readonly Row[],
  replaced: readonly Row[],
): Finding | null {
  const entries = entriesOf(revision.value)
  const earlier = replaced.flatMap(({ value }) => entriesOf(value))
  const addedCount = entries.length - earlier.length
  const times = members.map(({ timeMs }) => timeMs)
  const { start, end } = spanOf(revision)
  if (members.length < entries.length) return ['plain-results', 'has a record that is not in its window']
  if (without(earlier, entries).length > 0 || addedCount < 1 || (emitsUpdates(step) && addedCount > 1))
    return ['in-order', `does not follow from ${some(replaced.map(rowText))}`]
  if (
    step.window !== null &&
    'gapMs' in step.window &&
    (start !== Math.min(...times) || end !== Math.max(...times))
  )
    return ['plain-results', 'does not span its records']
  // Otherwise a sort or a table would take an earlier update for the last one.
  if (emitsUpdates(step))
    return revision.timeMs === Math.max(...times)
      ? null
      : ['in-order', 'lacks the highest time of its records']
  if (revision.timeMs !== lastMsOf(step.window!, end)) return ['plain-results', 'has the wrong time']
  const listed = ((revision.value as WindowValue).replaces ?? []).map(idOf).toSorted()
  return listed.join() ===
    replaced
      .map(({ value }) => idOf(value))
      .toSorted()
      .join()
    ? null
    : ['plain-results', `replaces ${some(listed)}`]
}

type Span = Pick<PlainWindow, 'start' | 'end'>

function spanOf({ value }: KeyedValue): Span {
  return Array.isArray(value) ? { start: -Infinity, end: Infinity } : (value as WindowValue)
}

function contains(outer: Span, inner: Span): boolean {
  return outer.start <= inner.start && inner.end <= outer.end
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
