/**
 * The difference between two images. It is built by replaying records, and metadata changes in no other way.
 * Controllers replay the records that they decided, and brokers replay the committed records. The same records give
 * both the same image.
 *
 * Invariant: the base image stays as it is. A record that contradicts the base fails an assertion: the log or our own
 * code is broken, and going on would let nodes drift apart.
 */
import { assert, type Uuid } from '@millrace/base'
import type { MetadataRecord, RemoteStore } from '@millrace/protocol'
import { DELETED_TOPICS_RESOURCE } from '../image/deleted-topics.ts'
import type { ImagePosition, MetadataImage } from '../image/metadata-image.ts'
import { BrokersDelta } from './brokers-delta.ts'
import { ConfigsDelta } from './configs-delta.ts'
import { DeletedTopicsDelta } from './deleted-topics-delta.ts'
import { isSecurityRecord, SecurityDelta } from './security-delta.ts'
import { TopicsDelta } from './topics-delta.ts'

export class MetadataDelta {
  readonly base: MetadataImage
  readonly topics: TopicsDelta
  readonly configs: ConfigsDelta
  readonly brokers: BrokersDelta
  readonly security: SecurityDelta
  readonly #deletedTopics: DeletedTopicsDelta
  readonly #features = new Map<string, number>()
  #nextProducerId: number
  #remoteStore: RemoteStore | null

  constructor(base: MetadataImage) {
    this.base = base
    this.topics = new TopicsDelta(base.topics)
    this.configs = new ConfigsDelta(base.configs)
    this.brokers = new BrokersDelta(base.brokers)
    this.security = new SecurityDelta(base.security)
    this.#deletedTopics = new DeletedTopicsDelta(base.deletedTopicIds)
    this.#nextProducerId = base.nextProducerId
    this.#remoteStore = base.remoteStore
  }

  replayAll(records: Iterable<MetadataRecord>): this {
    for (const record of records) this.replay(record)
    return this
  }

  replay(record: MetadataRecord): void {
    if (isSecurityRecord(record)) return this.security.replay(record)
    switch (record.type) {
      case 'TopicRecord':
        this.#deletedTopics.replayCreated(record.topicId)
        return this.topics.replayTopic(record)
      case 'PartitionRecord':
        return this.topics.replayPartition(record)
      case 'PartitionChangeRecord':
        return this.topics.replayPartitionChange(record)
      case 'RemoveTopicRecord':
        this.#deletedTopics.replayDeleted(record.topicId)
        return this.configs.replayTopicRemoved(this.topics.replayRemove(record))
      case 'ConfigRecord':
        return record.resourceType === DELETED_TOPICS_RESOURCE
          ? this.#deletedTopics.replayDeleted(record.name as Uuid)
          : this.configs.replayConfig(record)
      case 'RegisterBrokerRecord':
        return this.brokers.replayRegister(record)
      case 'UnregisterBrokerRecord':
        return this.brokers.replayUnregister(record)
      case 'BrokerRegistrationChangeRecord':
        return this.brokers.replayChange(record)
      case 'FeatureLevelRecord':
        this.#features.set(record.name, record.featureLevel)
        return
      case 'ProducerIdsRecord':
        assert(record.nextProducerId > this.#nextProducerId, 'producer ids are given once')
        this.#nextProducerId = record.nextProducerId
        return
      case 'RemoteLogRecord':
        return this.topics.replayRemoteLog(record)
      case 'RemoteStoreRecord':
        this.#remoteStore = record.store
        return
      case 'NoOpRecord':
        return
    }
  }

  /** The image after the records replayed so far. */
  apply(position: ImagePosition): MetadataImage {
    return this.base.with({
      position,
      features: this.#applyFeatures(),
      brokers: this.brokers.apply(),
      topics: this.topics.apply(),
      configs: this.configs.apply(),
      security: this.security.apply(),
      nextProducerId: this.#nextProducerId,
      remoteStore: this.#remoteStore,
      deletedTopicIds: this.#deletedTopics.apply(),
    })
  }

  #applyFeatures(): ReadonlyMap<string, number> {
    if (this.#features.size === 0) return this.base.features
    const features = new Map([...this.base.features, ...this.#features])
    for (const [name, level] of this.#features) if (level === 0) features.delete(name)
    return features
  }
}
