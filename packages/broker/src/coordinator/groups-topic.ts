/**
 * Creates `__consumer_offsets` through the controller, on the first FindCoordinator request.
 *
 * Invariant: at most one CreateTopics request is in flight, however many clients ask.
 */
import type { Logger } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import type { Requester } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import type { ShardConfig } from '../config.ts'
import type { ControllerChannel, ForwardedApi } from '../controller-channel.ts'
import { GROUPS_TOPIC } from './group-partition.ts'

export interface GroupsTopicOptions {
  readonly controller: ControllerChannel<ForwardedApi>
  readonly config: ShardConfig['groups']['topic']
  readonly logger: Logger
  readonly image: () => MetadataImage
}

/** The longest that a client is held up. It retries anyway. */
const CREATION_TIMEOUT_MS = 5000

/** A group is one record, which can't be split. Kafka's 1 MiB is too little for 500 members with 60 topics each. */
const BATCH_BYTES_MAX = 4 * 1024 * 1024

export class GroupsTopic {
  readonly #options: GroupsTopicOptions
  #underWay: Promise<void> | null = null

  constructor(options: GroupsTopicOptions) {
    this.#options = options
  }

  /** Resolves when the topic exists, or when this attempt has failed. */
  create(requester: Requester): Promise<void> {
    this.#underWay ??= this.#request(requester).finally(() => (this.#underWay = null))
    return this.#underWay
  }

  async #request(requester: Requester): Promise<void> {
    const { controller, config, logger, image } = this.#options
    const brokers = [...image().brokers.values()].filter(({ fenced }) => !fenced)
    const topic = {
      name: GROUPS_TOPIC,
      numPartitions: config.partitions,
      // A starting cluster may have too few brokers. The controller adds replicas as more arrive.
      replicationFactor: Math.max(1, Math.min(config.replicationFactor, brokers.length)),
      assignments: [],
      configs: [
        { name: 'cleanup.policy', value: 'compact' },
        { name: 'segment.bytes', value: String(config.segmentBytes) },
        { name: 'max.message.bytes', value: String(Math.min(BATCH_BYTES_MAX, config.segmentBytes)) },
        // The effective value is capped at the number of replicas.
        { name: 'min.insync.replicas', value: '2' },
      ],
    }
    const request = { topics: [topic], timeoutMs: CREATION_TIMEOUT_MS, validateOnly: false }
    const response = await controller.request('CreateTopics', request, { ...requester, apiVersion: 7 })
    const { errorCode, errorMessage } = response.topics[0]!
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) return
    logger.warn(
      { topic: GROUPS_TOPIC, errorCode, errorMessage },
      'the topic of consumer groups could not be created',
    )
  }
}
