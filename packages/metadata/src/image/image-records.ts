/** Converts an image to the records that recreate it, for snapshots and for threads that start late. */
import { NO_NODE } from '@millrace/base'
import { metadataRecord, type MetadataRecord, type RemoteHead } from '@millrace/protocol'
import type { BrokerImage } from './brokers-image.ts'
import { deletedTopicRecord } from './deleted-topics.ts'
import type { MetadataImage } from './metadata-image.ts'
import { NO_SECURITY, diffSecurity } from './security-image.ts'
import type { PartitionImage, TopicImage } from './topic-image.ts'

/** Feature levels come first, as in every metadata log, so that a reader knows at once whether it can read the rest. */
export function* imageRecords(image: MetadataImage): IterableIterator<MetadataRecord> {
  for (const [name, featureLevel] of image.features) {
    yield metadataRecord('FeatureLevelRecord', { name, featureLevel })
  }
  for (const broker of image.brokers.values()) yield toRegisterBrokerRecord(broker)
  for (const topic of image.topics.values()) yield* topicRecords(topic)
  for (const { type, name, entries } of image.configs.resources()) {
    for (const [key, value] of entries) {
      yield metadataRecord('ConfigRecord', { resourceType: type, resourceName: name, name: key, value })
    }
  }
  for (const topicId of image.deletedTopicIds) yield deletedTopicRecord(topicId)
  yield* diffSecurity(NO_SECURITY, image.security)
  if (image.nextProducerId > 0) yield producerIdsRecord(image.nextProducerId)
  if (image.remoteStore !== null) yield metadataRecord('RemoteStoreRecord', { store: image.remoteStore })
}

/** The record names no broker, because it no longer matters which one got the last block of ids. */
export function producerIdsRecord(nextProducerId: number): MetadataRecord {
  return metadataRecord('ProducerIdsRecord', { brokerId: NO_NODE, brokerEpoch: -1, nextProducerId })
}

export function toRegisterBrokerRecord(broker: BrokerImage): MetadataRecord {
  return metadataRecord('RegisterBrokerRecord', {
    brokerId: broker.id,
    brokerEpoch: broker.epoch,
    incarnationId: broker.incarnationId,
    endPoints: broker.endpoints,
    features: broker.features,
    rack: broker.rack,
    fenced: broker.fenced,
    inControlledShutdown: broker.inControlledShutdown,
    logDirs: broker.logDirs,
    acknowledgesUnflushed: broker.acknowledgesUnflushed,
    replicasMax: broker.replicasMax,
    isDiskFull: broker.isDiskFull,
  })
}

export function* topicRecords(topic: TopicImage): IterableIterator<MetadataRecord> {
  yield metadataRecord('TopicRecord', { name: topic.name, topicId: topic.id })
  for (const [partitionId, partition] of topic.partitions.entries()) {
    yield partitionRecord(topic, partitionId, partition)
    if (partition.head !== undefined) yield toRemoteLogRecord(topic, partitionId, partition.head)
  }
}

export function toRemoteLogRecord(
  { id }: Pick<TopicImage, 'id'>,
  partitionId: number,
  head: RemoteHead,
): MetadataRecord {
  return metadataRecord('RemoteLogRecord', { topicId: id, partitionId, head })
}

/** Builds a record with the partition's full state. Replaying the record replaces any earlier state. */
export function partitionRecord(
  topic: TopicImage,
  partitionId: number,
  partition: PartitionImage,
): MetadataRecord {
  const { eligibleLeaderReplicas, lastKnownElr } = partition
  return metadataRecord('PartitionRecord', {
    partitionId,
    topicId: topic.id,
    replicas: partition.replicas,
    isr: partition.isr,
    removingReplicas: partition.removingReplicas,
    addingReplicas: partition.addingReplicas,
    leader: partition.leader,
    leaderRecoveryState: partition.leaderRecoveryState,
    leaderEpoch: partition.leaderEpoch,
    partitionEpoch: partition.partitionEpoch,
    directories: partition.directories,
    eligibleLeaderReplicas: eligibleLeaderReplicas.length === 0 ? null : eligibleLeaderReplicas,
    lastKnownElr: lastKnownElr.length === 0 ? null : lastKnownElr,
    committed: partition.committed ?? null,
  })
}
