/** The sender's state per leader address. Nested maps avoid building a `host:port` key for every request. */
import type { Endpoint, NodeId } from '@millrace/base'
import type { Link } from '@millrace/client'
import type { PartitionQueue } from '../accumulator/partition-queue.ts'

export class LeaderState {
  readonly endpoint: Endpoint
  inFlightRequests = 0
  /** How many of the requests in flight are waiting for a connection. */
  connectingRequests = 0
  /** Until when the broker throttles this producer (KIP-219). Batches grow meanwhile, and may still expire. */
  mutedUntilMs = -Infinity
  /** The most recently used connection to this leader. */
  link: Link | null = null
  /** The link that was last used with `acks: 0`. A broker signals a rejected batch by closing it. */
  acksZeroLink: Link | null = null

  constructor(endpoint: Endpoint) {
    this.endpoint = endpoint
  }
}

/** The queues that can send to one leader now. */
export interface SendableQueues {
  readonly leader: LeaderState
  readonly ready: PartitionQueue[]
  /** Queues that are still lingering, but may join a request that is sent anyway. */
  readonly lingering: PartitionQueue[]
}

interface LastSent {
  readonly leader: LeaderState
  readonly nodeId: NodeId
  readonly leaderEpoch: number
  readonly isAcksZero: boolean
}

export class LeaderStates {
  readonly #byHost = new Map<string, Map<number, LeaderState>>()
  /** Where each partition's last batch went. */
  readonly #lastSent = new WeakMap<PartitionQueue, LastSent>()

  /**
   * The address for a partition's next batch. Under one leader it changes between the broker's port and a shard's own port.
   * Other shards forward batches, so one that is sent directly could overtake them.
   * @returns null if the batch must wait for those in flight
   */
  choose(queue: PartitionQueue, endpoint: Endpoint): LeaderState | null {
    const wanted = this.getOrCreate(endpoint)
    const last = this.#lastSent.get(queue)
    if (last === undefined || last.leader === wanted || !hasSameLeader(queue, last)) return wanted
    // Without acknowledgements, nothing shows that the earlier batches have arrived.
    if (last.isAcksZero && last.leader.acksZeroLink?.isOpen === true) return last.leader
    return queue.hasInFlight ? null : wanted
  }

  onSent(queue: PartitionQueue, leader: LeaderState, isAcksZero: boolean): void {
    const last = this.#lastSent.get(queue)
    if (last?.leader !== leader || !hasSameLeader(queue, last) || last.isAcksZero !== isAcksZero)
      this.#lastSent.set(queue, { leader, nodeId: queue.leader, leaderEpoch: queue.leaderEpoch, isAcksZero })
  }

  getOrCreate(endpoint: Endpoint): LeaderState {
    let byPort = this.#byHost.get(endpoint.host)
    if (byPort === undefined) this.#byHost.set(endpoint.host, (byPort = new Map<number, LeaderState>()))
    let leader = byPort.get(endpoint.port)
    if (leader === undefined) byPort.set(endpoint.port, (leader = new LeaderState(endpoint)))
    return leader
  }
}

/** The epoch alone is not enough: a recreated topic's epochs start over, and some brokers report none. */
function hasSameLeader(queue: PartitionQueue, last: LastSent): boolean {
  return queue.leader === last.nodeId && queue.leaderEpoch === last.leaderEpoch
}
