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

/** In the order of event time. */
type Session = readonly TimedInput[]

/** Which records count, and which are late or fail. */
class Sorting {
  readonly lateIds = new Set<number>()
  readonly deadIds: number[] = []
  readonly #evidence: Evidence
  readonly #reportedLate: ReadonlySet<number>

  constructor(evidence: Evidence) {
    this.#evidence = evidence
    this.#reportedLate = new Set(evidence.lateIds)
  }

  /** For sessions and joins. @returns the records that count */
  inTime(isTooLate: (record: TimedInput, isReported: boolean) => boolean): TimedInput[] {
    return this.#evidence.input.filter((record) => {
      const { id, flaw } = record
      const isLate = flaw !== 'future' && isTooLate(record, this.#reportedLate.has(id))
      if (isLate) this.lateIds.add(id)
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
    if (open.length < starts.length) this.lateIds.add(id)
    return open
  }

  judge(verdict: Verdict): void {
    const { lateIds, deadIds } = this.#evidence
    verdict.lateCount = this.lateIds.size
    verdict.compare('same-windows', 'the late record', [...this.lateIds], lateIds)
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
    const { gapMs } = window
    const lateIds = new Set(evidence.lateIds)
    const counted = Map.groupBy(
      evidence.input.filter(({ id, flaw }) => flaw === null && !lateIds.has(id)),
      keyOf,
    )
    const records = sorting.inTime((record, isReported) =>
      missesSessions(record, counted.get(keyOf(record)) ?? [], gapMs, isReported),
    )
    const results = Map.groupBy(found, ([key]) => key)
    const expectedOf = emit === 'final' ? finalSessions : sessionUpdates
    expected = [...Map.groupBy(records, keyOf)].flatMap(([key, ofKey]) =>
      expectedOf(ofKey, results.get(key) ?? [], gapMs).map((session): Window => [
        key,
        session[0]!.time,
        endOf(session),
        sorted(session.map(({ id }) => id)),
      ]),
    )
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
  const pairs = (evidence.results as readonly Result<readonly [number, number | null]>[]).map(
    ({ value }) => value,
  )
  const joinedIds = new Set(pairs.flat())
  const unmatchedIds = new Set(pairs.flatMap(([id, otherId]) => (otherId === null ? id : [])))
  const records = sorting.inTime(({ id, time, watermark }, isReported) =>
    hasReached(watermark, time + withinMs + 1, isReported && !joinedIds.has(id)),
  )
  const { left = [], right = [] } = Object.groupBy(records, ({ topic }) => topic)
  const expected = left.flatMap(({ key, id, time }) => {
    const partners = right.filter((other) => other.key === key && Math.abs(other.time - time) <= withinMs)
    // All partners may have arrived after the record's window had closed. They must then be reported as late.
    const isUnmatched =
      keepsLeft &&
      partners.every(({ watermark }) => watermark.highMs > time + withinMs && unmatchedIds.has(id))
    if (isUnmatched) for (const partner of partners) sorting.lateIds.add(partner.id)
    const ids = isUnmatched ? [null] : partners.map((other) => other.id)
    return ids.map((otherId) => ({ key, value: [id, otherId] }))
  })
  verdict.compare('same-windows', 'the pair', expected, evidence.results)
  sorting.judge(verdict)
}

/** Whether the session that the record would be part of has closed. @param counted the counted records of its key */
function missesSessions(
  record: TimedInput,
  counted: readonly TimedInput[],
  gapMs: number,
  isReported: boolean,
): boolean {
  const { id, time, partition, watermark } = record
  if (time + gapMs >= watermark.highMs) return false
  // A late record is judged by those that were surely there. A counted one is judged by all that may have been there.
  const earlier = counted.filter((other) =>
    isReported
      ? other.partition === partition && other.id < id && other.time >= other.watermark.highMs
      : other.partition !== partition || other.id < id,
  )
  return hasReached(watermark, endOf(sessionOf(record, [...earlier, record], gapMs)) + gapMs + 1, isReported)
}

/** One key's sessions. A result may lack only the records that may have arrived after it had closed. Those form other sessions. */
function finalSessions(records: readonly TimedInput[], results: readonly Window[], gapMs: number): Session[] {
  const sessions: Session[] = []
  let remaining = records
  for (const [, , end, ids] of results) {
    const member = remaining.find(({ id }) => ids.includes(id))
    if (member === undefined) continue
    const arrived = remaining.filter(
      ({ id, watermark }) => ids.includes(id) || watermark.highMs <= end + gapMs,
    )
    const session = sessionOf(member, arrived, gapMs)
    sessions.push(session)
    remaining = remaining.filter((record) => !session.includes(record))
  }
  return [...sessions, ...sessionsOf(remaining, gapMs)]
}

/** One key's updates. They depend on the order in which the records of several partitions arrive, so that is taken from the results. */
function sessionUpdates(
  records: readonly TimedInput[],
  results: readonly Window[],
  gapMs: number,
): Session[] {
  let open: TimedInput[] = []
  return inOrderOf(results, records).map((record, at) => {
    const { time, watermark } = record
    const [, , , ids = []] = results[at] ?? []
    const provesClosed = (session: Session): boolean => {
      const isTouched = session[0]!.time - gapMs <= time && time <= endOf(session) + gapMs
      return isTouched && watermark.highMs > endOf(session) + gapMs && !ids.includes(session[0]!.id)
    }
    open = [
      ...sessionsOf(open, gapMs)
        .filter((session) => !provesClosed(session))
        .flat(),
      record,
    ]
    return sessionOf(record, open, gapMs)
  })
}

function sessionOf(member: TimedInput, records: readonly TimedInput[], gapMs: number): Session {
  return sessionsOf(records, gapMs).find((session) => session.includes(member))!
}

function endOf(session: Session): number {
  return session.at(-1)!.time
}

function sessionsOf(records: readonly TimedInput[], gapMs: number): Session[] {
  const runs: TimedInput[][] = []
  for (const record of records.toSorted((one, other) => one.time - other.time)) {
    const last = runs.at(-1)
    if (last !== undefined && record.time - last.at(-1)!.time <= gapMs) last.push(record)
    else runs.push([record])
  }
  return runs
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
