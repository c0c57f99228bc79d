/** Where a response goes: a Fetch `Response`, or the response of `node:http`. After `closed`, all methods do nothing. */
import type { ServerResponse } from 'node:http'
import type { Writable } from 'node:stream'
import type { ResponseHeaders, WholeResponse } from './core/protocol.ts'

export interface Output {
  /** Resolves when the response has been passed on, or the client has gone. */
  readonly closed: Promise<void>
  send(response: WholeResponse): void
  /** Begins a streamed response with status 200. */
  open(headers: ResponseHeaders): void
  /** @returns null if the client can take more; else a promise that resolves when it can, or has gone */
  write(text: string): Promise<void> | null
  end(text: string): void
  disconnect(): void
}

/** How much a Fetch response queues before `write` waits. Node's sockets have a similar limit. */
const QUEUE_BYTES = 16 * 1024
const ENCODER = new TextEncoder()

export class NodeOutput implements Output {
  readonly #closed = Promise.withResolvers<void>()
  readonly closed: Promise<void> = this.#closed.promise
  readonly #response: ServerResponse
  #onDrain: (() => void) | null = null

  constructor(response: ServerResponse) {
    this.#response = response
    response.on('drain', () => this.#onDrain?.()).on('close', () => this.#onClosed())
    // The client may have gone while the application checked its session.
    if (this.#isOver) this.#onClosed()
  }

  send({ status, headers, body }: WholeResponse): void {
    if (this.#isOver) return
    // With the application's status and headers, the client would take any body for a success.
    if (this.#response.headersSent) this.disconnect()
    else this.#response.writeHead(status, headers).end(body ?? '')
  }

  open(headers: ResponseHeaders): void {
    if (!this.#isOver) this.#response.writeHead(200, headers)
  }

  write(text: string): Promise<void> | null {
    if (this.#isOver || this.#response.write(text)) return null
    return new Promise((resolve) => (this.#onDrain = resolve))
  }

  end(text: string): void {
    if (!this.#isOver) this.#response.end(text)
  }

  disconnect(): void {
    this.#response.destroy()
    // A pipelined response that has not got its socket yet emits no `close`.
    this.#onClosed()
  }

  /** The application can end the response too, for example in a timeout middleware. Writing to it would then throw. */
  get #isOver(): boolean {
    // A response of `node:http2` has no `destroyed`, but its stream has.
    const { destroyed, writableEnded, stream } = this.#response as ServerResponse & { stream?: Writable }
    return destroyed || writableEnded || stream?.destroyed === true
  }

  #onClosed(): void {
    this.#closed.resolve()
    this.#onDrain?.()
  }
}

export class FetchOutput implements Output {
  readonly #response = Promise.withResolvers<Response>()
  readonly #closed = Promise.withResolvers<void>()
  readonly response: Promise<Response> = this.#response.promise
  readonly closed: Promise<void> = this.#closed.promise
  readonly #request: Request
  readonly #onAbort = (): void => this.#close('close')
  /** Null before `open`, and after the close. */
  #body: ReadableStreamDefaultController<Uint8Array> | null = null
  #onDrain: (() => void) | null = null
  #isEnded = false
  #isClosed = false

  constructor(request: Request) {
    this.#request = request
    if (request.signal.aborted) this.#onAbort()
    else request.signal.addEventListener('abort', this.#onAbort)
  }

  send({ status, headers, body }: WholeResponse): void {
    this.#response.resolve(new Response(body, { status, headers }))
    this.#close(null)
  }

  open(headers: ResponseHeaders): void {
    if (this.#isClosed) return this.send({ status: 200, headers, body: '' })
    const body = new ReadableStream<Uint8Array>(
      {
        start: (controller) => void (this.#body = controller),
        pull: () => (this.#isEnded ? this.#close('close') : this.#onDrain?.()),
        cancel: () => this.#close(null),
      },
      new ByteLengthQueuingStrategy({ highWaterMark: QUEUE_BYTES }),
    )
    this.#response.resolve(new Response(body, { headers }))
  }

  write(text: string): Promise<void> | null {
    if (text !== '') this.#body?.enqueue(ENCODER.encode(text))
    if (this.#body === null || this.#body.desiredSize! > 0) return null
    return new Promise((resolve) => (this.#onDrain = resolve))
  }

  end(text: string): void {
    this.#isEnded = true
    if (this.write(text) === null) this.#close('close')
  }

  disconnect(): void {
    this.#close('error')
  }

  /** @param how null if the body needs no closing */
  #close(how: 'close' | 'error' | null): void {
    const body = this.#body
    this.#body = null
    this.#isClosed = true
    if (how === 'close') body?.close()
    if (how === 'error') body?.error(new Error('the feed has disconnected a client that reads too slowly'))
    this.#request.signal.removeEventListener('abort', this.#onAbort)
    this.#closed.resolve()
    this.#onDrain?.()
  }
}
