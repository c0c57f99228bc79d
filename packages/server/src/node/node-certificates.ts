/** Loads and checks a node's certificates before startup, and derives the node's own principals from them. */
import type { Net, NodeTls } from '@millrace/base'
import { type Certificates, type TlsSettings, TlsOptionsError } from '@millrace/credentials'
import type { ListenerConfig } from '@millrace/broker'
import { type NodeRoute, principalOf } from '@millrace/net'
import { listenerSecurity } from '../config/listener-security.ts'
import type { LoadedConfig } from '../config/load-config.ts'
import { listenersOf, type NodeConfig } from '../config/node-config.ts'
import { securityFromRoutes } from '../config/node-security.ts'
import { StartupError } from '../startup/startup-error.ts'

export interface NodeCertificates {
  /** The configuration, with the principals of the node's certificates. */
  readonly config: NodeConfig
  /** TLS state by listener name. A broker also has an entry for the controller listener, to which it connects. */
  readonly tls: ReadonlyMap<string, NodeTls>
  readonly warnings: readonly string[]
  /**
   * TLS problems that keep all clients or all other nodes from connecting to a listener. The node still starts, because replacing
   * the certificate files fixes them without a restart.
   */
  readonly lockouts: readonly string[]
  /** The TLS settings of the listeners that other nodes connect to, by listener name. */
  readonly dialled: ReadonlyMap<string, TlsSettings>
}

/** @throws StartupError CONFIG_INVALID */
export function loadNodeCertificates(net: Net, loaded: LoadedConfig, config: NodeConfig): NodeCertificates {
  const tls = new Map<string, NodeTls>()
  const warnings: string[] = []
  const lockouts: string[] = []
  const dialled = new Map<string, TlsSettings>()
  const hasPeers = config.roles.voters.some((voter) => voter !== config.roles.ownVoter)
  const routes =
    hasPeers || config.broker === null ? [config.security.brokers, config.security.controllers] : []
  for (const listener of listenersOf(config)) {
    const { name, security } = listener
    if (security?.tls === undefined) continue
    const own = loadTls(net, name, security.tls)
    tls.set(name, own)
    if (routes.some((route) => route?.listener === name)) dialled.set(name, security.tls)
    const certificates = own.certificates()
    const ofHost = dialled.has(name) ? lockouts : warnings
    ofHost.push(...hostnameMismatchWarnings(listener, certificates))
    lockouts.push(...clientTlsProblems(name, security.tls, certificates))
    warnings.push(...truststoreWarnings(name, certificates))
  }
  const withPrincipal = (route: NodeRoute | null): NodeRoute | null => {
    if (route === null) return null
    const { listener, protocol } = route
    const { tls: settings, principalRules } = listenerSecurity(loaded, listener, null)
    if (settings === undefined) return route
    if (!tls.has(listener)) tls.set(listener, loadTls(net, listener, settings))
    const isPresented =
      settings.clientAuth !== 'none' || listenersOf(config).some(({ name }) => name === listener)
    // A single node without a truststore does not verify its own certificate.
    const shouldVerify =
      hasPeers || (settings.stores.truststore ?? settings.stores.trustedCertificates) !== null
    const problem = isPresented && shouldVerify ? tls.get(listener)!.certificates().chainProblem() : null
    if (problem !== null)
      warnings.push(`listener ${listener}: peers with this truststore can't connect: ${problem}`)
    if (settings.clientAuth === 'none') return route
    const { subject, suitsClients } = tls.get(listener)!.certificates()
    const principal = principalOf(subject, principalRules)
    if (hasPeers && !suitsClients)
      throw listenerConfigError(
        listener,
        `other nodes would reject the certificate ${subject}: issue it for clientAuth, too`,
      )
    if (protocol !== 'SSL') return route
    // Every certificate without a subject maps to `User:`, so that principal must not get a node's full rights.
    if (principal === 'User:' && config.permissions.hasAuthorizer) {
      if (!hasPeers) return route
      throw listenerConfigError(
        listener,
        "this node's certificate has no subject, so every client without one would count as a node: issue it with a common name",
      )
    }
    if (hasPeers && principal === null)
      throw listenerConfigError(
        listener,
        `no rule in ssl.principal.mapping.rules matches this node's own subject, ${subject}`,
      )
    return { ...route, principal }
  }
  const security = securityFromRoutes(
    withPrincipal(config.security.brokers),
    withPrincipal(config.security.controllers),
  )
  const [unused] = [...loaded.explicit.keys()].filter((key) => key.startsWith('ssl.'))
  if (tls.size === 0 && unused !== undefined)
    warnings.push(
      `${unused} is set, but no listener uses TLS: see listeners and listener.security.protocol.map`,
    )
  warnings.push(...clientAuthWarnings(loaded, config))
  return {
    config: { ...config, security, broker: config.broker && { ...config.broker, security } },
    tls,
    warnings,
    lockouts,
    dialled,
  }
}

/** @throws StartupError CONFIG_INVALID */
export function loadTls(net: Net, listener: string, settings: TlsSettings): NodeTls {
  if (net.withNodeTls === undefined)
    throw listenerConfigError(listener, 'this network has no TLS: use SASL_PLAINTEXT or PLAINTEXT')
  try {
    return net.withNodeTls(settings)
  } catch (error) {
    throw error instanceof TlsOptionsError ? listenerConfigError(listener, error.message) : error
  }
}

/** Lists the TLS problems that would make the listener fail for all clients, or reject all client certificates. */
export function clientTlsProblems(
  listener: string,
  { clientAuth }: TlsSettings,
  own: Certificates,
): string[] {
  const ofTruststore = clientAuth === 'none' ? null : own.truststoreProblem()
  const problems = [
    own.serverProblem,
    ofTruststore && `every client certificate is rejected: ${ofTruststore}`,
  ]
  return problems.flatMap((problem) => (problem === null ? [] : `listener ${listener}: ${problem}`))
}

function clientAuthWarnings({ values }: LoadedConfig, config: NodeConfig): string[] {
  if (values['ssl.client.auth'] === 'none') return []
  return listenersOf(config)
    .filter(({ security }) => security?.protocol === 'SASL_SSL' && security.tls?.clientAuth === 'none')
    .map(
      ({ name }) =>
        `listener ${name} asks for no client certificates: on SASL_SSL, only listener.name.${name.toLowerCase()}.ssl.client.auth counts`,
    )
}

function truststoreWarnings(listener: string, { untrustedIssuers }: Certificates): string[] {
  if (untrustedIssuers.length === 0) return []
  return [
    `listener ${listener}: the truststore trusts no authority. As in Java, these are not trusted entries: ${untrustedIssuers.join('; ')}. Add the one that issues your peers' certificates with \`keytool -importcert\``,
  ]
}

function hostnameMismatchWarnings(
  { name, advertisedHost, reachableHost, security }: ListenerConfig,
  own: Certificates,
): string[] {
  const host = advertisedHost ?? reachableHost
  if (security?.tls?.checksHostname === false || own.isFor(host)) return []
  const remedy = 'add that name to the certificate, or put one of its names into advertised.listeners'
  return [
    `listener ${name}: the certificate ${own.subject} is not for ${host}, so peers that dial it will reject it: ${remedy}`,
  ]
}

function listenerConfigError(listener: string, problem: string): StartupError {
  return new StartupError('CONFIG_INVALID', `listener ${listener}: ${problem}`)
}
