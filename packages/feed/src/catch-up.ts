/**
 * Reads the records that are older than the tail's buffer, with a few readers that subscribers queue for. It caches the last
 * results, because after a restart of the application all subscribers need nearly the same records.
 */
import { Semaphore } from '@millrace/base'
import { TimeoutError } from '@millrace/client'
import type { Reader } from '@millrace/reader'
import { distance, latest } from './core/cursor.ts'
import type { Offsets } from './core/cursor.ts'
import { expired } from './core/protocol.ts'
import { RecordBuffer } from './core/record-buffer.ts'
import type { FeedRecord } from './feed-record.ts'
import type { FeedContext, TopicTail } from './topic-tail.ts'

const READERS_MAX = 2
/** One read scans at most `bufferBytes` divided by this, plus one batch. */
const CACHED_RANGES_MAX = 4
const READ_TIMEOUT_MS = 10_000

export class CatchUp {
  readonly #context: FeedContext
  readonly #tail: TopicTail
  readonly #permits = new Semaphore(READERS_MAX)
  readonly #readers = new Set<Reader<unknown, unknown>>()
  /** The most recently used is first. */
  #ranges: RecordBuffer<FeedRecord>[] = []

  constructor(context: FeedContext, tail: TopicTail) {
    this.#context = context
    this.#tail = tail
  }

  /** Cached records that advance at least one of these offsets. */
  find(offsets: Offsets): RecordBuffer<FeedRecord> | undefined {
    const found = this.#ranges.find((range) => range.canAdvance(offsets))
    if (found !== undefined) this.#ranges = [found, ...this.#ranges.filter((range) => range !== found)]
    return found
  }

  /**
   * Waits for a reader, and caches the records that follow these offsets.
   * @param isWanted false once the subscriber has left
   * @throws Rejection if the offsets are too far behind; the reader's errors
   */
  async load(offsets: Offsets, isWanted: () => boolean): Promise<void> {
    const { lagMax } = this.#context.options
    if (distance(offsets, this.#tail.buffer.endOffsets) > lagMax)
      throw expired(`the cursor is more than ${lagMax} records behind, which is the feed's lagMax`)
    await this.#permits.run(async () => {
      if (!isWanted() || this.find(offsets) !== undefined) return
      const range = await this.#read(offsets)
      this.#ranges = [range, ...this.#ranges].slice(0, CACHED_RANGES_MAX)
    })
  }

  async close(): Promise<void> {
    await Promise.all([...this.#readers].map((reader) => reader.close()))
  }

  async #read(offsets: Offsets): Promise<RecordBuffer<FeedRecord>> {
    const { host, topic, options } = this.#context
    const { startOffsets } = this.#tail.buffer
    const range = new RecordBuffer<FeedRecord>(
      latest(
        offsets,
        startOffsets.map(() => 0),
      ),
      Infinity,
    )
    const reader = host.readRanges(topic, offsets, startOffsets)
    const timer = host.env.timers.after(READ_TIMEOUT_MS, () => void reader.close())
    this.#readers.add(reader)
    try {
      for await (const batch of reader.batches()) {
        range.append(batch.partition, this.#tail.toRecords(batch), batch.endOffset)
        if (range.sizeBytes >= options.bufferBytes / CACHED_RANGES_MAX) return range
      }
      this.#tail.requireSameTopic()
      for (const { partition, offset } of reader.positions) range.append(partition, [], offset)
      if (!range.canAdvance(offsets))
        throw new TimeoutError(`a catch-up read got nothing in ${READ_TIMEOUT_MS} ms`)
      return range
    } catch (error) {
      // Deliver the records before the failure. The next read starts after them, and reports it.
      if (range.canAdvance(offsets)) return range
      throw error
    } finally {
      host.env.timers.cancel(timer)
      this.#readers.delete(reader)
      void reader.close()
    }
  }
}
