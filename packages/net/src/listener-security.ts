/** How a listener is secured. Plain values, because they are sent to worker threads. */

export type SecurityProtocol = 'PLAINTEXT' | 'SSL' | 'SASL_PLAINTEXT' | 'SASL_SSL'

export interface ListenerSecurity {
  readonly protocol: SecurityProtocol
}
