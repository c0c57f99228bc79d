/**
 * One request and its response, from the first byte to the last. It owns the request's timers.
 *
 * Invariants: at most one page waits for the client. A page's events go out in one write.
 */
import { messageOf } from '@millrace/base'
import type { TimerId } from '@millrace/base'
import { ConfigError, MillraceError } from '@millrace/client'
import {
  expired,
  pageEvents,
  pageResponse,
  parseRequest,
  Rejection,
  rejectionEvent,
  rejectionResponse,
} from './core/protocol.ts'
import { SSE_HEADERS, SSE_HEARTBEAT, SSE_PREAMBLE, unavailable } from './core/protocol.ts'
import type { FeedRequest, HttpRequest, Page, Start } from './core/protocol.ts'
import type { Output } from './output.ts'
import type { Subscriber } from './subscriber.ts'
import type { FeedContext } from './topic-tail.ts'

/** Also the timeout of a long poll. Proxies close a silent connection after 30 s or more. */
const HEARTBEAT_MS = 15_000
/** A client that does not take a page in this time is disconnected. */
const WRITE_TIMEOUT_MS = 30_000
const CLOSE_TIMEOUT_MS = 1000
/** Responses end up to this much early, so that the clients that connected together don't keep reconnecting together. */
const JITTER_SHARE = 0.1

export class Exchange {
  readonly #context: FeedContext
  readonly #request: HttpRequest
  readonly #output: Output
  #subscriber: Subscriber | null = null
  #timer: TimerId | null = null
  /** Whether the response must end after the next page. */
  #isEnding = false

  constructor(context: FeedContext, request: HttpRequest, output: Output) {
    this.#context = context
    this.#request = request
    this.#output = output
  }

  /** Resolves when the response has ended. */
  async run(subscribe: (start: Start) => Subscriber): Promise<void> {
    void this.#output.closed.then(() => this.#end())
    let isStreaming = false
    try {
      const request = parseRequest(this.#request)
      const subscriber = (this.#subscriber = subscribe(request.start))
      const { host, options } = this.#context
      this.#startTimer(options.responseMs - host.env.rng.below(Math.ceil(options.responseMs * JITTER_SHARE)))
      const first = await subscriber.next(request.mode === 'long-poll')
      host.warnings.clear(`feed:${this.#context.topic.name}`)
      isStreaming = request.mode === 'sse'
      if (isStreaming) await this.#stream(request, subscriber, first)
      else this.#output.send(pageResponse(request, first))
    } catch (error) {
      // Every failure becomes a response, because a rejection would end a plain `node:http` server's process.
      const rejection = this.#toRejection(error)
      if (isStreaming) this.#output.end(rejectionEvent(rejection))
      else this.#output.send(rejectionResponse(this.#request, rejection))
    } finally {
      this.#subscriber?.close()
      if (this.#timer !== null) this.#context.host.env.timers.cancel(this.#timer)
    }
    await this.#awaitClient(this.#output.closed)
  }

  /** Ends the response with its cursor. A client that does not take it soon is disconnected. */
  async close(): Promise<void> {
    this.#end()
    await this.#awaitClient(this.#output.closed, CLOSE_TIMEOUT_MS)
  }

  #end(): void {
    this.#isEnding = true
    this.#subscriber?.interrupt()
  }

  async #stream(request: FeedRequest, subscriber: Subscriber, first: Page): Promise<void> {
    this.#output.open(SSE_HEADERS)
    let text = SSE_PREAMBLE + pageEvents(request, first)
    let { cursor, isUpToDate } = first
    while (!this.#isEnding) {
      const drained = this.#output.write(text)
      if (drained !== null) await this.#awaitClient(drained)
      else if (!isUpToDate)
        await new Promise<void>((resolve) => this.#context.host.env.timers.endOfTurn(resolve))
      text = ''
      if (this.#isEnding) break
      const page = await subscriber.next(isUpToDate)
      text =
        page.cursor === cursor && page.isUpToDate === isUpToDate ? SSE_HEARTBEAT : pageEvents(request, page)
      ;({ cursor, isUpToDate } = page)
    }
    this.#output.end(text)
  }

  #startTimer(leftMs: number): void {
    this.#timer = this.#context.host.env.timers.after(Math.min(leftMs, HEARTBEAT_MS), () => {
      if (leftMs > HEARTBEAT_MS) this.#startTimer(leftMs - HEARTBEAT_MS)
      else this.#isEnding = true
      this.#subscriber!.onHeartbeat()
    })
  }

  async #awaitClient(progress: Promise<void>, timeoutMs = WRITE_TIMEOUT_MS): Promise<void> {
    const { timers } = this.#context.host.env
    const timer = timers.after(timeoutMs, () => this.#output.disconnect())
    await progress
    timers.cancel(timer)
  }

  #toRejection(error: unknown): Rejection {
    if (error instanceof Rejection) return error
    const code = error instanceof MillraceError ? error.code : null
    if (code === 'OFFSET_OUT_OF_RANGE') return expired('the topic no longer has the records after the cursor')
    if (code === 'INCONSISTENT_TOPIC_ID') return expired('the topic was recreated')
    if (code === 'CLOSED') return unavailable('the feed is closed')
    const { host, topic } = this.#context
    const isMisuse = error instanceof ConfigError
    const text = `the feed of ${topic.name} rejects requests: ${messageOf(error)}`
    host.warnings.warn(isMisuse ? text : `feed:${topic.name}`, text, { topic: topic.name, error })
    return new Rejection(isMisuse ? 500 : 503, "the feed can't be read: see the application's log")
  }
}
