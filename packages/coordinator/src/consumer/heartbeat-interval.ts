/**
 * When a member is to send its next heartbeat. A member learns of a change only by asking, so the interval is how long
 * a moved partition lies unread. Kafka's is fixed. Ours is short while there may be news, and less so in large groups,
 * which bounds the heartbeats that one group sends in a second.
 *
 * Holding the heartbeat back until there is news would block the commits behind it on the same connection.
 */

/** One change is often followed by more, as in a deploy. */
const UNSETTLED_FOR_MS = 30_000
const UNSETTLED = { intervalMs: 400, msPerMember: 5 }
const WAITING = { intervalMs: 50, msPerMember: 1 }
/** A waiting member asks less often as time passes, which adds at most this share to its wait. */
const WAITED_SHARE = 0.05

interface Situation {
  /** The member takes the interval as its timeout. */
  readonly mayTimeOut: boolean
  readonly configuredMs: number
  readonly members: number
  /** The likely wait for a target that was put off; otherwise 0. */
  readonly targetInMs: number
  /** Time since the group changed, or since a member lost its connections. */
  readonly settledForMs: number
  /** How long the member has been waiting for partitions; null if it isn't. */
  readonly waitedMs: number | null
}

export function heartbeatIntervalMs({
  mayTimeOut,
  configuredMs,
  members,
  targetInMs,
  settledForMs,
  waitedMs,
}: Situation): number {
  if (mayTimeOut || (waitedMs === null && settledForMs >= UNSETTLED_FOR_MS)) return configuredMs
  const { intervalMs, msPerMember } = waitedMs === null ? UNSETTLED : WAITING
  const wantedMs = Math.max(intervalMs, members * msPerMember, targetInMs, (waitedMs ?? 0) * WAITED_SHARE)
  return Math.min(configuredMs, Math.ceil(wantedMs))
}
