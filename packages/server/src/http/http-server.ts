/**
 * The node's HTTP listeners. They serve the node's own routes first, then the mounted pages.
 *
 * Owns: sockets, admission of requests (`request-guard.ts`).
 * Must not know: what the routes return.
 * Invariants: every request is admitted before any route runs; the listeners never keep the process alive.
 */
import { once } from 'node:events'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo, Socket } from 'node:net'
import { type Endpoint, formatEndpoint, type Logger } from '@millrace/base'
import {
  anonymousRequester,
  type HttpCall,
  HttpError,
  type HttpRequester,
  type HttpRoute,
  HttpRoutes,
  pathOf,
} from '@millrace/http'
import type { HttpListenerConfig } from '../config/http-listeners.ts'
import { AddressInUseError, StartupError } from '../startup/startup-error.ts'
import { limitConnections } from './http-connections.ts'
import { createHttpsServer } from './https-server.ts'
import { type HostNames, hostOrOriginProblem } from './request-guard.ts'

// An `import` would evaluate every export of `node:http`. Its `WebSocket` export loads Node's whole HTTP client, which
// costs 14 MB and 50 ms at each start.
const { createServer } = process.getBuiltinModule('node:http')

export interface HttpTextResponse {
  readonly status: number
  /** Plain text unless `type` says otherwise. */
  readonly body: string
  readonly type?: string
}

/** Pages served by another package, such as the dashboard. */
export interface HttpPages {
  /** @returns false, without responding, if the path is not one of these pages */
  handle(request: IncomingMessage, response: ServerResponse, requester: HttpRequester): Promise<boolean>
  close(): Promise<void>
}

export interface HttpServerOptions {
  readonly logger: Logger
  /** Returns the node's own routes for a listener. Programs may reach them under any host name. */
  readonly routes: (listener: HttpListenerConfig) => readonly HttpRoute[]
  /** Lazily loads the pages that serve all paths outside `routes`. Resolves to null if they are not available yet. */
  readonly pages: () => Promise<HttpPages | null>
  /** Whether programs may reach the pages under any host name too. A browser never may. */
  readonly arePagesForPrograms?: true
}

export class HttpServer {
  readonly #options: HttpServerOptions
  readonly #servers: Server[] = []
  /** All open sockets, including those in a TLS handshake, which Node's server does not close by itself. */
  readonly #sockets = new Set<Socket>()
  #pages: Promise<HttpPages | null> | null = null

  constructor(options: HttpServerOptions) {
    this.#options = options
  }

  /** @returns the address with the port that was bound. @throws StartupError */
  async listen(listener: HttpListenerConfig): Promise<Endpoint> {
    const { host, port, portMax } = listener
    const server = this.#createListenerServer(listener)
    limitConnections(server)
    server.on('connection', (socket: Socket) => {
      this.#sockets.add(socket.unref())
      socket.on('close', () => this.#sockets.delete(socket))
    })
    for (let next = port; ; next++) {
      server.listen({ host, port: next, exclusive: true })
      try {
        await once(server, 'listening')
        break
      } catch (error) {
        const { code } = error as NodeJS.ErrnoException
        // Windows reports EACCES for a port that Hyper-V has reserved, or that a process holds exclusively.
        const isTaken = code === 'EADDRINUSE' || code === 'EACCES'
        if (!isTaken || next >= portMax) throw createListenError(error as Error, listener)
      }
    }
    server.unref()
    this.#servers.push(server)
    return { host, port: (server.address() as AddressInfo).port }
  }

  /** Closes all connections at once, without draining them. A metrics scraper simply asks again. */
  async close(): Promise<void> {
    const closed = this.#servers.splice(0).map(async (server) => {
      const isClosed = once(server, 'close')
      server.close()
      server.closeAllConnections()
      await isClosed
    })
    for (const socket of this.#sockets) socket.destroy()
    await Promise.all(closed)
    await (await this.#pages)?.close()
  }

  #createListenerServer(listener: HttpListenerConfig): Server {
    const routes = new HttpRoutes(this.#options.routes(listener), ({ response }, error) =>
      this.#onFailure(response, error),
    )
    const names: HostNames = {
      has: (name) => listener.names.has(name) || secure?.isFor(name) === true,
      remedy: 'add the name to advertised.listeners',
    }
    const onRequest = (request: IncomingMessage, response: ServerResponse): void => {
      this.#handleRequest(request, response, routes, names).catch((error: unknown) =>
        this.#onFailure(response, error),
      )
    }
    const secure = listener.tls === null ? null : createHttpsServer(listener.tls, onRequest)
    return secure?.server ?? createServer(onRequest)
  }

  async #handleRequest(
    request: IncomingMessage,
    response: ServerResponse,
    routes: HttpRoutes,
    names: HostNames,
  ): Promise<void> {
    response.setHeader('X-Content-Type-Options', 'nosniff')
    response.setHeader('X-Frame-Options', 'DENY')
    const path = pathOf(request)
    const methods = routes.methodsForPath(path)
    const isForPrograms = methods.length > 0 || this.#options.arePagesForPrograms === true
    const rejection = hostOrOriginProblem(request, names, isForPrograms)
    if (rejection !== null) throw new HttpError(403, rejection)
    const call = { request, response, requester: anonymousRequester(request) }
    if (methods.length === 0) return await this.#servePage(call, path, routes)
    if (await routes.handle(call)) return
    response.setHeader('Allow', methods.join(', '))
    sendResponse(response, { status: 405, body: `${path} can only be read` })
  }

  async #servePage(
    { request, response, requester }: HttpCall,
    path: string,
    routes: HttpRoutes,
  ): Promise<void> {
    this.#pages ??= this.#options.pages()
    const pages = await this.#pages
    // There are no pages yet, so let a later request try again.
    if (pages === null) this.#pages = null
    else if (await pages.handle(request, response, requester)) return
    const list = routes.paths.join(' ')
    const isRoot = path === '/'
    sendResponse(response, {
      status: isRoot ? 200 : 404,
      body: isRoot ? list : `no such path; there are ${list}`,
    })
  }

  #onFailure(response: ServerResponse, error: unknown): void {
    if (error instanceof HttpError)
      return sendResponse(response, { status: error.status, body: error.message })
    this.#options.logger.error({ error }, 'an HTTP request failed')
    if (response.headersSent) response.destroy()
    else sendResponse(response, { status: 500, body: "this failed; the node's log says why" })
  }
}

export function textRoute(
  path: string,
  respond: (request: IncomingMessage) => HttpTextResponse | Promise<HttpTextResponse>,
): HttpRoute {
  return {
    methods: ['GET', 'HEAD'],
    path,
    answer: async ({ request, response }) => sendResponse(response, await respond(request)),
  }
}

export function sendResponse(
  response: ServerResponse,
  { status, body, type = 'text/plain; charset=utf-8' }: HttpTextResponse,
): void {
  const bytes = Buffer.from(type.startsWith('text/plain') && !body.endsWith('\n') ? `${body}\n` : body)
  response.writeHead(status, {
    'Content-Type': type,
    'Content-Length': bytes.length,
    'Cache-Control': 'no-store',
  })
  response.end(bytes)
}

function createListenError(
  error: NodeJS.ErrnoException,
  { key, host, port, portMax }: HttpListenerConfig,
): StartupError {
  const address = formatEndpoint({ host, port }) + (portMax > port ? `-${portMax}` : '')
  const hint = `Choose another address with ${key}, or none with --set ${key}=`
  return error.code === 'EADDRINUSE'
    ? new AddressInUseError(address, `address ${address} for HTTP is in use by another process`, hint)
    : new StartupError('ADDRESS_UNAVAILABLE', `cannot listen on ${address} for HTTP: ${error.message}`, hint)
}
