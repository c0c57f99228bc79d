/**
 * A broker's configuration, typed and already validated. The server declares the keys for files, flags and environment
 * variables, and fills this in. Names end in their unit.
 */
import type { NodeId } from '@millrace/base'
import type { GroupCoordinatorConfig } from '@millrace/coordinator'
import type { ConfigTable } from '@millrace/metadata'
import type { ServerLimits } from '@millrace/net'

export interface ListenerConfig {
  /** A client is given the addresses of the listeners that have the same name as the one it connected to. */
  readonly name: string
  readonly host: string
  /** 0 lets the system choose. */
  readonly port: number
  /** The host that Metadata gives to clients; null: the address that the client connected to. */
  readonly advertisedHost: string | null
  /** null: the bound port. */
  readonly advertisedPort: number | null
  /** The host that other nodes dial if none is advertised. Never a wildcard such as 0.0.0.0. */
  readonly reachableHost: string
}

/** Consumer groups, and the topic that stores them. */
interface GroupsConfig {
  readonly coordinator: GroupCoordinatorConfig
  /** How long a response waits for its records to be committed (`offsets.commit.timeout.ms`). */
  readonly commitTimeoutMs: number
  /** Settings with which `__consumer_offsets` is created. */
  readonly topic: {
    readonly partitions: number
    readonly replicationFactor: number
    readonly segmentBytes: number
  }
}

/** A shard's configuration. It must be cloneable, because it is sent to worker threads. */
export interface ShardConfig {
  readonly nodeId: NodeId
  readonly clusterId: string
  readonly rack: string | null
  /** Absolute path; holds the partitions' folders and the checkpoints. */
  readonly dataDirectory: string
  /** For other nodes, and for clients. */
  readonly listener: ListenerConfig
  /** Extra listeners, for clients that need other addresses. */
  readonly clientListeners: readonly ListenerConfig[]
  /** Worker threads that own sockets and partitions; 0 runs one shard on the calling thread. */
  readonly shards: number
  /** Limit of each shard's heap (`shard.heap.max.bytes`). Left out: 512 MiB, and groups and producers have no common budget. */
  readonly shardHeapBytes?: number

  /** Whether a Metadata request may create the topics that it names. */
  readonly autoCreateTopics: boolean
  /** How long a Metadata request waits for the topics it creates. */
  readonly autoCreateWaitMs: number

  readonly groups: GroupsConfig

  /** Limits on connections, per shard. */
  readonly limits: Partial<ServerLimits>
  /** Upper bound of the records in one fetch response, whatever the client asks for. */
  readonly fetchResponseBytesMax: number
  /** Compressed batches above this size are validated in the codec pool instead of on the shard. */
  readonly inlineValidationBytesMax: number
  /** Whether requests are measured for the metrics. Default: false. */
  readonly measuresRequests?: boolean
  /** Pooled memory for responses, per shard. */
  readonly bufferPoolBytesMax: number

  /** A follower that has not reached the log's end for this long is out of sync (`replica.lag.time.max.ms`). */
  readonly replicaLagTimeMaxMs: number
  /** How long a partition remembers a producer that sends nothing (`producer.id.expiration.ms`). */
  readonly producerIdExpirationMs: number

  /** How often recovery points and log start offsets are saved. */
  readonly checkpointIntervalMs: number
  /** How often retention looks for old segments (`log.retention.check.interval.ms`). */
  readonly retentionCheckIntervalMs: number
  /** How long a stop waits for requests in flight before it closes their connections. */
  readonly drainTimeoutMs: number
  /** Pause before a dead shard is started again; doubles with each death in a row up to the maximum. */
  readonly shardRestartBackoffMs: { readonly first: number; readonly max: number }
  readonly cleaner: {
    /** Pause between two checks for logs to compact (`log.cleaner.backoff.ms`). */
    readonly intervalMs: number
    /** Memory for the keys of the log that is compacted (`log.cleaner.dedupe.buffer.size`). */
    readonly keyMapBytesMax: number
    /** `log.cleaner.io.max.bytes.per.second` */
    readonly bytesPerSecondMax: number
  }
  /** Threads of the job pools; 0 runs jobs through `env.jobs`. */
  readonly jobThreads: { readonly codec: number; readonly maintenance: number }

  /** Values from this broker's file, flags and environment, as text by broker key. They are the defaults of its topics. */
  readonly staticEntries: ReadonlyMap<string, string>
}

export interface BrokerConfig extends ShardConfig {
  /** Every key that a broker has, for DescribeConfigs. */
  readonly brokerKeys: ConfigTable
  /** How often this broker sends heartbeats to the controller (`broker.heartbeat.interval.ms`). */
  readonly heartbeatIntervalMs: number
  /** The controller considers a broker dead after this long without a heartbeat (`broker.session.timeout.ms`). */
  readonly sessionTimeoutMs: number
  /** How long a stop waits for the controller to take leaderships away. */
  readonly controlledShutdownTimeoutMs: number
  /** Upper limit on the time of a request to the controller, whatever timeout the client sets. */
  readonly controllerRequestTimeoutMs: number
  /** How much of that time a request may spend waiting for an active controller. */
  readonly controllerWaitMs: number
  /** Pause before a controller that could not be reached is tried again; doubles up to the maximum. */
  readonly controllerRetryBackoffMs: { readonly first: number; readonly max: number }
}
