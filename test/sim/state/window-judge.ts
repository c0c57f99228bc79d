/** Judges aggregates and joins against plain loops over the committed input. A window's sum is the list of its records' ids. */
import type { AggregateApp, JoinApp } from './state-plan.ts'
import type { Evidence, Result, Verdict } from './state-verdict.ts'
import { hasReached, type TimedInput } from './timed-input.ts'

interface WindowValue {
  readonly start: number
  readonly end: number
  readonly value: readonly number[]
}

type Window = readonly [key: string, start: number, end: number, ids: readonly number[]]

/** Which records count, and which are late or fail. */
class Sorting {
  readonly lateIds: number[] = []
  readonly deadIds: number[] = []
  readonly #evidence: Evidence
  readonly #reportedLate: ReadonlySet<number>

  constructor(evidence: Evidence) {
    this.#evidence = evidence
    this.#reportedLate = new Set(evidence.lateIds)
  }

  /** For sessions and joins. */
  inTime(): TimedInput[] {
    return this.#evidence.input.filter(({ id, time, watermark, flaw }) => {
      const isLate = flaw !== 'future' && hasReached(watermark, time + 1, this.#reportedLate.has(id))
      if (isLate) this.lateIds.push(id)
      else if (flaw !== null) this.deadIds.push(id)
      return !isLate && flaw === null
    })
  }

  /** @param isIn whether the application has put the record into that window @returns the starts of its open windows */
  openWindows(
    record: TimedInput,
    sizeMs: number,
    advanceMs: number,
    isIn: (start: number) => boolean,
  ): number[] {
    const { id, time, watermark, flaw } = record
    const starts: number[] = []
    for (let start = time - (time % advanceMs); start + sizeMs > time; start -= advanceMs) starts.push(start)
    const open = starts.filter(
      (start) => !hasReached(watermark, start + sizeMs, this.#reportedLate.has(id) && !isIn(start)),
    )
    if (flaw !== null && open.length > 0) {
      this.deadIds.push(id)
      return []
    }
    if (open.length < starts.length) this.lateIds.push(id)
    return open
  }

  judge(verdict: Verdict): void {
    const { lateIds, deadIds } = this.#evidence
    verdict.lateCount = this.lateIds.length
    if (lateIds !== null) verdict.compare('same-windows', 'the late record', this.lateIds, lateIds)
    if (deadIds !== null) verdict.compare('plain-fold', 'the dead letter', this.deadIds, deadIds)
  }
}

export function judgeAggregate(app: AggregateApp, evidence: Evidence, verdict: Verdict): void {
  const { window, emit, hasBy } = app
  const keyOf = ({ key, group }: TimedInput): string => (hasBy ? group : key)
  const found = (evidence.results as readonly Result<WindowValue>[]).map(
    ({ key, value: { start, end, value } }): Window => [key, start, end, sorted(value)],
  )
  const sorting = new Sorting(evidence)
  let expected: Window[]
  if ('gapMs' in window) {
    const records = sorting.inTime()
    // Updates depend on the order in which the records of several partitions arrive.
    const sessions = (some: readonly TimedInput[]): Window[] =>
      [...Map.groupBy(some, keyOf)].flatMap(([key, ofKey]) => sessionsOf(key, ofKey, window.gapMs))
    const ordered = inOrderOf(found, records)
    expected =
      emit === 'final'
        ? sessions(records)
        : ordered.map((record, at) => {
            const earlier = ordered.slice(0, at + 1).filter((other) => keyOf(other) === keyOf(record))
            return sessions(earlier).find(([, , , ids]) => ids.includes(record.id))!
          })
  } else {
    const { sizeMs, advanceMs } = window
    const members = new Set(found.flatMap(([, start, , ids]) => ids.map((id) => `${start} ${id}`)))
    const entries = evidence.input.flatMap((record) =>
      sorting
        .openWindows(record, sizeMs, advanceMs, (start) => members.has(`${start} ${record.id}`))
        .map((start) => ({ ...record, start })),
    )
    const updates = Map.groupBy(found, ([key, start]) => `${start} ${key}`)
    expected = [...Map.groupBy(entries, (entry) => `${entry.start} ${keyOf(entry)}`)].flatMap(
      ([name, all]) => {
        const { start } = all[0]!
        const ids = inOrderOf(updates.get(name) ?? [], all).map(({ id }) => id)
        const counts = emit === 'final' ? [ids.length] : ids.map((_, at) => at + 1)
        return counts.map((count): Window => [
          keyOf(all[0]!),
          start,
          start + sizeMs,
          sorted(ids.slice(0, count)),
        ])
      },
    )
  }
  verdict.compare('same-windows', 'the window', expected, found)
  sorting.judge(verdict)
}

export function judgeJoin({ withinMs, keepsLeft }: JoinApp, evidence: Evidence, verdict: Verdict): void {
  const sorting = new Sorting(evidence)
  const { left = [], right = [] } = Object.groupBy(sorting.inTime(), ({ topic }) => topic)
  const expected = left.flatMap(({ key, id, time }) => {
    const partners = right.filter((other) => other.key === key && Math.abs(other.time - time) <= withinMs)
    const ids = partners.length === 0 && keepsLeft ? [null] : partners.map((other) => other.id)
    return ids.map((otherId) => ({ key, value: [id, otherId] }))
  })
  verdict.compare('same-windows', 'the pair', expected, evidence.results)
  sorting.judge(verdict)
}

function sessionsOf(key: string, records: readonly TimedInput[], gapMs: number): Window[] {
  const runs: TimedInput[][] = []
  for (const record of records.toSorted((one, other) => one.time - other.time)) {
    const last = runs.at(-1)
    if (last !== undefined && record.time - last.at(-1)!.time <= gapMs) last.push(record)
    else runs.push([record])
  }
  return runs.map((run) => [key, run[0]!.time, run.at(-1)!.time, sorted(run.map(({ id }) => id))])
}

/** The records in the order in which the results first name them. Those without a result come last. */
function inOrderOf(results: readonly Window[], records: readonly TimedInput[]): TimedInput[] {
  const ids = [...new Set([...results.flatMap(([, , , some]) => some), ...records.map(({ id }) => id)])]
  const byId = new Map(records.map((record) => [record.id, record]))
  return ids.flatMap((id) => byId.get(id) ?? [])
}

function sorted(ids: readonly number[]): number[] {
  return ids.toSorted((one, other) => one - other)
}
