/**
 * Tries to connect to the brokers that the controller has demoted as unreachable. Such a broker leads no partitions, so no
 * follower connects to it, and nothing else would detect that it is reachable again.
 *
 * Invariants: there is one connection attempt to each broker at a time. A broker counts as unreachable unless the last attempt
 * succeeded.
 */
import type { NodeId } from '@millrace/base'
import { BrokerFault } from '@millrace/protocol'
import type { ShardContext } from '../context/shard-context.ts'

const CONNECT_TIMEOUT_MS = 2000

export class ReachabilityProbes {
  readonly #context: ShardContext
  readonly #closing = new AbortController()
  readonly #dialling = new Set<NodeId>()
  readonly #reached = new Set<NodeId>()

  constructor(context: ShardContext) {
    this.#context = context
  }

  /** Starts a connection attempt to each broker that is demoted as unreachable. @returns the brokers not reached yet */
  probeDemotedBrokers(): NodeId[] {
    const { cluster } = this.#context
    const suspects = [...cluster.demoted]
      .filter(([id, fault]) => fault === BrokerFault.unreachable && !cluster.isSelf(id))
      .map(([id]) => id)
    for (const id of this.#reached) if (!suspects.includes(id)) this.#reached.delete(id)
    for (const id of suspects) if (!this.#dialling.has(id)) void this.#probeBroker(id)
    return suspects.filter((id) => !this.#reached.has(id))
  }

  close(): void {
    this.#closing.abort()
  }

  async #probeBroker(id: NodeId): Promise<void> {
    const { cluster, config, dialNode, env } = this.#context
    const { signal } = this.#closing
    const endpoint = cluster.image.brokers.get(id)?.endpoints[0]
    if (endpoint === undefined) return
    this.#dialling.add(id)
    try {
      // Connecting includes a handshake, so it tests the network in both directions.
      const options = { clientId: `broker-${config.nodeId}`, connectTimeoutMs: CONNECT_TIMEOUT_MS, signal }
      const connection = await dialNode(endpoint, options)
      connection.close()
      this.#reached.add(id)
    } catch (error) {
      // Every error counts as unreachable, because a follower's connection would fail in the same way.
      env.log.debug({ broker: id, error }, 'a demoted broker is still unreachable')
      this.#reached.delete(id)
    }
    this.#dialling.delete(id)
  }
}
