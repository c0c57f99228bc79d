/** Positions in a partition, as applications name them and as readers keep them. */
import { isObject } from '@millrace/base'
import { ConfigError } from '@millrace/client'

/** A position in a partition: an offset, the first record at or after a timestamp, or the start or end of the log. */
export type Position =
  | 'earliest'
  | 'latest'
  | { readonly offset: number }
  | { readonly timestamp: number | Date }

export function isPosition(position: unknown): boolean {
  if (!isObject(position)) return position === 'earliest' || position === 'latest'
  // If a position has both an offset and a timestamp, as `listOffsets` results do, check the offset: readers use that.
  return 'offset' in position
    ? Number.isSafeInteger(position['offset']) && Number(position['offset']) >= 0
    : Number.isSafeInteger(Number(position['timestamp']))
}

/** @throws ConfigError */
export function parsePosition(option: string, position: Position): Position {
  if (isPosition(position)) return position
  const names = option === 'until' ? "'end'" : "'earliest', 'latest'"
  const given = JSON.stringify(position)
  throw new ConfigError(`${option} must be ${names}, { offset } or { timestamp }, not ${given}`)
}

/** Where a reader stops; undefined if it never does. @throws ConfigError */
export function parseUntil(until: Position | 'end' | undefined): Position | undefined {
  if (until === undefined) return undefined
  return until === 'end' ? 'latest' : parsePosition('until', until)
}

/** Where a group starts in a partition for which it has no offset. @throws ConfigError */
export function parseGroupStart({ from = 'earliest' }: { readonly from?: Position | undefined }): Position {
  return parsePosition('from', from)
}
