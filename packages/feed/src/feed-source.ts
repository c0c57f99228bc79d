/** Starts the tail at first use and after its failure, and turns a request's start into offsets that are known to be valid. */
import { ClosedError } from '@millrace/client'
import type { TopicOffsets } from '@millrace/reader'
import { CatchUp } from './catch-up.ts'
import { isBeyond, latest } from './core/cursor.ts'
import type { Offsets } from './core/cursor.ts'
import { expired } from './core/protocol.ts'
import type { Start } from './core/protocol.ts'
import { TopicTail } from './topic-tail.ts'
import type { FeedContext } from './topic-tail.ts'

export interface Readers {
  readonly tail: TopicTail
  readonly catchUp: CatchUp
}

export interface ResolvedStart extends Readers {
  readonly offsets: Offsets
}

const LOOKUP_TIMEOUT_MS = 10_000

export class FeedSource {
  readonly #context: FeedContext
  readonly #closing = new AbortController()
  #readers: Readers | null = null
  /** The end offsets of the last lookup. */
  #knownEndOffsets: Offsets = []
  /** The lookup that has not begun yet. Callers share that one, because a running one may have missed their records. */
  #nextLookup: Promise<TopicOffsets> | null = null
  /** Resolves when all lookups so far have ended. */
  #lookupsEnded: Promise<unknown> = Promise.resolve()

  constructor(context: FeedContext) {
    this.#context = context
  }

  /** @throws Rejection for an expired cursor; ClosedError; the errors of a lookup */
  async resolve(start: Start): Promise<ResolvedStart> {
    this.#closing.signal.throwIfAborted()
    if (start === 'earliest') {
      const { startOffsets } = await this.#lookUp()
      return { ...this.#readers!, offsets: startOffsets }
    }
    // Another instance of the application may have read further than this one, so ask the brokers before rejecting a cursor.
    if (this.#readers?.tail.failure !== null || (start !== 'now' && this.#problemOf(start) !== null))
      await this.#lookUp()
    const readers = this.#readers!
    if (start === 'now') return { ...readers, offsets: readers.tail.buffer.endOffsets }
    const problem = this.#problemOf(start)
    if (problem !== null) throw expired(problem)
    return { ...readers, offsets: start.offsets }
  }

  async close(): Promise<void> {
    this.#closing.abort(new ClosedError('feed'))
    await Promise.all([this.#readers?.tail.reader.close(), this.#readers?.catchUp.close()])
  }

  #problemOf({ topicTag, offsets }: Exclude<Start, string>): string | null {
    const { tail } = this.#readers!
    if (topicTag !== tail.topicTag) return 'the cursor belongs to another topic, or the topic was recreated'
    const endOffsets = latest(tail.buffer.endOffsets, this.#knownEndOffsets)
    return isBeyond(offsets, endOffsets) ? 'the cursor is beyond the end of the topic' : null
  }

  /** Afterwards, the tail is running, and reads the topic that the lookup found. */
  #lookUp(): Promise<TopicOffsets> {
    if (this.#nextLookup !== null) return this.#nextLookup
    const { host, topic } = this.#context
    const lookup = this.#lookupsEnded.then(async () => {
      this.#nextLookup = null
      const found = await host.lookUp(topic.name, LOOKUP_TIMEOUT_MS, this.#closing.signal)
      this.#closing.signal.throwIfAborted()
      this.#onFound(found)
      return found
    })
    // The lookup's callers get its error.
    this.#lookupsEnded = lookup.catch(() => undefined)
    return (this.#nextLookup = lookup)
  }

  #onFound(found: TopicOffsets): void {
    this.#knownEndOffsets = found.endOffsets
    if (this.#readers?.tail.isSameTopic(found.topicId) === true && this.#readers.tail.failure === null) return
    void this.#readers?.catchUp.close()
    const tail = new TopicTail(this.#context, found)
    this.#readers = { tail, catchUp: new CatchUp(this.#context, tail) }
  }
}
