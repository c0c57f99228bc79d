/**
 * How a node opens a connection to another node. Every part of a server gets a `DialNode` instead of calling `connect`, so
 * this is the one place that decides about the wire, and the place for TLS and a login between nodes.
 */
import type { Endpoint } from '@millrace/base'
import type { ClientConnection } from './client-connection.ts'
import { connect, type ConnectOptions } from './connect.ts'

export type NodeDialOptions = Pick<ConnectOptions, 'clientId' | 'connectTimeoutMs' | 'signal' | 'pool'>

/** Resolves with a connection that is ready for requests. @throws ConnectionError, or the signal's reason */
export type DialNode = (endpoint: Endpoint, options: NodeDialOptions) => Promise<ClientConnection>

/** Called once by a node's main thread and once by each shard, because a function can't be sent to another thread. */
export function nodeDialler(env: ConnectOptions['env']): DialNode {
  return (endpoint, options) => connect({ ...options, env, endpoint, wire: 'native' })
}
