/**
 * The node's HTTP listeners. They serve the node's own paths first, then the mounted pages.
 *
 * Owns: sockets, the guard against other sites' pages.
 * Must not know: what the paths return.
 * Invariant: it never keeps the process alive.
 */
import { once } from 'node:events'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Endpoint, Logger } from '@millrace/base'
import type { HttpListenerConfig } from '../config/http-listeners.ts'
import { formatEndpoint } from '../config/listener.ts'
import { StartupError } from '../startup/startup-error.ts'
import { crossSiteRefusalOf, refusalOf } from './request-guard.ts'

// An import reads every export, and `WebSocket` loads Node's whole HTTP client: 14 MB, and 50 ms of each start.
const { createServer } = process.getBuiltinModule('node:http')

export interface HttpAnswer {
  readonly status: number
  /** Plain text unless `type` says otherwise. */
  readonly body: string
  readonly type?: string
}

/** Pages served by another package, such as the dashboard. */
export interface HttpPages {
  /** @returns false, without answering, if the path is not one of its pages */
  handle(request: IncomingMessage, response: ServerResponse): Promise<boolean>
  close(): Promise<void>
}

export interface HttpServerOptions {
  readonly log: Logger
  /** Answers by path, for GET and HEAD, under any host name. */
  readonly paths: ReadonlyMap<string, () => HttpAnswer | Promise<HttpAnswer>>
  /** Loads the pages for all other paths, at the first request for one. Null: there are none yet. */
  readonly pages: () => Promise<HttpPages | null>
}

const CONNECTIONS_MAX = 256

export class HttpServer {
  readonly #options: HttpServerOptions
  readonly #servers: Server[] = []
  #pages: Promise<HttpPages | null> | null = null

  constructor(options: HttpServerOptions) {
    this.#options = options
  }

  /** @returns the address with the port that was bound. @throws StartupError */
  async listen(listener: HttpListenerConfig): Promise<Endpoint> {
    const { host, port, portMax, names } = listener
    const server = createServer((request, response) => {
      this.#answer(request, response, names).catch((error: unknown) => this.#onFailure(response, error))
    })
    server.maxConnections = CONNECTIONS_MAX
    server.on('connection', (socket) => socket.unref())
    for (let next = port; ; next++) {
      server.listen({ host, port: next, exclusive: true })
      try {
        await once(server, 'listening')
        break
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException
        if (code !== 'EADDRINUSE' || next >= portMax) throw listenFailure(error as Error, listener)
      }
    }
    server.unref()
    this.#servers.push(server)
    return { host, port: (server.address() as AddressInfo).port }
  }

  /** Closes connections at once: a scraper loses nothing by it. */
  async close(): Promise<void> {
    const closed = this.#servers.splice(0).map(async (server) => {
      const isClosed = once(server, 'close')
      server.close()
      server.closeAllConnections()
      await isClosed
    })
    await Promise.all(closed)
    await (await this.#pages)?.close()
  }

  async #answer(
    request: IncomingMessage,
    response: ServerResponse,
    names: ReadonlySet<string>,
  ): Promise<void> {
    response.setHeader('X-Content-Type-Options', 'nosniff')
    response.setHeader('X-Frame-Options', 'DENY')
    const path = (request.url ?? '').split('?', 1)[0]!
    const answer = this.#options.paths.get(path)
    const refusal = answer === undefined ? refusalOf(request, names) : crossSiteRefusalOf(request)
    if (refusal !== null) return send(response, { status: 403, body: refusal })
    if (answer === undefined) return await this.#answerPage(request, response, path)
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      response.setHeader('Allow', 'GET, HEAD')
      return send(response, { status: 405, body: `${path} can only be read` })
    }
    send(response, await answer())
  }

  async #answerPage(request: IncomingMessage, response: ServerResponse, path: string): Promise<void> {
    this.#pages ??= this.#options.pages()
    const pages = await this.#pages
    // There are no pages yet, so let a later request try again.
    if (pages === null) this.#pages = null
    else if (await pages.handle(request, response)) return
    const list = [...this.#options.paths.keys()].join(' ')
    const isRoot = path === '/'
    send(response, { status: isRoot ? 200 : 404, body: isRoot ? list : `no such path; there are ${list}` })
  }

  #onFailure(response: ServerResponse, error: unknown): void {
    this.#options.log.error({ error }, 'an HTTP request failed')
    if (response.headersSent) response.destroy()
    else send(response, { status: 500, body: "this failed; the node's log says why" })
  }
}

function send(
  response: ServerResponse,
  { status, body, type = 'text/plain; charset=utf-8' }: HttpAnswer,
): void {
  const bytes = Buffer.from(type.startsWith('text/plain') && !body.endsWith('\n') ? `${body}\n` : body)
  response.writeHead(status, {
    'Content-Type': type,
    'Content-Length': bytes.length,
    'Cache-Control': 'no-store',
  })
  response.end(bytes)
}

function listenFailure(
  error: NodeJS.ErrnoException,
  { host, port, portMax }: HttpListenerConfig,
): StartupError {
  const address = formatEndpoint({ host, port }) + (portMax > port ? `-${portMax}` : '')
  const hint = 'Choose another address with http.listeners, or none with --set http.listeners='
  return error.code === 'EADDRINUSE'
    ? new StartupError('ADDRESS_IN_USE', `address ${address} for HTTP is in use by another process`, hint)
    : new StartupError('ADDRESS_UNAVAILABLE', `cannot listen on ${address} for HTTP: ${error.message}`, hint)
}
