import type { LeaderEpoch, Offset } from '@millrace/base'

export interface OwnRecords {
  readonly logStartOffset: Offset
  readonly logEndOffset: Offset
  readonly highWatermark: Offset
  readonly lastRecordEpoch: LeaderEpoch
}

/**
 * Whether a follower knows without a comparison that its leader has had the same records. A leader may be unable to compare
 * them if its log starts where the follower's ends. If they differ, the follower's producers are wrong: a transaction could
 * stay open for ever, or a lost batch count as stored. An empty log has nothing to compare, and is trusted.
 *
 * @param isUnclean an unclean election may have replaced committed records
 */
export function isKnownToMatch(log: OwnRecords, leaderEpoch: LeaderEpoch, isUnclean: boolean): boolean {
  if (log.logStartOffset === log.logEndOffset || log.lastRecordEpoch === leaderEpoch) return true
  return !isUnclean && log.highWatermark >= log.logEndOffset
}
