/**
 * The time of records that `send` gets without one. Reading the clock is a tenth of what a record costs, so the records of a burst
 * share readings.
 *
 * Invariant: a burst ends with a microtask that its start queues, so no reading outlives an `await` of the code that sends.
 */
import { type Clock, queueMicrotask } from '@millrace/base'

/** So many records in one millisecond are a burst. */
const BURST_RECORDS = 128
const RECORDS_PER_READING = 16

export class RecordClock {
  readonly #clock: Pick<Clock, 'wallMs'>
  #readMs = 0
  /** Readings in a row that gave `#readMs`. */
  #equalReadings = 0
  /** The clock has moved on by itself in the middle of a burst. One that a test sets doesn't, and is read for every record. */
  #isTicking = false
  #isBurst = false
  #usesLeft = 0

  constructor(clock: Pick<Clock, 'wallMs'>) {
    this.#clock = clock
  }

  nowMs(): number {
    if (this.#usesLeft === 0) this.#read()
    else this.#usesLeft--
    return this.#readMs
  }

  #read(): void {
    const nowMs = this.#clock.wallMs()
    const isSame = nowMs === this.#readMs
    if (this.#isBurst && nowMs === this.#readMs + 1) this.#isTicking = true
    this.#readMs = nowMs
    this.#equalReadings = isSame ? this.#equalReadings + 1 : 1
    if (!this.#isBurst && this.#equalReadings >= BURST_RECORDS) {
      this.#isBurst = true
      queueMicrotask(this.#endBurst)
    }
    // A burst that slows down reads the clock for every record again.
    if (this.#isBurst && this.#isTicking && isSame) this.#usesLeft = RECORDS_PER_READING - 1
  }

  readonly #endBurst = (): void => {
    this.#isBurst = false
    this.#equalReadings = 0
    this.#usesLeft = 0
  }
}
