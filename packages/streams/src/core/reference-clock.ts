/**
 * The wall clock for event time, made robust against one wrong clock. It compares the worker's clock with a broker's, and lets the
 * timestamps of records decide if those two disagree. Each clock is kept as its offset from the monotonic clock.
 */
import { CLOCK_TOLERANCE_MS } from './producer-clock.ts'

const SAMPLE_INTERVAL_MS = 60_000
const TIMESTAMP_SKEW_MS_MAX = 600_000
/** A producer's clock may be this fast without proving another clock slow. */
const PRODUCER_SKEW_MS_MAX = 10_000
const RETRY_MS = 1000
/** If all clocks jump together, as after a suspension, a broker keeps its old time until its heartbeats confirm the new one. */
const JUMP_SPREAD_MS = 5000
/** After this many failed samples in a row, event time no longer waits for one. */
const FAILURES_MAX = 3

export class ReferenceClock {
  monoMs = 0
  /** The worker's own wall clock. */
  workerMs = 0
  /** Increases when a sample of the broker's clock is urgent: after a jump of the worker's clock, or after a failed sample. */
  requestCount = 0
  #workerOffsetMs = NaN
  /** Undefined before the first sample; null if the brokers don't tell their time. */
  #brokerOffsetMs: number | null | undefined
  #recordOffsetMs = -Infinity
  #sampleDueAtMs = -Infinity
  #retryAtMs = Infinity
  #failureCount = 0
  #jumpedAtMs = -Infinity

  /** A time that no right clock has passed. An event time beyond it comes from a fast clock. */
  get latestMs(): number {
    return Math.max(this.workerMs, this.monoMs + (this.#brokerOffsetMs ?? -Infinity))
  }

  /** A time that both clocks have reached, so that one fast clock makes nothing early. Null until the broker's is known. */
  get earliestMs(): number | null {
    if (this.#brokerOffsetMs === undefined) return null
    return Math.min(this.workerMs, this.monoMs + (this.#brokerOffsetMs ?? Infinity))
  }

  /** For the watermark of idle partitions: the earlier clock, unless a record proves it slow. Null until the broker's is known. */
  get nowMs(): number | null {
    const { earliestMs } = this
    if (earliestMs === null) return null
    return this.monoMs + this.#recordOffsetMs > earliestMs + PRODUCER_SKEW_MS_MAX ? this.latestMs : earliestMs
  }

  /** The time for output records. If the worker's is far off, brokers would reject them, or retention would delete them early. */
  get timestampMs(): number {
    const brokerMs = this.monoMs + (this.#brokerOffsetMs ?? this.#workerOffsetMs)
    return Math.abs(brokerMs - this.workerMs) > TIMESTAMP_SKEW_MS_MAX ? Math.floor(brokerMs) : this.workerMs
  }

  /** @returns false if no sample of the broker's clock is due */
  beginSample(): boolean {
    if (this.monoMs < this.#sampleDueAtMs) return false
    this.#sampleDueAtMs = this.monoMs + SAMPLE_INTERVAL_MS
    return true
  }

  onTick(workerMs: number, monoMs: number): void {
    if (Math.abs(workerMs - monoMs - this.#workerOffsetMs) > CLOCK_TOLERANCE_MS) {
      this.#jumpedAtMs = monoMs
      this.#requestSample()
    } else if (monoMs >= this.#retryAtMs) this.#requestSample()
    this.#workerOffsetMs = workerMs - monoMs
    this.workerMs = workerMs
    this.monoMs = monoMs
  }

  /** A timestamp is a lower bound on the present, unless it is ahead of both clocks. */
  onRecord(timestampMs: number): void {
    const offsetMs = timestampMs - this.monoMs
    if (offsetMs > this.#recordOffsetMs && timestampMs <= this.latestMs + CLOCK_TOLERANCE_MS)
      this.#recordOffsetMs = offsetMs
  }

  /**
   * @param brokerMs the broker's time at some moment between the monotonic time `sinceMs` and the last tick; null if unavailable
   * @returns how far the worker's clock is ahead of the broker's; 0 if they agree
   */
  onSample(brokerMs: number | null, sinceMs: number): number {
    this.#failureCount = 0
    this.#brokerOffsetMs =
      brokerMs === null
        ? null
        : Math.max(brokerMs - this.monoMs, Math.min(brokerMs - sinceMs, this.#workerOffsetMs))
    const skewMs = this.#workerOffsetMs - (this.#brokerOffsetMs ?? this.#workerOffsetMs)
    if (skewMs > CLOCK_TOLERANCE_MS && sinceMs < this.#jumpedAtMs + JUMP_SPREAD_MS)
      this.#retryAtMs = this.monoMs + RETRY_MS
    // The broker's clock may have jumped too, after it was read.
    return this.#jumpedAtMs >= sinceMs ? 0 : skewMs
  }

  onSampleFailed(): void {
    if (++this.#failureCount < FAILURES_MAX) this.#retryAtMs = this.monoMs + RETRY_MS
    else this.#brokerOffsetMs ??= null
  }

  #requestSample(): void {
    this.requestCount++
    this.#sampleDueAtMs = -Infinity
    this.#retryAtMs = Infinity
  }
}
