/**
 * Session windows, stored as partial aggregates in time buckets of `gapMs` under the key `BUCKET:KEY`. A part is in the bucket of
 * its last record, and its session can continue only in adjacent buckets. So the cost of adding a record does not depend on the
 * key's number of open sessions.
 *
 * When the watermark is more than `gapMs` past a bucket's last record, the bucket is merged into the next one or ends its
 * session. With an allowed lateness, the entry `c:KEY` then keeps the session, and a later session that touches it replaces it.
 */
import { assert } from '@millrace/base'
import { CLOSED, prefixOfEntry, serializeSum, writeSum } from './windows.ts'
import type { KeyView, StoredWindow, WindowAttempt, WindowQuery, Windows, WindowSettings } from './windows.ts'

interface ClosedSession extends StoredWindow {
  readonly sum: string
  /** Null once a late record has touched the session. It is then kept until its correction is emitted. */
  readonly expiresMs: number | null
}

export class SessionWindows implements Windows {
  readonly #gapMs: number
  readonly #settings: WindowSettings

  constructor(gapMs: number, settings: WindowSettings) {
    this.#gapMs = gapMs
    this.#settings = settings
  }

  add(attempt: WindowAttempt, timeMs: number, watermarkMs: number, floorMs: number): boolean {
    const { emitsUpdates, latenessMs } = this.#settings
    const query = queryOf(attempt)
    const closedMs = Math.max(floorMs, watermarkMs)
    const isOpen = timeMs + this.#gapMs >= closedMs
    const openBucket = isOpen ? this.#bucketOf(timeMs) : this.#findOpenBucket(query, timeMs, closedMs)
    const isCorrection = latenessMs > 0 && this.#keepClosedSessions(attempt, timeMs)
    if (
      openBucket === null &&
      !isCorrection &&
      timeMs + this.#gapMs < Math.max(floorMs, watermarkMs - latenessMs)
    )
      return false
    const bucket = openBucket ?? this.#bucketOf(timeMs)
    const { head, tail } = attempt.draft.get(attempt.table, `${bucket}:${attempt.key}`)
    const earlier = parsePart(head)
    const part = {
      startMs: Math.min(timeMs, earlier?.startMs ?? timeMs),
      endMs: Math.max(timeMs, earlier?.endMs ?? timeMs),
      sum: attempt.add(tail ?? earlier?.sum ?? null),
    }
    this.#writeBucket(attempt, part)
    if (emitsUpdates) attempt.emit(this.#wholeSession(query, part))
    return true
  }

  close(attempt: WindowAttempt, entryKey: string): number {
    const { draft, table } = attempt
    const { dueMs } = draft.get(table, entryKey)
    if (prefixOfEntry(entryKey) === CLOSED) return this.#expire(attempt, dueMs)
    const query = queryOf(attempt)
    const bucket = Number(prefixOfEntry(entryKey))
    const part = readBucket(query, bucket)
    assert(part !== null, 'a session that does not exist is due')
    const next = readBucket(query, bucket + 1)
    draft.delete(table, entryKey)
    if (next !== null && this.#touches(part, next))
      this.#writeBucket(attempt, mergeParts(attempt, part, next))
    else if (!this.#settings.emitsUpdates) this.#emitFinal(attempt, part)
    return this.#settings.latenessMs === 0 ? dueMs : -Infinity
  }

  find(query: WindowQuery, timeMs: number, watermarkMs: number): StoredWindow[] {
    const bucket = this.#bucketOf(timeMs)
    for (const each of [bucket, bucket - 1, bucket + 1, this.#findOpenBucket(query, timeMs, watermarkMs)]) {
      const part = each === null ? null : readBucket(query, each)
      if (part !== null && this.#touches(part, pointAt(timeMs))) return [this.#wholeSession(query, part)]
    }
    return []
  }

  /** The bucket for an old record, if a session that is open at `closedMs` reaches back to within `gapMs` of it. */
  #findOpenBucket(query: WindowQuery, timeMs: number, closedMs: number): number | null {
    for (const first of [this.#bucketOf(closedMs) - 1, this.#bucketOf(closedMs)]) {
      let later: Span = pointAt(closedMs)
      for (let bucket = first; ; bucket--) {
        const part = readBucket(query, bucket)
        if (part === null || !this.#touches(part, later)) break
        // If its own bucket is adjacent, the record goes there, so that it can also connect to the bucket before that.
        if (part.startMs - timeMs <= this.#gapMs)
          return this.#bucketOf(timeMs) === bucket - 1 ? bucket - 1 : bucket
        later = part
      }
    }
    return null
  }

  #emitFinal(attempt: WindowAttempt, part: StoredWindow): void {
    const { latenessMs } = this.#settings
    const closed = readClosed(attempt)
    const replaced = closed.filter((each) => this.#touches(each, part))
    const merged = [...replaced, part]
      .sort((one, other) => one.startMs - other.startMs)
      .reduce((earlier, later) => mergeParts(attempt, earlier, later))
    const session = {
      ...merged,
      sum: serializeSum(merged.sum),
      revision: Math.max(-1, ...replaced.map(({ revision = 0 }) => revision)) + 1,
    }
    const kept = closed.filter((each) => !replaced.includes(each))
    // A record up to `gapMs` after the session is accepted for another `gapMs`, and must still find the session.
    if (latenessMs > 0) kept.push({ ...session, expiresMs: session.endMs + 2 * this.#gapMs + 1 + latenessMs })
    writeClosed(attempt, kept)
    attempt.emit(session, replaced.length > 0 ? replaced : undefined)
  }

  /** @returns whether the time touches a closed session */
  #keepClosedSessions(view: KeyView, timeMs: number): boolean {
    const closed = readClosed(view)
    const isTouched = (session: StoredWindow): boolean => this.#touches(session, pointAt(timeMs))
    if (!closed.some(isTouched)) return false
    writeClosed(
      view,
      closed.map((each) => (isTouched(each) ? { ...each, expiresMs: null } : each)),
    )
    return true
  }

  #expire(attempt: WindowAttempt, dueMs: number): number {
    const closed = readClosed(attempt)
    const expired = closed.find(({ expiresMs }) => expiresMs === dueMs)
    assert(expired !== undefined, 'no closed session expires at the due time of their entry')
    // A late record may have been emitted apart from the open session that it touches. That session must still replace it.
    if (this.#findOpenBucket(queryOf(attempt), expired.endMs, dueMs) !== null) {
      writeClosed(attempt, closed.with(closed.indexOf(expired), { ...expired, expiresMs: null }))
      return -Infinity
    }
    writeClosed(
      attempt,
      closed.filter((each) => each !== expired),
    )
    return expired.endMs + 2 * this.#gapMs + 1
  }

  #wholeSession(query: WindowQuery, part: StoredWindow): StoredWindow {
    let session = part
    for (const step of [-1, 1]) {
      for (let at = this.#bucketOf(part.endMs) + step; ; at += step) {
        const other = readBucket(query, at)
        if (other === null || !this.#touches(other, session)) break
        session = step < 0 ? mergeParts(query, other, session) : mergeParts(query, session, other)
      }
    }
    return session
  }

  #touches(one: Span, other: Span): boolean {
    return one.startMs - other.endMs <= this.#gapMs && other.startMs - one.endMs <= this.#gapMs
  }

  #bucketOf(timeMs: number): number {
    return Math.floor(timeMs / this.#gapMs)
  }

  #writeBucket(view: KeyView, { startMs, endMs, sum }: StoredWindow): void {
    writeSum(
      view,
      `${this.#bucketOf(endMs)}:${view.key}`,
      `${startMs},${endMs},`,
      sum,
      endMs + this.#gapMs + 1,
    )
  }
}

type Span = Omit<StoredWindow, 'sum'>

function pointAt(timeMs: number): Span {
  return { startMs: timeMs, endMs: timeMs }
}

function queryOf(attempt: WindowAttempt): WindowQuery {
  const { draft, table, key } = attempt
  return {
    key,
    read: (entryKey) => draft.get(table, entryKey).value,
    merge: (earlier, later) => attempt.merge(earlier, later),
  }
}

function mergeParts(
  merger: Pick<WindowQuery, 'merge'>,
  earlier: StoredWindow,
  later: StoredWindow,
): StoredWindow {
  return {
    startMs: Math.min(earlier.startMs, later.startMs),
    endMs: Math.max(earlier.endMs, later.endMs),
    sum: merger.merge(earlier.sum, later.sum),
  }
}

function readBucket(query: WindowQuery, bucket: number): StoredWindow | null {
  return parsePart(query.read(`${bucket}:${query.key}`))
}

function parsePart(value: string | null): StoredWindow | null {
  if (value === null) return null
  const first = value.indexOf(',')
  const second = value.indexOf(',', first + 1)
  return {
    startMs: Number(value.slice(0, first)),
    endMs: Number(value.slice(first + 1, second)),
    sum: value.slice(second + 1),
  }
}

function readClosed({ draft, table, key }: KeyView): ClosedSession[] {
  return JSON.parse(draft.get(table, `${CLOSED}:${key}`).value ?? '[]') as ClosedSession[]
}

function writeClosed({ draft, table, key }: KeyView, sessions: readonly ClosedSession[]): void {
  const dueMs = sessions.reduce(
    (earliest, { expiresMs }) => Math.min(earliest, expiresMs ?? Infinity),
    Infinity,
  )
  if (sessions.length === 0) draft.delete(table, `${CLOSED}:${key}`)
  else draft.set(table, `${CLOSED}:${key}`, JSON.stringify(sessions), dueMs)
}
