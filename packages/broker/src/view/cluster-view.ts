/**
 * The cluster as one shard knows it: the metadata image it has replayed, and the addresses to tell clients.
 *
 * Owns: nothing but this knowledge; the shard replaces the parts as it learns them. Must not know: requests.
 */
import { minIsrOf, NO_NODE, type NodeId } from '@millrace/base'
import { type BrokerImage, hasDirectory, MetadataImage, type PartitionImage } from '@millrace/metadata'
import type { Requester } from '@millrace/net'
import type { Partition } from '@millrace/partition'
import type { ListenerConfig, ShardConfig } from '../config.ts'

export interface AnnouncedPorts {
  readonly brokerPort: number
  readonly clientPorts: readonly number[]
  /** Each shard's own port, by shard number; 0 if it doesn't run, and empty if only one shard does. */
  readonly shardPorts: readonly number[]
}

/**
 * The broker's own view of its session with the controller.
 *
 * - `session-over`: no controller has responded for a whole session timeout. The broker keeps leading its partitions as long as
 *   their followers still fetch from it.
 * - `replaced`: in addition, the followers of one of those partitions have stopped fetching. They most likely have a new leader.
 */
export type BrokerSessionState = 'in-session' | 'session-over' | 'replaced'

/**
 * When a leader's lease has expired, a new leader may have committed records. This type selects the evidence that the old leader
 * accepts as proof that this has not happened.
 *
 * - `lease`: no other replica can be elected. Fetches from followers don't count as evidence.
 * - `followers`: every replica that can be elected still fetches from this leader. It is also enough if at least one follower
 *   still fetches, and fewer than `min.insync.replicas` followers have stopped: too few to commit records.
 * - `min-isr`: like `followers`, but without the condition that at least one follower still fetches. Use it only for responses
 *   without offsets, because an operator may lower `min.insync.replicas` during such an outage.
 */
export type LeadershipProof = 'lease' | 'followers' | 'min-isr'

export interface BrokerAddress {
  readonly nodeId: NodeId
  readonly host: string
  readonly port: number
  readonly rack: string | null
}

/** Where a client connected. The client is given the other brokers' addresses for the same listener. */
export type ClientOrigin = Pick<Requester, 'listener' | 'local'>

type ViewConfig = Pick<
  ShardConfig,
  'nodeId' | 'clusterId' | 'rack' | 'selectsByRack' | 'listener' | 'clientListeners'
>

export class ClusterView {
  readonly #config: ViewConfig
  image: MetadataImage
  ports: AnnouncedPorts
  sessionState: BrokerSessionState = 'in-session'
  /** The `BrokerFault` of each broker that the controller has demoted. */
  demoted: ReadonlyMap<NodeId, number> = new Map()
  /** True if this broker was demoted for a faulty disk, and has not yet applied the metadata that moves its leaderships. */
  isMetadataStale = false
  /** Whether the supervisor has newer users or ACLs than this shard: see `SecurityBarrier`. */
  isSecurityStale: () => boolean = () => false
  /** Whether the broker's `LeaderLease` has expired. Unlike `sessionState`, this is accurate right after a process pause. */
  isLeaseOver: () => boolean = () => false
  /** Time since a broker was presumed dead because its connections dropped; null if it is presumed alive. */
  lostForMs: (id: NodeId) => number | null = () => null
  /** Whether a controller is reachable, judged by whether it has recently renewed this broker's lease. */
  reachesController: () => boolean = () => false
  /**
   * Whether broker `id` still fetches `partition` (default: any partition) from this shard. Also false if that follower can reach
   * a controller while this broker can't, because the follower is then about to switch to a new leader.
   */
  isFollowing: (id: NodeId, partition?: Partition) => boolean = () => false
  /** Whether this follower reported in a recent fetch that it can serve consumers in its rack. */
  takesReaders: (id: NodeId) => boolean = () => false
  /** Reports a redirected consumer that would stay with `follower` even if it died: see `StickyConsumers`. */
  onStickyRedirect: (partition: Partition, follower: NodeId) => void = () => {}
  /** Whether this shard's replica fetcher is connected to broker `id`, or is making its first attempt. */
  isConnectedTo: (id: NodeId) => boolean = () => false

  constructor(config: ViewConfig) {
    this.#config = config
    this.image = MetadataImage.empty(config.clusterId)
    const clientPorts = config.clientListeners.map(({ port }) => port)
    this.ports = { brokerPort: config.listener.port, clientPorts, shardPorts: [] }
  }

  /**
   * The brokers that clients may use: all unfenced brokers, with this broker first. If all are fenced, this broker is
   * listed anyway, because a client needs some broker for its next request.
   */
  brokers(origin: ClientOrigin): BrokerAddress[] {
    const { nodeId } = this.#config
    const others = [...this.image.brokers.keys()].filter((id) => id !== nodeId)
    const shown = others.flatMap((id) => this.liveAddress(id, origin.listener) ?? [])
    return this.isAlive(nodeId) || shown.length === 0 ? [this.#ownAddress(origin), ...shown] : shown
  }

  /** A shard's own port; 0 if it has none, or if the client did not connect to the listener that nodes use. */
  shardPort(shard: number, { listener }: ClientOrigin): number {
    return listener === this.#config.listener.name ? (this.ports.shardPorts[shard] ?? 0) : 0
  }

  /** Whether the listener that nodes use, and so each shard's own port, speaks TLS. */
  get hasTls(): boolean {
    return this.#config.listener.security?.tls !== undefined
  }

  /**
   * The controller id that clients are given. The real controller does not talk to clients, so this is a broker that
   * forwards their requests: this one, unless it is fenced.
   * @param brokers the result of `brokers`
   */
  controllerId(brokers: readonly BrokerAddress[]): NodeId {
    return brokers[0]!.nodeId
  }

  /** A broker's address for the client's `listener`; null if the broker is unknown or fenced. */
  liveAddress(id: NodeId, listener: string): BrokerAddress | null {
    const broker = this.image.brokers.get(id)
    return broker === undefined || broker.fenced ? null : registeredAddress(broker, listener)
  }

  addressOf(id: NodeId, origin: ClientOrigin): BrokerAddress | null {
    return this.isSelf(id) ? this.#ownAddress(origin) : this.liveAddress(id, origin.listener)
  }

  fencedBrokers({ listener }: ClientOrigin): BrokerAddress[] {
    const fenced = [...this.image.brokers.values()].filter((broker) => broker.fenced)
    return fenced.flatMap((broker) => registeredAddress(broker, listener) ?? [])
  }

  isSelf(id: NodeId): boolean {
    return id === this.#config.nodeId
  }

  isAlive(id: NodeId): boolean {
    return this.image.brokers.get(id)?.fenced === false
  }

  /**
   * Replicas that can't be reached. If the partition has no leader, this includes replicas on brokers that now run with
   * another disk, because the lost disk is the likely reason why there is no leader.
   */
  offlineReplicas({ replicas, directories, leader }: PartitionImage): NodeId[] {
    const isDiskGone = (id: NodeId, index: number): boolean =>
      leader === NO_NODE && !hasDirectory(this.image.brokers.get(id), directories[index]!)
    return replicas.filter((id, index) => !this.isAlive(id) || isDiskGone(id, index))
  }

  /**
   * The leader to report to clients. Returns `NO_NODE` if the leader is probably dead, or if this broker is the leader but has
   * probably been replaced. A client that sees no leader refreshes its metadata quickly. Reporting the stale leader would be
   * slower, because librdkafka waits a second after such a leader rejects a request.
   */
  advertisedLeader({ leader, replicas }: PartitionImage): NodeId {
    const isReplaced =
      this.sessionState === 'replaced' &&
      this.isSelf(leader) &&
      replicas.length > 1 &&
      !replicas.some((id) => this.isFollowing(id))
    return isReplaced || this.lostForMs(leader) !== null ? NO_NODE : leader
  }

  /**
   * Whether the controller may have elected new leaders for this broker's partitions, although the local
   * metadata image does not show that yet.
   */
  get mayBeFenced(): boolean {
    return this.sessionState !== 'in-session' || this.isLeaseOver() || this.isMetadataStale
  }

  get rack(): string | null {
    return this.#config.rack
  }

  /**
   * Whether fetching from followers is enabled on this broker. If so, it redirects consumers to followers when it is the leader,
   * and serves consumers when it is a follower. Both require up-to-date ISRs. A follower needs current ACLs too, because it gets
   * the records for a waiting fetch even while it holds requests.
   */
  get allowsFollowerReads(): boolean {
    return this.#config.selectsByRack && !this.mayBeFenced && !this.isSecurityStale()
  }

  /** Whether a partition that this broker leads may have a new leader, with committed records that are unknown here. */
  mayHaveNewLeader(partition: Partition, proof: LeadershipProof = 'followers'): boolean {
    if (!this.mayBeFenced) return false
    const { replicas, isr, eligibleLeaderReplicas } = partition.image
    const others = replicas.filter((id) => !this.isSelf(id))
    const absent = proof === 'lease' ? others : others.filter((id) => !this.isFollowing(id, partition))
    if (!absent.some((id) => isr.includes(id) || eligibleLeaderReplicas.includes(id))) return false
    if (absent.length === others.length && proof !== 'min-isr') return true
    // A new leader's minimum depends on whether a reassignment has completed, so assume the lower one.
    const { minInsyncReplicas } = partition.settings
    const remaining = replicas.filter((id) => !partition.image.removingReplicas.includes(id))
    const minimums = [partition.image, { replicas: remaining }].map((each) =>
      minIsrOf(minInsyncReplicas, each),
    )
    return absent.length >= Math.min(...minimums)
  }

  /**
   * Without an advertised address, a client is given the address that it connected to, which it can certainly reach. So a
   * setup on one machine needs no advertised listeners.
   */
  #ownAddress({ listener, local }: ClientOrigin): BrokerAddress {
    const { nodeId, rack } = this.#config
    const { advertisedHost, advertisedPort, boundPort } = this.#findListener(listener)
    return {
      nodeId,
      host: advertisedHost ?? stripIpv4MappedPrefix(local.host),
      port: advertisedPort ?? boundPort,
      rack,
    }
  }

  #findListener(name: string): ListenerConfig & { readonly boundPort: number } {
    const { listener, clientListeners } = this.#config
    const { brokerPort, clientPorts } = this.ports
    const at = clientListeners.findIndex((other) => other.name === name)
    return at < 0
      ? { ...listener, boundPort: brokerPort }
      : { ...clientListeners[at]!, boundPort: clientPorts[at]! }
  }
}

/** The broker's address for this listener. Falls back to its first listener, in case the brokers' configurations differ. */
function registeredAddress({ id, endpoints, rack }: BrokerImage, listener: string): BrokerAddress | null {
  const endpoint = endpoints.find(({ name }) => name === listener) ?? endpoints[0]
  return endpoint === undefined ? null : { nodeId: id, host: endpoint.host, port: endpoint.port, rack }
}

/** Strips the IPv6 prefix that a dual-stack socket puts before IPv4 addresses. */
function stripIpv4MappedPrefix(host: string): string {
  return host.startsWith('::ffff:') ? host.slice('::ffff:'.length) : host
}
