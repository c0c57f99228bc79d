/**
 * A node's HTTP endpoints, served from before it starts until it has stopped. Loaded only if `http.listeners` is set.
 */
import { type Env, formatEndpoint } from '@millrace/base'
import type { HttpListenerConfig } from '../config/http-listeners.ts'
import { isWildcard, parseEndpoint } from '../config/listener.ts'
import type { NodeView } from '../node/node.ts'
import { type HttpAnswer, type HttpPages, HttpServer, textRoute } from './http-server.ts'
import { EXPOSITION_TYPE } from './metrics/exposition.ts'
import { NodeMetrics } from './metrics/node-metrics.ts'

export class NodeHttp {
  /** `host:port` of each listener. */
  readonly addresses: readonly string[]
  readonly #server: HttpServer
  readonly #state: NodeState
  readonly #env: Env

  private constructor(server: HttpServer, state: NodeState, addresses: readonly string[], env: Env) {
    this.#env = env
    this.#server = server
    this.#state = state
    this.addresses = addresses
  }

  /** @throws StartupError if it can't listen */
  static async open(
    listeners: readonly HttpListenerConfig[],
    env: Env,
    isReadOnly = false,
  ): Promise<NodeHttp> {
    const { log } = env
    const state: NodeState = { node: null, metrics: null, bootstrap: null, isStopping: false }
    const routes = [
      textRoute('/healthz', () => ({ status: 200, body: 'alive' })),
      textRoute('/readyz', () => readiness(state)),
      textRoute('/metrics', () => metrics(state)),
    ]
    const server = new HttpServer({ log, routes, pages: () => dashboard(state, isReadOnly) })
    try {
      const addresses: string[] = []
      for (const listener of listeners) addresses.push(formatEndpoint(await server.listen(listener)))
      return new NodeHttp(server, state, addresses, env)
    } catch (error) {
      await server.close()
      throw error
    }
  }

  watch(node: NodeView): void {
    this.#state.node = node
    this.#state.metrics = new NodeMetrics(node, this.#env.log)
  }

  /** @param bootstrap where clients connect; null if this node is not a broker */
  started(bootstrap: string | null): void {
    this.#state.bootstrap = bootstrap
  }

  stopping(): void {
    this.#state.isStopping = true
  }

  close(): Promise<void> {
    this.#state.metrics?.close()
    return this.#server.close()
  }
}

interface NodeState {
  /** Null until the node's parts are created. */
  node: NodeView | null
  metrics: NodeMetrics | null
  bootstrap: string | null
  isStopping: boolean
}

/** Loads the dashboard on first use. Null if there are no brokers to ask yet. */
async function dashboard({ node, bootstrap }: NodeState, isReadOnly: boolean): Promise<HttpPages | null> {
  const brokers = bootstrap === null ? brokersOf(node) : [dialable(bootstrap)]
  if (brokers.length === 0) return null
  const { createDashboard } = await import('@millrace/dashboard')
  return createDashboard({ bootstrap: brokers, readOnly: isReadOnly })
}

/** The brokers that a pure controller knows from the metadata. */
function brokersOf(node: NodeView | null): string[] {
  if (node === null || node.isBroker) return []
  const brokers = [...node.quorum.image.brokers.values()].filter(({ fenced }) => !fenced)
  return brokers.flatMap(({ endpoints: [first] }) => (first === undefined ? [] : [formatEndpoint(first)]))
}

function dialable(bootstrap: string): string {
  const { host, port } = parseEndpoint(bootstrap)!
  return isWildcard(host) ? formatEndpoint({ host: 'localhost', port }) : bootstrap
}

async function metrics({ metrics }: NodeState): Promise<HttpAnswer> {
  if (metrics === null) return { status: 503, body: 'starting' }
  return { status: 200, body: await metrics.text(), type: EXPOSITION_TYPE }
}

function readiness({ node, isStopping }: NodeState): HttpAnswer {
  const obstacle = isStopping ? 'stopping' : node === null ? 'starting' : node.obstacle()
  return obstacle === null ? { status: 200, body: 'ready' } : { status: 503, body: obstacle }
}
