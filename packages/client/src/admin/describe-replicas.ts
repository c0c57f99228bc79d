/**
 * Describes the replicas on the brokers' disks: size, lag and compaction state. Lag and compaction state need Millrace's native
 * protocol, so Kafka's brokers report only sizes.
 */
import type { NodeId } from '@millrace/base'
import type { ResponseOf } from '@millrace/protocol'
import { partitionName } from '../cluster/topic-partition.ts'
import type { TopicPartition } from '../cluster/topic-partition.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { BrokerMetadata } from '../cluster/metadata-cache.ts'
import { isUnsupportedVersion } from '../cluster/older-brokers.ts'
import { REQUEST_ITEMS_MAX } from '../cluster/request-chunks.ts'
import { ConnectionError, TimeoutError } from '../errors.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { requireArray } from './require-list.ts'

export interface ReplicaDescription extends TopicPartition {
  readonly broker: NodeId
  /** Total size of the segments; null if the broker did not respond. */
  readonly sizeBytes: number | null
  /** Number of records that the replica is behind its leader; null if unknown, and with Kafka's brokers. */
  readonly lag: number | null
  /** Null if the topic is not compacted or the broker did not respond, and with Kafka's brokers. */
  readonly compaction: ReplicaCompaction | null
  /** The partition's state in tiered storage. A follower reports it only if it has a fault. @unpublished */
  readonly remote?: NonNullable<LogDirPartition['remote']>
}

/** The compaction state of one replica. Each broker compacts its replicas independently. */
export interface ReplicaCompaction {
  /** Size of the segments that hold anything written since the last compaction. The last segment is never compacted. */
  readonly dirtyBytes: number
  /** The time at which the replica was last compacted, in ms since 1970; null if it never was. */
  readonly compactedAt: number | null
  /** Why compaction fails, such as a corrupt segment or a full disk; null if it works. */
  readonly fault: string | null
}

/** The result of `describeReplicas`. */
export interface ReplicaDescriptions {
  readonly replicas: readonly ReplicaDescription[]
  /** Brokers that could not be reached. */
  readonly unreachable: readonly NodeId[]
}

/** Kept short, so that one unresponsive broker does not delay the whole result for long. */
const BROKER_TIMEOUT_MS = 5000

type LogDirsResponse = ResponseOf<'DescribeLogDirs'>

/** @param topics null for all topics */
export async function describeReplicas(
  cluster: Cluster,
  topics: readonly string[] | null,
  scope: CallScope,
): Promise<ReplicaDescriptions> {
  requireArray('describeReplicas', topics ?? [], 'orders')
  return await cluster.retrying('describe replicas', scope, async (signal) => {
    await cluster.refresh(topics ?? [])
    const { brokers } = cluster.metadata
    const responses = await Promise.all(
      brokers.map((broker) => describeLogDirs(cluster, broker, topics, signal)),
    )
    const collector = new ReplicaCollector(topics)
    for (const [index, { nodeId }] of brokers.entries()) collector.add(nodeId, responses[index] ?? null)
    return collector.descriptions()
  })
}

/** @returns null if the broker is unreachable or does not support DescribeLogDirs */
async function describeLogDirs(
  cluster: Cluster,
  broker: BrokerMetadata,
  topics: readonly string[] | null,
  signal: AbortSignal,
): Promise<LogDirsResponse | null> {
  const named =
    topics?.flatMap((topic) => {
      const partitions = cluster.metadata.topic(topic)?.partitions.map(({ partition }) => partition)
      return partitions === undefined ? [] : [{ topic, partitions }]
    }) ?? null
  const count = named?.reduce((sum, { partitions }) => sum + partitions.length, 0) ?? 0
  // If there are too many partitions for one request, request all topics. `ReplicaCollector` filters the response.
  const request = { topics: count > REQUEST_ITEMS_MAX ? null : named }
  const timeoutMs = Math.min(cluster.options.requestTimeoutMs, BROKER_TIMEOUT_MS)
  try {
    return await cluster.request(broker, 'DescribeLogDirs', request, { timeoutMs, signal })
  } catch (error) {
    const isGone = error instanceof ConnectionError || error instanceof TimeoutError
    if (!isGone && !isUnsupportedVersion(error)) throw error
    return null
  }
}

class ReplicaCollector {
  readonly #topics: ReadonlySet<string> | null
  readonly #replicas = new Map<string, ReplicaDescription>()
  readonly #unreachable: NodeId[] = []

  constructor(topics: readonly string[] | null) {
    this.#topics = topics === null ? null : new Set(topics)
  }

  add(broker: NodeId, response: LogDirsResponse | null): void {
    if (response === null) return void this.#unreachable.push(broker)
    for (const { topics } of response.results) {
      for (const { name: topic, partitions } of topics) {
        if (this.#topics !== null && !this.#topics.has(topic)) continue
        for (const described of partitions) {
          const { partitionIndex: partition, partitionSize: sizeBytes, followers, remote } = described
          // A future replica is a copy that a Kafka broker is making in another of its directories.
          if (described.isFutureKey) continue
          const own = {
            sizeBytes,
            compaction: toReplicaCompaction(described),
            ...(remote !== null && { remote }),
          }
          this.#merge({ topic, partition, broker, lag: null, ...own })
          for (const { replicaId, offsetLag } of followers) {
            const lag = offsetLag < 0 ? null : offsetLag
            this.#merge({ topic, partition, broker: replicaId, sizeBytes: null, lag, compaction: null })
          }
        }
      }
    }
  }

  descriptions(): ReplicaDescriptions {
    return { replicas: [...this.#replicas.values()], unreachable: this.#unreachable }
  }

  /** Merges partial descriptions: a replica's own broker reports size and compaction, and the leader reports lag. */
  #merge(found: ReplicaDescription): void {
    const key = `${partitionName(found)} ${found.broker}`
    const before = this.#replicas.get(key)
    this.#replicas.set(key, {
      ...before,
      ...found,
      sizeBytes: found.sizeBytes ?? before?.sizeBytes ?? null,
      lag: found.lag ?? before?.lag ?? null,
      compaction: found.compaction ?? before?.compaction ?? null,
    })
  }
}

type LogDirPartition = LogDirsResponse['results'][number]['topics'][number]['partitions'][number]

function toReplicaCompaction({ compaction }: LogDirPartition): ReplicaCompaction | null {
  if (compaction === null) return null
  const { dirtyBytes, cleanedAt, fault } = compaction
  return { dirtyBytes, compactedAt: cleanedAt < 0 ? null : cleanedAt, fault }
}
