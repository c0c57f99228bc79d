/**
 * The event time of the records that ordinary producers write to one partition.
 *
 * `trustedMs` follows the records alone, and decides which of them are late. The watermark may run ahead of it while the partition
 * is idle. Silence proves nothing, so the next record takes that presumption back.
 *
 * Invariant: a record whose time is ahead of the wall clock, or of its own timestamp, never raises `trustedMs`.
 */
import { assert } from '@millrace/base'

/** Clocks that differ by no more than this count as agreeing. It is half of the default grace period. */
export const CLOCK_TOLERANCE_MS = 500

export const IDLE_MS_DEFAULT = 10_000

/** `jump`: the time is in the past, but well ahead of the earlier records. Only the following records can tell if it is right. */
export type TimeVerdict = 'trusted' | 'suspect' | 'jump'

export class ProducerClock {
  /** The highest event time of a trusted record. */
  trustedMs: number
  /** The highest record timestamp that has been checked. It differs from `trustedMs` if the application extracts event time. */
  trustedTimestampMs: number
  /** The highest event time of a suspect record. */
  suspectMs: number
  /** Whether the watermark follows the wall clock. */
  isIdle: boolean
  /** `idleMs`, but at most its default. */
  readonly settleMs: number
  /** What `trustedMs` would be without the record that has set it. */
  #earlierMs = -Infinity
  #presumedMs: number
  /** The monotonic time at which `trustedMs` last rose. */
  #advancedAtMs: number
  #hold: { readonly watermarkMs: number; readonly untilMs: number } | null = null

  constructor(
    start: { readonly producerMs: number; readonly suspectMs: number; readonly delayMs: number },
    presumedMs: number,
    idleMs: number,
    monoMs: number,
  ) {
    this.trustedMs = start.producerMs
    this.trustedTimestampMs = start.producerMs + start.delayMs
    this.suspectMs = start.suspectMs
    this.isIdle = presumedMs > start.producerMs
    this.settleMs = Math.min(idleMs, IDLE_MS_DEFAULT)
    this.#presumedMs = presumedMs
    this.#advancedAtMs = monoMs
  }

  get watermarkMs(): number {
    return this.#hold?.watermarkMs ?? Math.max(this.trustedMs, this.#presumedMs)
  }

  get isHeld(): boolean {
    return this.#hold !== null
  }

  /** Whether the time advances much faster than the wall clock, as it does while history is imported. */
  isCatchingUp(timeMs: number, monoMs: number): boolean {
    return timeMs - this.trustedMs > 2 * (monoMs - this.#advancedAtMs) + CLOCK_TOLERANCE_MS
  }

  judge(timeMs: number, timestampMs: number, wallMs: number): TimeVerdict {
    if (timeMs <= this.trustedMs) return 'trusted'
    if (timeMs > Math.min(wallMs, timestampMs) + CLOCK_TOLERANCE_MS) return 'suspect'
    return timeMs > this.trustedTimestampMs + CLOCK_TOLERANCE_MS ? 'jump' : 'trusted'
  }

  onTrusted(timeMs: number, timestampMs: number, monoMs: number): void {
    assert(Number.isFinite(timeMs), 'a record without an event time has reached the clock')
    this.#endIdleness(timeMs, monoMs)
    this.#earlierMs = Math.max(this.#earlierMs, Math.min(timeMs, this.trustedMs))
    if (timeMs <= this.trustedMs) return
    const checkedMs = this.trustedTimestampMs + CLOCK_TOLERANCE_MS
    if (timestampMs <= checkedMs || timeMs > checkedMs)
      this.trustedTimestampMs = Math.max(this.trustedTimestampMs, timestampMs)
    this.trustedMs = timeMs
    this.#presumedMs = -Infinity
    this.#advancedAtMs = monoMs
  }

  onSuspect(timeMs: number, monoMs: number): void {
    this.#endIdleness(timeMs, monoMs)
    this.suspectMs = Math.max(this.suspectMs, timeMs)
  }

  /** Undoes the effect of a record that was skipped or dead-lettered. */
  onRejected(timeMs: number): void {
    if (this.suspectMs === timeMs) this.suspectMs = -Infinity
    if (this.#earlierMs === timeMs && this.trustedMs > timeMs) this.#earlierMs = -Infinity
    if (this.trustedMs !== timeMs || timeMs === -Infinity) return
    this.trustedTimestampMs -= timeMs - this.#earlierMs
    this.trustedMs = this.#earlierMs
  }

  onTick(monoMs: number): void {
    if (this.#hold !== null && monoMs >= this.#hold.untilMs) this.#hold = null
  }

  /**
   * Lets suspect times count once the wall clock has passed them. Otherwise a partition whose producers all have fast clocks
   * would never advance, because it is not idle either.
   * @param nowMs the wall clock, converted to event time
   */
  onCaughtUp(nowMs: number, monoMs: number): void {
    if (monoMs - this.#advancedAtMs < this.settleMs) return
    this.#presumedMs = Math.max(this.#presumedMs, Math.min(this.suspectMs, nowMs - this.settleMs))
  }

  /** Keeps the watermark at the records so far, until the records of a backfill have reached the other partitions too. */
  hold(monoMs: number): void {
    this.#hold = { watermarkMs: this.trustedMs, untilMs: monoMs + this.settleMs }
  }

  onIdle(timeMs: number): void {
    this.isIdle = true
    this.#presumedMs = timeMs
  }

  /**
   * A record from before the presumed time begins a backfill, or ends a producer's outage. The other partitions still claim the
   * present, so this one holds the watermark until their records have arrived too.
   */
  #endIdleness(timeMs: number, monoMs: number): void {
    if (!this.isIdle) return
    if (timeMs < this.#presumedMs) {
      this.hold(monoMs)
      this.#presumedMs = -Infinity
      this.#advancedAtMs = monoMs
    }
    this.isIdle = false
  }
}
