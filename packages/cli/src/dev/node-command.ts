/** The command line that starts a node of a development cluster, with settings that suit a laptop. Pure. */
import { httpSettingsForNode, formatListener, ONE_THREAD_SETTINGS } from '@millrace/base'
import { DEV_HOST, type DevState, type PlannedNode, formatVotersConfig } from './dev-plan.ts'

/** No worker threads and small buffer pools, because six node processes share a laptop. Durability is unaffected. */
export const LAPTOP_SETTINGS: Readonly<Record<string, string | number>> = {
  ...ONE_THREAD_SETTINGS,
  'buffer.pool.max.bytes': 4_194_304,
}

/** The first HTTP port. Each broker prefers this port plus its index, so that its address is stable across runs. */
const HTTP_PORT = 8092
const HTTP_PORT_MAX = 8191

export function httpListenerSettings(index: number): Readonly<Record<string, string>> {
  const first = Math.min(HTTP_PORT + index, HTTP_PORT_MAX)
  return { 'http.listeners': `${DEV_HOST}:${first}-${HTTP_PORT_MAX}` }
}

export interface NodeLaunchOptions {
  readonly node: PlannedNode
  readonly state: DevState
  readonly data: string
  /** Config overrides that apply to every node. */
  readonly settings: ReadonlyMap<string, string>
}

export function nodeArguments({ node, state, data, settings }: NodeLaunchOptions): string[] {
  const http = node.role === 'broker' ? httpListenerSettings(node.id - 1) : {}
  const defaults = { ...LAPTOP_SETTINGS, ...http, 'logging.format': 'human' }
  // Brokers get the first HTTP ports, so that the dashboard is on exactly the port that the user asked for.
  const nodeIndex = state.nodes
    .toSorted((one, other) => one.id - other.id)
    .findIndex(({ id }) => id === node.id)
  const httpSettings = httpSettingsForNode(
    Object.fromEntries(settings),
    nodeIndex,
    new Set(state.nodes.map(({ port }) => port)),
  )
  const set = new Map<string, string | number>([
    ...Object.entries(defaults),
    ...settings,
    ...Object.entries(httpSettings),
  ])
  return [
    node.role,
    '--stop-with-parent',
    ...['--node-id', String(node.id)],
    ...[
      '--listen',
      formatListener({ role: node.role, listen: `${DEV_HOST}:${node.port}` }, Object.fromEntries(set)),
    ],
    ...['--data', data],
    ...['--controllers', formatVotersConfig(state.nodes)],
    ...['--cluster-id', state.clusterId],
    ...[...set].flatMap(([key, value]) => ['--set', `${key}=${value}`]),
  ]
}
