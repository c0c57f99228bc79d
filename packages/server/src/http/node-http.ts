/** Health checks, metrics and the dashboard, served during startup and shutdown too. Needs `http.listeners`. */
import { type Env, formatEndpoint } from '@millrace/base'
import { HttpError, type HttpRoute } from '@millrace/http'
import type { HttpAccess } from '../config/http-access.ts'
import type { HttpListenerConfig } from '../config/http-listeners.ts'
import { HTTPS } from '../config/listener.ts'
import { CertificateMonitor } from '../node/certificate-monitor.ts'
import { loadTls } from '../node/node-certificates.ts'
import type { NodeView } from '../node/node.ts'
import { type HttpTextResponse, HttpServer, textRoute } from './http-server.ts'
import { shouldDisableMetrics, METRICS_DISABLED_MESSAGE, requireToken } from './metrics-guard.ts'
import { PROMETHEUS_CONTENT_TYPE } from './metrics/prometheus-writer.ts'
import { NodeMetrics } from './metrics/node-metrics.ts'
import { isSecured, createNodeDashboard } from './node-dashboard.ts'

export class NodeHttp {
  /** `host:port` of each listener. */
  readonly addresses: string[] = []
  readonly urls: string[] = []
  readonly #server: HttpServer
  readonly #state: NodeState = { node: null, metrics: null, bootstrap: null, isStopping: false }
  readonly #env: Env
  /** Monitors the HTTPS certificates. Null if no listener uses HTTPS. */
  #certificates: CertificateMonitor | null = null

  private constructor(env: Env, access: HttpAccess) {
    const state = this.#state
    this.#env = env
    this.#server = new HttpServer({
      logger: env.log,
      routes: ({ host }) => [
        textRoute('/healthz', () => ({ status: 200, body: 'alive' })),
        textRoute('/readyz', ({ url = '' }) => readinessResponse(state, url)),
        metricsRoute(state, access, host),
      ],
      pages: async () => state.node && (await createNodeDashboard(env, access, state.node, state.bootstrap)),
    })
  }

  /** @throws StartupError if it can't listen */
  static async open(
    listeners: readonly HttpListenerConfig[],
    env: Env,
    access: HttpAccess,
  ): Promise<NodeHttp> {
    const http = new NodeHttp(env, access)
    try {
      await http.#listen(listeners)
      if (access.isSecured && listeners.some(({ host }) => shouldDisableMetrics(access, host)))
        env.log.warn({}, METRICS_DISABLED_MESSAGE)
      return http
    } catch (error) {
      await http.close()
      throw error
    }
  }

  attachNode(node: NodeView): void {
    if (this.#certificates !== null) node.security.addCertificates(this.#certificates)
    this.#state.node = node
    this.#state.metrics = new NodeMetrics(node, this.#env.log)
  }

  /** @param bootstrap where clients connect; null if this node is not a broker */
  onStarted(bootstrap: string | null): void {
    this.#state.bootstrap = bootstrap
  }

  onStopping(): void {
    this.#state.isStopping = true
  }

  close(): Promise<void> {
    this.#state.metrics?.close()
    this.#certificates?.stop()
    return this.#server.close()
  }

  async #listen(listeners: readonly HttpListenerConfig[]): Promise<void> {
    const env = this.#env
    // All HTTPS listeners have the same settings.
    const [tls] = listeners.flatMap((listener) => listener.tls ?? [])
    if (tls !== undefined)
      this.#certificates = new CertificateMonitor(env, HTTPS, loadTls(env.net, HTTPS, tls))
    for (const listener of listeners) {
      const address = formatEndpoint(await this.#server.listen(listener))
      this.addresses.push(address)
      this.urls.push(`${listener.tls === null ? 'http' : 'https'}://${address}`)
    }
  }
}

interface NodeState {
  /** Null until the node's parts are created. */
  node: NodeView | null
  metrics: NodeMetrics | null
  bootstrap: string | null
  isStopping: boolean
}

function metricsRoute(state: NodeState, access: HttpAccess, host: string): HttpRoute {
  return {
    ...textRoute('/metrics', () => metricsResponse(state)),
    check(call) {
      if (access.metricsToken !== null) requireToken(call, access.metricsToken)
      if (shouldDisableMetrics(access, host) && isSecured(access, state.node))
        throw new HttpError(403, METRICS_DISABLED_MESSAGE)
    },
  }
}

async function metricsResponse({ metrics }: NodeState): Promise<HttpTextResponse> {
  if (metrics === null) return { status: 503, body: 'starting' }
  return { status: 200, body: await metrics.scrape(), type: PROMETHEUS_CONTENT_TYPE }
}

/** Handles `/readyz`, with its query parameters. */
function readinessResponse({ node, isStopping }: NodeState, url: string): HttpTextResponse {
  if (isStopping || node === null) return { status: 503, body: isStopping ? 'stopping' : 'starting' }
  const query = new URLSearchParams(url.split('?')[1])
  const seconds = query.get('min-ready-seconds') ?? '0'
  if (!/^\d{1,9}$/.test(seconds)) return { status: 400, body: 'min-ready-seconds must be a whole number' }
  const obstacle = query.has('in-sync') ? node.syncObstacle(Number(seconds) * 1000) : node.obstacle()
  return obstacle === null ? { status: 200, body: 'ready' } : { status: 503, body: obstacle }
}
