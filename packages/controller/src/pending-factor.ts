/**
 * A topic that is created or restored on too few brokers stores the replication factor that it should have. The entry is removed
 * when the topic has grown to it (`replica-growth.ts`), or when an operator reassigns the topic to another factor.
 */
import { type MetadataRecord, pendingReplicationFactorRecord } from '@millrace/metadata'
import { uncordonedBrokers } from './cordon.ts'
import type { DecisionContext } from './decision.ts'
import { isClusterTopic } from './internal-topic-rules.ts'
import { filterAvailableBrokers } from './replica-placement.ts'

/**
 * The number of replicas that a topic starts with if its creator names none. A `default.replication.factor` that the operator has
 * set is exact.
 *
 * A broker that is down gets a replica only if two others are up. Otherwise the new topic could not accept writes.
 */
export function initialReplicationFactor({ image, config }: DecisionContext): number {
  if (config.staticEntries.has('default.replication.factor')) return config.defaultReplicationFactor
  const uncordoned = uncordonedBrokers(image)
  const usable = filterAvailableBrokers(uncordoned).length >= 2 ? uncordoned.length : 1
  return Math.min(config.defaultReplicationFactor, usable)
}

/** The cluster's own topics need no entry, because the controller's configuration has their replication factor. */
export function pendingFactorRecords(topic: string, placed: number, wanted: number): MetadataRecord[] {
  return placed >= wanted || isClusterTopic(topic) ? [] : [pendingReplicationFactorRecord(topic, wanted)]
}
