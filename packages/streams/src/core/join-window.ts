/**
 * Buffers the records of a windowed join in time buckets of `withinMs`, per side (`L`, `R`). For example, the entry `L7:KEY`
 * holds the number of left records in bucket 7, and `L7.0:KEY` holds the first record. A new record thus searches only three
 * buckets of the other side, and is appended without rewriting other records.
 *
 * When a record's window closes, the record moves to a lower-case key such as `l7.0:KEY`, and stays for another `withinMs`. An
 * out-of-order record whose own window is still open may need it.
 *
 * A left join's entry `.TIME:KEY` holds the range of indexes with unmatched records of that time, and emits them in the order of
 * their arrival. Their own entries would be due in the order of their keys, 10 before 9.
 */
import { assert } from '@millrace/base'
import { prefixOfEntry } from './windows.ts'
import type { KeyView } from './windows.ts'

/** The context for joining one record or expiring one entry. Values are serialized strings. */
export interface JoinAttempt extends KeyView {
  /** @param right null for a left record without a partner @param timeMs the later time of the two */
  emit(left: string, right: string | null, timeMs: number): void
}

export interface JoinRecord {
  readonly isLeft: boolean
  readonly timeMs: number
  readonly value: string
}

/** Prefixes of a buffered value. `UNMATCHED` marks a left join's record that is emitted with null when its window closes. */
const UNMATCHED = '?'
const SETTLED = '='
/** Replaces a record that was emitted as unmatched. */
const EMITTED = '!'

export class JoinWindow {
  readonly #withinMs: number
  readonly #bucketMs: number
  readonly #isLeftJoin: boolean
  readonly #leadMs: number

  /** @param leadMs how far the right side's watermark is ahead of the step's. An unmatched record need not wait for its own side. */
  constructor(withinMs: number, isLeftJoin: boolean, leadMs = 0) {
    this.#leadMs = leadMs
    this.#withinMs = withinMs
    this.#bucketMs = Math.max(1, withinMs)
    this.#isLeftJoin = isLeftJoin
  }

  /**
   * Joins and buffers a record.
   * @returns false if the record is late: its window has closed, or a partner has already been emitted as unmatched
   */
  add(attempt: JoinAttempt, record: JoinRecord, watermarkMs: number): boolean {
    const { draft, table, key } = attempt
    const { isLeft, timeMs, value } = record
    if (timeMs + this.#withinMs < watermarkMs) return false
    const bucket = Math.floor(timeMs / this.#bucketMs)
    const partners = { joined: 0, missed: 0 }
    for (let other = bucket - 1; other <= bucket + 1; other++)
      this.#joinWithBucket(attempt, record, `${isLeft ? 'R' : 'L'}${other}`, partners)
    const bucketId = `${isLeft ? 'L' : 'R'}${bucket}`
    const count = Number(draft.get(table, `${bucketId}:${key}`).value)
    const marker = isLeft && this.#isLeftJoin && partners.joined === 0 ? UNMATCHED : SETTLED
    draft.set(table, `${bucketId}.${count}:${key}`, marker + value, timeMs + this.#withinMs + 1)
    draft.set(table, `${bucketId}:${key}`, String(count + 1), this.#expiryOf(bucket))
    if (marker === UNMATCHED && (count > 0 || this.#leadMs > 0)) this.#listUnmatched(attempt, timeMs, count)
    return partners.missed === 0
  }

  /** Handles an entry that is due. @returns the watermark that later records must be checked against */
  close(attempt: JoinAttempt, entryKey: string): number {
    const { draft, table, key } = attempt
    const { value, dueMs } = draft.get(table, entryKey)
    const prefix = prefixOfEntry(entryKey)
    assert(value !== null, 'a join entry that does not exist is due')
    draft.delete(table, entryKey)
    if (prefix.startsWith('.')) {
      this.#emitNextUnmatched(attempt, Number(prefix.slice(1)), value)
      return -Infinity
    }
    if (!prefix.includes('.')) {
      // A count that an earlier release stored is due before the bucket's last record has expired.
      const expiryMs = this.#expiryOf(Number(prefix.slice(1)))
      if (dueMs < expiryMs) draft.set(table, entryKey, value, expiryMs)
      return -Infinity
    }
    if (prefix === prefix.toLowerCase()) return dueMs
    if (value.startsWith(UNMATCHED)) attempt.emit(value.slice(1), null, dueMs - this.#withinMs - 1)
    draft.set(
      table,
      `${prefix.toLowerCase()}:${key}`,
      value.startsWith(UNMATCHED) ? EMITTED : value,
      dueMs + this.#withinMs,
    )
    return dueMs
  }

  /** The first record of a bucket has not been listed if it was alone, as most are. */
  #listUnmatched(view: KeyView, timeMs: number, index: number): void {
    const range = view.draft.get(view.table, `.${timeMs}:${view.key}`).value
    const first = range === null ? (this.#findUnmatched(view, timeMs, 0) ? 0 : index) : Number.parseInt(range)
    this.#writeRange(view, timeMs, first, index)
  }

  #emitNextUnmatched(attempt: JoinAttempt, timeMs: number, range: string): void {
    const [first, last] = range.split(',').map(Number) as [number, number]
    for (let index = first; index <= last; index++) {
      const found = this.#findUnmatched(attempt, timeMs, index)
      if (found === null) continue
      attempt.emit(found.value, null, timeMs)
      attempt.draft.set(attempt.table, found.entryKey, EMITTED, timeMs + this.#withinMs + 1)
      if (index < last) this.#writeRange(attempt, timeMs, index + 1, last)
      return
    }
  }

  #findUnmatched(
    { draft, table, key }: KeyView,
    timeMs: number,
    index: number,
  ): { entryKey: string; value: string } | null {
    const entryKey = `L${Math.floor(timeMs / this.#bucketMs)}.${index}:${key}`
    const { value, dueMs } = draft.get(table, entryKey)
    return dueMs === timeMs + this.#withinMs + 1 && value!.startsWith(UNMATCHED)
      ? { entryKey, value: value!.slice(1) }
      : null
  }

  #writeRange({ draft, table, key }: KeyView, timeMs: number, first: number, last: number): void {
    draft.set(table, `.${timeMs}:${key}`, `${first},${last}`, timeMs + this.#withinMs + 1 - this.#leadMs)
  }

  #expiryOf(bucket: number): number {
    return (bucket + 1) * this.#bucketMs + 2 * this.#withinMs
  }

  #joinWithBucket(
    attempt: JoinAttempt,
    record: JoinRecord,
    bucketId: string,
    partners: { joined: number; missed: number },
  ): void {
    const { draft, table, key } = attempt
    const count = Number(draft.get(table, `${bucketId}:${key}`).value)
    for (let index = 0; index < count; index++) {
      const entryKey = `${bucketId}.${index}:${key}`
      const open = draft.get(table, entryKey)
      const isClosed = open.value === null
      const { value: entry, dueMs } = isClosed
        ? draft.get(table, `${bucketId.toLowerCase()}.${index}:${key}`)
        : open
      const timeMs = dueMs - (isClosed ? 2 : 1) * this.#withinMs - 1
      if (entry === null || Math.abs(timeMs - record.timeMs) > this.#withinMs) continue
      if (entry === EMITTED) {
        partners.missed++
        continue
      }
      partners.joined++
      const value = entry.slice(1)
      if (entry.startsWith(UNMATCHED)) draft.set(table, entryKey, SETTLED + value, dueMs)
      if (record.isLeft) attempt.emit(record.value, value, Math.max(timeMs, record.timeMs))
      else attempt.emit(value, record.value, Math.max(timeMs, record.timeMs))
    }
  }
}
