/** Runs a node's startup validation, without starting anything or touching the data directory. */
import { formatConfigValue, formatEndpoint, type NodeTls } from '@millrace/base'
import type { Lifetime } from '@millrace/credentials'
import { nodeEnv } from '@millrace/base/node'
import { trialHandshake } from '@millrace/credentials/node'
import { expiryWarning } from '../node/certificate-monitor.ts'
import { clientTlsProblems, loadTls, loadNodeCertificates } from '../node/node-certificates.ts'
import { configWarnings, insecureListenerWarnings } from '../node/config-warnings.ts'
import { StartupError } from '../startup/startup-error.ts'
import { httpListeners, registryListeners } from './http-listeners.ts'
import { HTTPS } from './listener.ts'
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
  /** The principals that this node uses to connect to other nodes. */
  readonly principals: readonly string[]
  readonly warnings: readonly string[]
}

/**
 * @throws StartupError if the node would not start, or if its certificates would prevent all clients, or the
 *   other nodes, from connecting
 */
export async function checkConfig(sources: ConfigSources): Promise<CheckedConfig> {
  const loaded = await loadConfig(sources)
  const { net, clock } = nodeEnv()
  const certificates = loadNodeCertificates(net, loaded, nodeConfig(loaded))
  const { config, dialled } = certificates
  const tls = new Map(certificates.tls)
  const lockouts = [...certificates.lockouts]
  const [https] = [...httpListeners(loaded), ...registryListeners(loaded)].flatMap(
    (listener) => listener.tls ?? [],
  )
  if (https !== undefined) {
    tls.set(HTTPS, loadTls(net, HTTPS, https))
    lockouts.push(...clientTlsProblems(HTTPS, https, tls.get(HTTPS)!.certificates()))
  }
  const nowMs = clock.wallMs()
  const lifetimes = [...tls].flatMap(([listener, own]) =>
    own.certificates().lifetimes.map((one) => ({ ...one, listener })),
  )
  const expiries = lifetimes.flatMap((lifetime) => {
    const warning = expiryWarning(lifetime, nowMs)
    if (warning === null) return []
    const text = `listener ${lifetime.listener}: ${warning}`
    const isValid = lifetime.fromMs <= nowMs && nowMs < lifetime.untilMs
    if (!isValid && isExpiryFatal(lifetime, tls.get(lifetime.listener)!))
      throw new StartupError('CONFIG_INVALID', text)
    return text
  })
  for (const [listener, settings] of dialled) {
    const rejection = await trialHandshake(settings)
    if (rejection === null) continue
    const reason = tls.get(listener)!.certificates().chainProblem() ?? rejection
    lockouts.push(`listener ${listener}: nodes with these stores can't connect to each other: ${reason}`)
  }
  if (lockouts.length > 0) throw new StartupError('CONFIG_INVALID', lockouts.join('\n'))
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
    warnings: [
      ...configWarnings(loaded, certificates),
      ...insecureListenerWarnings(loaded, config),
      ...expiries,
    ],
  }
}

/** Expiry is harmless for a trusted CA, and for an issuer that is not needed to verify the node's certificate chain. */
function isExpiryFatal({ kind, name, untilMs }: Lifetime, tls: NodeTls): boolean {
  if (kind !== 'certificate') return kind === 'revocation list'
  const { lifetimes, chainProblem } = tls.certificates()
  return (name === lifetimes[0]!.name && untilMs === lifetimes[0]!.untilMs) || chainProblem() !== null
}
