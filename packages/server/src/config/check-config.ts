/** Does the checks of a node's start, without starting anything or touching the data folder. */
import { formatConfigValue, formatEndpoint } from '@millrace/base'
import { nodeEnv } from '@millrace/base/node'
import { expiryWarning } from '../node/certificate-watch.ts'
import { nodeCertificates } from '../node/node-certificates.ts'
import { configWarnings, openDoors } from '../node/config-warnings.ts'
import { StartupError } from '../startup/startup-error.ts'
import { httpListeners } from './http-listeners.ts'
import { type ConfigSources, loadConfig } from './load-config.ts'
import { listenersOf, nodeConfig } from './node-config.ts'
import { configTable } from './server-config.ts'

export interface CheckedConfig {
  /** Every key, with secrets hidden. `origin` is null for a default, and `value` for a key that is not set. */
  readonly settings: readonly {
    readonly key: string
    readonly value: string | null
    readonly origin: string | null
  }[]
  readonly listeners: readonly {
    readonly name: string
    readonly address: string
    readonly protocol: string
  }[]
  readonly certificates: readonly {
    readonly listener: string
    readonly kind: string
    readonly name: string
    /** ISO 8601; null if it never expires. */
    readonly expires: string | null
  }[]
  /** The principals as which this node dials other nodes. */
  readonly principals: readonly string[]
  readonly warnings: readonly string[]
}

/** @throws StartupError if the node would not start, or if one of its own certificates is not valid now */
export async function checkConfig(sources: ConfigSources): Promise<CheckedConfig> {
  const loaded = await loadConfig(sources)
  const { net, clock } = nodeEnv()
  const certificates = nodeCertificates(net, loaded, nodeConfig(loaded))
  const { config, tls } = certificates
  httpListeners(loaded)
  const nowMs = clock.wallMs()
  const lifetimes = [...tls].flatMap(([listener, own]) =>
    own.certificates().lifetimes.map((one) => ({ ...one, listener })),
  )
  const expiries = lifetimes.flatMap((lifetime) => {
    const warning = expiryWarning(lifetime, nowMs)
    if (warning === null) return []
    const text = `listener ${lifetime.listener}: ${warning}`
    // A truststore may well keep an old authority beside its successor.
    if (lifetime.kind !== 'authority' && (nowMs < lifetime.fromMs || nowMs >= lifetime.untilMs))
      throw new StartupError('CONFIG_INVALID', text)
    return text
  })
  return {
    settings: [...new Set([...configTable.names, ...loaded.explicit.keys()])].toSorted().map((name) => {
      const key = configTable.key(name)!
      const value = loaded.explicit.get(name) ?? formatConfigValue(key, key.default)
      const origin = loaded.origins.get(name) ?? 'default'
      return { key: name, value, origin: origin === 'default' ? null : origin }
    }),
    listeners: listenersOf(config).map((listener) => ({
      name: listener.name,
      address: formatEndpoint(listener),
      protocol: listener.security?.protocol ?? 'PLAINTEXT',
    })),
    certificates: lifetimes.map(({ listener, kind, name, untilMs }) => {
      return { listener, kind, name, expires: untilMs === Infinity ? null : new Date(untilMs).toISOString() }
    }),
    principals: config.security.ownPrincipals,
    warnings: [...configWarnings(loaded, certificates), ...openDoors(loaded, config), ...expiries],
  }
}
