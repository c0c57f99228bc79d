import type { Position } from '../position.ts'

/**
 * Where a reader continues after OFFSET_OUT_OF_RANGE.
 *
 * Each replica expires records on its own. A look-up of the beginning could reach a new leader that has kept more, and so
 * repeat messages. The start that the refusal names is used instead, if the offset lay below it.
 *
 * @param logStartOffset −1 if the refusal does not name it, as on Apache Kafka
 */
export function resetPosition(to: 'earliest' | 'latest', refused: number, logStartOffset: number): Position {
  if (to === 'latest') return 'end'
  return logStartOffset > refused ? { offset: logStartOffset } : 'beginning'
}
