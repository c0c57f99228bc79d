/** How the dashboard and the registry reach this broker as clients, without the node's credentials or certificate. */
import { type ClientEnv, type Env, formatEndpoint } from '@millrace/base'
import type { TlsSettings } from '@millrace/credentials'
import type { ListenerConfig } from '@millrace/broker'
import type { LoginRules } from '@millrace/http/login'
import type { SaslSettings } from '@millrace/net'
import type { HttpAccess } from '../config/http-access.ts'
import type { NodeView } from '../node/node.ts'

interface LocalClientOptions {
  readonly bootstrap: string
  readonly tls?: true
  readonly env?: ClientEnv
}

/** @returns a client's options; null until the broker has registered */
export function localClientOptions(
  env: Env,
  node: NodeView,
  listener: ListenerConfig,
): LocalClientOptions | null {
  const bootstrap = registeredAddress(node, listener)
  if (bootstrap === undefined) return null
  const tls = listener.security?.tls
  return { bootstrap, ...(tls !== undefined && { tls: true, env: withTruststore(env, tls) }) }
}

/** Returns this broker's registered address for the listener, because that is the host that its certificate covers. */
export function registeredAddress(node: NodeView, listener: ListenerConfig): string | undefined {
  const own = node.quorum.image.brokers.get(node.nodeId)?.endpoints.find(({ name }) => name === listener.name)
  return own && formatEndpoint(own)
}

export function loginRules(access: HttpAccess, sasl: SaslSettings, listener: string): LoginRules {
  return {
    mechanisms: sasl.mechanisms,
    userClaim: sasl.bearer?.userClaim,
    allowInsecure: access.allowsInsecure,
    unreachableHint:
      `The broker must reach the advertised address of its listener ${listener}, and ssl.truststore.location must vouch ` +
      'for it. dashboard.listener.name chooses another listener.',
  }
}

/** An env that uses the listener's truststore for TLS, and presents no client certificate. */
function withTruststore({ clock, timers, rng, entropy, log, net }: Env, settings: TlsSettings): ClientEnv {
  const tls = net.withNodeTls!(settings, { isAnonymous: true })
  const withTls = () => ({ dial: tls.dial, options: () => ({}) })
  return { clock, timers, rng, entropy, log, net: { ...net, withTls } }
}
