import type { Offset } from '@millrace/base'

/** Ends every message about records that a log has lost. */
export const REPAIR_ADVICE =
  'A partition is refilled from another replica that has its records. If there is none, stop the node and run `millrace log repair` on its data folder'

/** Damage below the recovery point: data that was durable and can't be read any more. */
export interface Corruption {
  readonly path: string
  /** Position of the first bad byte as far as known, which is where a good batch should start. */
  readonly position: number
  /** The first offset that can't be read. All records from the log's start up to this offset are readable. */
  readonly offset: Offset
  readonly reason: string
}

/**
 * Thrown on an append to a damaged log. This replica must not lead until `truncateTo` has cut off the damage and the
 * log has been refilled from another replica.
 */
export class CorruptLogError extends Error {
  override readonly name = 'CorruptLogError'
  readonly corruption: Corruption
  constructor(corruption: Corruption) {
    super(
      `${corruption.path} is damaged at byte ${corruption.position}, offset ${corruption.offset}: ${corruption.reason}`,
    )
    this.corruption = corruption
  }
}
