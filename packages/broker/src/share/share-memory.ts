/**
 * Estimates the heap that a shard's share-partitions take, and says when they must stop growing. A share-partition is charged to the
 * principal whose fetch loaded it. Each restriction spares the principals that hold little.
 */
import { fitsSharedLimit, PrincipalUsage } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { AcknowledgementRun, ShareError } from './core/acknowledgements.ts'
import { ARCHIVING_RANGES_MAX } from './core/dead-letter-rounds.ts'
import type { InFlightRecords } from './core/in-flight-records.ts'

const BYTES = { sharePartitions: 2500, members: 250, ranges: 120 } as const
/** A share-partition may always have this many ranges. */
const RANGES_MIN = 64
/** These are fractions of `bytesMax`. */
const ARCHIVING_LIMIT = 0.5
const MEMBER_LIMIT = 0.75
const GROWTH_LIMIT = 1.5
const RESERVE = 0.125

export const NO_MEMORY_MESSAGE =
  'the broker has no memory for more share-partitions: raise shard.heap.max.bytes'

export class ShareMemory {
  readonly bytesMax: number
  readonly usage = new PrincipalUsage()
  /** The part of `usedBytes` that grows only by admission. */
  admittedBytes = 0

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax
  }

  get usedBytes(): number {
    return this.usage.total
  }

  /** Whether another session may begin to use a share-partition. The rest of the memory is left for the ranges of the others. */
  admitsMembers(principal: string): boolean {
    const limit = MEMBER_LIMIT * this.bytesMax
    if (this.usedBytes < limit) return true
    // Ranges grow far beyond this limit, so they must not count as a use of its reserve.
    const total = Math.max(limit, this.admittedBytes) + BYTES.sharePartitions
    return fitsSharedLimit(total, this.usage.heldBy(principal), { limit, reserve: RESERVE * this.bytesMax })
  }
}

/** One principal's view of the memory. */
export class ShareMemoryAccount {
  readonly principal: string
  readonly #memory: ShareMemory

  constructor(memory: ShareMemory, principal: string) {
    this.#memory = memory
    this.principal = principal
  }

  get usage(): PrincipalUsage {
    return this.#memory.usage
  }

  /** While this is true, fetches get few records. */
  get isShort(): boolean {
    return this.#isBeyond(1)
  }

  /**
   * Whether so many records wait for their dead letters that the share-partition must deliver no more. Such records may wait for long,
   * so they stop growing well before other groups would notice.
   */
  hasTooManyArchiving({ archivingRangeCount }: InFlightRecords): boolean {
    if (archivingRangeCount === 0) return false
    if (this.isShort) return true
    return archivingRangeCount >= (this.#isBeyond(ARCHIVING_LIMIT) ? RANGES_MIN / 2 : ARCHIVING_RANGES_MAX)
  }

  /** Whether a stored state with this many ranges may be loaded. */
  admitsRanges(count: number): boolean {
    return count <= RANGES_MIN || !this.isShort
  }

  /** @param text a string that each of the objects keeps */
  add(kind: keyof typeof BYTES, count: number, text = ''): void {
    if (count === 0) return
    const bytes = count * (BYTES[kind] + 2 * text.length)
    this.usage.add(this.principal, bytes)
    if (kind !== 'ranges') this.#memory.admittedBytes += bytes
  }

  /**
   * Records that were acquired as one range before memory became short can still be acknowledged one by one. That is rejected only
   * far beyond the limit, because the records are then delivered again.
   */
  checkGrowth(records: InFlightRecords, runs: readonly AcknowledgementRun[]): ShareError | null {
    const isSmall = records.rangeCount + 2 * runs.length <= RANGES_MIN
    if (!this.#isBeyond(GROWTH_LIMIT) || isSmall || !records.splitsRanges(runs)) return null
    return { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage: NO_MEMORY_MESSAGE }
  }

  #isBeyond(fraction: number): boolean {
    const { usedBytes, bytesMax, usage } = this.#memory
    if (usedBytes < fraction * bytesMax) return false
    // Every share-partition may keep a few ranges, so one principal can go far beyond the limit. That must not use up the reserve.
    const growthBytes = GROWTH_LIMIT * bytesMax
    const excessBytes = usedBytes > growthBytes ? usedBytes - Math.max(growthBytes, usage.largest()!.held) : 0
    return usage.heldBy(this.principal) > RESERVE * bytesMax - excessBytes
  }
}
