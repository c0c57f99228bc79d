/** Estimates the heap that a shard's share-partitions take, and says when they must stop growing. */
import { ErrorCode } from '@millrace/protocol'
import type { AcknowledgementRun, ShareError } from './core/acknowledgements.ts'
import type { InFlightRecords } from './core/in-flight-records.ts'

const BYTES = { sharePartitions: 2500, members: 250, ranges: 120 } as const
/** A share-partition may always have this many ranges. */
const RANGES_MIN = 64

export const NO_MEMORY_MESSAGE =
  'the broker has no memory for more share-partitions: raise shard.heap.max.bytes'

export class ShareMemory {
  readonly bytesMax: number
  usedBytes = 0

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax
  }

  /** Whether another session may begin to use a share-partition. The rest of the memory is left for the ranges of the others. */
  get admitsMembers(): boolean {
    return this.usedBytes < 0.75 * this.bytesMax
  }

  /** While this is true, fetches get few records. */
  get isShort(): boolean {
    return this.usedBytes >= this.bytesMax
  }

  /** Whether a stored state with this many ranges may be loaded. */
  admitsRanges(count: number): boolean {
    return count <= RANGES_MIN || !this.isShort
  }

  /** @param text a string that each of the objects keeps */
  add(kind: keyof typeof BYTES, count: number, text = ''): void {
    this.usedBytes += count * (BYTES[kind] + 2 * text.length)
  }

  /**
   * Records that were acquired as one range before memory became short can still be acknowledged one by one. That is rejected only
   * far beyond the limit, because the records are then delivered again.
   */
  checkGrowth(records: InFlightRecords, runs: readonly AcknowledgementRun[]): ShareError | null {
    const isSmall = records.rangeCount + 2 * runs.length <= RANGES_MIN
    if (this.usedBytes < 1.5 * this.bytesMax || isSmall || !records.splitsRanges(runs)) return null
    return { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage: NO_MEMORY_MESSAGE }
  }
}
