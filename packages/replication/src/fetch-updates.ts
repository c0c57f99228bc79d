/** Decides whether a leader has something to send in response to a follower's fetch, other than a new high watermark. */
import type { Offset } from '@millrace/base'
import { type FollowerProgress, readOffsetOf } from './follower-progress.ts'
import type { FollowerFetch } from './message.ts'
import type { Replica } from './replica.ts'

export function hasUpdateFor(
  leader: Replica,
  { sentStartOffset }: FollowerProgress,
  fetch: FollowerFetch,
): boolean {
  const { log, config } = leader
  const { logStartOffset, highWatermark, isDiskFull = false } = fetch
  if (readOffsetOf(fetch) < (isDiskFull ? log.logStartOffset : log.logEndOffset)) return true
  // If the partition is tiered, send the follower our new log start offset. The follower does not advance its own log start
  // offset until it has received ours.
  if (config.isTiered === true && sentStartOffset < log.logStartOffset) return true
  return lagsLogStart(leader, logStartOffset, highWatermark)
}

/**
 * Whether a follower has yet to advance its log start to the leader's. A tiered follower keeps its own log start, so it is enough
 * that its high watermark reaches the leader's log start.
 */
export function lagsLogStart(
  { log, config }: Replica,
  logStartOffset: Offset,
  highWatermark: Offset,
): boolean {
  return (config.isTiered === true ? highWatermark : logStartOffset) < log.logStartOffset
}
