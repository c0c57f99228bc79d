/**
 * One request's way through the topic. It has no queue: it holds only offsets, and reads a page when its client can take one.
 *
 * Must not know: how pages are sent.
 * Invariant: the offsets move past a record only if it is in a page, is not selected, or is skipped by `onFailure`.
 */
import { messageOf } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import { distance, formatCursor, latest } from './core/cursor.ts'
import type { Offsets } from './core/cursor.ts'
import { Rejection, unavailable } from './core/protocol.ts'
import type { Page } from './core/protocol.ts'
import type { RecordBuffer } from './core/record-buffer.ts'
import type { FeedRecord } from './feed-record.ts'
import type { Readers, ResolvedStart } from './feed-source.ts'
import type { Selector } from './selection.ts'
import type { FeedContext, TailListener } from './topic-tail.ts'

/** A page ends with the item that reaches this many characters. */
const PAGE_LENGTH = 64 * 1024
/** A subscriber lets the event loop run after it has looked at this many records. */
const RECORDS_PER_TURN_MAX = 1000

export class Subscriber implements TailListener {
  readonly #context: FeedContext
  readonly #selector: Selector
  /** Null until the start is resolved. */
  #readers: Readers | null = null
  #offsets: Offsets = []
  /** True if no record of the subscriber's key lies between its offsets and the buffer's end. */
  #isIdle = false
  /** Whether it is waiting for its start or for a catch-up read. */
  #isLoading = false
  #isInterrupted = false
  #isClosed = false
  #failure: { readonly error: unknown } | null = null
  #wake: (() => void) | null = null
  #stopListening: (() => void) | null = null

  constructor(context: FeedContext, selector: Selector, start: Promise<ResolvedStart>) {
    this.#context = context
    this.#selector = selector
    this.#load(start.then((resolved) => this.#onStart(resolved)))
  }

  /**
   * Resolves with the next items, or without any after `interrupt`.
   * @param waits false: also resolves without items once the subscriber is up to date
   */
  async next(waits: boolean): Promise<Page> {
    for (;;) {
      if (this.#failure !== null) throw this.#failure.error
      const items = this.#isLoading ? [] : this.#read(this.#readers!)
      if (items.length > 0 || this.#isInterrupted || (this.#isIdle && !waits)) return this.#toPage(items)
      if (this.#failure !== null) continue
      await new Promise<void>((resolve) => {
        if (this.#isIdle || this.#isLoading) this.#wake = resolve
        else this.#context.host.env.timers.endOfTurn(resolve)
      })
    }
  }

  /** Makes the current or the next call of `next` return at once. */
  interrupt(): void {
    this.#isInterrupted = true
    this.#wake?.()
  }

  /** Like `interrupt`, with the most recent cursor possible. Call it from a timer. */
  onHeartbeat(): void {
    this.#readers?.tail.skipMarkers()
    this.interrupt()
  }

  close(): void {
    this.#isClosed = true
    this.#stopListening?.()
  }

  onRecords(formerEndOffsets: Offsets): void {
    this.#advanceIfIdle(formerEndOffsets)
    this.#isIdle = false
    this.#wake?.()
  }

  onFailure(error: unknown): void {
    this.#failure ??= { error }
    this.#wake?.()
  }

  #onStart({ offsets, ...readers }: ResolvedStart): void {
    this.#offsets = offsets
    this.#readers = readers
    if (!this.#isClosed) this.#stopListening = readers.tail.listen(this.#selector.comparableKey, this)
  }

  #load(work: Promise<void>): void {
    this.#isLoading = true
    work.then(
      () => {
        this.#isLoading = false
        this.#wake?.()
      },
      (error: unknown) => this.onFailure(error),
    )
  }

  /** Moves past the records of other keys, which the buffer may have evicted since. */
  #advanceIfIdle(endOffsets: Offsets): void {
    if (this.#isIdle) this.#offsets = latest(this.#offsets, endOffsets)
  }

  #read({ tail: { buffer }, catchUp }: Readers): string[] {
    this.#advanceIfIdle(buffer.endOffsets)
    if (this.#isIdle) return []
    const source = distance(this.#offsets, buffer.startOffsets) === 0 ? buffer : catchUp.find(this.#offsets)
    if (source === undefined) {
      this.#load(catchUp.load(this.#offsets, () => !this.#isClosed && this.#failure === null))
      return []
    }
    const items = this.#select(source)
    this.#isIdle = distance(this.#offsets, buffer.endOffsets) === 0
    return items
  }

  #select(source: RecordBuffer<FeedRecord>): string[] {
    const items: string[] = []
    let [length, count] = [0, 0]
    this.#offsets = source.read(this.#offsets, this.#selector.comparableKey, (record) => {
      if (length >= PAGE_LENGTH || count++ >= RECORDS_PER_TURN_MAX) return false
      const item = this.#toItem(record)
      if (item === null) return this.#failure === null
      items.push(item)
      length += item.length
      return true
    })
    return items
  }

  #toItem(record: FeedRecord): string | null {
    try {
      return this.#selector.toItem(record)
    } catch (error) {
      // The application's filter, map or serde has thrown. That must not affect the other subscribers.
      const { host, topic, options } = this.#context
      const { partition, offset } = record
      const isMisuse = error instanceof ConfigError
      const isSkipped = options.onFailure === 'skip' && !isMisuse
      const remedy =
        isSkipped || isMisuse ? '' : ". Correct the serde, filter or map, or set onFailure: 'skip'"
      const text = `the feed of ${topic.name} ${isSkipped ? 'skips' : 'stops a subscriber at'} offset ${offset} of partition ${partition}: ${messageOf(error)}${remedy}`
      const fields = { topic: topic.name, partition, offset, error }
      host.warnings.warn(`feed-record:${topic.name}:${partition}:${offset}`, text, fields)
      if (!isSkipped) this.onFailure(new Rejection(500, "a record can't be sent: see the application's log"))
      return null
    }
  }

  #toPage(items: readonly string[]): Page {
    this.#isInterrupted = false
    if (this.#readers === null) throw unavailable('the feed is still connecting')
    const cursor = formatCursor({ topicTag: this.#readers.tail.topicTag, offsets: this.#offsets })
    return { items, cursor, isUpToDate: this.#isIdle }
  }
}
