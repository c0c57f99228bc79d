/** Positions in a partition, as applications name them and as readers keep them. */
import { ConfigError } from '@millrace/client'

/** A position in a partition: an offset, the first record at or after a timestamp, or the start or end of the log. */
export type Position =
  | 'beginning'
  | 'end'
  | { readonly offset: number }
  | { readonly timestamp: number | Date }

/** A position as options and `seek` take it. `earliest` and `latest` mean the same as `beginning` and `end`. */
export type PositionInput = 'earliest' | 'latest' | Position

/** @throws ConfigError */
export function parsePosition(option: string, position: PositionInput): Position {
  if (position === 'earliest' || position === 'beginning') return 'beginning'
  if (position === 'latest' || position === 'end') return 'end'
  if (typeof position === 'object' && position !== null) {
    // If a position has both an offset and a timestamp, as `listOffsets` results do, check the offset: readers use that.
    const isValid =
      'offset' in position
        ? Number.isSafeInteger(position.offset) && position.offset >= 0
        : Number.isSafeInteger(Number(position.timestamp))
    if (isValid) return position
  }
  const names = option === 'until' ? "'end'" : "'earliest', 'latest'"
  const given = JSON.stringify(position)
  throw new ConfigError(`${option} must be ${names}, { offset } or { timestamp }, not ${given}`)
}

/** Where a group starts in a partition for which it has no offset. @throws ConfigError */
export function parseGroupStart({
  from = 'earliest',
}: {
  readonly from?: PositionInput | undefined
}): Position {
  return parsePosition('from', from)
}
