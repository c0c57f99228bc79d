/** Metrics derived from the metadata image, for the cluster and for this broker. */
import { minIsrOf, NO_NODE, type NodeId } from '@millrace/base'
import { brokerConfigSources, isAvailable, resolveTopicConfig } from '@millrace/metadata'
import type { ConfigEntries, MetadataImage } from '@millrace/metadata'

export interface PartitionCounts {
  /** Counts for the whole cluster. */
  partitions: number
  offline: number
  imbalance: number
  /** Counts for this broker. */
  replicas: number
  leaders: number
  underReplicated: number
  underMinIsr: number
}

/** @param maybeYield runs between topics */
export async function countPartitions(
  image: MetadataImage,
  nodeId: NodeId,
  staticEntries: ConfigEntries,
  maybeYield: (partitions: number) => Promise<void> | null,
): Promise<PartitionCounts> {
  const sources = brokerConfigSources(image, nodeId, staticEntries)
  const configuredMinIsr = (own: ConfigEntries): number | null =>
    resolveTopicConfig(own, sources)['min.insync.replicas']
  const inherited = configuredMinIsr(new Map())
  const counts = {
    ...{ partitions: 0, offline: 0, imbalance: 0 },
    ...{ replicas: 0, leaders: 0, underReplicated: 0, underMinIsr: 0 },
  }
  for (const { name, partitions } of image.topics.values()) {
    const own = image.configs.forTopic(name)
    const minimum = own.size === 0 ? inherited : configuredMinIsr(own)
    counts.partitions += partitions.length
    for (const partition of partitions) {
      const { leader, replicas, isr } = partition
      if (leader === NO_NODE) counts.offline++
      else if (leader !== replicas[0]) counts.imbalance++
      if (replicas.includes(nodeId)) counts.replicas++
      if (leader !== nodeId) continue
      counts.leaders++
      if (isr.length < replicas.length) counts.underReplicated++
      if (isr.length < minIsrOf(minimum, partition)) counts.underMinIsr++
    }
    const pause = maybeYield(partitions.length)
    if (pause !== null) await pause
  }
  return counts
}

export function countBrokers({ brokers }: MetadataImage): {
  readonly active: number
  readonly fenced: number
} {
  const all = [...brokers.values()]
  return { active: all.filter(isAvailable).length, fenced: all.filter(({ fenced }) => fenced).length }
}
