/**
 * The dashboard's HTTP side: the page and the data that it requests. All data comes from the cluster through ordinary
 * clients, so every broker serves the same view.
 *
 * Owns: the cluster clients, while a page is open. Must not know: listeners, the server's allowed host names.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import {
  anonymousRequester,
  type HttpCall,
  HttpError,
  type HttpRequester,
  type HttpRoute,
  HttpRoutes,
} from '@millrace/base/node/http-routes'
import { parseBootstrap, formatEndpoint } from '@millrace/client'
import { actionRoutes } from './actions/action-table.ts'
import { Clients } from './clients.ts'
import { answerJson } from './http/answer.ts'
import { LineStream } from './http/line-stream.ts'
import { parseJsonBody, REQUEST_BYTES_MAX, requirePage } from './http/page-request.ts'
import { pageFiles } from './page-files.ts'
import { questionRoutes } from './questions.ts'
import { parseFilter } from './records/filter.ts'
import { parseSearchRequest } from './records/search-request.ts'
import { search } from './records/search.ts'
import { ClusterWatch } from './watch/cluster-watch.ts'

export interface DashboardOptions {
  /** Bootstrap brokers, as `host:port,host:port`. */
  readonly bootstrap: string | readonly string[]
  /** Whether all actions are forbidden, such as sending a record or deleting a topic. Default false. */
  readonly readOnly?: boolean | undefined
}

export interface Dashboard {
  /**
   * @param requester the sender, as the server has identified it; anonymous by default
   * @returns false, without answering, if the path is not the dashboard's
   */
  handle(request: IncomingMessage, response: ServerResponse, requester?: HttpRequester): Promise<boolean>
  /** Closes open streams and the cluster clients. */
  close(): Promise<void>
}

/**
 * The server must check that the sender is allowed at all, for example by the `Host` header. The dashboard itself only
 * makes sure that data requests come from its own page.
 *
 * @example
 * ```ts
 * const dashboard = createDashboard({ bootstrap: '127.0.0.1:9092' })
 * createServer(async (request, response) => {
 *   if (!(await dashboard.handle(request, response))) response.writeHead(404).end()
 * })
 * ```
 */
export function createDashboard(options: DashboardOptions): Dashboard {
  return new ClusterDashboard(options)
}

class ClusterDashboard implements Dashboard {
  readonly #clients: Clients
  readonly #watch: ClusterWatch
  readonly #isReadOnly: boolean
  readonly #streams = new Set<ServerResponse>()
  #routes: HttpRoutes | null = null

  constructor({ bootstrap, readOnly = false }: DashboardOptions) {
    this.#clients = new Clients(bootstrap)
    this.#isReadOnly = readOnly
    this.#watch = new ClusterWatch(this.#clients, {
      bootstrap: parseBootstrap(bootstrap).map(formatEndpoint),
      isReadOnly: readOnly,
    })
  }

  async handle(
    request: IncomingMessage,
    response: ServerResponse,
    requester = anonymousRequester(request),
  ): Promise<boolean> {
    this.#routes ??= new HttpRoutes([...fileRoutes(), ...this.#dataRoutes()], answerError)
    return await this.#routes.handle({ request, response, requester })
  }

  async close(): Promise<void> {
    for (const response of this.#streams) response.destroy()
    await this.#watch.close()
    await this.#clients.close()
  }

  /** Only the page may use these, and each holds the cluster clients open while it answers. */
  #dataRoutes(): HttpRoute[] {
    const routes: HttpRoute[] = [
      { methods: ['GET'], path: '/dashboard/cluster', answer: (call) => this.#tellCluster(call) },
      {
        methods: ['POST'],
        path: '/dashboard/search',
        bodyBytesMax: REQUEST_BYTES_MAX,
        answer: (call, body) => this.#search(call, body),
      },
      ...questionRoutes(this.#clients),
      ...actionRoutes({
        clients: this.#clients,
        isReadOnly: this.#isReadOnly,
        onDone: (text) => this.#watch.showAction(text),
      }),
    ]
    return routes.map((route) => ({
      ...route,
      check: (call) => {
        requirePage(call.request)
        route.check?.(call)
      },
      answer: async (call, body) => {
        const release = this.#clients.hold()
        try {
          await route.answer(call, body)
        } finally {
          release()
        }
      },
    }))
  }

  async #tellCluster({ response }: HttpCall): Promise<void> {
    const stream = this.#open(response)
    const leave = this.#watch.join((update) => stream.write(update))
    await aborted(stream.closed)
    leave()
  }

  async #search({ response }: HttpCall, body: Buffer): Promise<void> {
    const asked = parseSearchRequest(parseJsonBody(body))
    try {
      parseFilter(asked.filter)
    } catch (error) {
      throw new HttpError(400, (error as Error).message)
    }
    await search(this.#clients, asked, this.#open(response))
  }

  #open(response: ServerResponse): LineStream {
    this.#streams.add(response)
    response.on('close', () => this.#streams.delete(response))
    return new LineStream(response)
  }
}

function fileRoutes(): HttpRoute[] {
  return [...pageFiles()].map(([path, file]) => ({
    methods: ['GET', 'HEAD'],
    path,
    answer: ({ request, response }) => file.answer(request, response),
  }))
}

/** Any error but a refusal comes from the cluster, so it is reported as a bad gateway. */
function answerError({ response }: HttpCall, error: unknown): void {
  answerJson(response, error instanceof HttpError ? error.status : 502, { error: (error as Error).message })
}

async function aborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return
  await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }))
}
