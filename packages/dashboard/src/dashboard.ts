/**
 * The dashboard's HTTP side: the page and the data that it requests. All data comes from the cluster through ordinary
 * clients, so every broker serves the same view.
 *
 * Owns: the cluster clients, while a page is open. Must not know: listeners, the server's allowed host names.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { parseBootstrap, formatEndpoint } from '@millrace/client'
import { Clients, RECORD_BYTES_MAX } from './clients.ts'
import { answerJson, type StaticFile } from './http/answer.ts'
import { LineStream } from './http/line-stream.ts'
import { readJson, RequestError, requirePage } from './http/page-request.ts'
import { pageFiles } from './page-files.ts'
import { parseFilter } from './records/filter.ts'
import { parseSendRequest, readRecord, sendRecord } from './records/one-record.ts'
import { parseSearchRequest } from './records/search-request.ts'
import { search } from './records/search.ts'
import { ClusterWatch } from './watch/cluster-watch.ts'

export interface DashboardOptions {
  /** Bootstrap brokers, as `host:port,host:port`. */
  readonly bootstrap: string | readonly string[]
  /** Whether sending records is forbidden. Default false. */
  readonly readOnly?: boolean | undefined
}

export interface Dashboard {
  /** @returns false, without answering, if the path is not the dashboard's */
  handle(request: IncomingMessage, response: ServerResponse): Promise<boolean>
  /** Closes open streams and the cluster clients. */
  close(): Promise<void>
}

/** Base64 makes a record a third larger, and JSON adds some more. */
const BODY_BYTES_MAX = 2 * RECORD_BYTES_MAX
const QUESTION_BYTES_MAX = 1024 * 1024

type Answer = (request: IncomingMessage, response: ServerResponse) => Promise<void>

/**
 * The server checks who may ask at all, such as by the `Host` header. What changes something is answered only to the page itself.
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
  #files: ReadonlyMap<string, StaticFile> | null = null
  readonly #answers: ReadonlyMap<string, Answer> = new Map<string, Answer>([
    ['GET /dashboard/cluster', (request, response) => this.#tellCluster(request, response)],
    ['POST /dashboard/search', (request, response) => this.#search(request, response)],
    ['GET /dashboard/record', (request, response) => this.#readRecord(request, response)],
    ['POST /dashboard/record', (request, response) => this.#sendRecord(request, response)],
  ])

  constructor({ bootstrap, readOnly = false }: DashboardOptions) {
    this.#clients = new Clients(bootstrap)
    this.#isReadOnly = readOnly
    this.#watch = new ClusterWatch(() => this.#clients.admin, {
      bootstrap: parseBootstrap(bootstrap).map(formatEndpoint),
      isReadOnly: readOnly,
    })
  }

  async handle(request: IncomingMessage, response: ServerResponse): Promise<boolean> {
    const path = (request.url ?? '').split('?', 1)[0]!
    const method = request.method ?? 'GET'
    if (method === 'GET' || method === 'HEAD') {
      this.#files ??= pageFiles()
      const file = this.#files.get(path)
      if (file !== undefined) {
        file.answer(request, response)
        return true
      }
    }
    const answer = this.#answers.get(`${method} ${path}`)
    if (answer === undefined) return false
    const release = this.#clients.hold()
    try {
      requirePage(request)
      await answer(request, response)
    } catch (error) {
      if (response.headersSent) response.destroy()
      else
        answerJson(response, error instanceof RequestError ? error.status : 502, {
          error: (error as Error).message,
        })
    } finally {
      release()
    }
    return true
  }

  async close(): Promise<void> {
    for (const response of this.#streams) response.destroy()
    await this.#watch.close()
    await this.#clients.close()
  }

  async #tellCluster(_: IncomingMessage, response: ServerResponse): Promise<void> {
    const stream = this.#open(response)
    const leave = this.#watch.join((update) => stream.write(update))
    await aborted(stream.closed)
    leave()
  }

  async #search(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const asked = parseSearchRequest(await readJson(request, QUESTION_BYTES_MAX))
    try {
      parseFilter(asked.filter)
    } catch (error) {
      throw new RequestError(400, (error as Error).message)
    }
    await search(this.#clients, asked, this.#open(response))
  }

  async #readRecord(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const query = new URL(request.url ?? '', 'http://localhost').searchParams
    const [partition, offset] = [Number(query.get('partition')), Number(query.get('offset'))]
    if (!Number.isSafeInteger(partition) || !Number.isSafeInteger(offset) || partition < 0 || offset < 0)
      throw new RequestError(400, 'partition and offset must be numbers')
    const place = { topic: query.get('topic') ?? '', partition, offset }
    answerJson(response, 200, await readRecord(this.#clients.consumer, place))
  }

  async #sendRecord(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (this.#isReadOnly)
      throw new RequestError(403, 'this dashboard is read-only: nothing can be sent from it')
    const record = parseSendRequest(await readJson(request, BODY_BYTES_MAX))
    answerJson(response, 200, await sendRecord(this.#clients.admin, this.#clients.producer, record))
  }

  #open(response: ServerResponse): LineStream {
    this.#streams.add(response)
    response.on('close', () => this.#streams.delete(response))
    return new LineStream(response)
  }
}

async function aborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return
  await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }))
}
