/** A broker's configuration, typed and already validated: the settings of its config keys, and what the server derives. */
import type { ConfigOf, NodeId } from '@millrace/base'
import type { ConfigTable } from '@millrace/metadata'
import type { ListenerSecurity, NodeSecurity } from '@millrace/net'
import type { brokerArea } from './keys/broker-areas.ts'

export interface ListenerConfig {
  /** The listener's name. Metadata responses list the brokers' addresses for the listener that the client connected to. */
  readonly name: string
  readonly host: string
  /** 0 lets the system choose. */
  readonly port: number
  /** The host that Metadata gives to clients; null: the address that the client connected to. */
  readonly advertisedHost: string | null
  /** The port that Metadata gives to clients; null to use the bound port. */
  readonly advertisedPort: number | null
  /** The host that other nodes dial if none is advertised. Never a wildcard such as 0.0.0.0. */
  readonly reachableHost: string
  /** Default: PLAINTEXT. */
  readonly security?: ListenerSecurity
}

/** A shard's configuration. It must be cloneable, because it is sent to worker threads. */
export interface ShardConfig extends ConfigOf<typeof brokerArea> {
  readonly nodeId: NodeId
  readonly clusterId: string
  readonly rack: string | null
  /** Absolute path; holds the partitions' directories and the checkpoints. */
  readonly dataDirectory: string
  /** The main listener, which both other nodes and clients use. */
  readonly listener: ListenerConfig
  /** Extra listeners, for clients that need other addresses. */
  readonly clientListeners: readonly ListenerConfig[]
  /** How this node connects to other nodes, and which principals are its own. Default: the cluster is not secured. */
  readonly security?: NodeSecurity
  /** Worker threads that own sockets and partitions; 0 runs one shard on the calling thread. */
  readonly shards: number
  /** `shard.heap.max.bytes`. If omitted, groups and producers don't share a memory budget. */
  readonly shardHeapBytes?: number
  /** The heap at which a shard's thread is ended. Default: `shardHeapBytes`, or else 512 MiB. */
  readonly shardHeapLimitBytes?: number
  /** The client connections that fit one shard's heap. Default: a shard may have all of the broker's. */
  readonly shardConnectionsMax?: number
  /** Whether requests are measured for the metrics. Default: false. */
  readonly measuresRequests?: boolean
  /** The raw config entries from this broker's file, flags and environment. Topics inherit them as defaults. */
  readonly staticEntries: ReadonlyMap<string, string>
}

export interface BrokerConfig extends ShardConfig {
  /** `feature.level.hold`. Default: none. */
  readonly heldFeatureLevel?: number
  /** Limit of the main thread's heap, of which the schema registry gets a share. Default: 1 GiB. */
  readonly mainHeapBytes?: number
  /** Whether the node has the process to itself. Schemas are then checked on a worker thread even if `codec.threads` is 0. */
  readonly ownsProcess?: boolean | undefined
  /** The definitions of all broker config keys, for DescribeConfigs. */
  readonly brokerKeys: ConfigTable
}
