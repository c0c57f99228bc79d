/** Looks up the `_schemas` topic in the cluster metadata, and creates it on the registry's first write. */
import { brokerConfigSources, resolveTopicConfig, SCHEMAS_TOPIC, type TopicConfig } from '@millrace/metadata'
import { localRequester } from '@millrace/net'
import { ErrorCode, errorInfo } from '@millrace/protocol'
import { RegistryError } from '@millrace/registry'
import type { ShardConfig } from '../config.ts'
import {
  CoordinatorTopic,
  type CoordinatorTopicDependencies,
} from '../coordinator/runtime/coordinator-topic.ts'
import type { SchemasPosition } from '../context/registry-calls.ts'

export interface SchemasTopicOptions extends CoordinatorTopicDependencies {
  readonly config: ShardConfig
  /** Whether the active controller has heard from this broker recently. */
  hasLease(): boolean
}

const REQUESTER = localRequester('schema-registry', 7)
const REQUEST_TIMEOUT_MS = 1000
const SEGMENT_BYTES = 64 * 2 ** 20

export class SchemasTopic {
  /** Whether a controller has said that the topic exists, which this broker's metadata may not show yet. */
  isAnnounced = false
  readonly #options: SchemasTopicOptions
  readonly #creation: CoordinatorTopic

  constructor(options: SchemasTopicOptions) {
    const { replicationFactor } = options.config.groups.topic
    const sizes = { segmentBytes: SEGMENT_BYTES, batchBytesMax: 8 * 2 ** 20 }
    const layout = { name: SCHEMAS_TOPIC, partitions: 1, replicationFactor, ...sizes }
    this.#options = options
    this.#creation = new CoordinatorTopic(
      { ...layout, configs: { 'unclean.leader.election.enable': 'false' } },
      options,
    )
  }

  /** The leader of partition 0 of `_schemas`, the only partition in use. Null if the topic does not exist. */
  leadership(): Pick<SchemasPosition, 'topicId' | 'leader' | 'leaderEpoch'> | null {
    const topic = this.#options.image().topics.byName(SCHEMAS_TOPIC)
    const partition = topic?.partitions[0]
    if (topic === undefined || partition === undefined) return null
    return { topicId: topic.id, leader: partition.leader, leaderEpoch: partition.leaderEpoch }
  }

  /** Recognizes Millrace's topic by its `segment.bytes`, which other registries don't set. */
  wasCreatedByMillrace(): boolean {
    return (
      this.#options.image().configs.forTopic(SCHEMAS_TOPIC).get('segment.bytes') === String(SEGMENT_BYTES)
    )
  }

  tombstoneRetentionMs(): number {
    return this.#resolveConfig()['delete.retention.ms']
  }

  create(): Promise<void> {
    return this.#creation.create(REQUESTER)
  }

  /** @throws RegistryError if `cleanup.policy` includes `delete`, as when a client or a mirror created the topic */
  requireCompacted(): void {
    if (!this.#resolveConfig()['cleanup.policy'].includes('delete')) return
    throw new RegistryError(
      'NOT_PERMITTED',
      'Retention would delete schemas from the topic _schemas. Set its cleanup.policy to compact.',
    )
  }

  /**
   * Asks the controller to confirm that `_schemas` does not exist, with a validate-only CreateTopics. The local metadata is not
   * enough, because it may be stale. If the registry wrongly answered that a schema does not exist, consumers would send valid
   * records to a dead-letter queue.
   * @returns null if the topic definitely does not exist, or else a reason to retry
   */
  async verifyAbsence(): Promise<string | null> {
    const { controller, hasLease } = this.#options
    // Without a lease, the controller that this broker knows may have been replaced.
    if (!hasLease()) return 'this broker has no contact with a controller'
    const topic = {
      name: SCHEMAS_TOPIC,
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs: [],
    }
    const request = { topics: [topic], timeoutMs: REQUEST_TIMEOUT_MS, validateOnly: true, owner: null }
    const { errorCode } = (await controller.request('CreateTopics', request, REQUESTER)).topics[0]!
    if (errorInfo(errorCode).retriable) return 'no controller responds'
    this.isAnnounced = errorCode === ErrorCode.TOPIC_ALREADY_EXISTS
    return this.isAnnounced ? 'this broker has not learned of the topic _schemas yet' : null
  }

  #resolveConfig(): TopicConfig {
    const { nodeId, staticEntries } = this.#options.config
    const image = this.#options.image()
    return resolveTopicConfig(
      image.configs.forTopic(SCHEMAS_TOPIC),
      brokerConfigSources(image, nodeId, staticEntries),
    )
  }
}
