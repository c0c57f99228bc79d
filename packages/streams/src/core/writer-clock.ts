/**
 * The watermark of one upstream run in one partition of its output. It arrives in record headers, and from the run's commits.
 *
 * Invariant: a committed watermark raises this one only when all records that were committed with it have been read.
 */
import { assert } from '@millrace/base'

/** Beyond this many, every second pending watermark is dropped. That only makes the watermark advance in larger steps. */
const PENDING_MAX = 64

export class WriterClock {
  readonly group: string
  watermarkMs = -Infinity
  /** Increases when the watermark is withdrawn. Commits that were fetched under an earlier epoch are stale. */
  epoch = 0
  /** The monotonic time of the writer's last record, or of its discovery. */
  heardAtMs: number
  #pending: { readonly watermarkMs: number; readonly endOffset: number }[] = []
  /** The last committed watermark that was received. */
  #receivedMs = -Infinity

  constructor(group: string, monoMs: number) {
    this.group = group
    this.heardAtMs = monoMs
  }

  /**
   * @param sourceMs the event time that the record's source partition had reached. If that is behind the watermark, the writer
   *   has wrongly taken its input for idle, and the watermark is withdrawn.
   */
  onRecord(sourceMs: number, groupWatermarkMs: number, monoMs: number): void {
    this.heardAtMs = monoMs
    if (sourceMs < this.watermarkMs) {
      this.epoch++
      this.#pending = []
      this.watermarkMs = this.#receivedMs = -Infinity
    }
    if (groupWatermarkMs > this.watermarkMs) this.watermarkMs = groupWatermarkMs
  }

  /** Whether a committed watermark waits for records to be read. */
  get hasPending(): boolean {
    return this.#pending.length > 0
  }

  isNews(watermarkMs: number): boolean {
    return watermarkMs !== this.#receivedMs
  }

  /** @param endOffset the partition's high watermark, looked up after the commits were fetched */
  onCommitted(watermarkMs: number, endOffset: number, epoch: number): void {
    assert(watermarkMs < Infinity && epoch <= this.epoch, 'a committed watermark is invalid')
    if (epoch < this.epoch) return
    // A fall can't wait for the end offset, because a retry topic is read only after its delay.
    if (watermarkMs < this.#receivedMs) this.watermarkMs = Math.min(this.watermarkMs, watermarkMs)
    this.#receivedMs = watermarkMs
    // A lower watermark replaces the higher ones before it, which rested on a wrong presumption of idleness.
    this.#pending = this.#pending.filter(
      (each) => each.endOffset < endOffset && each.watermarkMs < watermarkMs,
    )
    if (this.#pending.length >= PENDING_MAX) this.#pending = this.#pending.filter((_, at) => at % 2 === 0)
    this.#pending.push({ watermarkMs, endOffset })
  }

  /** All records below `offset` have been read. */
  onRead(offset: number): void {
    while (this.#pending.length > 0 && this.#pending[0]!.endOffset <= offset) {
      this.watermarkMs = Math.max(this.watermarkMs, this.#pending.shift()!.watermarkMs)
    }
  }
}
