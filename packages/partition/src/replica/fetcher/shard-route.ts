/**
 * How a follower reaches one shard of a leader: at the shard's own port or, while it can't connect to that, at the broker's
 * port, from where the leader forwards its fetches. Shards' ports are random, so a firewall may block them.
 *
 * Must not know: fetches.
 * Invariant: while fetches are forwarded, the shard's port is probed, so that a short outage has no lasting cost.
 */
import type { Endpoint, Env, NodeId } from '@millrace/base'
import type { ClientConnection } from '@millrace/net'

export interface ShardRouteOptions {
  readonly env: Pick<Env, 'clock' | 'log'>
  readonly leaderId: NodeId
  /** The shard's own port; 0 for whichever shard accepts the connection. */
  readonly shardPort: number
  /** The leaders whose shards' ports seem to be blocked. All routes share it, so that only the first waits for a timeout. */
  readonly blockedLeaders: Set<NodeId>
  /** The leader's current address; null if it has none. */
  brokerEndpoint(): Endpoint | null
  dial(endpoint: Endpoint, signal: AbortSignal): Promise<ClientConnection>
}

const PROBE_INTERVAL_MS = 5000

export class ShardRoute {
  readonly #options: ShardRouteOptions
  #isForwarded: boolean
  #probe: AbortController | null = null
  #nextProbeAtMs = -Infinity
  #failedProbes = 0

  constructor(options: ShardRouteOptions) {
    this.#options = options
    this.#isForwarded = options.shardPort !== 0 && options.blockedLeaders.has(options.leaderId)
  }

  /** The address to connect to; null if the leader has none. */
  get endpoint(): Endpoint | null {
    const broker = this.#options.brokerEndpoint()
    if (broker === null) return null
    const { shardPort } = this.#options
    return { host: broker.host, port: shardPort === 0 || this.#isForwarded ? broker.port : shardPort }
  }

  /** The `shardPort` of a Fetch request. */
  get forwardedTo(): number {
    return this.#isForwarded ? this.#options.shardPort : 0
  }

  /** Makes the next attempt use the other port. */
  onDialFailed(): void {
    this.cancelProbe()
    this.#isForwarded = this.#options.shardPort !== 0 && !this.#isForwarded
    this.#nextProbeAtMs = -Infinity
  }

  /** Call when the leader has responded. @param reconnect runs if `endpoint` has become the shard's own port again */
  maybeProbe(reconnect: () => void): void {
    const { env, shardPort } = this.#options
    if (!this.#isForwarded || this.#probe !== null || env.clock.monoMs() < this.#nextProbeAtMs) return
    const host = this.endpoint?.host
    if (host === undefined) return
    const { signal } = (this.#probe = new AbortController())
    this.#options.dial({ host, port: shardPort }, signal).then(
      (connection) => {
        connection.close()
        if (signal.aborted) return
        this.#probe = null
        this.#isForwarded = false
        this.#failedProbes = 0
        this.#options.blockedLeaders.delete(this.#options.leaderId)
        reconnect()
      },
      (error: unknown) => signal.aborted || this.#onProbeFailed(error),
    )
  }

  /** Call when the connection has closed, because the port must not change while a new one is being opened. */
  cancelProbe(): void {
    this.#probe?.abort(new Error('the connection to the leader has closed'))
    this.#probe = null
  }

  #onProbeFailed(error: unknown): void {
    const { env, leaderId: leader, shardPort: port, blockedLeaders } = this.#options
    this.#probe = null
    this.#nextProbeAtMs = env.clock.monoMs() + PROBE_INTERVAL_MS
    // A single failure may be the end of a network outage.
    if (++this.#failedProbes !== 2 || blockedLeaders.has(leader)) return
    blockedLeaders.add(leader)
    env.log.warn(
      { leader, port, error },
      "can't connect to a leader's shard, so replication uses the broker's port and more CPU: allow all TCP ports between brokers",
    )
  }
}
