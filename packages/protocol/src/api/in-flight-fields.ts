/**
 * The tagged fields with which DescribeShareGroupOffsets and DescribeSharePartitions describe in-flight records. They are not part
 * of Kafka's schema, so Apache Kafka ignores the question and leaves the defaults.
 */
import { NO_OFFSET } from '@millrace/base'
import { array, bool, int32, int64, offset, struct } from '../schema/field.ts'

/** A broker lowers a larger `rangesMax` to this. */
export const IN_FLIGHT_RANGES_MAX = 10_000

export const inFlightQueryFields = {
  /** How many available ranges, and how many acquired ones, to list for each partition. With −1, nothing is described. */
  rangesMax: int32({ tag: 10_000, default: -1, ignorable: true }),
  /** Records below this offset are neither listed nor counted. */
  rangesFrom: int64({ tag: 10_001, default: 0, ignorable: true }),
}

export const inFlightFields = {
  /** No record from this offset on was ever delivered. It is −1 if the in-flight records are unknown, or were not asked for. */
  inFlightEndOffset: offset({ tag: 10_003, default: NO_OFFSET, ignorable: true }),
  /** The records below `inFlightEndOffset` that wait for a delivery. */
  availableCount: int64({ tag: 10_004, default: 0, ignorable: true }),
  /** The first unfinished records below `inFlightEndOffset`, in ascending order. */
  ranges: array(struct({ firstOffset: int64(), endOffset: int64(), isAcquired: bool() }), {
    tag: 10_005,
    default: [],
    ignorable: true,
  }),
}

interface UnfinishedRange {
  readonly firstOffset: number
  readonly endOffset: number
  readonly isAcquired: boolean
}

/** Applies a query to all unfinished ranges of a share-partition, which must ascend. */
export function selectInFlight(
  unfinished: Iterable<UnfinishedRange>,
  { rangesMax, rangesFrom }: { readonly rangesMax: number; readonly rangesFrom: number },
): { availableCount: number; ranges: UnfinishedRange[] } {
  const countMax = Math.min(rangesMax, IN_FLIGHT_RANGES_MAX)
  const listed = { acquired: 0, available: 0 }
  const ranges: UnfinishedRange[] = []
  let availableCount = 0
  for (const { firstOffset: first, endOffset, isAcquired } of unfinished) {
    const firstOffset = Math.max(first, rangesFrom)
    if (firstOffset >= endOffset) continue
    if (!isAcquired) availableCount += endOffset - firstOffset
    if (listed[isAcquired ? 'acquired' : 'available']++ < countMax)
      ranges.push({ firstOffset, endOffset, isAcquired })
  }
  return { availableCount, ranges }
}
