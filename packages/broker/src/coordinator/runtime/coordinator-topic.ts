/**
 * The internal topic of one kind of coordinator. The leader of each partition coordinates the keys that hash to it. The
 * first FindCoordinator request creates the topic, through the controller.
 *
 * Invariant: at most one CreateTopics request is in flight, however many clients ask.
 */
import type { Logger } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import { localRequester, type Requester } from '@millrace/net'
import { ErrorCode, coordinatorPartitionFor } from '@millrace/protocol'
import type { ControllerChannel, ForwardedApi } from '../../controller-channel.ts'

export interface TopicLayout {
  readonly name: string
  readonly partitions: number
  readonly replicationFactor: number
  readonly segmentBytes: number
  readonly batchBytesMax: number
  readonly configs?: Readonly<Record<string, string>>
}

export interface CoordinatorTopicDependencies {
  readonly controller: ControllerChannel<ForwardedApi>
  readonly logger: Logger
  image(): MetadataImage
}

/** How long a client waits at most for the topic to be created. After that the client retries. */
const CREATION_TIMEOUT_MS = 5000

export class CoordinatorTopic {
  readonly name: string
  readonly #layout: TopicLayout
  readonly #dependencies: CoordinatorTopicDependencies
  #inFlight: Promise<void> | null = null

  constructor(layout: TopicLayout, dependencies: CoordinatorTopicDependencies) {
    this.name = layout.name
    this.#layout = layout
    this.#dependencies = dependencies
  }

  get exists(): boolean {
    return this.#dependencies.image().topics.byName(this.name) !== undefined
  }

  /** @returns −1 if the topic does not exist yet */
  partitionOf(key: string): number {
    const partitions = this.#dependencies.image().topics.byName(this.name)?.partitions.length
    return partitions === undefined ? -1 : coordinatorPartitionFor(key, partitions)
  }

  /** Resolves when the topic exists, or when this attempt has failed. */
  create(requester: Requester): Promise<void> {
    this.#inFlight ??= this.#sendCreateTopics(requester).finally(() => (this.#inFlight = null))
    return this.#inFlight
  }

  async #sendCreateTopics(requester: Requester): Promise<void> {
    const { controller, logger, image } = this.#dependencies
    const { name, partitions, replicationFactor, segmentBytes, batchBytesMax } = this.#layout
    const brokers = [...image().brokers.values()].filter(({ fenced }) => !fenced)
    const topic = {
      name,
      numPartitions: partitions,
      // A starting cluster may have too few brokers. The controller adds replicas as more arrive.
      replicationFactor: Math.max(1, Math.min(replicationFactor, brokers.length)),
      assignments: [],
      configs: [
        { name: 'cleanup.policy', value: 'compact' },
        { name: 'segment.bytes', value: String(segmentBytes) },
        { name: 'max.message.bytes', value: String(Math.min(batchBytesMax, segmentBytes)) },
        ...Object.entries(this.#layout.configs ?? {}).map(([key, value]) => ({ name: key, value })),
      ],
    }
    const request = { topics: [topic], timeoutMs: CREATION_TIMEOUT_MS, validateOnly: false, owner: null }
    // The broker creates the topic for itself, so the client needs no permission for it.
    const response = await controller.request('CreateTopics', request, localRequester(requester.clientId, 7))
    const { errorCode, errorMessage } = response.topics[0]!
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) return
    logger.warn({ topic: name, errorCode, errorMessage }, "the coordinators' topic could not be created")
  }
}
