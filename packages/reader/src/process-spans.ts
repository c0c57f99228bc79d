/**
 * Creates a consumer's tracing spans. A span begins when a loop gets a message or batch, and ends when the loop asks for the next
 * one or exits. `runInSpan` takes the span over from the loop, and ends it when the given work finishes.
 */
import type { MessagingSpan, MessagingTracer } from '@millrace/client'
import { CorruptBatchError } from './errors.ts'
import { MessageBatch } from './message-batch.ts'
import type { Message, MessageHeader } from './message.ts'

export type Processable = Message<unknown, unknown> | MessageBatch<unknown, unknown>

/** OpenTelemetry's SDK keeps no more links than this by default. */
const LINKS_MAX = 128

export class ProcessSpans {
  readonly #tracer: MessagingTracer
  readonly #group: string | undefined
  /** The span of each message or batch that a `for await` loop is still processing. */
  readonly #openSpans = new WeakMap<Processable, MessagingSpan>()

  constructor(tracer: MessagingTracer, group: string | undefined) {
    this.#tracer = tracer
    this.#group = group
  }

  traceIterator<Item extends Processable>(items: AsyncIterableIterator<Item>): AsyncIterableIterator<Item> {
    // The items with open spans. There can be several, if the application calls `next` before the last call has resolved.
    const inProgress: Item[] = []
    const endSpans = (): void => {
      for (const item of inProgress.splice(0)) this.#takeOpenSpan(item)?.end()
    }
    return {
      next: async () => {
        endSpans()
        const result = await items.next()
        if (result.done === true) return result
        inProgress.push(result.value)
        this.#openSpans.set(result.value, this.#startSpan(result.value))
        return result
      },
      return: () => {
        endSpans()
        return items.return!()
      },
      throw: (error: unknown) => {
        endSpans()
        return items.throw!(error)
      },
      [Symbol.asyncIterator]() {
        return this
      },
    }
  }

  async runInSpan<Result>(
    item: Processable | Message<unknown, unknown>[],
    work: () => Result,
  ): Promise<Awaited<Result>> {
    const span = Array.isArray(item)
      ? this.#startSpanForMessages(item)
      : (this.#takeOpenSpan(item) ?? this.#startSpan(item))
    try {
      const result = await span.activate(work)
      span.end()
      return result
    } catch (error) {
      span.fail(error)
      throw error
    }
  }

  #startSpan(item: Processable): MessagingSpan {
    const { topic, partition } = item
    const group = this.#group
    if (!('firstOffset' in item)) {
      const attributes = { partition, group, offset: item.offset, isTombstone: item.raw.value === null }
      return this.#tracer.startProcess(topic, item.headers, attributes)
    }
    const { linked, recordCount } = collectLinkHeaders(item)
    return this.#tracer.startProcess(
      topic,
      [],
      { partition, group, offset: item.firstOffset, recordCount },
      linked,
    )
  }

  /** Starts the span for a `runBatches` handler. It names no partition, because the messages may come from several. */
  #startSpanForMessages(messages: readonly Message<unknown, unknown>[]): MessagingSpan {
    const linked = messages.slice(0, LINKS_MAX).map(({ headers }) => headers)
    const attributes = { group: this.#group, recordCount: messages.length }
    return this.#tracer.startProcess(messages[0]!.topic, [], attributes, linked)
  }

  #takeOpenSpan(item: Processable): MessagingSpan | undefined {
    const span = this.#openSpans.get(item)
    this.#openSpans.delete(item)
    return span
  }
}

/** The headers of a batch's first messages, and how many messages it has. */
function collectLinkHeaders(batch: MessageBatch<unknown, unknown>): {
  linked: MessageHeader[][]
  recordCount: number
} {
  const linked: MessageHeader[][] = []
  let recordCount = 0
  try {
    for (const message of MessageBatch.peek(batch))
      if (recordCount++ < LINKS_MAX) linked.push(message.headers)
  } catch (error) {
    // Ignore a corrupt batch here, because the application gets the error when it reads the batch.
    if (!(error instanceof CorruptBatchError)) throw error
  }
  return { linked, recordCount }
}
