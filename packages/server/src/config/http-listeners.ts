/** Parses `http.listeners`: the addresses where a node serves HTTP. */
import { hostname } from 'node:os'
import { isWildcard, parseListener } from './listener.ts'
import { invalidConfig, type LoadedConfig } from './load-config.ts'
import { requireSecure } from './node-listeners.ts'

export interface HttpListenerConfig {
  readonly host: string
  /** The listener takes the first free port from `port` to `portMax`. With 0, the system chooses any free port. */
  readonly port: number
  readonly portMax: number
  /** Lower-case host names that a browser may use for this node, besides IP addresses and `localhost`. */
  readonly names: ReadonlySet<string>
}

/** The default `http.listeners` of `millrace broker` and `millrace dev`. */
export const DEFAULT_HTTP_LISTENERS = '127.0.0.1:8092-8191'

/** @throws StartupError CONFIG_INVALID, LISTENER_INSECURE */
export function httpListeners(loaded: LoadedConfig): HttpListenerConfig[] {
  const advertised = loaded.values['advertised.listeners'].map(parseListener)
  const known = advertised.flatMap((listener) => ('problem' in listener ? [] : [listener.host]))
  return loaded.values['http.listeners'].map((text) => {
    const [, first = text, last] = /^(.*:\d+)-(\d{1,5})$/.exec(text) ?? []
    const parsed = parseListener(first)
    if ('problem' in parsed) throw invalid(loaded, `"${text}" is not HOST:PORT or HOST:PORT-PORT`)
    const { name, host, port } = parsed
    if (name !== null && name !== 'HTTP') throw invalid(loaded, `"${text}": only HTTP is supported`)
    const portMax = last === undefined ? port : Number(last)
    if (portMax < port || portMax > 0xffff)
      throw invalid(loaded, `"${text}": ${last} is not a valid end of the port range`)
    requireSecure({ host, port }, loaded)
    const names = [host, ...known, ...(isWildcard(host) ? [hostname()] : [])]
    return { host, port, portMax, names: new Set(names.map((each) => each.toLowerCase())) }
  })
}

function invalid({ origins }: LoadedConfig, problem: string): Error {
  const place = origins.get('http.listeners') ?? 'default'
  return invalidConfig([`${place}: Invalid value for configuration http.listeners: ${problem}`])
}
