/**
 * Metadata v0–13: brokers, topics, leaders. Answered from the image that this shard has replayed.
 *
 * - v0: an empty list of topics asks for all; from v1 on, null asks for all. v12: topics may be asked for by id.
 * - A missing topic is created if both broker and request allow it (a flag from v4 on, implied before). The response
 *   waits briefly for its leader, then gives LEADER_NOT_AVAILABLE, which every client retries.
 * - The reported controller is a broker that forwards to the real one: this broker, unless it is fenced.
 * - A leader that is most likely dead is left out, even before the controller has fenced it. On Kafka's wire the response
 *   waits briefly for the election: see `metadata-hold.ts`.
 * - A fenced broker answers, too, with what it last knew.
 */
import { NO_NODE, ZERO_UUID } from '@millrace/base'
import type { RequestContext, Requester } from '@millrace/net'
import { invalidTopicName, isInternalTopic } from '@millrace/metadata'
import type { PartitionImage, TopicImage } from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import type { Handler, RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { ShardConfig } from '../config.ts'
import type { ClusterView } from '../view/cluster-view.ts'
import type { MetadataWaits } from '../view/metadata-waits.ts'
import type { TopicTable } from '../view/topic-table.ts'
import { ALL_CLUSTER_OPERATIONS, ALL_TOPIC_OPERATIONS } from './authorized-operations.ts'
import { askedName, MetadataHold } from './metadata-hold.ts'
import type { TopicCreation } from './topic-creation.ts'

type MetadataRequest = RequestOf<'Metadata'>
type MetadataResponse = ResponseInputOf<'Metadata'>
type TopicRequest = NonNullable<MetadataRequest['topics']>[number]
type TopicResponse = MetadataResponse['topics'][number]
type PartitionResponse = TopicResponse['partitions'][number]

interface MetadataDependencies {
  readonly config: Pick<ShardConfig, 'clusterId' | 'autoCreateTopics'>
  readonly cluster: ClusterView
  readonly topics: TopicTable
  readonly topicCreation: TopicCreation
  readonly metadataWaits: MetadataWaits
}

export function metadataHandler(dependencies: MetadataDependencies): Handler<'Metadata', RequestContext> {
  const { config, cluster, topicCreation, metadataWaits } = dependencies
  const hold = new MetadataHold(cluster, metadataWaits)
  return (request, context) => {
    const answer = (refused: ReadonlyMap<string, number>): MetadataResponse => {
      const { requester } = context
      const brokers = cluster.brokers(requester)
      return {
        brokers,
        clusterId: config.clusterId,
        controllerId: cluster.controllerId(brokers),
        topics: new TopicAnswers(dependencies, request, { requester, refused }).all(),
        ...(request.includeClusterAuthorizedOperations && {
          clusterAuthorizedOperations: ALL_CLUSTER_OPERATIONS,
        }),
      }
    }
    const missing =
      config.autoCreateTopics && request.allowAutoTopicCreation ? creatable(request, cluster) : []
    if (missing.length === 0) return hold.answer(request, context, () => answer(NOTHING_REFUSED))
    return topicCreation.create(missing, context).then(answer)
  }
}

const NOTHING_REFUSED: ReadonlyMap<string, number> = new Map()

/** The requested names that are valid and don't exist yet. */
function creatable(request: MetadataRequest, { image }: ClusterView): string[] {
  const names = new Set<string>()
  for (const topic of request.topics ?? []) {
    const name = askedName(topic)
    if (name === null || image.topics.byName(name) !== undefined) continue
    if (invalidTopicName(name) === null) names.add(name)
  }
  return [...names]
}

interface AnswerContext {
  readonly requester: Requester
  /** Error codes of topics that could not be created. */
  readonly refused: ReadonlyMap<string, number>
}

class TopicAnswers {
  readonly #dependencies: MetadataDependencies
  readonly #request: MetadataRequest
  readonly #context: AnswerContext

  constructor(dependencies: MetadataDependencies, request: MetadataRequest, context: AnswerContext) {
    this.#dependencies = dependencies
    this.#request = request
    this.#context = context
  }

  all(): TopicResponse[] {
    const { topics } = this.#request
    const { image } = this.#dependencies.cluster
    if (topics === null || (this.#context.requester.apiVersion === 0 && topics.length === 0)) {
      return [...image.topics.values()].map((topic) => this.#found(topic))
    }
    const distinct = new Map(topics.map((topic) => [askedName(topic) ?? topic.topicId, topic]))
    return [...distinct.values()].map((topic) => this.#answer(topic))
  }

  #answer(asked: TopicRequest): TopicResponse {
    const { topicId } = asked
    const name = askedName(asked)
    const { topics } = this.#dependencies.cluster.image
    if (name === null) {
      // Versions 10 and 11 have a field for the topic id, but a lookup by id is supported only from version 12 on.
      if (this.#context.requester.apiVersion < 12) return failed('', ErrorCode.INVALID_REQUEST)
      const topic = topics.byId(topicId)
      return topic === undefined
        ? { ...failed(null, ErrorCode.UNKNOWN_TOPIC_ID), topicId }
        : this.#found(topic)
    }
    const topic = topics.byName(name)
    if (topic !== undefined) return this.#found(topic)
    if (invalidTopicName(name) !== null) return failed(name, ErrorCode.INVALID_TOPIC_EXCEPTION)
    return failed(name, this.#context.refused.get(name) ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  }

  #found(topic: TopicImage): TopicResponse {
    return {
      errorCode: ErrorCode.NONE,
      name: topic.name,
      topicId: topic.id,
      isInternal: isInternalTopic(topic.name),
      partitions: topic.partitions.map((partition, index) => this.#partition(topic, partition, index)),
      ...(this.#request.includeTopicAuthorizedOperations && {
        topicAuthorizedOperations: ALL_TOPIC_OPERATIONS,
      }),
    }
  }

  #partition(topic: TopicImage, partition: PartitionImage, partitionIndex: number): PartitionResponse {
    const { cluster, topics } = this.#dependencies
    const { leaderEpoch, replicas, isr } = partition
    const leader = cluster.shownLeader(partition)
    // Give a shard port only if this broker leads. `shardOf` would also find the shard of a follower.
    const shard = cluster.isSelf(leader) ? topics.shardOf(topics.byId(topic.id), partitionIndex) : -1
    return {
      errorCode: leader === NO_NODE ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.NONE,
      partitionIndex,
      leaderId: leader,
      leaderEpoch,
      replicaNodes: replicas,
      isrNodes: isr,
      offlineReplicas: cluster.offlineReplicas(partition),
      shardPort: cluster.shardPort(shard, this.#context.requester),
    }
  }
}

function failed(name: string | null, errorCode: number): TopicResponse {
  return { errorCode, name, topicId: ZERO_UUID, partitions: [] }
}
