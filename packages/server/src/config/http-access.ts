/** Works out how the dashboard and the metrics are protected. */
import type { ListenerConfig } from '@millrace/broker'
import type { PermissionConfig } from '@millrace/net'
import { isLoopback, isWildcard } from './listener.ts'
import { invalidValueError, type LoadedConfig } from './load-config.ts'
import { nodeConfig } from './node-config.ts'

export interface HttpAccess {
  /** Whether this node's configuration shows a secured cluster. A controller also looks at the registered brokers. */
  readonly isSecured: boolean
  readonly allowsInsecure: boolean
  readonly metricsToken: string | null
  readonly areMetricsPublic: boolean
  readonly isReadOnly: boolean
  /** The listener that the dashboard connects to. Null on a controller-only node, or a secured broker with no usable listener. */
  readonly listener: ListenerConfig | null
  /** The name of an open listener that a container publishes on its host's loopback; null if there is none. */
  readonly publishedListener: string | null
  readonly permissions: PermissionConfig
  readonly idleMs: number
  readonly maxMs: number
}

const LISTENER_KEY = 'dashboard.listener.name'
const TOKEN = /^[!-~]{16,}$/

/** @throws StartupError CONFIG_INVALID */
export function httpAccess(loaded: LoadedConfig): HttpAccess {
  const { values } = loaded
  const { broker, permissions, security } = nodeConfig(loaded)
  const listeners = broker === null ? [] : [...(broker.clientListeners ?? []), broker.listener]
  const isSecured =
    permissions.hasAuthorizer || (broker === null ? security.isSecured : listeners.some(authenticatesClients))
  const metricsToken = values['http.metrics.token']
  if (metricsToken !== null && !TOKEN.test(metricsToken)) {
    const problem = 'use at least 16 ASCII characters and no spaces, such as those of `openssl rand -hex 24`'
    throw invalidValueError('http.metrics.token', loaded, problem)
  }
  const saslListener = broker === null ? null : findSaslListener(loaded, listeners)
  return {
    isSecured,
    allowsInsecure: values['allow.insecure'],
    metricsToken,
    areMetricsPublic: values['http.metrics.public'],
    isReadOnly: values['dashboard.read.only'],
    listener: isSecured ? saslListener : (broker?.listener ?? null),
    publishedListener: listeners.find(isPublishedOnLoopback)?.name ?? null,
    permissions,
    idleMs: values['dashboard.session.idle.ms'],
    maxMs: values['dashboard.session.max.ms'],
  }
}

function authenticatesClients({ security }: ListenerConfig): boolean {
  return security?.sasl !== undefined || (security?.tls?.clientAuth ?? 'none') !== 'none'
}

function isPublishedOnLoopback({ host, advertisedHost, security }: ListenerConfig): boolean {
  return security === undefined && isWildcard(host) && isLoopback(advertisedHost ?? '')
}

/** Picks the dashboard's SASL listener. Skips listeners that require a client certificate, which the dashboard lacks. */
function findSaslListener(loaded: LoadedConfig, listeners: readonly ListenerConfig[]): ListenerConfig | null {
  const usable = listeners.filter(
    ({ security }) => security?.sasl !== undefined && security.tls?.clientAuth !== 'required',
  )
  const wanted = loaded.values[LISTENER_KEY]?.toUpperCase()
  const found = usable.find(({ name }) => name === (wanted ?? name)) ?? null
  if (found !== null || wanted === undefined) return found
  const remedy = usable.length === 0 ? 'add one' : `choose from ${usable.map(({ name }) => name).join(', ')}`
  throw invalidValueError(
    LISTENER_KEY,
    loaded,
    `it needs a listener with authentication and no client certificate: ${remedy}`,
  )
}
