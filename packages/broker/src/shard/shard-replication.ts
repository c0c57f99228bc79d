/**
 * What the replicas of one shard share: fetches from leaders, responses to followers, throttles, ticks and ISR proposals.
 *
 * Must not know: clients, coordinators, which partitions are open.
 */
import { DurationHistogram } from '@millrace/base'
import type { NodeId } from '@millrace/base'
import { isAvailable, type MetadataImage } from '@millrace/metadata'
import {
  AlterPartitionQueue,
  ReplicaClock,
  ReplicaFetcher,
  ReplicaLinger,
  ReplicationQuotas,
} from '@millrace/partition'
import type { ReplicaDependencies } from '@millrace/partition'
import { BrokerFault } from '@millrace/protocol'
import { ReplicaServing } from '../replica-fetch/replica-serving.ts'
import { LostLeaders } from '../view/lost-leaders.ts'
import { checkpointOf } from './log-checkpoints.ts'
import { ReachabilityProbes } from './reachability-probes.ts'
import type { ShardContext } from '../context/shard-context.ts'
import { StickyConsumers } from './sticky-consumers.ts'

export class ShardReplication {
  readonly serving: ReplicaServing
  readonly lostLeaders: LostLeaders
  readonly flushTimes = new DurationHistogram()
  isDiskFull = false
  readonly #context: ShardContext
  readonly #replicaClock: ReplicaClock
  readonly #linger: ReplicaLinger
  readonly #quotas: ReplicationQuotas
  readonly #fetcher: ReplicaFetcher
  readonly #proposals: AlterPartitionQueue
  readonly #stickyConsumers: StickyConsumers
  /** Probes brokers that were demoted as unreachable. Null except on shard 0. */
  readonly #probes: ReachabilityProbes | null

  constructor(context: ShardContext) {
    const { env, config, start, cluster, pool, dialNode, supervisor, metadataWaits } = context
    const { nodeId, clusterId } = config
    this.#context = context
    this.#replicaClock = new ReplicaClock(env.clock, env.timers)
    this.#linger = new ReplicaLinger(env, config.replicaLingerMs)
    this.#quotas = new ReplicationQuotas(env.clock, start.quotaMemory)
    const { follower: quota } = this.#quotas
    const onLostChanged = (leaderId: NodeId, isLost: boolean): void => {
      metadataWaits.onChange()
      if (config.shards > 1) void supervisor.leaderLost({ shard: start.shard, leaderId, isLost })
    }
    const takesReaders = (): boolean => cluster.rack !== null && cluster.allowsFollowerReads
    this.#fetcher = new ReplicaFetcher({
      env,
      dialNode,
      nodeId,
      clusterId,
      pool,
      quota,
      onLostChanged,
      takesReaders,
      reachesController: () => cluster.reachesController(),
    })
    this.lostLeaders = new LostLeaders(env.clock, this.#fetcher, cluster.image)
    cluster.lostForMs = (id) => this.lostLeaders.lostForMs(id)
    this.#proposals = new AlterPartitionQueue({
      nodeId,
      timers: env.timers,
      logger: env.log,
      brokerEpoch: () => context.brokerEpoch,
      ask: (request) => supervisor.alterPartition(request),
    })
    this.#stickyConsumers = new StickyConsumers(this.#proposals)
    cluster.onStickyRedirect = (partition, id) => this.#stickyConsumers.onRedirected(partition, id)
    this.#probes = start.shard === 0 ? new ReachabilityProbes(context) : null
    this.serving = this.#newReplicaServing()
    cluster.isFollowing = (id, partition) => this.serving.isFollowing(id, partition)
    cluster.takesReaders = (id) => this.serving.takesReaders(id)
    cluster.isConnectedTo = (id) => this.#fetcher.isConnected(id) || this.#fetcher.isConnecting(id)
  }

  onImage(image: MetadataImage): void {
    this.lostLeaders.onImage(image)
    this.#fetcher.onImage(image)
    this.#stickyConsumers.onImage(image)
  }

  unreachableBrokers(): NodeId[] {
    return [...this.#fetcher.unreachableLeaders(), ...(this.#probes?.probeDemotedBrokers() ?? [])]
  }

  configureQuotas(): void {
    const { cluster, config } = this.#context
    this.#quotas.configure(cluster.image, config.nodeId, config.staticEntries)
  }

  /** Releases the fetches that the old throttles held back. The replicas must have their new settings already. */
  onThrottlesChanged(): void {
    this.#fetcher.onThrottlesChanged()
    this.serving.onThrottlesChanged()
  }

  stopOutgoingRequests(): void {
    this.#fetcher.close()
    this.#proposals.close()
    this.#probes?.close()
  }

  /** Call this after the replicas have stopped. */
  close(): void {
    this.#linger.close()
    this.#replicaClock.close()
  }

  replicaDependencies(): ReplicaDependencies {
    const { env, config, deadlines, cluster, supervisor } = this.#context
    const { clock, log } = env
    const { nodeId, replication } = config
    return {
      nodeId,
      clock,
      config: replication,
      logger: log,
      flushTimes: this.flushTimes,
      deadlines,
      fetches: this.#fetcher,
      proposals: this.#proposals,
      linger: this.#linger,
      ticks: this.#replicaClock,
      brokerEpoch: () => this.#context.brokerEpoch,
      brokers: {
        brokerEpoch: (id) => cluster.image.brokers.get(id)?.epoch ?? null,
        eligibleEpoch: (id) => {
          const broker = cluster.image.brokers.get(id)
          return broker !== undefined && isAvailable(broker) ? broker.epoch : null
        },
        isOwnSessionExpired: () => cluster.sessionState !== 'in-session',
        isMetadataStale: () => cluster.isMetadataStale,
        isFaultyFollower: (id) => {
          const fault = cluster.demoted.get(id)
          // A broker is demoted as unreachable when others can't connect to it. Its own outgoing connections may still work, so
          // it remains a valid follower as long as it keeps fetching.
          return fault !== undefined && (fault !== BrokerFault.unreachable || !this.serving.isFollowing(id))
        },
      },
      isDiskFull: () => this.isDiskFull,
      onLeadershipInDoubt: () => {
        if (cluster.sessionState !== 'session-over') return
        cluster.sessionState = 'replaced'
        void supervisor.lostFollowers()
      },
      saveCheckpoint: (replica) => supervisor.saveCheckpoint(checkpointOf(replica)),
    }
  }

  #newReplicaServing(): ReplicaServing {
    const { config, env, topics, pool, deadlines, cluster } = this.#context
    return new ReplicaServing({
      clusterId: config.clusterId,
      clock: env.clock,
      topics,
      pool,
      deadlines,
      isDraining: () => this.#context.isDraining,
      quota: this.#quotas.leader,
      timers: env.timers,
      cluster,
      responseBytesMax: config.fetchResponseBytesMax,
      rangeBytesMin: config.rangeBytesMin,
    })
  }
}
