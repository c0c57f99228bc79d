/** What a server shares with its connections. */
import type { BufferPool, Clock, Logger } from '@millrace/base'
import type { AuthenticatorFactory } from './authenticator.ts'
import type { RequestMemory } from './memory-budget.ts'
import type { InFlightProduce } from './produce-window.ts'
import type { SentBytes } from './range-writer.ts'
import type { Dispatch, Requester } from './request-context.ts'
import type { RequestMetrics } from './request-metrics.ts'
import type { ServerLimits } from './server-limits.ts'
import type { UnauthenticatedMemory } from './unauthenticated-memory.ts'
import type { TransitionClients } from './transition-clients.ts'

export interface ConnectionHost<Connection> {
  readonly limits: ServerLimits
  readonly clock: Clock
  readonly logger: Logger
  readonly pool: BufferPool
  readonly memory: RequestMemory
  readonly unauthenticated: UnauthenticatedMemory
  readonly logins: AuthenticatorFactory | undefined
  readonly transitionClients: TransitionClients
  readonly inFlightProduce: InFlightProduce
  readonly dispatch: Dispatch
  readonly metrics: RequestMetrics | null
  readonly sent: SentBytes
  readonly beforeReuse: () => void
  /** Whether the server holds all requests. If so, the connection gets a turn end when that is over. */
  holds(connection: Connection): boolean
  onAuthenticated(connection: Connection): void
  /** Whether the connection quota admits the peer. Called once, on the first request after any authentication. */
  admitToQuota(connection: Connection, requester: Requester): boolean
  scheduleTurnEnd(connection: Connection): void
  onConnectionClosed(connection: Connection): void
}
