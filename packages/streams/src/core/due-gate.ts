/**
 * Decides up to which time one partition's scheduled messages may be sent.
 *
 * Invariant: `clearedMs` rises to a time only after the input was processed up to a high watermark that was looked up after that
 * time. So every call that was acknowledged before a due time takes effect before the message can be sent.
 */

/** An occurrence of a cron schedule is missed if an outage delays it by more than this. */
export const MISSED_AFTER_MS = 60_000
/** A high watermark that is not reached for this long is looked up again, because the log may have been truncated. */
const LOOKUP_AGAIN_MS = 5000
/** What is still unsent this long after it was cleared is a backlog. A jump of the wall clocks alone therefore makes none. */
const BACKLOG_AFTER_MS = 1000

export interface GateTick {
  /** The wall time that both the worker's and the broker's clock have reached. */
  readonly nowMs: number
  readonly monoMs: number
  /** Whether a stored entry is due at `nowMs`. */
  readonly hasDue: boolean
  /** Whether all calls are processed, as far as a recent fetch shows. */
  readonly isCaughtUp: boolean
  /** See `Clock.isFastForwarded`. */
  readonly isFastForwarded: boolean
}

interface Barrier {
  timeMs: number
  readonly startedAtMs: number
  readonly followsJump: boolean
  lookedUpAtMs: number
  /** Infinity until a lookup has succeeded. */
  endOffset: number
}

export class DueGate {
  clearedMs = -Infinity
  /**
   * The cleared time at the end of the last outage. A jump of the wall clocks is an outage too, because the monotonic clock
   * stands still while a machine is suspended.
   */
  outageEndMs = -Infinity
  /** An earlier cleared time. If something that is due by then is unsent, the scheduler has a backlog. */
  backlogMs = -Infinity
  /** What `backlogMs` becomes next, and when it was cleared. */
  #nextBacklog = { timeMs: -Infinity, clearedAtMs: -Infinity }
  #barrier: Barrier | null = null
  #isLookingUp = false
  /** The last monotonic time at which nothing was waiting to be sent. */
  #onTimeAtMs = -Infinity
  /** The wall time minus the monotonic time, at the last tick. */
  #offsetMs = Infinity
  /** Whether the wall clocks have jumped forward since the last barrier began. */
  #hasJumped = false

  /** @returns whether to look the high watermark up now, and to pass the result to `onLookup` */
  onTick({ nowMs, monoMs, hasDue, isCaughtUp, isFastForwarded }: GateTick): boolean {
    const barrier = this.#barrier
    // After the clocks were set back, calls for the times in between can be acknowledged again.
    this.clearedMs = Math.min(this.clearedMs, nowMs)
    this.outageEndMs = Math.min(this.outageEndMs, nowMs)
    this.backlogMs = Math.min(this.backlogMs, nowMs)
    this.#nextBacklog.timeMs = Math.min(this.#nextBacklog.timeMs, nowMs)
    if (barrier !== null) barrier.timeMs = Math.min(barrier.timeMs, nowMs)
    this.#hasJumped ||= !isFastForwarded && nowMs - monoMs - this.#offsetMs > MISSED_AFTER_MS
    this.#offsetMs = nowMs - monoMs
    if (!hasDue && isCaughtUp) [this.#onTimeAtMs, this.#hasJumped] = [monoMs, false]
    if (this.#isLookingUp) return false
    if (barrier === null) {
      if (!hasDue || nowMs <= this.clearedMs) return false
      this.#barrier = {
        timeMs: nowMs,
        startedAtMs: monoMs,
        followsJump: this.#hasJumped,
        lookedUpAtMs: monoMs,
        endOffset: Infinity,
      }
      this.#hasJumped = false
    } else if (monoMs - barrier.lookedUpAtMs < LOOKUP_AGAIN_MS) return false
    else barrier.lookedUpAtMs = monoMs
    return (this.#isLookingUp = true)
  }

  /** @param endOffset null if the lookup has failed */
  onLookup(endOffset: number | null): void {
    const barrier = this.#barrier
    this.#isLookingUp = false
    if (barrier === null) return
    barrier.endOffset = Math.min(barrier.endOffset, endOffset ?? Infinity)
    if (barrier.endOffset < Infinity) return
    this.#barrier = null
    this.#hasJumped ||= barrier.followsJump
  }

  /** @param offset all calls below it have changed the state @returns whether `clearedMs` has changed */
  onProcessed(offset: number, monoMs: number): boolean {
    const barrier = this.#barrier
    if (barrier === null || offset < barrier.endOffset) return false
    this.#barrier = null
    this.clearedMs = barrier.timeMs
    if (monoMs - this.#nextBacklog.clearedAtMs >= BACKLOG_AFTER_MS) {
      this.backlogMs = this.#nextBacklog.timeMs
      this.#nextBacklog = { timeMs: barrier.timeMs, clearedAtMs: monoMs }
    }
    if (barrier.followsJump || monoMs - this.#onTimeAtMs > MISSED_AFTER_MS) this.outageEndMs = barrier.timeMs
    this.#onTimeAtMs = Math.max(this.#onTimeAtMs, barrier.startedAtMs)
    return true
  }
}
