/**
 * Asks the group coordinators for the first unfinished job of the partitions that have records past the default retention. One per shard.
 *
 * A job is unfinished from its share group's start offset on. A queue's retry topics hold jobs too, so they belong to the group that
 * they are named after: a job retry topic until the group has a start offset there, and a delay topic from the offset of `GROUP.retry`.
 *
 * Owns: the waiting partitions, which share their requests. Must not know: what retention deletes.
 * Invariants: every result comes from requests that began after the call. A partition gets null unless every coordinator has responded.
 * Without calls, it sends nothing and sets no timer.
 */
import {
  hasRetryRetention,
  type Logger,
  mapConcurrent,
  NO_NODE,
  type NodeId,
  parseJobRetryTopic,
  parseRetryTopic,
  retryGroup,
  type Timers,
} from '@millrace/base'
import {
  type BrokerConfigSources,
  type ConfigEntries,
  GROUPS_TOPIC,
  isTopicDefault,
  type MetadataImage,
} from '@millrace/metadata'
import type { Deadlines, Partition, UnfinishedJob } from '@millrace/partition'
import { ErrorCode, type RequestOf, type ResponseInputOf, withDefaults } from '@millrace/protocol'
import type { BrokerRequests } from '../context/broker-requests.ts'
import { coordinatorOf } from './share-state-client.ts'

type AskedPartition = Pick<Partition, 'topic' | 'topicId' | 'index'>
type QueryApi = 'ListGroups' | 'DescribeShareGroupOffsets' | 'OffsetFetch'
type QueriedTopics = NonNullable<RequestOf<'ListGroups'>['shareQuery']>['topics']
type ShareStart = UnfinishedJob & { readonly topicId: string; readonly partition: number }

export interface UnfinishedJobsOptions {
  readonly timers: Pick<Timers, 'endOfTurn'>
  readonly deadlines: Deadlines
  readonly logger: Logger
  readonly brokers: Pick<BrokerRequests, 'send'>
  image(): MetadataImage
}

interface Call {
  readonly partition: AskedPartition
  readonly resolve: (job: UnfinishedJob | null) => void
}

interface ShareGroups {
  readonly groupIds: readonly string[]
  readonly starts: readonly ShareStart[]
}

const TIMEOUT_MS = 5000
/** These keep a request below its receiver's limit on list entries. */
const PARTITIONS_PER_REQUEST = 2000
const GROUPS_PER_REQUEST = 50
const OFFSET_FETCHES_AT_ONCE = 16
const NONE: UnfinishedJob = { groupId: '', offset: Infinity }

/** Whether nobody has chosen the topic's `retention.ms`. */
export function hasDefaultRetention(topic: string, own: ConfigEntries, broker: BrokerConfigSources): boolean {
  return isTopicDefault('retention.ms', own, broker) || hasRetryRetention(topic, own.get('retention.ms'))
}

export class UnfinishedJobs {
  readonly #options: UnfinishedJobsOptions
  readonly #calls: Call[] = []
  #isRunning = false

  constructor(options: UnfinishedJobsOptions) {
    this.#options = options
  }

  /** @returns a job at offset Infinity if all are finished; null if that is not known */
  findFirst(partition: AskedPartition): Promise<UnfinishedJob | null> {
    return new Promise((resolve) => {
      this.#calls.push({ partition, resolve })
      if (this.#isRunning) return
      this.#isRunning = true
      this.#options.timers.endOfTurn(() => void this.#run())
    })
  }

  async #run(): Promise<void> {
    while (this.#calls.length > 0) {
      const calls = this.#calls.splice(0, PARTITIONS_PER_REQUEST)
      const jobs = await this.#findAll(calls.map(({ partition }) => partition))
      for (const [at, { resolve }] of calls.entries()) resolve(jobs?.[at] ?? null)
    }
    this.#isRunning = false
  }

  async #findAll(partitions: readonly AskedPartition[]): Promise<(UnfinishedJob | null)[] | null> {
    const image = this.#options.image()
    const topics = [...Map.groupBy(partitions, ({ topicId }) => topicId)].map(([topicId, ofTopic]) => ({
      name: ofTopic[0]!.topic,
      topicId,
      partitions: ofTopic.map(({ index }) => index),
    }))
    const coordinators = image.topics.byName(GROUPS_TOPIC)?.partitions ?? []
    const byBroker = Map.groupBy(coordinators.keys(), (at) => coordinators[at]!.leader)
    const responses = await Promise.all([...byBroker].map((asked) => this.#listShareGroups(...asked, topics)))
    if (!responses.every((response) => response !== null)) return null
    const groupIds = new Set(responses.flatMap((response) => response.groupIds))
    const lowest = new Map<string, UnfinishedJob>()
    for (const { topicId, partition, groupId, offset } of responses.flatMap(({ starts }) => starts)) {
      const id = `${topicId}/${partition}`
      if (offset < (lowest.get(id) ?? NONE).offset) lowest.set(id, { groupId, offset })
    }
    // The coordinators may not have stored the start offsets of a restored topic yet.
    const restoring = new Set(image.remoteStore?.topicRestores.map(({ topicId }) => topicId))
    return mapConcurrent(partitions, OFFSET_FETCHES_AT_ONCE, async (partition) => {
      if (restoring.has(partition.topicId)) return null
      const first = lowest.get(`${partition.topicId}/${partition.index}`)
      const delayed = parseRetryTopic(partition.topic)
      if (delayed !== null && groupIds.has(delayed.group)) {
        const job = await this.#findDelayedJob(delayed.group, partition)
        return job !== null && first !== undefined && first.offset < job.offset ? first : job
      }
      const queue = parseJobRetryTopic(partition.topic, (groupId) => groupIds.has(groupId))
      return first ?? (queue === null ? NONE : { groupId: queue.group, offset: 0 })
    })
  }

  async #listShareGroups(
    broker: NodeId,
    coordinators: number[],
    topics: QueriedTopics,
  ): Promise<ShareGroups | null> {
    const request = {
      statesFilter: [],
      typesFilter: ['share'],
      includeExpired: false,
      shareQuery: { coordinators, topics },
    }
    const response = await this.#send(broker, 'ListGroups', request)
    if (response?.errorCode !== ErrorCode.NONE) return null
    const groupIds = response.groups.map(({ groupId }) => groupId)
    const starts = response.shareStarts ?? (await this.#describeStarts(broker, groupIds, topics))
    return starts && { groupIds, starts }
  }

  /** For a broker of the last release, which ignores `shareQuery`. */
  async #describeStarts(
    broker: NodeId,
    groupIds: readonly string[],
    topics: QueriedTopics,
  ): Promise<ShareStart[] | null> {
    const asked = new Map(topics.map(({ topicId, partitions }) => [topicId, partitions]))
    const starts: ShareStart[] = []
    for (let at = 0; at < groupIds.length; at += GROUPS_PER_REQUEST) {
      const groups = groupIds.slice(at, at + GROUPS_PER_REQUEST).map((groupId) => ({ groupId, topics: null }))
      const request = withDefaults('DescribeShareGroupOffsets', { groups })
      const response = await this.#send(broker, 'DescribeShareGroupOffsets', request)
      if (response === null || response.groups.some(({ errorCode }) => errorCode)) return null
      for (const { groupId, topics: described = [] } of response.groups) {
        for (const { topicId, partitions } of described) {
          const offsets = new Map(partitions.map((one) => [one.partitionIndex, one.startOffset]))
          for (const partition of asked.get(topicId) ?? [])
            starts.push({ topicId, partition, groupId, offset: Math.max(0, offsets.get(partition) ?? 0) })
        }
      }
    }
    return starts
  }

  async #findDelayedJob(
    groupId: string,
    { topic, topicId, index }: AskedPartition,
  ): Promise<UnfinishedJob | null> {
    const reader = retryGroup(groupId)
    const groups = [{ groupId: reader, topics: [{ name: topic, topicId, partitionIndexes: [index] }] }]
    const broker = coordinatorOf(this.#options.image(), reader)
    const response = await this.#send(
      broker,
      'OffsetFetch',
      withDefaults('OffsetFetch', { groups, includeExpired: true }),
    )
    const [group] = response?.groups ?? []
    const commit = group?.topics?.[0]?.partitions[0]
    if (group?.errorCode || commit?.errorCode !== ErrorCode.NONE) return null
    return { groupId, offset: Math.max(0, commit.committedOffset) }
  }

  /** @returns null if no response arrives in time */
  async #send<Api extends QueryApi>(
    broker: NodeId,
    api: Api,
    request: RequestOf<Api>,
  ): Promise<ResponseInputOf<Api> | null> {
    if (broker === NO_NODE) return null
    const { brokers, deadlines, logger } = this.#options
    // A request to this broker has no timeout of its own.
    const timeout = Promise.withResolvers<null>()
    const deadline = deadlines.after(TIMEOUT_MS, () => timeout.resolve(null))
    try {
      return await Promise.race([brokers.send(broker, api, request, TIMEOUT_MS), timeout.promise])
    } catch (error) {
      // The coordinator's broker may be down. Nothing is deleted, and the next retention check asks its successor.
      logger.debug({ broker, error }, 'the group coordinator did not respond')
      return null
    } finally {
      deadlines.cancel(deadline)
    }
  }
}
