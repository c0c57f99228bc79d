/**
 * The records that lead from one image to another. A node that is behind the start of the leader's log gets a snapshot
 * (KIP-630). Its subscribers receive this difference like any other commit, so they need no special case.
 */
import { assert, isSameList } from '@millrace/base'
import { metadataRecord, type MetadataRecord } from '@millrace/protocol'
import type { BrokerEndpoint, BrokerFeature, BrokerImage } from './brokers-image.ts'
import { type ConfigEntries, ConfigHistoryType, ConfigResourceType } from './configs-image.ts'
import { deletedTopicRecord } from './deleted-topics.ts'
import {
  toRegisterBrokerRecord,
  toRemoteLogRecord,
  partitionRecord,
  producerIdsRecord,
  topicRecords,
} from './image-records.ts'
import type { MetadataImage } from './metadata-image.ts'
import { diffSecurity } from './security-image.ts'
import type { PartitionImage, TopicImage } from './topic-image.ts'

/** Returns the records that turn `from` into `to`, which must be an equal or newer image of the same cluster. */
export function imageDifferenceRecords(from: MetadataImage, to: MetadataImage): MetadataRecord[] {
  assert(from.clusterId === to.clusterId, `clusters ${from.clusterId} and ${to.clusterId} have no difference`)
  return [
    ...diffFeatures(from, to),
    ...diffBrokers(from, to),
    // Removals come first, because a new topic may reuse a removed topic's name.
    ...diffRemovedTopics(from, to),
    ...diffTopics(from, to),
    ...diffDeletedTopicIds(from, to),
    ...diffConfigs(from, to),
    ...diffSecurity(from.security, to.security),
    ...(from.nextProducerId === to.nextProducerId ? [] : [producerIdsRecord(to.nextProducerId)]),
    ...diffRemoteStore(from, to),
  ]
}

function* diffRemoteStore(
  from: MetadataImage,
  { remoteStore: store }: MetadataImage,
): IterableIterator<MetadataRecord> {
  if (store !== null && store.revision !== from.remoteStore?.revision)
    yield metadataRecord('RemoteStoreRecord', { store })
}

function* diffFeatures(from: MetadataImage, to: MetadataImage): IterableIterator<MetadataRecord> {
  for (const name of from.features.keys()) {
    if (!to.features.has(name)) yield metadataRecord('FeatureLevelRecord', { name, featureLevel: 0 })
  }
  for (const [name, featureLevel] of to.features) {
    if (from.features.get(name) !== featureLevel) {
      yield metadataRecord('FeatureLevelRecord', { name, featureLevel })
    }
  }
}

function* diffBrokers(from: MetadataImage, to: MetadataImage): IterableIterator<MetadataRecord> {
  for (const { id: brokerId, epoch: brokerEpoch } of from.brokers.values()) {
    if (!to.brokers.has(brokerId)) {
      yield metadataRecord('UnregisterBrokerRecord', { brokerId, brokerEpoch })
    }
  }
  for (const broker of to.brokers.values()) {
    const before = from.brokers.get(broker.id)
    if (before === undefined || !isSameBroker(before, broker)) yield toRegisterBrokerRecord(broker)
  }
}

function* diffRemovedTopics(from: MetadataImage, to: MetadataImage): IterableIterator<MetadataRecord> {
  if (from.topics === to.topics) return
  for (const { id: topicId } of from.topics.values()) {
    if (to.topics.byId(topicId) === undefined) yield metadataRecord('RemoveTopicRecord', { topicId })
  }
}

/** Covers the topics that were both created and deleted between the images. */
function* diffDeletedTopicIds(from: MetadataImage, to: MetadataImage): IterableIterator<MetadataRecord> {
  for (const topicId of to.deletedTopicIds) {
    const isKnown = from.deletedTopicIds.has(topicId) || from.topics.byId(topicId) !== undefined
    if (!isKnown) yield deletedTopicRecord(topicId)
  }
}

function* diffTopics(from: MetadataImage, to: MetadataImage): IterableIterator<MetadataRecord> {
  if (from.topics === to.topics) return
  for (const topic of to.topics.values()) {
    const before = from.topics.byId(topic.id)
    if (before === topic) continue
    if (before === undefined) yield* topicRecords(topic)
    else yield* diffPartitions(before, topic)
  }
}

function* diffPartitions(before: TopicImage, after: TopicImage): IterableIterator<MetadataRecord> {
  assert(before.name === after.name, `topic ${before.name} and topic ${after.name} have the same id`)
  assert(before.partitions.length <= after.partitions.length, `topic ${after.name} lost partitions`)
  for (const [partitionId, partition] of after.partitions.entries()) {
    const old = before.partitions[partitionId]
    if (old === undefined || !isSamePartition(old, partition)) {
      yield partitionRecord(after, partitionId, partition)
    }
    const { head } = partition
    if (head !== undefined && JSON.stringify(head) !== JSON.stringify(old?.head))
      yield toRemoteLogRecord(after, partitionId, head)
  }
}

function* diffConfigs(from: MetadataImage, to: MetadataImage): IterableIterator<MetadataRecord> {
  for (const { type, name, entries } of from.configs.resources()) {
    if (isRemovedTopicConfig(from, to, type, name)) continue
    const after = to.configs.forResource(type, name)
    if (after === entries) continue
    for (const key of entries.keys()) if (!after.has(key)) yield configRecord(type, name, key, null)
  }
  for (const { type, name, entries } of to.configs.resources()) {
    const before: ConfigEntries = isRemovedTopicConfig(from, to, type, name)
      ? new Map()
      : from.configs.forResource(type, name)
    if (before === entries) continue
    for (const [key, value] of entries) {
      if (before.get(key) !== value) yield configRecord(type, name, key, value)
    }
  }
}

/** Removing a topic removes its configuration, even if a new topic takes its name. */
function isRemovedTopicConfig(from: MetadataImage, to: MetadataImage, type: number, name: string): boolean {
  const isOfTopic = type === ConfigResourceType.TOPIC || type === ConfigHistoryType.TOPIC
  const topic = isOfTopic ? from.topics.byName(name) : undefined
  return topic !== undefined && to.topics.byId(topic.id) === undefined
}

function configRecord(type: number, name: string, key: string, value: string | null): MetadataRecord {
  return metadataRecord('ConfigRecord', { resourceType: type, resourceName: name, name: key, value })
}

function isSameBroker(a: BrokerImage, b: BrokerImage): boolean {
  return (
    a === b ||
    (a.epoch === b.epoch &&
      a.incarnationId === b.incarnationId &&
      a.fenced === b.fenced &&
      a.inControlledShutdown === b.inControlledShutdown &&
      a.rack === b.rack &&
      a.acknowledgesUnflushed === b.acknowledgesUnflushed &&
      a.replicasMax === b.replicasMax &&
      a.isDiskFull === b.isDiskFull &&
      isSameList(a.logDirs, b.logDirs) &&
      isSameList(a.endpoints, b.endpoints, isSameBrokerEndpoint) &&
      isSameList(a.features, b.features, isSameFeature))
  )
}

function isSamePartition(a: PartitionImage, b: PartitionImage): boolean {
  return (
    a === b ||
    (a.partitionEpoch === b.partitionEpoch &&
      a.leader === b.leader &&
      a.leaderEpoch === b.leaderEpoch &&
      a.leaderRecoveryState === b.leaderRecoveryState &&
      isSameList(a.replicas, b.replicas) &&
      isSameList(a.isr, b.isr) &&
      isSameList(a.removingReplicas, b.removingReplicas) &&
      isSameList(a.addingReplicas, b.addingReplicas) &&
      isSameList(a.eligibleLeaderReplicas, b.eligibleLeaderReplicas) &&
      isSameList(a.lastKnownElr, b.lastKnownElr) &&
      isSameList(a.directories, b.directories))
  )
}

function isSameBrokerEndpoint(a: BrokerEndpoint, b: BrokerEndpoint): boolean {
  return (
    a.name === b.name && a.host === b.host && a.port === b.port && a.securityProtocol === b.securityProtocol
  )
}

function isSameFeature(a: BrokerFeature, b: BrokerFeature): boolean {
  return (
    a.name === b.name &&
    a.minSupportedVersion === b.minSupportedVersion &&
    a.maxSupportedVersion === b.maxSupportedVersion
  )
}
