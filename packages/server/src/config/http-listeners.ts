/** Parses `http.listeners` and `schema.registry.listeners`: the addresses where a node serves HTTP. */
import { hostname } from 'node:os'
import type { TlsSettings } from '@millrace/credentials'
import { StartupError } from '../startup/startup-error.ts'
import { httpAccess } from './http-access.ts'
import { HTTPS, isLoopback, isWildcard, parseListener } from './listener.ts'
import { tlsSettings } from './listener-security.ts'
import { listenerValues } from './listener-values.ts'
import { invalidConfigError, type LoadedConfig } from './load-config.ts'
import { nodeConfig } from './node-config.ts'

type ListenersKey = 'http.listeners' | 'schema.registry.listeners'

export interface HttpListenerConfig {
  readonly key: ListenersKey
  readonly host: string
  /** The listener takes the first free port from `port` to `portMax`. With 0, the system chooses any free port. */
  readonly port: number
  readonly portMax: number
  /** Lower-case host names that a browser may use for this node, besides IP addresses and `localhost`. */
  readonly names: ReadonlySet<string>
  /** Null for plain HTTP. */
  readonly tls: TlsSettings | null
}

/** The default `http.listeners` of `millrace broker` and `millrace dev`. */
export const DEFAULT_HTTP_LISTENERS = '127.0.0.1:8092-8191'

/** @throws StartupError CONFIG_INVALID, LISTENER_INSECURE */
export function httpListeners(loaded: LoadedConfig): HttpListenerConfig[] {
  return parseHttpListeners(loaded, 'http.listeners')
}

/** @throws StartupError CONFIG_INVALID, LISTENER_INSECURE */
export function registryListeners(loaded: LoadedConfig): HttpListenerConfig[] {
  const key = 'schema.registry.listeners'
  return loaded.values[key].length === 0 || nodeConfig(loaded).broker === null
    ? []
    : parseHttpListeners(loaded, key)
}

function parseHttpListeners(loaded: LoadedConfig, key: ListenersKey): HttpListenerConfig[] {
  const { isSecured, allowsInsecure } = httpAccess(loaded)
  const advertised = loaded.values['advertised.listeners'].map(parseListener)
  const known = advertised.flatMap((listener) => ('problem' in listener ? [] : [listener.host]))
  return loaded.values[key].map((text) => {
    const [, first = text, last] = /^(.*:\d+)-(\d{1,5})$/.exec(text) ?? []
    const parsed = parseListener(first)
    if ('problem' in parsed)
      throw createInvalidValueError(loaded, key, `"${text}" is not HOST:PORT or HOST:PORT-PORT`)
    const { name, host, port } = parsed
    if (name !== null && name !== 'HTTP' && name !== HTTPS)
      throw createInvalidValueError(loaded, key, `"${text}": only HTTP and HTTPS are supported`)
    const portMax = last === undefined ? port : Number(last)
    if (portMax < port || portMax > 0xffff)
      throw createInvalidValueError(loaded, key, `"${text}": ${last} is not a valid end of the port range`)
    // As on a SASL_SSL listener, the global `ssl.client.auth` is ignored. Only `listener.name.https.ssl.client.auth` applies.
    const tls = name === HTTPS ? tlsSettings(listenerValues(loaded, HTTPS), 'SASL_SSL') : null
    const weakness = httpSecurityProblem({ host, tls }, isSecured)
    if (weakness !== null && !allowsInsecure)
      throw createInsecureError(key, `listener ${host}:${port} ${weakness}`)
    const names = [host, ...known, ...(isWildcard(host) ? [hostname()] : [])]
    return { key, host, port, portMax, tls, names: new Set(names.map((each) => each.toLowerCase())) }
  })
}

/** Why the listener needs `allow.insecure`; null if it does not. */
export function httpSecurityProblem(
  { host, tls }: Pick<HttpListenerConfig, 'host' | 'tls'>,
  isSecured: boolean,
): string | null {
  if (isLoopback(host) || (tls !== null && (isSecured || tls.clientAuth === 'required'))) return null
  const lacks = [tls === null && 'nothing is encrypted', !isSecured && 'nobody has to authenticate']
  return `can be reached from other machines, but ${lacks.filter(Boolean).join(' and ')}`
}

function createInsecureError(key: ListenersKey, problem: string): Error {
  return new StartupError(
    'LISTENER_INSECURE',
    problem,
    `Put 127.0.0.1 into ${key}, use HTTPS://HOST:PORT on a secured cluster, or accept the risk in a network you trust with --allow-insecure (allow.insecure=true).`,
  )
}

function createInvalidValueError({ origins }: LoadedConfig, key: ListenersKey, problem: string): Error {
  const origin = origins.get(key) ?? 'default'
  return invalidConfigError([`${origin}: Invalid value for configuration ${key}: ${problem}`])
}
