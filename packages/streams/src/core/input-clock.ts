/**
 * The watermark of one input partition: the lowest among its writers (upstream runs) and its ordinary producers.
 *
 * A watermark is an estimate, and may fall. Correctness does not rest on it: each store remembers what it has already closed.
 *
 * Must not know: other inputs, grace periods.
 * Invariant: the wall clock never advances the watermark of a writer.
 */
import type { CommittedWatermark } from '@millrace/protocol'
import { CLOCK_TOLERANCE_MS, IDLE_MS_DEFAULT, ProducerClock } from './producer-clock.ts'
import { WriterClock } from './writer-clock.ts'

export type NewestRecord = Pick<CommittedWatermark, 'newestMs' | 'delayMs'>

export type ClockStart = NewestRecord &
  Pick<
    CommittedWatermark,
    'inputMs' | 'producerMs' | 'suspectMs' | 'writers' | 'unprovenWriters' | 'ignoredWriters'
  >

/** What a run attaches to each record that it writes. */
export interface WriterStamp {
  readonly group: string
  readonly writerTimeMs: number
  readonly watermarkMs: number
  readonly groupWatermarkMs: number
}

export interface ClockSettings {
  readonly idleMs: number
  /** True for a table, whose rows may be valid from long before they were written. */
  readonly ignoresDelay: boolean
  /** Whether a much longer delay after idleness needs a second record. One slow clock could otherwise hold back all other inputs. */
  readonly confirmsDelay?: boolean | undefined
}

export interface ClockTick {
  readonly monoMs: number
  /** Null until the worker's clock has been compared with a broker's. */
  readonly wallMs: number | null
  /** The offset below which all records have been passed to the clock. */
  readonly readOffset: number
  readonly isCaughtUp: boolean
  /** The monotonic time up to which the partition has been idle; null if it is not idle. */
  readonly idleUntilMs: number | null
  /** The newest record among all partitions of the topic; null to use only this partition's. */
  readonly newestOfTopic: NewestRecord | null
}

const SCORE_MAX = 20

export const NEW_CLOCK: ClockStart = {
  inputMs: -Infinity,
  producerMs: -Infinity,
  suspectMs: -Infinity,
  newestMs: -Infinity,
  delayMs: 0,
  writers: [],
}

export class InputClock implements NewestRecord {
  watermarkMs = -Infinity
  newestMs: number
  /** How far the newest record's event time was behind its timestamp, or behind its writer's time. */
  delayMs: number
  readonly producers: ProducerClock
  /** The writer that holds the watermark back; null if the producers do. */
  slowestWriter: WriterClock | null = null
  writers: readonly WriterClock[]
  readonly #settings: ClockSettings
  #newestOfTopic: NewestRecord | null = null
  /** Positive if most of the writers' recent records had a long delay. */
  #longDelayScore = 0
  #wasDelayed = false
  /** Set by a test, and taken back by the next record. */
  #advancedMs = -Infinity
  #earlierDelayMs = 0
  /** The timestamp of the newest record from a writer. */
  #newestTimestampMs = -Infinity
  /** The timestamp of the producers' last record; null if the topic seems to have only writers. */
  #producerTimestampMs: number | null = null
  /** The largest delay among the writers' recent records, and the largest that will replace it. Each ends at a writer's time. */
  #largestDelay = { delayMs: 0, untilMs: -Infinity }
  #nextDelay = { delayMs: 0, untilMs: -Infinity }

  constructor(start: ClockStart, settings: ClockSettings, monoMs: number) {
    const presumedMs = start.writers.length === 0 ? start.inputMs : -Infinity
    this.producers = new ProducerClock(start, presumedMs, settings.idleMs, monoMs)
    this.writers = start.writers.map((group) => new WriterClock(group, monoMs))
    this.newestMs = start.newestMs
    this.delayMs = start.delayMs
    this.#settings = settings
    this.#update()
  }

  findWriter(group: string): WriterClock | undefined {
    for (const writer of this.writers) if (writer.group === group) return writer
    return undefined
  }

  addWriter(group: string, monoMs: number): WriterClock {
    const known = this.findWriter(group)
    if (known !== undefined) return known
    const writer = new WriterClock(group, monoMs)
    this.writers = [...this.writers, writer]
    this.#update()
    return writer
  }

  /**
   * After the last writer, event time continues from the newest record, as if a producer had written that.
   * @param mayStillWrite keeps the idle watermark as far behind the wall clock as the writer's records were
   */
  removeWriter(writer: WriterClock, mayStillWrite: boolean): void {
    this.writers = this.writers.filter((each) => each !== writer)
    if (this.writers.length === 0) {
      this.producers.trustedMs = Math.max(this.producers.trustedMs, this.newestMs)
      if (mayStillWrite && this.#newestTimestampMs > this.newestMs)
        this.#setNewest(this.newestMs, this.#newestTimestampMs)
    }
    this.#update()
  }

  /** @returns the watermark that decides whether this record is late */
  onProducerRecord(timeMs: number, timestampMs: number, isTrusted: boolean, monoMs: number): number {
    const { producers } = this
    const isDelayed = producers.isIdle && timestampMs - timeMs > this.#newest.delayMs + IDLE_MS_DEFAULT
    const isLone = isDelayed && !this.#wasDelayed && this.#settings.confirmsDelay === true
    this.#wasDelayed = isDelayed
    this.#advancedMs = -Infinity
    if (isTrusted) producers.onTrusted(timeMs, timestampMs, monoMs)
    else producers.onSuspect(timeMs, monoMs)
    if (isTrusted && !isLone && timeMs > this.newestMs) this.#setNewest(timeMs, timestampMs)
    if (isTrusted) this.#producerTimestampMs = timestampMs
    this.#update()
    return producers.trustedMs
  }

  /**
   * The reader's event time may lag the writer's, for example if it is a window's start. The writer's watermarks are then moved
   * back by that delay.
   * @returns the watermark that decides whether this record is late
   */
  onWriterRecord(timeMs: number, timestampMs: number, stamp: WriterStamp, monoMs: number): number {
    const { writerTimeMs, watermarkMs } = stamp
    const delayMs = writerTimeMs - timeMs
    this.#advancedMs = -Infinity
    this.addWriter(stamp.group, monoMs).onRecord(
      Math.max(writerTimeMs, watermarkMs),
      stamp.groupWatermarkMs,
      monoMs,
    )
    const isTrusted = writerTimeMs <= watermarkMs && (delayMs >= -CLOCK_TOLERANCE_MS || this.delayMs === 0)
    if (isTrusted && Math.min(timeMs, writerTimeMs) > this.newestMs) {
      this.#setNewest(Math.min(timeMs, writerTimeMs), writerTimeMs)
      this.#newestTimestampMs = timestampMs
    }
    // A writer's grace periods put the watermark of each record behind its time. Such a record still proves that watermark.
    if (writerTimeMs > watermarkMs)
      this.newestMs = Math.max(this.newestMs, watermarkMs - Math.max(delayMs, this.delayMs))
    const isLong = delayMs > IDLE_MS_DEFAULT
    this.#longDelayScore = Math.max(-SCORE_MAX, Math.min(SCORE_MAX, this.#longDelayScore + (isLong ? 1 : -1)))
    // Long delays mean a backfill if most records have them, and otherwise a few slow clocks.
    if (delayMs > 0 && !this.#settings.ignoresDelay && (!isLong || this.#longDelayScore > 0))
      this.#trackDelay(delayMs, watermarkMs + IDLE_MS_DEFAULT)
    // Producers that have stopped must not hold back a busy writer, under which the partition is never idle.
    if (timestampMs - (this.#producerTimestampMs ?? Infinity) > this.#producerSilenceMs)
      this.#producerTimestampMs = null
    this.#update()
    return watermarkMs - Math.max(0, delayMs)
  }

  advanceTo(timeMs: number): void {
    this.#advancedMs = Math.max(this.#advancedMs, timeMs)
    this.#update()
  }

  /** Undoes a producer's record that was skipped or dead-lettered. */
  onRejected(timeMs: number): void {
    const { producers } = this
    producers.onRejected(timeMs)
    if (this.newestMs === timeMs && producers.trustedMs < timeMs)
      [this.newestMs, this.delayMs] = [producers.trustedMs, this.#earlierDelayMs]
    this.#update()
  }

  onTick({ monoMs, wallMs, readOffset, isCaughtUp, idleUntilMs, newestOfTopic }: ClockTick): void {
    const { producers } = this
    this.#newestOfTopic = newestOfTopic
    for (const writer of this.writers) writer.onRead(readOffset)
    producers.onTick(monoMs)
    if (idleUntilMs !== null) this.#producerTimestampMs = null
    if (wallMs !== null && isCaughtUp && this.#hasProducers) {
      const nowMs = wallMs - this.#newest.delayMs
      if (idleUntilMs === null) producers.onCaughtUp(Math.floor(nowMs), monoMs)
      else producers.onIdle(Math.floor(nowMs - (monoMs - idleUntilMs)))
    }
    this.#update()
  }

  get #hasProducers(): boolean {
    return this.writers.length === 0 || this.#producerTimestampMs !== null
  }

  get #producerSilenceMs(): number {
    return this.#settings.idleMs === Infinity ? IDLE_MS_DEFAULT : this.#settings.idleMs
  }

  get #newest(): NewestRecord {
    const ofTopic = this.#newestOfTopic
    return ofTopic !== null && ofTopic.newestMs > this.newestMs ? ofTopic : this
  }

  #setNewest(timeMs: number, clockMs: number): void {
    this.newestMs = timeMs
    this.#earlierDelayMs = this.delayMs
    this.delayMs = this.#settings.ignoresDelay ? 0 : Math.max(0, clockMs - timeMs)
  }

  #trackDelay(delayMs: number, untilMs: number): void {
    const entry = delayMs >= this.#largestDelay.delayMs ? this.#largestDelay : this.#nextDelay
    entry.delayMs = Math.max(entry.delayMs, delayMs)
    entry.untilMs = Math.max(entry.untilMs, untilMs)
  }

  #update(): void {
    let slowest: WriterClock | null = null
    for (const writer of this.writers)
      if (slowest === null || writer.watermarkMs < slowest.watermarkMs) slowest = writer
    const ofWritersMs = slowest === null ? Infinity : this.#toOwnTime(slowest.watermarkMs)
    const ofProducersMs = this.#hasProducers ? this.producers.watermarkMs : Infinity
    this.slowestWriter = ofWritersMs <= ofProducersMs ? slowest : null
    this.watermarkMs = Math.max(this.#advancedMs, Math.min(ofWritersMs, ofProducersMs))
  }

  #toOwnTime(writerMs: number): number {
    while (this.#largestDelay.delayMs > 0 && writerMs > this.#largestDelay.untilMs)
      [this.#largestDelay, this.#nextDelay] = [this.#nextDelay, { delayMs: 0, untilMs: -Infinity }]
    const { newestMs, delayMs } = this.#newest
    const timeMs = writerMs - Math.max(delayMs, this.#largestDelay.delayMs)
    // A raised `idleMs` says that the source may be silent for that long, even if the writer presumes otherwise.
    const extraIdleMs = Math.max(0, this.#settings.idleMs - IDLE_MS_DEFAULT)
    return Math.min(timeMs, Math.max(newestMs, timeMs - extraIdleMs))
  }
}
