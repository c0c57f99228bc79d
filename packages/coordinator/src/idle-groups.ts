/**
 * Tracks, by the monotonic clock, how long each group without members has been idle. Retention uses the wall clock,
 * which may jump ahead by years and then back. Such a jump must not delete offsets at once. So an offset expires only
 * if its group has also been idle for a while, which leaves time to notice the jump.
 */
const IDLE_MS_MAX = 3_600_000

export class IdleGroups {
  readonly #lastActivity = new Map<string, number>()
  readonly #sinceMonoMs: number

  /** @param sinceMonoMs start of tracking; earlier activity is unknown */
  constructor(sinceMonoMs: number) {
    this.#sinceMonoMs = sinceMonoMs
  }

  get size(): number {
    return this.#lastActivity.size
  }

  /** Resets the group's idle time. Called when the group commits offsets or loses its last member. */
  markActive(groupId: string, nowMonoMs: number): void {
    this.#lastActivity.set(groupId, nowMonoMs)
  }

  remove(groupId: string): void {
    this.#lastActivity.delete(groupId)
  }

  isIdle(groupId: string, nowMonoMs: number, retentionMs: number): boolean {
    return hasIdlePeriodElapsed(this.#lastActivity.get(groupId) ?? this.#sinceMonoMs, nowMonoMs, retentionMs)
  }

  pruneOldEntries(nowMonoMs: number): void {
    for (const [groupId, atMonoMs] of this.#lastActivity) {
      if (nowMonoMs - atMonoMs >= IDLE_MS_MAX) this.#lastActivity.delete(groupId)
    }
  }
}

export function hasIdlePeriodElapsed(atMonoMs: number, nowMonoMs: number, retentionMs: number): boolean {
  return nowMonoMs - atMonoMs >= Math.min(IDLE_MS_MAX, retentionMs)
}
