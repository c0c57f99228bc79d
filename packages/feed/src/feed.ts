/** The `Feed` class: the public methods, with their types and docs. */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { ClosedError, ConfigError, rawTopic, resolveOptions } from '@millrace/client'
import type { RawInput, Serde, Topic } from '@millrace/client'
import { FEED_HOST } from '@millrace/reader'
import type { FeedHost } from '@millrace/reader'
import { formatCursor } from './core/cursor.ts'
import { unavailable } from './core/protocol.ts'
import type { HttpRequest } from './core/protocol.ts'
import { Exchange } from './exchange.ts'
import { FEED_OPTIONS } from './feed-options.ts'
import type { FeedOptions } from './feed-options.ts'
import { FeedSource } from './feed-source.ts'
import { FetchOutput, NodeOutput } from './output.ts'
import type { Output } from './output.ts'
import { createSelector } from './selection.ts'
import type { FeedSelection } from './selection.ts'
import { Subscriber } from './subscriber.ts'
import type { FeedContext } from './topic-tail.ts'

/**
 * Serves a topic's committed records to browsers and other HTTP clients, as server-sent events or by the read side of Durable
 * Streams. Clients resume from a cursor, at any instance of the application. Create one feed for each topic and process: all its
 * subscribers share one reader, which starts at the first request.
 *
 * @example
 * ```ts
 * const feed = new Feed(consumer, orders)
 * export const GET = async (request: Request) => feed.respond(request, { key: await userIdOf(request) })
 * ```
 */
export class Feed<
  Key = Buffer | null,
  Value = Buffer | null,
  KeyInput = RawInput,
> implements AsyncDisposable {
  readonly #context: FeedContext
  readonly #keySerde: Serde<Key, KeyInput>
  readonly #source: FeedSource
  readonly #exchanges = new Set<Exchange>()
  readonly #onConsumerClosed = (): void => void this.close()

  /**
   * @param consumer a `Consumer` of `millrace` or `@millrace/consumer-client`. It needs no group. Closing it closes the feed
   * @param topic a typed topic, or a name for keys and values of `Buffer | null`
   * @throws ConfigError for invalid options
   */
  constructor(
    consumer: { read(...parameters: never): unknown; table(...parameters: never): unknown },
    topic: string | Topic<Key, Value, KeyInput, never>,
    options: FeedOptions = {},
  ) {
    const host = (consumer as { [FEED_HOST]?: () => FeedHost } | undefined)?.[FEED_HOST]?.()
    if (host === undefined)
      throw new ConfigError(
        'a feed needs a Consumer that is as new as @millrace/feed: new Feed(consumer, orders)',
      )
    const typed =
      typeof topic === 'string' ? (rawTopic(topic) as unknown as Exclude<typeof topic, string>) : topic
    if (typeof typed?.name !== 'string')
      throw new ConfigError("a feed takes one topic: a name such as 'orders', or what topic() returns")
    if (host.closing.aborted) throw new ClosedError('consumer')
    this.#context = { host, topic: typed, options: resolveOptions('Feed', FEED_OPTIONS, options) }
    this.#keySerde = typed.key
    this.#source = new FeedSource(this.#context)
    host.closing.addEventListener('abort', this.#onConsumerClosed)
  }

  /**
   * Responds to a request of a Fetch-style framework, such as Next.js, Hono, Bun or Deno. Check the user's session first.
   * It never rejects: a failure becomes an error response, and a warning in the consumer's log.
   */
  respond(request: Request, selection: FeedSelection<Key, Value, KeyInput>): Promise<Response> {
    const output = new FetchOutput(request)
    const http = toHttpRequest(request.method, request.url, (name) => request.headers.get(name))
    void this.#exchange(http, output, selection)
    return output.response
  }

  /**
   * Like `respond`, for `node:http` and Express. Resolves when the response has ended.
   *
   * @example server.on('request', (request, response) => void feed.serve(request, response, { filter: () => true }))
   */
  serve(
    request: IncomingMessage,
    response: ServerResponse,
    selection: FeedSelection<Key, Value, KeyInput>,
  ): Promise<void> {
    const header = (name: string): string | null => request.headers[name]?.toString() ?? null
    const http = toHttpRequest(request.method ?? '', request.url ?? '', header)
    return this.#exchange(http, new NodeOutput(response), selection)
  }

  /**
   * The cursor that `offset=now` stands for. Take it before you load a page's state, and let the page subscribe from it, so that
   * it misses no change in between.
   *
   * @throws if the topic can't be looked up; ClosedError
   */
  async cursor(): Promise<string> {
    const { tail, offsets } = await this.#source.resolve('now')
    return formatCursor({ topicTag: tail.topicTag, offsets })
  }

  /** Ends all responses, so that their clients reconnect, and stops reading. Call it before you close the HTTP server. */
  async close(): Promise<void> {
    this.#context.host.closing.removeEventListener('abort', this.#onConsumerClosed)
    await Promise.all([...[...this.#exchanges].map((exchange) => exchange.close()), this.#source.close()])
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #exchange(
    request: HttpRequest,
    output: Output,
    selection: FeedSelection<Key, Value, KeyInput>,
  ): Promise<void> {
    const { host, topic, options } = this.#context
    const exchange = new Exchange(this.#context, request, output)
    this.#exchanges.add(exchange)
    try {
      await exchange.run((start) => {
        const selector = createSelector(selection, this.#keySerde)
        if (this.#exchanges.size <= options.subscribersMax)
          return new Subscriber(this.#context, selector, this.#source.resolve(start))
        const text = `the feed of ${topic.name} rejects subscribers beyond ${options.subscribersMax}: raise subscribersMax, or add instances`
        host.warnings.warn(`feed-full:${topic.name}`, text)
        throw unavailable('the feed has too many subscribers')
      })
    } finally {
      this.#exchanges.delete(exchange)
    }
  }
}

/** Takes the query by hand, because `new URL` throws for some request targets that servers accept. */
function toHttpRequest(method: string, url: string, header: HttpRequest['header']): HttpRequest {
  const query = new URLSearchParams(/\?([^#]*)/.exec(url)?.[1])
  return { method, header, parameter: (name) => query.getAll(name) }
}
