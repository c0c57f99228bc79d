/**
 * Converts the time of a producer's last append between the monotonic clock and the form that a snapshot stores, so that a restart
 * doesn't start the producer's expiry again.
 *
 * A snapshot stores `-2 - wallMs`. Any value from -1 up means that the time is unknown: releases before 0.6.0 stored their own
 * monotonic time there, and they take a negative value as unknown.
 */
import { type Clock, settledMs } from '@millrace/base'

export const UNKNOWN_LAST_SEEN = -1

export function toStoredTime(clock: Clock): (lastSeenMs: number) => number {
  const wallAheadMs = clock.wallMs() - clock.monoMs()
  return (lastSeenMs) => -2 - Math.max(0, Math.ceil(lastSeenMs + wallAheadMs))
}

/** Idle time counts by the settled time, so a wrong wall clock can't make a log forget a producer that is still retrying. */
export function fromStoredTime(clock: Clock): (stored: number) => number {
  const [monoMs, wallMs] = [clock.monoMs(), settledMs(clock)]
  return (stored) => monoMs - (stored >= UNKNOWN_LAST_SEEN ? 0 : Math.max(0, wallMs - (-2 - stored)))
}
