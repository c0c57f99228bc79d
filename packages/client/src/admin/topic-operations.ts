/** Creates, deletes and lists topics, and adds partitions. */
import type { Uuid } from '@millrace/base'
import { anyObject, anything, listOf, nodeId, type OptionTable, text } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { RequestInputOf, ResponseOf } from '@millrace/protocol'
import { brokerTimeoutMs } from '../client-options.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { withVersionFallback } from '../cluster/older-brokers.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { resultOrError, runBatchOperation } from '../cluster/batch-operation.ts'
import { mayHaveTakenEffect } from '../retry/retry-policy.ts'
import { awaitTopicPropagation } from './topic-propagation.ts'
import { requireFields, requireList, TYPED_TOPIC_FIELDS, WHOLE_NUMBER } from './require-list.ts'

/** A topic to create. */
export interface NewTopic {
  /** Up to 249 letters, digits, `.`, `_` and `-`. */
  readonly name: string
  /** Default: the cluster's `num.partitions`. */
  readonly partitions?: number | undefined
  /** Default: the cluster's `default.replication.factor`. */
  readonly replicationFactor?: number | undefined
  /** Each partition's broker ids, preferred leader first. Use in place of `partitions` and `replicationFactor`. */
  readonly assignments?: readonly (readonly number[])[] | undefined
  /** Topic configs by Kafka's names, such as `{ 'retention.ms': '86400000' }`. */
  readonly configs?: Readonly<Record<string, string | null>> | undefined
}

const NEW_TOPIC_FIELDS = {
  name: text(),
  partitions: WHOLE_NUMBER,
  replicationFactor: WHOLE_NUMBER,
  assignments: listOf(listOf(anything())),
  configs: anyObject(),
} satisfies OptionTable<NewTopic>

/** One topic in the result of `createTopics`. */
export interface CreatedTopic {
  readonly name: string
  readonly topicId: Uuid
  readonly partitions: number
  readonly replicationFactor: number
}

/** One topic in the result of `listTopics`. */
export interface TopicListing {
  readonly name: string
  readonly topicId: Uuid
  readonly isInternal: boolean
  readonly partitions: number
}

/** A request to add partitions to a topic. */
export interface NewPartitions {
  readonly name: string
  /** How many partitions the topic has afterwards, the current ones included. */
  readonly totalPartitions: number
  /** Brokers of each new partition; chosen by the cluster when left out. */
  readonly assignments?: readonly (readonly number[])[] | undefined
}

const CHOSEN_BY_CLUSTER = -1

/**
 * The error that a retry gets if an earlier attempt succeeded but its response was lost. `found` and `earlierTry` are fragments
 * of the error message.
 */
interface AlreadyAppliedError {
  readonly errorCode: number
  readonly found: string
  readonly earlierTry: string
}

const ALREADY_CREATED: AlreadyAppliedError = {
  errorCode: ErrorCode.TOPIC_ALREADY_EXISTS,
  found: 'exists',
  earlierTry: 'created it, or another client did: check its settings with describeTopics',
}
const ALREADY_DELETED: AlreadyAppliedError = {
  errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  found: 'does not exist',
  earlierTry: 'deleted it',
}
const PARTITIONS_ALREADY_ADDED: AlreadyAppliedError = {
  errorCode: ErrorCode.INVALID_PARTITIONS,
  found: 'has as many partitions or more',
  earlierTry: 'added them',
}

interface TopicResult {
  readonly name: string | null
  readonly errorCode: number
  readonly errorMessage?: string | null | undefined
}

/** Tracks the topics that a request may have changed, although it timed out or got no response. */
class InDoubtTopics {
  readonly #names = new Set<string>()

  /** Records the topics of a new attempt. @returns the topics that earlier attempts left with an unknown outcome */
  beginAttempt(names: readonly string[]): ReadonlySet<string> {
    const earlier = new Set(this.#names)
    for (const name of names) this.#names.add(name)
    return earlier
  }

  /**
   * Awaits the request of one attempt. If the request fails and certainly had no effect, its topics are no longer in doubt,
   * unless an earlier attempt left them in doubt.
   * @param earlier the result of `beginAttempt`
   */
  async trackRequest<Result>(earlier: ReadonlySet<string>, request: Promise<Result>): Promise<Result> {
    try {
      return await request
    } catch (error) {
      if (!mayHaveTakenEffect(error))
        for (const name of this.#names) if (!earlier.has(name)) this.#names.delete(name)
      throw error
    }
  }

  onResults(topicResults: readonly TopicResult[]): void {
    for (const { name, errorCode } of topicResults)
      if (errorCode !== ErrorCode.REQUEST_TIMED_OUT) this.#names.delete(name ?? '')
  }
}

interface CreateTopicsFlags {
  readonly validateOnly?: boolean | undefined
  readonly ifNotExists?: boolean | undefined
}

/** `Admin.createTopics`, for a client that has a `Cluster`. */
export async function createTopics(
  cluster: Cluster,
  topics: readonly NewTopic[],
  { validateOnly = false, ifNotExists = false }: CreateTopicsFlags,
  scope: CallScope,
): Promise<CreatedTopic[]> {
  requireList('createTopics', topics, { name: 'orders' })
  for (const item of topics)
    requireFields('an item of createTopics', { ...NEW_TOPIC_FIELDS, ...TYPED_TOPIC_FIELDS }, item)
  const byName = new Map(topics.map((topic) => [topic.name, topic]))
  const names = topics.map((topic) => topic.name)
  const inDoubt = new InDoubtTopics()
  const batch = { what: 'create topics', keys: names }
  const results = await runBatchOperation<CreatedTopic | null>(
    cluster,
    batch,
    scope,
    async (pending, signal) => {
      const earlierInDoubt = inDoubt.beginAttempt(validateOnly ? [] : pending)
      const request = {
        topics: pending.map((name) => toCreatableTopic(byName.get(name)!)),
        timeoutMs: brokerTimeoutMs(cluster.options.requestTimeoutMs),
        validateOnly,
      }
      const asked = cluster.requestController('CreateTopics', request, signal)
      const { topics: topicResults } = await inDoubt.trackRequest(earlierInDoubt, asked)
      inDoubt.onResults(topicResults)
      return new Map(
        topicResults.map((topicResult) => {
          const { name, topicId, errorCode, numPartitions, replicationFactor } = topicResult
          if (ifNotExists && errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) return [name, null]
          const message = explainTopicError(topicResult, earlierInDoubt, ALREADY_CREATED)
          const value = { name, topicId, partitions: numPartitions, replicationFactor }
          return [
            name,
            resultOrError(
              errorCode,
              `create topic ${name}`,
              message,
              () => value,
              cluster.needs('create', { topic: name }),
            ),
          ]
        }),
      )
    },
  )
  // Also wait for topics that already existed, because they may have been created only a moment ago.
  const counts = new Map(names.map((name, at) => [name, Math.max(1, results[at]?.partitions ?? 1)]))
  if (!validateOnly) await awaitTopicPropagation(cluster, counts, scope)
  return results.filter((result) => result !== null)
}

/**
 * Returns the error message for a topic. A retry may find its change already made, by our earlier attempt or by another
 * client. We can't tell which, so the call still fails, and the message mentions the earlier attempt.
 */
function explainTopicError(
  { name, errorCode, errorMessage }: TopicResult,
  earlierInDoubt: ReadonlySet<string>,
  { errorCode: alreadyAppliedCode, found, earlierTry }: AlreadyAppliedError,
): string | null | undefined {
  if (errorCode !== alreadyAppliedCode || !earlierInDoubt.has(name ?? '')) return errorMessage
  return `topic '${name}' ${found}. An earlier try of this call, which got no response, may have ${earlierTry}`
}

function toCreatableTopic({ name, partitions, replicationFactor, assignments = [], configs = {} }: NewTopic) {
  return {
    name,
    numPartitions: partitions ?? CHOSEN_BY_CLUSTER,
    replicationFactor: replicationFactor ?? CHOSEN_BY_CLUSTER,
    assignments: assignments.map((brokers, partitionIndex) => ({
      partitionIndex,
      brokerIds: brokers.map(nodeId),
    })),
    configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
  }
}

export async function deleteTopics(
  cluster: Cluster,
  names: readonly string[],
  scope: CallScope,
): Promise<void> {
  requireList('deleteTopics', names, 'orders')
  const inDoubt = new InDoubtTopics()
  await runBatchOperation(cluster, { what: 'delete topics', keys: names }, scope, async (pending, signal) => {
    const earlierInDoubt = inDoubt.beginAttempt(pending)
    const timeoutMs = brokerTimeoutMs(cluster.options.requestTimeoutMs)
    const sendRequest = (
      topics: Omit<RequestInputOf<'DeleteTopics'>, 'timeoutMs'>,
    ): Promise<ResponseOf<'DeleteTopics'>> =>
      cluster.requestController('DeleteTopics', { ...topics, timeoutMs }, signal)
    const asked = withVersionFallback(
      () => sendRequest({ topics: pending.map((name) => ({ name })) }),
      () => sendRequest({ topicNames: [...pending] }),
    )
    const { responses } = await inDoubt.trackRequest(earlierInDoubt, asked)
    inDoubt.onResults(responses)
    return new Map(
      responses.map((topicResult) => {
        const { name, errorCode } = topicResult
        const message = explainTopicError(topicResult, earlierInDoubt, ALREADY_DELETED)
        return [
          name ?? '',
          resultOrError(
            errorCode,
            `delete topic ${name}`,
            message,
            () => true,
            cluster.needs('delete', { topic: name ?? undefined }),
          ),
        ]
      }),
    )
  })
}

export async function requestPartitions(
  cluster: Cluster,
  topics: readonly NewPartitions[],
  validateOnly: boolean,
  scope: CallScope,
): Promise<void> {
  const byName = new Map(topics.map((topic) => [topic.name, topic]))
  const names = topics.map((topic) => topic.name)
  const inDoubt = new InDoubtTopics()
  await runBatchOperation(
    cluster,
    { what: 'create partitions', keys: names },
    scope,
    async (pending, signal) => {
      const earlierInDoubt = inDoubt.beginAttempt(validateOnly ? [] : pending)
      const request = {
        topics: pending.map((name) => toCreatePartitionsTopic(byName.get(name)!)),
        timeoutMs: brokerTimeoutMs(cluster.options.requestTimeoutMs),
        validateOnly,
      }
      const asked = cluster.requestController('CreatePartitions', request, signal)
      const { results } = await inDoubt.trackRequest(earlierInDoubt, asked)
      inDoubt.onResults(results)
      return new Map(
        results.map((topicResult) => {
          const { name, errorCode } = topicResult
          const message = explainTopicError(topicResult, earlierInDoubt, PARTITIONS_ALREADY_ADDED)
          return [
            name,
            resultOrError(
              errorCode,
              `create partitions of ${name}`,
              message,
              () => true,
              cluster.needs('alter', { topic: name }),
            ),
          ]
        }),
      )
    },
  )
  const counts = new Map(topics.map(({ name, totalPartitions }) => [name, totalPartitions]))
  if (!validateOnly) await awaitTopicPropagation(cluster, counts, scope)
}

function toCreatePartitionsTopic({ name, totalPartitions, assignments }: NewPartitions) {
  return {
    name,
    count: totalPartitions,
    assignments: assignments?.map((brokers) => ({ brokerIds: brokers.map(nodeId) })) ?? null,
  }
}

export async function listTopics(cluster: Cluster, scope: CallScope): Promise<TopicListing[]> {
  const response = await cluster.retrying('list topics', scope, (signal) =>
    cluster.requestAny('Metadata', { topics: null, allowAutoTopicCreation: false }, { signal }),
  )
  return response.topics
    .map(({ name, topicId, isInternal, partitions }) => ({
      name: name ?? '',
      topicId,
      isInternal,
      partitions: partitions.length,
    }))
    .toSorted((left, right) => (left.name < right.name ? -1 : 1))
}
