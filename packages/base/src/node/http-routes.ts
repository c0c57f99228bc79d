/**
 * HTTP routes that any `node:http` server can mount: a node's health checks and metrics, and the dashboard.
 *
 * Owns: finding a request's route, the limit on its body. Must not know: listeners, how a requester is identified.
 * Invariant: a body is read only after the route's `check` has passed, and never beyond the route's limit.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'

/** The sender of a request. The server identifies it once, before any route runs. */
export interface HttpRequester {
  /** As Kafka writes it: `User:ANONYMOUS` without a login. */
  readonly principal: string
  /** Null if the connection has already closed. */
  readonly address: string | null
}

export interface HttpCall {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly requester: HttpRequester
}

export interface HttpRoute {
  readonly methods: readonly string[]
  /** The whole path, without a query. */
  readonly path: string
  /** A larger body is refused with 413. Without a limit the body is not read, and `answer` gets an empty one. */
  readonly bodyBytesMax?: number
  /** Runs before the body is read. @throws HttpError to refuse the request */
  check?(call: HttpCall): void
  answer(call: HttpCall, body: Buffer): void | Promise<void>
}

/** A refused request. The message is shown to the user. */
export class HttpError extends Error {
  override readonly name = 'HttpError'
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

/** Answers a request after its route threw. It is not called if the response has already begun. */
export type AnswerError = (call: HttpCall, error: unknown) => void

export class HttpRoutes {
  readonly #byPath: ReadonlyMap<string, readonly HttpRoute[]>
  readonly #answerError: AnswerError

  constructor(routes: readonly HttpRoute[], answerError: AnswerError) {
    this.#byPath = Map.groupBy(routes, ({ path }) => path)
    this.#answerError = answerError
  }

  get paths(): string[] {
    return [...this.#byPath.keys()]
  }

  /** Empty for an unknown path. */
  methodsAt(path: string): string[] {
    return (this.#byPath.get(path) ?? []).flatMap(({ methods }) => methods)
  }

  /** @returns false, without answering, if no route has this method and path */
  async handle(call: HttpCall): Promise<boolean> {
    const { request, response } = call
    const route = this.#byPath.get(pathOf(request))?.find(({ methods }) => methods.includes(request.method!))
    if (route === undefined) return false
    try {
      route.check?.(call)
      const { bodyBytesMax } = route
      await route.answer(
        call,
        bodyBytesMax === undefined ? Buffer.alloc(0) : await readBody(request, bodyBytesMax),
      )
    } catch (error) {
      if (response.headersSent) response.destroy()
      else this.#answerError(call, error)
    }
    return true
  }
}

export function anonymousRequester({ socket }: IncomingMessage): HttpRequester {
  return { principal: 'User:ANONYMOUS', address: socket.remoteAddress ?? null }
}

export function pathOf({ url = '' }: IncomingMessage): string {
  return url.split('?', 1)[0]!
}

async function readBody(request: IncomingMessage, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length
    if (bytes > bytesMax) throw new HttpError(413, `more than ${bytesMax} bytes can’t be sent from here`)
    chunks.push(chunk)
  }
  return Buffer.concat(chunks)
}
