/** The cluster's metadata at one offset of the metadata log. Immutable, so it stays valid as newer images are built. */
import { NO_NODE, NO_OFFSET, NO_TIMESTAMP, type NodeId, type Offset, type TimestampMs } from '@millrace/base'
import type { Uuid } from '@millrace/base'
import type { RemoteStore } from '@millrace/protocol'
import type { BrokersImage } from './brokers-image.ts'
import { ConfigsImage } from './configs-image.ts'
import { NO_SECURITY, type SecurityImage } from './security-image.ts'
import { TopicsImage } from './topics-image.ts'
import type { PartitionImage } from './topic-image.ts'

/** The position of the last metadata record that an image includes. */
export interface ImagePosition {
  /** Offset of the last record applied; −1 before the first. */
  readonly lastOffset: Offset
  /** Epoch of the controller that wrote the last record; −1 before the first record. */
  readonly epoch: number
  readonly timestampMs: TimestampMs
}

export interface MetadataImageParts {
  readonly clusterId: string
  readonly controllerId: NodeId
  readonly position: ImagePosition
  readonly features: ReadonlyMap<string, number>
  readonly brokers: BrokersImage
  readonly topics: TopicsImage
  readonly configs: ConfigsImage
  readonly security: SecurityImage
  readonly nextProducerId: number
  readonly remoteStore?: RemoteStore | null
  readonly deletedTopicIds?: ReadonlySet<Uuid>
}

export class MetadataImage implements MetadataImageParts {
  readonly clusterId: string
  /** The active controller, `NO_NODE` while none is known. Comes from the quorum, not from records. */
  readonly controllerId: NodeId
  readonly position: ImagePosition
  /** Level by feature name. */
  readonly features: ReadonlyMap<string, number>
  readonly brokers: BrokersImage
  readonly topics: TopicsImage
  readonly configs: ConfigsImage
  readonly security: SecurityImage
  /** The first producer id that has not been given to a broker. */
  readonly nextProducerId: number
  /** Null if the cluster has never used remote storage. */
  readonly remoteStore: RemoteStore | null
  /** The ids of the latest deleted topics, oldest first. */
  readonly deletedTopicIds: ReadonlySet<Uuid>

  constructor(parts: MetadataImageParts) {
    this.clusterId = parts.clusterId
    this.controllerId = parts.controllerId
    this.position = parts.position
    this.features = parts.features
    this.brokers = parts.brokers
    this.topics = parts.topics
    this.configs = parts.configs
    this.security = parts.security
    this.nextProducerId = parts.nextProducerId
    this.remoteStore = parts.remoteStore ?? null
    this.deletedTopicIds = parts.deletedTopicIds ?? new Set()
  }

  static empty(clusterId: string): MetadataImage {
    return new MetadataImage({
      clusterId,
      controllerId: NO_NODE,
      position: { lastOffset: NO_OFFSET, epoch: -1, timestampMs: NO_TIMESTAMP },
      features: new Map(),
      brokers: new Map(),
      topics: TopicsImage.EMPTY,
      configs: ConfigsImage.EMPTY,
      security: NO_SECURITY,
      nextProducerId: 0,
    })
  }

  partition(topicName: string, index: number): PartitionImage | undefined {
    return this.topics.partition(topicName, index)
  }

  with(changed: Partial<MetadataImageParts>): MetadataImage {
    const { clusterId, controllerId, position, features, brokers, topics, configs, nextProducerId } = this
    return new MetadataImage({
      clusterId,
      controllerId,
      position,
      features,
      brokers,
      topics,
      configs,
      security: this.security,
      nextProducerId,
      remoteStore: this.remoteStore,
      deletedTopicIds: this.deletedTopicIds,
      ...changed,
    })
  }
}
