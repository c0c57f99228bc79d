/**
 * Lets the consumers of one process, and the clients that they create, share connections.
 *
 * The rule: on the native wire, lanes share a connection if they have the same env, address, client id, timeouts, TLS and SASL
 * options, and traffic class. Kafka's wire is never shared, because its responses arrive in request order.
 *
 * Must not know: what the lanes send. Invariant: a connection is listed only while it is opening, or is open and takes new lanes.
 */
import { formatEndpoint, getOrInsert, isSimulating } from '@millrace/base'
import type { Endpoint } from '@millrace/base'
import { nodeClientEnv } from '@millrace/base/node'
import { platform } from '@millrace/base/node/platform'
import { bootstrapProtocol } from '../bootstrap.ts'
import type { ClientOptions } from '../client-options.ts'
import { ConnectionError } from '../errors.ts'
import { abortable } from '../retry/call-scope.ts'
import type { ClientSecurity } from '../security/client-security.ts'
import type { ConnectionSharing, TrafficClass } from './connection-sharing.ts'
import type { DialOptions, Link } from './link.ts'
import { SharedConnection } from './shared-connection.ts'

interface ListedConnection {
  /** The security of the client that opened the connection, and that renews its SASL session. */
  readonly security: ClientSecurity
  /** Resolves with null if the connection can't be shared. */
  readonly opening: Promise<SharedConnection | null>
  connection: SharedConnection | null
}

/** These stay within a broker's limits for one connection: 256 requests in flight, 8 fetch sessions and 16 MB of Produce requests. */
const LANES_MAX: Readonly<Record<TrafficClass, number>> = { control: 64, group: 64, produce: 8, fetch: 4 }
const OPTIONS_DEPTH_MAX = 3

const THIS_PROCESS = {}
const connectionsByScope = new WeakMap<object, Map<string, Set<ListedConnection>>>()

/** The value of the option `sharing` for a new consumer. */
export function createConnectionSharing(options: ClientOptions): ConnectionSharing {
  // Where a connection ends with the request that opened it, the consumers of other requests must not use it.
  const shared = platform.tiesIoToRequests ? {} : THIS_PROCESS
  const process = options.env ?? (isSimulating() ? nodeClientEnv() : shared)
  return { process, owner: {}, includesProduce: false }
}

/** Clients with the same `scope` and `identity` are the same user of one process. Null if the client shares nothing. */
export function identifyUser(options: ClientOptions): { scope: object; identity: string } | null {
  const { sharing, dial, bootstrap, tls, ssl, sasl, requestTimeoutMs } = options
  if (sharing === undefined || dial !== undefined) return null
  const identity = [bootstrapProtocol(bootstrap), tls, ssl, sasl, requestTimeoutMs]
  // A function, such as a token callback, may stand for another user in each consumer.
  return isPlainData(identity, 0)
    ? { scope: sharing.process, identity: JSON.stringify(identity) }
    : { scope: sharing.owner, identity: '' }
}

/** One client's access to the shared connections. */
export class SharedConnections {
  readonly #security: ClientSecurity
  readonly #sharing: ConnectionSharing | null
  readonly #identity: string
  readonly #listed: Map<string, Set<ListedConnection>>

  constructor(options: ClientOptions, security: ClientSecurity) {
    const user = identifyUser(options)
    this.#security = security
    this.#sharing = user === null ? null : options.sharing!
    this.#identity = JSON.stringify([user?.identity, security.username])
    this.#listed = user === null ? new Map() : getOrInsert(connectionsByScope, user.scope, () => new Map())
  }

  /** Opens a link for one lane. @param trafficClass undefined for a lane that needs a connection of its own */
  dial(endpoint: Endpoint, options: DialOptions, trafficClass: TrafficClass | undefined): Promise<Link> {
    const isAllowed = trafficClass === 'produce' ? this.#sharing?.includesProduce : this.#sharing !== null
    return isAllowed && trafficClass !== undefined && options.wire !== 'kafka'
      ? this.#joinOrOpen(endpoint, options, trafficClass)
      : this.#security.dial(endpoint, options)
  }

  async #joinOrOpen(endpoint: Endpoint, options: DialOptions, trafficClass: TrafficClass): Promise<Link> {
    const { clientId, connectTimeoutMs, signal } = options
    const key = JSON.stringify([
      trafficClass,
      formatEndpoint(endpoint),
      clientId,
      connectTimeoutMs,
      this.#identity,
    ])
    const hasRoom = ({ connection }: ListedConnection): boolean =>
      connection === null || (connection.takesLanes && connection.laneCount < LANES_MAX[trafficClass])
    for (;;) {
      const listed = [...(this.#listed.get(key) ?? [])].find(hasRoom)
      if (listed === undefined) return await this.#open(key, endpoint, options, trafficClass)
      if (listed.connection !== null) {
        this.#security.onSharedConnection(listed.security, trafficClass === 'group')
        return listed.connection.addLane()
      }
      if ((await abortable(listed.opening, signal)) === null)
        return await this.#security.dial(endpoint, options)
    }
  }

  async #open(
    key: string,
    endpoint: Endpoint,
    options: DialOptions,
    trafficClass: TrafficClass,
  ): Promise<Link> {
    const { promise: opening, resolve, reject } = Promise.withResolvers<SharedConnection | null>()
    const listed: ListedConnection = { security: this.#security, opening, connection: null }
    const peers = getOrInsert(this.#listed, key, () => new Set()).add(listed)
    const unlist = (): void => {
      if (peers.delete(listed) && peers.size === 0) this.#listed.delete(key)
    }
    // This call throws the error itself, so it is handled even if no other lane waits.
    opening.catch(() => undefined)
    try {
      const link = await this.#security.dial(endpoint, options)
      if (link.wire !== 'native') return link
      this.#security.onSharedConnection(this.#security, trafficClass === 'group')
      listed.connection = new SharedConnection(link, endpoint, unlist)
      return listed.connection.addLane()
    } catch (error) {
      // An unreachable broker fails the waiting lanes too. After any other error, each of them tries for itself.
      if (error instanceof ConnectionError && options.signal?.aborted !== true) reject(error)
      throw error
    } finally {
      if (listed.connection === null) unlist()
      resolve(listed.connection)
    }
  }
}

/** Whether `JSON.stringify` keeps all that the value means. */
function isPlainData(value: unknown, depth: number): boolean {
  if (value === null || ['undefined', 'string', 'number', 'boolean'].includes(typeof value)) return true
  if (value instanceof Uint8Array) return true
  const isContainer = Array.isArray(value) || Object.getPrototypeOf(value) === Object.prototype
  if (!isContainer || depth > OPTIONS_DEPTH_MAX) return false
  if (Array.isArray(value)) return value.every((each) => isPlainData(each, depth + 1))
  // JSON leaves out a secret that is not enumerable, and a getter may return another one each time.
  return Object.values(Object.getOwnPropertyDescriptors(value)).every(
    (each) => each.enumerable === true && 'value' in each && isPlainData(each.value, depth + 1),
  )
}
