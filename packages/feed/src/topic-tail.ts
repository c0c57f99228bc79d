/**
 * The one reader that follows a topic's end for all subscribers, and the buffer that it fills.
 *
 * Must not know: HTTP, what a subscriber selects beyond its key.
 * Invariants: all its records belong to one topic id. After a failure it never reads again; the feed starts another tail.
 */
import { ClosedError, ConfigError, MillraceError } from '@millrace/client'
import type { ConsumedTopic, FeedHost, MessageBatch, Reader, TopicOffsets } from '@millrace/reader'
import { PARTITIONS_MAX, topicTagOf } from './core/cursor.ts'
import type { Offsets } from './core/cursor.ts'
import { RecordBuffer } from './core/record-buffer.ts'
import type { ResolvedFeedOptions } from './feed-options.ts'
import { FeedRecord } from './feed-record.ts'

export interface FeedContext {
  readonly host: FeedHost
  readonly topic: ConsumedTopic<unknown, unknown>
  readonly options: ResolvedFeedOptions
}

export interface TailListener {
  /** Records of the listener's key have arrived. @param formerEndOffsets the buffer's end before them */
  onRecords(formerEndOffsets: Offsets): void
  onFailure(error: unknown): void
}

/** Each subscriber's heartbeat asks to skip markers, and that visits all partitions. */
const SKIP_MARKERS_INTERVAL_MS = 1000

export class TopicTail {
  readonly buffer: RecordBuffer<FeedRecord>
  readonly reader: Reader<unknown, unknown>
  readonly topicTag: string
  readonly #context: FeedContext
  readonly #topicId: string
  /** By key; null for those that listen to all keys. */
  readonly #listeners = new Map<string | null, Set<TailListener>>()
  #failure: Error | null = null
  #skippedMarkersAtMs = -Infinity

  /** @throws ConfigError if the topic has too many partitions */
  constructor(context: FeedContext, { topicId, endOffsets }: TopicOffsets) {
    this.#context = context
    this.#topicId = topicId
    this.#requireFewPartitions(endOffsets.length)
    this.topicTag = topicTagOf(topicId)
    this.buffer = new RecordBuffer(endOffsets, context.options.bufferBytes)
    this.reader = context.host.follow(context.topic, endOffsets)
    void this.#follow()
  }

  /** Why the tail has stopped; null while it reads. */
  get failure(): Error | null {
    return this.#failure
  }

  /** @returns a function that removes the listener @throws the tail's failure */
  listen(key: string | null, listener: TailListener): () => void {
    if (this.#failure !== null) throw this.#failure
    const listeners = this.#listeners.get(key) ?? new Set()
    this.#listeners.set(key, listeners.add(listener))
    return () => {
      if (listeners.delete(listener) && listeners.size === 0) this.#listeners.delete(key)
    }
  }

  /** If the topic has another id than the tail's, this also stops the tail. */
  isSameTopic(topicId: string | undefined): boolean {
    if (topicId === undefined || topicId === this.#topicId) return true
    this.#fail(new MillraceError('INCONSISTENT_TOPIC_ID', 'the topic was deleted and created again'))
    return false
  }

  /** A new reader knows only the topic's name, so check this before using what it has read. */
  requireSameTopic(): void {
    if (!this.isSameTopic(this.#context.host.topicIdOf(this.#context.topic.name))) throw this.#failure!
  }

  /** @throws if the batch is corrupt, or belongs to a recreated topic */
  toRecords(batch: MessageBatch<unknown, unknown>): FeedRecord[] {
    this.requireSameTopic()
    return Array.from(batch, (message) => new FeedRecord(message, this.#context.topic.key))
  }

  /**
   * Moves the buffer's end past transaction markers and aborted records, which the reader passes without a batch. Otherwise a
   * cursor before a marker would expire with it. Call it from a timer, when no batch is on its way from the reader.
   */
  skipMarkers(): void {
    const nowMs = this.#context.host.env.clock.monoMs()
    if (this.#failure !== null || nowMs < this.#skippedMarkersAtMs + SKIP_MARKERS_INTERVAL_MS) return
    this.#skippedMarkersAtMs = nowMs
    for (const { partition, offset } of this.reader.positions)
      if (partition < this.buffer.endOffsets.length) this.buffer.append(partition, [], offset)
  }

  async #follow(): Promise<void> {
    try {
      for await (const batch of this.reader.batches()) {
        if (batch.partition < this.buffer.endOffsets.length) this.#onBatch(batch)
        else this.#addPartitions()
      }
      this.#fail(new ClosedError('feed'))
    } catch (error) {
      // Pass it on to the subscribers, because nothing awaits this loop.
      this.#fail(error as Error)
    }
  }

  #onBatch(batch: MessageBatch<unknown, unknown>): void {
    const records = this.toRecords(batch)
    const { endOffsets } = this.buffer
    this.buffer.append(batch.partition, records, batch.endOffset)
    for (const key of new Set(records.map(({ comparableKey }) => comparableKey)).add(null))
      for (const listener of this.#listeners.get(key) ?? []) listener.onRecords(endOffsets)
  }

  /** The reader starts a new partition at its first remaining record. Start at offset 0 instead, so that a gap is an error. */
  #addPartitions(): void {
    const count = this.reader.partitions.length
    this.#requireFewPartitions(count)
    for (let partition = this.buffer.endOffsets.length; partition < count; partition++) {
      this.reader.seek(partition, { offset: 0 })
      this.buffer.addPartition()
    }
  }

  #requireFewPartitions(count: number): void {
    if (count <= PARTITIONS_MAX) return
    throw new ConfigError(
      `the topic has ${count} partitions, and a cursor holds ${PARTITIONS_MAX}. Copy its records to a topic with fewer`,
    )
  }

  #fail(error: Error): void {
    if (this.#failure !== null) return
    this.#failure = error
    void this.reader.close()
    for (const listeners of this.#listeners.values())
      for (const listener of listeners) listener.onFailure(error)
  }
}
