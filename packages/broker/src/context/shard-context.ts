/** What all parts of a shard share: its settings, its view of the cluster, its memory and its deadlines. */
import { BufferPool } from '@millrace/base'
import type { Env } from '@millrace/base'
import { Permissions, routeDialler } from '@millrace/net'
import type { DialNode } from '@millrace/net'
import { createClusterClock } from '../clock/cluster-clock.ts'
import type { ClusterTime } from '../clock/time-estimate.ts'
import type { ShardConfig } from '../config.ts'
import { Deadlines } from '@millrace/partition'
import { TopicTable } from '../view/topic-table.ts'
import { ClusterView } from '../view/cluster-view.ts'
import { MetadataWaits } from '../view/metadata-waits.ts'
import { type LimitMemory, newLimitMemory } from './limit-memory.ts'
import { SecurityBarrier } from './security-barrier.ts'
import { SharedCounts } from './shared-counts.ts'
import { withBatchedEndOfTurn } from './turn-end.ts'
import type { SupervisorCalls } from './supervisor-calls.ts'
import type { ShardStartOptions } from './shard-start.ts'

export class ShardContext {
  readonly env: Env
  readonly config: ShardConfig
  readonly start: ShardStartOptions
  readonly supervisor: SupervisorCalls
  readonly topics: TopicTable
  readonly pool: BufferPool
  readonly cluster: ClusterView
  /** Checks ACLs. No request sees outdated ACLs at startup, because the shard listens only after the broker has registered. */
  readonly permissions: Permissions
  readonly securityBarrier: SecurityBarrier
  readonly deadlines: Deadlines
  readonly metadataWaits: MetadataWaits
  readonly dialNode: DialNode
  readonly limitMemory: LimitMemory
  readonly counts: SharedCounts
  /** Whether the shard is stopping. Requests must then complete immediately instead of waiting. */
  isDraining = false
  /** The cluster's time, from which `env.clock` derives its wall time. */
  time: ClusterTime

  constructor(baseEnv: Env, start: ShardStartOptions, supervisor: SupervisorCalls) {
    this.time = start.time
    const clock = createClusterClock(baseEnv.clock, start.config.clock, () => this.time)
    const env = { ...baseEnv, clock, timers: withBatchedEndOfTurn(baseEnv.timers) }
    const { config } = start
    this.env = env
    this.config = config
    this.start = start
    this.supervisor = supervisor
    this.topics = new TopicTable(start.shard)
    this.pool = new BufferPool({ maxPooledBytes: config.bufferPoolBytesMax })
    this.cluster = new ClusterView(config)
    this.permissions = new Permissions({
      env,
      listener: 'broker',
      config: config.permissions,
      security: config.security,
      image: () => this.cluster.image,
    })
    this.securityBarrier = new SecurityBarrier(start.securityMemory)
    this.cluster.isSecurityStale = () => this.securityBarrier.isBehind
    this.deadlines = new Deadlines(env.clock, env.timers)
    this.metadataWaits = new MetadataWaits(this.deadlines)
    this.dialNode = routeDialler(env, config.security?.brokers)
    this.limitMemory = start.limitMemory ?? newLimitMemory(start.shard + 1)
    this.counts = new SharedCounts(this.limitMemory.counts, start.shard)
  }

  /** This broker's epoch in the metadata that this shard has applied. */
  get brokerEpoch(): number {
    return this.cluster.image.brokers.get(this.config.nodeId)?.epoch ?? -1
  }
}
