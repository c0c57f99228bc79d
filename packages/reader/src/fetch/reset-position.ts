import type { Position } from '../position.ts'

/**
 * Where a reader continues after OFFSET_OUT_OF_RANGE.
 *
 * Prefers the log start offset in the error response to a new lookup. Each replica applies retention on its own, so a lookup
 * could reach a new leader that still has older records, which would be delivered twice.
 *
 * @param logStartOffset −1 if the response lacks it, as on Apache Kafka
 */
export function positionAfterReset(
  to: 'earliest' | 'latest',
  rejectedOffset: number,
  logStartOffset: number,
): Position {
  if (to === 'latest') return to
  return logStartOffset > rejectedOffset ? { offset: logStartOffset } : 'earliest'
}
