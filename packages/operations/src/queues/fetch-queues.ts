/** Counts the messages of all queues, for the command line and the dashboard. A count that fails leaves the others intact. */
import {
  groupTopicName,
  jobRetryTopic,
  mapConcurrent,
  parseRetryTopic,
  queueControlTopic,
  retryGroup,
} from '@millrace/base'
import { scheduleTopicOf, targetOfScheduleTopic } from '@millrace/base'
import {
  type Admin,
  findConfiguredDeadLetterTopic,
  type GroupListing,
  MillraceError,
  partitionName,
} from '@millrace/client'
import type { Consumer } from '@millrace/consumer-client'
import { fetchSharePartitions, type SharePartition } from '../groups/share-partitions.ts'
import { partitionLag, retriedTopicOf } from '../lag.ts'
import { fetchOffsetRanges } from '../partition-ranges.ts'
import { overdueMsOf } from './queue-report.ts'
import type { Queue, QueueReport, QueueTopic, TopicSchedule } from './queue-report.ts'

interface QueueClients {
  readonly admin: Admin
  readonly consumer: Consumer
}

interface QueueQuery {
  /** For each call to the cluster. */
  readonly timeoutMs: number
  readonly signal?: AbortSignal | undefined
  /** The groups to report, of which only share groups count. By default, all are listed. */
  readonly groups?: readonly GroupListing[] | undefined
  /** Whether to leave out the schedules of topics that none of these groups reads. */
  readonly omitOtherSchedules?: boolean | undefined
  /** Wraps each count, so that a caller who polls can skip those that were denied, by resolving to null. */
  readonly guard?: (<Result>(key: string, count: () => Promise<Result>) => Promise<Result | null>) | undefined
}

const CONCURRENT_COUNTS_MAX = 4
const UNKNOWN_SCHEDULE = { scheduled: null, unread: null, nextDueAt: null, overdueMs: null }

/** @throws MillraceError if the topics or groups can't be listed */
export async function fetchQueues(clients: QueueClients, query: QueueQuery): Promise<QueueReport> {
  const options = { timeoutMs: query.timeoutMs, signal: query.signal }
  const [topics, groups] = await Promise.all([
    clients.admin.listTopics(options),
    query.groups ?? clients.admin.listGroups(options),
  ])
  const counter = new QueueCounter(clients, query, new Set(topics.map(({ name }) => name)))
  const shareGroups = groups.filter(({ type }) => type === 'share')
  const counted = await mapConcurrent(shareGroups, CONCURRENT_COUNTS_MAX, (each) => counter.countQueue(each))
  const queues = counted.filter((queue) => queue !== null)
  const read = new Set(queues.flatMap((queue) => queue.topics.map(({ topic }) => topic)))
  const targets = counter.scheduledTopics
    .filter((topic) => shareGroups.every(({ group }) => retriedTopicOf(group, topic) === null))
    .filter((topic) => query.omitOtherSchedules !== true || read.has(topic))
  const schedules = await mapConcurrent(targets, CONCURRENT_COUNTS_MAX, (each) => counter.countSchedule(each))
  return { queues, schedules, problems: counter.problems.toSorted() }
}

class QueueCounter {
  readonly problems: string[] = []
  readonly scheduledTopics: readonly string[]
  readonly #clients: QueueClients
  readonly #query: QueueQuery
  readonly #options: Pick<QueueQuery, 'timeoutMs' | 'signal'>
  readonly #topics: ReadonlySet<string>
  readonly #retryTopicsByGroup: ReadonlyMap<string | undefined, readonly string[]>

  constructor(clients: QueueClients, query: QueueQuery, topics: ReadonlySet<string>) {
    this.#clients = clients
    this.#query = query
    this.#options = { timeoutMs: query.timeoutMs, signal: query.signal }
    this.#topics = topics
    this.scheduledTopics = [...topics].flatMap((name) => targetOfScheduleTopic(name) ?? [])
    this.#retryTopicsByGroup = Map.groupBy(topics, (topic) => parseRetryTopic(topic)?.group)
  }

  /** @returns null if the group can't be described */
  countQueue({ group, state }: GroupListing): Promise<Queue | null> {
    const { admin } = this.#clients
    return this.#attempt(`share group ${group}`, async () => {
      const members =
        state === 'Empty' ? [] : (await admin.describeGroups([group], this.#options))[0]!.members
      const partitions = await fetchSharePartitions(
        admin,
        { group, members },
        this.#topics,
        this.#options.timeoutMs,
      )
      const topics: QueueTopic[] = []
      const isRetryTopic = (topic: string): boolean => retriedTopicOf(group, topic) !== null
      const byTopic = Map.groupBy(partitions, (each) => each.topic)
      for (const [topic, inTopic] of byTopic) {
        if (isRetryTopic(topic)) continue
        const oldestAt = await this.#attempt(`the oldest message of ${topic}`, () =>
          this.#findOldest(inTopic),
        )
        topics.push({
          topic,
          ...sumPartitions(inTopic, byTopic.get(jobRetryTopic(group, topic)) ?? []),
          oldestAt,
        })
      }
      const retrySchedules: TopicSchedule[] = []
      for (const topic of this.scheduledTopics.filter(isRetryTopic))
        retrySchedules.push(await this.countSchedule(topic))
      const retries = [
        await this.#attempt(`the retries of group ${group}`, () => this.#countRetries(group)),
        ...partitions.filter(({ topic }) => isRetryTopic(topic)).map(({ lag }) => lag),
        ...retrySchedules.map(({ scheduled }) => scheduled),
      ]
      return {
        group,
        members: members.map(({ memberId, groupInstanceId, clientId, host }) => ({
          memberId,
          groupInstanceId,
          clientId,
          host,
        })),
        topics,
        retrying: retries.reduce((sum, count) => (sum === null || count === null ? null : sum + count)),
        retrySchedules,
        pausedTopics: await this.#findPaused(group, topics),
        ...(await this.#countQueueDeadLetters(group)),
      }
    })
  }

  async countSchedule(topic: string): Promise<TopicSchedule> {
    const status = await this.#attempt(`the scheduled messages of ${topic}`, async () => {
      const { count, unread, nextDueAt, overdueMs } = await this.#clients.consumer
        .scheduled(topic)
        .status(this.#options)
      return { scheduled: count, unread, nextDueAt, overdueMs: overdueMsOf(overdueMs) }
    })
    const deadLetters = await this.#countDeadLetters(scheduleTopicOf(topic))
    return { topic, ...(status ?? UNKNOWN_SCHEDULE), deadLetters }
  }

  /** The record at a start offset is the partition's first unfinished one. */
  async #findOldest(partitions: readonly SharePartition[]): Promise<number | null> {
    const unfinished = partitions.filter(({ lag, endOffset }) => (lag ?? 0) > 0 && endOffset !== null)
    const times = await mapConcurrent(unfinished, CONCURRENT_COUNTS_MAX, (each) => this.#readTimestamp(each))
    const oldestAt = times.reduce((oldest, time) => (time < 0 ? oldest : Math.min(oldest, time)), Infinity)
    return oldestAt === Infinity ? null : oldestAt
  }

  /** @returns −1 if the partition has no unfinished record after all, or the record has no timestamp */
  async #readTimestamp({
    topic,
    partition,
    offset,
    logStartOffset,
    endOffset,
  }: SharePartition): Promise<number> {
    const { timeoutMs, signal } = this.#options
    const range = { from: { offset: Math.max(offset!, logStartOffset!) }, until: { offset: endOffset! } }
    const timeout = AbortSignal.timeout(timeoutMs)
    await using reader = this.#clients.consumer.assign([{ topic, partition, ...range }], {
      missingTopic: 'error',
      signal: signal === undefined ? timeout : AbortSignal.any([signal, timeout]),
    })
    try {
      for await (const { timestamp } of reader) return timestamp
    } catch (error) {
      // The timeout is reported below, as an error of the client.
      if (!timeout.aborted) throw error
    }
    if (!timeout.aborted) return -1
    throw new MillraceError(
      'TIMEOUT',
      `${partitionName({ topic, partition })} gave no record in ${timeoutMs} ms`,
    )
  }

  async #findPaused(group: string, topics: readonly QueueTopic[]): Promise<string[] | null> {
    if (!this.#topics.has(queueControlTopic(group))) return []
    return await this.#attempt(`the pauses of group ${group}`, async () => {
      const paused: string[] = []
      for (const { topic } of topics)
        if (await this.#clients.consumer.jobs(topic, { group }).isPaused(this.#options)) paused.push(topic)
      return paused
    })
  }

  /** Counts the records in the topics `retry.GROUP.DELAY`, where jobs wait for `delaysMs`. */
  async #countRetries(group: string): Promise<number | null> {
    const { admin } = this.#clients
    const names = this.#retryTopicsByGroup.get(group)
    if (names === undefined) return 0
    const commits = await admin.listGroupOffsets(retryGroup(group), {
      ...this.#options,
      type: 'consumer',
      includeExpired: true,
    })
    const offsets = new Map(commits.map((each) => [partitionName(each), each.offset]))
    const queries = (await admin.describeTopics(names, this.#options)).flatMap(
      ({ name: topic, partitions }) =>
        partitions.map((each) => ({
          ...each,
          topic,
          readOffset: offsets.get(partitionName({ ...each, topic })) ?? 0,
        })),
    )
    const ranges = await fetchOffsetRanges(admin, queries, this.#options.timeoutMs)
    if (ranges.size < queries.length) return null
    return queries.reduce((sum, query) => {
      const { startOffset, endOffset, skipped = 0 } = ranges.get(partitionName(query))!
      return sum + partitionLag(query.readOffset, startOffset, { offset: endOffset, skipped }).lag
    }, 0)
  }

  /** Workers write to `dlq.GROUP`, and brokers to the topic that the group's config names. */
  async #countQueueDeadLetters(group: string): Promise<Pick<Queue, 'deadLetters' | 'otherDeadLetters'>> {
    const own = await this.#countDeadLetters(group)
    const topic = await this.#attempt(`the dead-letter topic of group ${group}`, () =>
      findConfiguredDeadLetterTopic(this.#clients.admin, group, this.#options),
    )
    if (topic === null || topic === groupTopicName('dlq.', group)) return { deadLetters: own }
    const waiting = await this.#countDeadLetters(group, topic)
    return {
      deadLetters: own === null || waiting === null ? null : own + waiting,
      otherDeadLetters: { topic, waiting },
    }
  }

  async #countDeadLetters(group: string, topic = groupTopicName('dlq.', group)): Promise<number | null> {
    if (!this.#topics.has(topic)) return 0
    return await this.#attempt(`the dead letters of group ${group}`, async () => {
      const count = await this.#clients.consumer.deadLetters({ group, topic }).count(this.#options)
      return count?.waiting ?? 0
    })
  }

  async #attempt<Result>(what: string, count: () => Promise<Result>): Promise<Result | null> {
    const { guard, signal } = this.#query
    signal?.throwIfAborted()
    try {
      return await (guard === undefined ? count() : guard(what, count))
    } catch (error) {
      // An ACL or an outage may affect only this count.
      if (!(error instanceof MillraceError)) throw error
      this.problems.push(`can't read ${what}: ${error.message}`)
      return null
    }
  }
}

function sumPartitions(
  partitions: readonly SharePartition[],
  ofRetries: readonly SharePartition[],
): Omit<QueueTopic, 'topic' | 'oldestAt'> {
  const sumKnown = (field: 'lag' | 'active' | 'discarded', summed = partitions): number | null => {
    const known = summed.flatMap((each) => each[field] ?? [])
    return known.length === 0 ? null : known.reduce((sum, count) => sum + count, 0)
  }
  const [lag, active] = [sumKnown('lag'), sumKnown('active')]
  return {
    waiting: lag === null ? null : Math.max(0, lag - (active ?? 0)),
    active,
    discarded: sumKnown('discarded', [...partitions, ...ofRetries]),
    uncountedPartitions: partitions.filter((each) => each.lag === null).length,
  }
}
