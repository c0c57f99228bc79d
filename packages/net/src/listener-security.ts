/** How listeners are secured, and how a node dials others. Plain values, because they are sent to worker threads. */
import type { TlsSettings } from '@millrace/credentials'
import type { NodeCredentials, SaslSettings } from './sasl-settings.ts'

/** Each protocol's index is its numeric id in a broker registration. */
export const SECURITY_PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const

export type SecurityProtocol = (typeof SECURITY_PROTOCOLS)[number]

export interface ListenerSecurity {
  readonly protocol: SecurityProtocol
  /** Set for SSL and SASL_SSL. */
  readonly tls?: TlsSettings | undefined
  /** `ssl.principal.mapping.rules`, already checked. Default: the certificate's whole subject. */
  readonly principalRules?: string | undefined
  /** Set for SASL_PLAINTEXT and SASL_SSL. */
  readonly sasl?: SaslSettings | undefined
  /**
   * The SASL credentials that nodes use with each other. Set only on a listener for nodes, which accepts them in
   * addition to the stored users.
   */
  readonly nodeLogin?: NodeCredentials | undefined
  /** `security.transition` is set: the listener also accepts connections without TLS and without SASL. */
  readonly isInTransition?: boolean | undefined
}

export const NO_SECURITY: ListenerSecurity = { protocol: 'PLAINTEXT' }

/** How this node reaches the brokers, or the controllers. They reach this node in the same way. */
export interface NodeRoute {
  /** The name of the listener. */
  readonly listener: string
  readonly protocol: SecurityProtocol
  /** Null without TLS, and while `security.transition` is `accept`. */
  readonly tls: TlsSettings | null
  /** Null without SASL, and while `security.transition` is `accept`. */
  readonly login: NodeCredentials | null
  /** The principal that this node has on that listener. Null if it has neither SASL credentials nor a client certificate. */
  readonly principal: string | null
}

export interface NodeSecurity {
  /** Null on a node that is only a controller. */
  readonly brokers: NodeRoute | null
  /** Null on a single node without a listener for controllers. */
  readonly controllers: NodeRoute | null
  /**
   * The principals that this node has when it connects to brokers and to controllers. The list never contains
   * the anonymous principal.
   */
  readonly ownPrincipals: readonly string[]
  /** Whether the route to the brokers or the route to the controllers uses a security protocol other than PLAINTEXT. */
  readonly isSecured: boolean
}

export function hasTls(protocol: SecurityProtocol): boolean {
  return protocol.endsWith('SSL')
}

export function hasSasl(protocol: SecurityProtocol): boolean {
  return protocol.startsWith('SASL')
}
