/** The common interface of the two registry transports: HTTP, and a client's connections to its cluster. */
import type { ClientEnv } from '@millrace/base'
import type { CallOptions, CallScope } from '@millrace/client'

export interface RegistryRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** The path with its query. */
  readonly path: string
  /** JSON text, or empty if the request has no body. */
  readonly body: string
}

export interface RegistryResponse {
  readonly status: number
  readonly body: string
}

export interface RegistryTransport {
  /** Lets the client warn if the call waits long for a broker. @returns the function to call when the call has ended */
  watchCall?(call: { error?: Error | undefined }): (() => void) | undefined
  /** The destination of the next request, for error messages. */
  readonly name: string
  readonly addressCount: number
  /** Makes one attempt. @throws ConfigError if no attempt can ever succeed */
  send(request: RegistryRequest, signal: AbortSignal): Promise<RegistryResponse>
  /** Moves on to the next address, unless another request's failure has done that already. */
  onFailed?(name: string): void
}

/** The subset of `Cluster` that is needed to call its built-in schema registry. */
export interface RegistryCluster {
  readonly env: Pick<ClientEnv, 'clock' | 'timers' | 'rng'>
  scope(options: CallOptions): CallScope
  readonly waits?: Pick<RegistryTransport, 'watchCall'>
  callRegistry(request: RegistryRequest, scope: CallScope): Promise<RegistryResponse>
}

export function clusterTransport(cluster: RegistryCluster): RegistryTransport {
  return {
    name: "the cluster's schema registry",
    addressCount: 1,
    watchCall: (call) => cluster.waits?.watchCall?.(call),
    send: (request, signal) => cluster.callRegistry(request, cluster.scope({ signal })),
  }
}
