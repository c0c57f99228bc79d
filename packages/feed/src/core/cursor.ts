/**
 * A subscriber's position in all partitions, and its text form, which Durable Streams calls an offset.
 *
 * Invariants: each cursor has one text, which is safe in a URL, a header and an event's id. The text begins with the padded sum
 * of the offsets, so a later cursor of a subscriber sorts after an earlier one.
 */

/** The next offset of each partition. A partition beyond the list was added later, so its offset is 0. */
export type Offsets = readonly number[]

export interface Cursor {
  /** Tells a recreated topic from the earlier one. */
  readonly topicTag: string
  readonly offsets: Offsets
}

/** With more partitions, a cursor could exceed the 4 KiB that nginx allows for a response's headers. */
export const PARTITIONS_MAX = 256

const SUM_DIGITS = 16
const CURSOR = /^\d{16}_([\w-]{8})_([\da-z.]{1,3072})$/

export function topicTagOf(topicId: string): string {
  return topicId.slice(0, 8)
}

export function formatCursor({ topicTag, offsets }: Cursor): string {
  const sum = offsets.reduce((total, offset) => total + offset, 0)
  const digits = offsets.map((offset) => offset.toString(36))
  return `${String(sum).padStart(SUM_DIGITS, '0')}_${topicTag}_${digits.join('.')}`
}

/** @returns null unless `formatCursor` could have written the text */
export function parseCursor(text: string): Cursor | null {
  const [, topicTag, digits] = CURSOR.exec(text) ?? []
  if (topicTag === undefined || digits === undefined) return null
  const offsets = digits.split('.').map((offset) => Number.parseInt(offset, 36))
  const isValid = offsets.length <= PARTITIONS_MAX && offsets.every(Number.isSafeInteger)
  return isValid && formatCursor({ topicTag, offsets }) === text ? { topicTag, offsets } : null
}

/** How many offsets lie between `from` and `to`, in the partitions where `from` is behind. */
export function distance(from: Offsets, to: Offsets): number {
  return to.reduce((total, offset, partition) => total + Math.max(0, offset - (from[partition] ?? 0)), 0)
}

/** The greater offset of each partition. It returns `other` itself if it can, so that idle subscribers share one array. */
export function latest(one: Offsets, other: Offsets): Offsets {
  if (!isBeyond(one, other)) return other
  const length = Math.max(one.length, other.length)
  return Array.from({ length }, (_, partition) => Math.max(one[partition] ?? 0, other[partition] ?? 0))
}

/** Whether the offsets name a partition or a record that a log with these ends does not have. */
export function isBeyond(offsets: Offsets, endOffsets: Offsets): boolean {
  return offsets.length > endOffsets.length || distance(endOffsets, offsets) > 0
}
