/**
 * The dashboard's state for one set of credentials: the cluster clients, the `ClusterWatch`, and the routes that use them.
 * Without logins, all visitors share one workspace. With logins, each session has its own.
 *
 * Invariant: workspaces share nothing that came from the cluster.
 */
import type { ServerResponse } from 'node:http'
import { AuthenticationError, formatEndpoint, type Logger, parseBootstrap } from '@millrace/client'
import { type HttpCall, HttpError, type HttpRoute, HttpRoutes, parseJsonBody } from '@millrace/http'
import { parseFilter } from '@millrace/operations/search'
import type { RegistryHttpOptions } from '@millrace/schemas'
import { actionRoutes } from './actions/action-table.ts'
import { Clients, type ClusterConnectionOptions } from './clients.ts'
import { respondError } from './http/response.ts'
import { LineStream } from './http/line-stream.ts'
import { REQUEST_BYTES_MAX, requireSameOrigin } from './http/page-request.ts'
import { queryRoutes } from './queries.ts'
import { parseSearchRequest } from './records/search-request.ts'
import { streamSearch } from './records/search-report.ts'
import type { SecurityView } from './shared/cluster-view.ts'
import { ClusterWatch } from './watch/cluster-watch.ts'

export interface WorkspaceOptions {
  readonly connection: ClusterConnectionOptions
  readonly schemaRegistry?: RegistryHttpOptions | undefined
  readonly clientAddresses?: (() => readonly string[]) | undefined
  readonly isReadOnly: boolean
  readonly logger: Logger
  /** The logged-in user; null on a dashboard without logins. */
  readonly user: string | null
  /** Called when a broker rejects the connection's credentials. */
  readonly onRefused?: () => void
}

export class Workspace {
  readonly #clients: Clients
  readonly #watch: ClusterWatch
  readonly #routes: HttpRoutes
  readonly #responses = new Set<ServerResponse>()

  constructor(options: WorkspaceOptions) {
    const { connection, clientAddresses, isReadOnly, onRefused } = options
    const onFailure = (error: unknown): void => {
      if (error instanceof AuthenticationError) onRefused?.()
    }
    this.#clients = new Clients(connection, options.schemaRegistry)
    const bootstrap = parseBootstrap(connection.bootstrap).map(formatEndpoint)
    const security = securityOf(options)
    this.#watch = new ClusterWatch(this.#clients, {
      bootstrap,
      clientAddresses,
      isReadOnly,
      security,
      onFailure,
    })
    this.#routes = new HttpRoutes(this.#dataRoutes(options), (call, error) => {
      respondError(call, error)
      onFailure(error)
    })
  }

  /** Whether a page is waiting for a response, or following a stream. */
  get isInUse(): boolean {
    return this.#responses.size > 0
  }

  /** @returns false, without responding, if no route matches the path */
  handle(call: HttpCall): Promise<boolean> {
    return this.#routes.handle(call)
  }

  async close(): Promise<void> {
    for (const response of this.#responses) response.destroy()
    await this.#watch.close()
    await this.#clients.close()
  }

  /** The routes for cluster data. Only the dashboard page may call them. Each keeps the clients open while it responds. */
  #dataRoutes({ isReadOnly, logger }: WorkspaceOptions): HttpRoute[] {
    const routes: HttpRoute[] = [
      { methods: ['GET'], path: '/dashboard/cluster', answer: (call) => this.#streamClusterUpdates(call) },
      {
        methods: ['POST'],
        path: '/dashboard/search',
        bodyBytesMax: REQUEST_BYTES_MAX,
        answer: (call, body) => this.#search(call, body),
      },
      ...queryRoutes(this.#clients),
      ...actionRoutes({
        clients: this.#clients,
        isReadOnly,
        logger,
        onDone: (text) => this.#watch.showAction(text),
      }),
    ]
    return routes.map((route) => ({
      ...route,
      check: (call) => {
        requireSameOrigin(call.request)
        route.check?.(call)
        const { response } = call
        this.#responses.add(response.on('close', () => this.#responses.delete(response)))
      },
      answer: async (call, body) => {
        const release = this.#clients.acquire()
        try {
          await route.answer(call, body)
        } finally {
          release()
        }
      },
    }))
  }

  async #streamClusterUpdates({ response }: HttpCall): Promise<void> {
    const stream = new LineStream(response)
    const leave = this.#watch.addViewer((update) => stream.write(update))
    await waitForAbort(stream.closeSignal)
    leave()
  }

  async #search({ response }: HttpCall, body: Buffer): Promise<void> {
    const request = parseSearchRequest(parseJsonBody(body))
    try {
      parseFilter(request.filter)
    } catch (error) {
      throw new HttpError(400, (error as Error).message)
    }
    await streamSearch(this.#clients, request, new LineStream(response))
  }
}

function securityOf({ connection: { bootstrap, tls, sasl }, user }: WorkspaceOptions): SecurityView | null {
  const hasTls = Boolean(tls ?? /^\s*(SASL_)?SSL:/i.test(String(bootstrap)))
  if (sasl === undefined) return hasTls ? { protocol: 'SSL', mechanism: null, user } : null
  return { protocol: hasTls ? 'SASL_SSL' : 'SASL_PLAINTEXT', mechanism: sasl.mechanism.toUpperCase(), user }
}

async function waitForAbort(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return
  await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }))
}
