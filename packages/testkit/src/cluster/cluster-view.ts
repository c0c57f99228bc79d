/**
 * Lets tests inspect a cluster and wait for it, through ordinary clients.
 *
 * Owns: its clients. Must not know: whether the cluster runs in real or virtual time.
 * Invariant: every wait has a timeout, and its error describes what was found instead.
 */
import { inspect, types } from 'node:util'
import {
  anyObject,
  anything,
  int,
  INT_MAX,
  type OptionTable,
  scheduleTopicOf,
  targetOfScheduleTopic,
} from '@millrace/base'
import type { ClientEnv } from '@millrace/base'
import {
  Admin,
  BrokerError,
  type CallOptions,
  checkOptions,
  type ClientOptions,
  completeAcl,
  type GroupDescription,
  type GroupMemberDescription,
  MillraceError,
  type NewAcl,
  nullable,
  partitionName,
  requireBetween,
  resolveOptions,
  string,
  TimeoutError,
  type Topic,
  topic as declareTopic,
  type TopicDescription,
  topicNameOf,
  type TopicRef,
} from '@millrace/client'
import { aclPresets, Consumer } from '@millrace/consumer-client'
import { EventTimeAdvance } from './event-time-advance.ts'
import type { FetchTracker } from './fetch-tracker.ts'
import { duration } from './number-checks.ts'
import type { RunTracker } from './run-tracker.ts'
import { byPartitionAndOffset, type TestRecord, toTestRecord } from './test-record.ts'

/** A topic to read. The input types of its serdes do not matter here. */
export type ReadTopic<Key, Value> = Topic<Key, Value, never, never>

/** A topic for a test cluster to create. */
export interface NewTestTopic {
  /** Default 1. */
  readonly partitions?: number | undefined
  /** Default: the number of brokers, at most 3. */
  readonly replicationFactor?: number | undefined
  /** Topic settings by Kafka's names, such as `{ 'cleanup.policy': 'compact' }`. */
  readonly configs?: Readonly<Record<string, string>> | undefined
}

/** The time limit of a helper that waits. */
export interface WaitOptions {
  /** Default 4,000; in a simulation 120,000. */
  readonly timeoutMs?: number | undefined
}

/** Options for waiting until a group is ready. */
export interface ReadyOptions extends WaitOptions {
  /** The group must have at least this many members. Default 1. */
  readonly members?: number | undefined
}

/** How far to advance event time. */
export interface AdvanceOptions extends WaitOptions {
  /** Milliseconds since 1970, or a date. Default: the event time of the newest record. */
  readonly to?: number | Date | undefined
}

export interface WaitTiming {
  /** The default for `WaitOptions.timeoutMs`. */
  readonly timeoutMs: number
  /** The polling interval for conditions that have no event to wait for. */
  readonly lookMs: number
}

/** `Admin.createTopics` checks the counts. */
const TOPIC_OPTIONS = {
  partitions: anything(),
  replicationFactor: anything(),
  configs: anyObject(),
} satisfies OptionTable<NewTestTopic>
export const WAIT_OPTIONS = { timeoutMs: duration() } satisfies OptionTable<WaitOptions>
const READY_OPTIONS = { ...WAIT_OPTIONS, members: int(1, INT_MAX, 1) } satisfies OptionTable<ReadyOptions>
const ADVANCE_OPTIONS = { ...WAIT_OPTIONS, to: anything() } satisfies OptionTable<AdvanceOptions>

const VALUE_CHARACTERS_MAX = 200
/**
 * The timeout for the requests that poll a condition, or that collect the details for a `TimeoutError`. It is short, so that a
 * slow request can't make a waiting helper run much longer than its own timeout.
 */
const SHORT_TIMEOUT: CallOptions = { timeoutMs: 1000 }

export class ClusterView {
  readonly #env: ClientEnv
  readonly #admin: Admin
  readonly #consumer: Consumer
  readonly #fetchTracker: FetchTracker
  readonly #runTracker: RunTracker
  readonly #timing: WaitTiming
  /** The latest call of `createTopic` for each name. The next call for that name waits for it. */
  readonly #creating = new Map<string, Promise<void>>()

  constructor(
    options: ClientOptions & { readonly bootstrap: string; readonly env: ClientEnv },
    fetchTracker: FetchTracker,
    runTracker: RunTracker,
    timing: WaitTiming,
  ) {
    const clientOptions = {
      ...options,
      clientId: 'testkit',
      retryBackoffMs: timing.lookMs,
      retryBackoffMaxMs: 10 * timing.lookMs,
    }
    this.#env = options.env
    this.#fetchTracker = fetchTracker
    this.#runTracker = runTracker
    this.#timing = timing
    this.#admin = new Admin(clientOptions)
    this.#consumer = new Consumer({ ...clientOptions, offsetReset: 'earliest' })
  }

  async createTopic(topic: TopicRef, options: NewTestTopic = {}): Promise<void> {
    checkOptions('createTopic', TOPIC_OPTIONS, options)
    const name = topicNameOf(topic)
    const { partitions = 1, replicationFactor, configs } = options
    const topics = [{ name, partitions, replicationFactor, configs }]
    const create = async (): Promise<void> => {
      // A request that timed out may still have created the topic, so its retry would fail with "already exists". Ignore that
      // error unless the topic existed beforehand.
      const isNew = !(await this.#listTopicNames()).includes(name)
      await this.#admin.createTopics(topics, { ifNotExists: isNew })
    }
    const creating = (this.#creating.get(name) ?? Promise.resolve()).then(create, create)
    this.#creating.set(name, creating)
    await creating
  }

  /** Stores a user's password, and replaces the user's ACLs. @throws Error if the ACLs also cover another group's topics */
  async setUser(name: string, password: string, acls: readonly NewAcl[]): Promise<void> {
    const kept = (await this.#admin.describeAcls()).filter(({ principal }) => principal !== `User:${name}`)
    const overlaps = aclPresets.overlaps(acls.map(completeAcl), {
      acls: kept,
      topics: await this.#listTopicNames(),
    })
    const overlap = overlaps.find(({ separation }) => separation === null)
    if (overlap !== undefined) {
      const denial = overlap.deny && JSON.stringify({ permission: 'deny', operation: 'all', ...overlap.deny })
      const remedy = denial === null ? 'or rename a group' : `or give it acls: [${denial}]`
      throw new Error(`${overlap.text}: give that user its groups by name, with retryDelaysMs, ${remedy}`)
    }
    await this.#admin.setScramUsers([{ name, password }])
    await this.#admin.deleteAcls([{ principal: `User:${name}` }])
    if (acls.length > 0)
      await this.#admin.createAcls([...overlaps.flatMap(({ separation }) => separation ?? []), ...acls])
  }

  /** @throws Error when there is no such topic */
  async records<Key, Value>(named: string | ReadTopic<Key, Value>): Promise<TestRecord<Key, Value>[]> {
    const topic = toTypedTopic(named)
    const topics = await this.#listTopicNames()
    if (!topics.includes(topic.name))
      throw new Error(`there is no topic ${topic.name}${formatExistingNames(topics)}`)
    const found: TestRecord<Key, Value>[] = []
    for await (const message of this.#consumer.read(topic, { from: 'earliest', until: 'end' }))
      found.push(toTestRecord(message))
    return found.sort(byPartitionAndOffset)
  }

  /** @throws TimeoutError */
  async waitForRecords<Key, Value>(
    named: string | ReadTopic<Key, Value>,
    count: number,
    options: WaitOptions,
  ): Promise<TestRecord<Key, Value>[]> {
    checkOptions('waitForRecords', WAIT_OPTIONS, options)
    const { timeoutMs = this.#timing.timeoutMs } = options
    requireBetween('count', count, 0, INT_MAX)
    const topic = toTypedTopic(named)
    const found: TestRecord<Key, Value>[] = []
    const timeUp = new Error('time is up')
    const abort = new AbortController()
    const timer = this.#env.timers.after(timeoutMs, () => abort.abort(timeUp))
    try {
      const reader = this.#consumer.read(topic, { from: 'earliest', signal: abort.signal })
      if (count > 0) for await (const message of reader) if (found.push(toTestRecord(message)) >= count) break
      // Read the topic again, because it may have more than `count` records by now, and the test must see them all.
      return await this.records(topic)
    } catch (error) {
      if (error !== timeUp) throw error
      const there = await this.#catchRetriable(() => this.#describeFoundRecords(topic.name, found))
      throw new TimeoutError(
        `${found.length} of ${count} records after ${formatSeconds(timeoutMs)}: ${there}`,
      )
    } finally {
      this.#env.timers.cancel(timer)
    }
  }

  async consumerReady(group: string, options: ReadyOptions): Promise<void> {
    const { members } = resolveOptions('consumerReady', READY_OPTIONS, options)
    const { timeoutMs = this.#timing.timeoutMs } = options
    await this.#poll(`group ${group} is not ready`, timeoutMs, () => this.#findNotReadyReason(group, members))
  }

  async advanceEventTime(options: AdvanceOptions): Promise<void> {
    const isOptions = typeof options === 'object' && options !== null && !types.isDate(options)
    const { to, timeoutMs = this.#timing.timeoutMs } = isOptions ? options : { to: NaN }
    const toMs = types.isDate(to) ? to.getTime() : to
    if (toMs !== undefined && !Number.isFinite(toMs))
      throw new TypeError(
        `advanceEventTime takes a time as in { to: Date.now() + 60_000 }, not ${inspect(options)}`,
      )
    checkOptions('advanceEventTime', ADVANCE_OPTIONS, options)
    const advance = new EventTimeAdvance(this.#admin, SHORT_TIMEOUT, toMs)
    await this.#poll('event time has not advanced', timeoutMs, async () => {
      const { clusterId } = await this.#admin.describeCluster(SHORT_TIMEOUT)
      return await advance.step(this.#runTracker.runsOf(clusterId))
    })
  }

  /** Whether each schedule topic has a running scheduler that has read all calls. True if the brokers don't respond. */
  async areSchedulersReady(): Promise<boolean> {
    try {
      for (const target of (await this.#listTopicNames(SHORT_TIMEOUT)).map(targetOfScheduleTopic)) {
        if (target === null) continue
        const [group] = await this.#admin.describeGroups([scheduleTopicOf(target)], SHORT_TIMEOUT)
        if (group?.state !== 'Stable') return false
        if ((await this.#consumer.scheduled(target).status(SHORT_TIMEOUT)).unread > 0) return false
      }
      return true
    } catch (error) {
      // A test may have stopped the brokers on purpose.
      if (error instanceof MillraceError) return error.code !== 'GROUP_ID_NOT_FOUND'
      throw error
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#admin.close(), this.#consumer.close()])
  }

  /** Waits until `findReason` returns null. @throws TimeoutError with the last reason */
  async #poll(problem: string, timeoutMs: number, findReason: () => Promise<string | null>): Promise<void> {
    const endMs = this.#env.clock.monoMs() + timeoutMs
    for (;;) {
      const reason = await this.#catchRetriable(findReason)
      if (reason === null) return
      if (this.#env.clock.monoMs() >= endMs)
        throw new TimeoutError(`${problem} after ${formatSeconds(timeoutMs)}: ${reason}`)
      await new Promise<void>((resolve) => void this.#env.timers.after(this.#timing.lookMs, resolve))
    }
  }

  async #listTopicNames(options: CallOptions = {}): Promise<string[]> {
    const topics = await this.#admin.listTopics(options)
    return topics.filter(({ isInternal }) => !isInternal).map(({ name }) => name)
  }

  async #describeFoundRecords(
    topic: string,
    found: readonly TestRecord<unknown, unknown>[],
  ): Promise<string> {
    const topics = await this.#listTopicNames(SHORT_TIMEOUT)
    if (!topics.includes(topic)) return `there is no topic ${topic}${formatExistingNames(topics)}`
    const last = found.at(-1)
    if (last === undefined) return `topic ${topic} is empty`
    const counts = [...Map.groupBy(found.toSorted(byPartitionAndOffset), (record) => partitionName(record))]
    const countsText = counts.map(([name, records]) => `${records.length} in ${name}`).join(', ')
    return `${countsText}; the last is ${formatRecord(last)}`
  }

  async #findNotReadyReason(group: string, membersMin: number): Promise<string | null> {
    const description = await this.#describeGroup(group)
    if (description === null) {
      const groups = await this.#admin.listGroups(SHORT_TIMEOUT)
      return `it does not exist${formatExistingNames(groups.map((each) => each.group))}`
    }
    const { type, state, members, waitingFor } = description
    const inside =
      members.length === 0
        ? 'it has no members'
        : `its members are ${members.map(({ clientId }) => clientId).join(', ')}`
    if (state !== 'Stable' || members.length === 0)
      return `it is ${state}, ${inside}${waitingFor === null ? '' : `; ${waitingFor}`}`
    if (members.length < membersMin) return `${inside}: ${members.length} of ${membersMin}`
    const names = [...new Set(members.flatMap(({ partitions }) => partitions.map(({ topic }) => topic)))]
    if (names.length === 0) return `${inside}, and none has a partition: do the topics exist?`
    const topics = await this.#admin.describeTopics(names, SHORT_TIMEOUT)
    const unassigned = describeUnassigned(topics, members)
    if (unassigned !== null) return unassigned
    return type === 'share'
      ? await this.#describeUnstartedPartition(group, members)
      : this.#describeIdleMember(group, topics, members)
  }

  /** A share group that starts at the log end misses the records that are sent before it has a start offset. */
  async #describeUnstartedPartition(
    group: string,
    members: readonly GroupMemberDescription[],
  ): Promise<string | null> {
    const offsets = await this.#admin.listGroupOffsets(group, { ...SHORT_TIMEOUT, type: 'share' })
    const started = new Set(offsets.map((each) => partitionName(each)))
    const idle = members
      .flatMap(({ partitions }) => partitions)
      .find((each) => !started.has(partitionName(each)))
    return idle === undefined ? null : `no member has begun to read ${partitionName(idle)}`
  }

  async #describeGroup(group: string): Promise<GroupDescription | null> {
    try {
      const [found] = await this.#admin.describeGroups([group], SHORT_TIMEOUT)
      return found!
    } catch (error) {
      if (error instanceof BrokerError && error.code === 'GROUP_ID_NOT_FOUND') return null
      throw error
    }
  }

  #describeIdleMember(
    group: string,
    topics: readonly TopicDescription[],
    members: readonly GroupMemberDescription[],
  ): string | null {
    const topicIds = new Map(topics.map(({ name, topicId }) => [name, topicId]))
    for (const { clientId, partitions } of members) {
      const idle = partitions.find(
        (topicPartition) =>
          !this.#fetchTracker.hasFetched(group, clientId, {
            ...topicPartition,
            topicId: topicIds.get(topicPartition.topic)!,
          }),
      )
      if (idle !== undefined) return `${clientId} has ${partitionName(idle)}, and has not begun to read it`
    }
    return null
  }

  /** Returns a description instead of throwing if the cluster does not respond. */
  async #catchRetriable<T>(request: () => Promise<T>): Promise<T | string> {
    try {
      return await request()
    } catch (error) {
      if (error instanceof MillraceError && error.retriable)
        return `the cluster does not respond: ${error.message}`
      throw error
    }
  }
}

/** Finds partitions without an owner, which even a Stable group has between steps of an incremental rebalance. */
function describeUnassigned(
  topics: readonly TopicDescription[],
  members: readonly GroupMemberDescription[],
): string | null {
  const owned = new Set(
    members.flatMap(({ partitions }) => partitions.map((topicPartition) => partitionName(topicPartition))),
  )
  const free = topics
    .flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partition }) => partitionName({ topic, partition })),
    )
    .filter((name) => !owned.has(name))
  return free.length === 0 ? null : `no member has ${free.join(', ')} yet`
}

/** A bare name stands for a topic with keys and values as text. */
function toTypedTopic<Key, Value>(topic: string | ReadTopic<Key, Value>): ReadTopic<Key, Value> {
  if (typeof topic !== 'string') return topic
  // Unlike `string()`, this also shows binary records, which a test may only want to count.
  const lenient = nullable({ ...string(), decode: (bytes) => String(bytes) })
  const text: ReadTopic<unknown, unknown> = declareTopic(topic, { key: lenient, value: lenient })
  return text as ReadTopic<Key, Value>
}

function formatExistingNames(names: readonly string[]): string {
  return names.length === 0 ? '; there is none' : `; there are: ${names.join(', ')}`
}

function formatSeconds(ms: number): string {
  return `${ms / 1000} s`
}

function formatRecord({ topic, partition, offset, key, value }: TestRecord<unknown, unknown>): string {
  const text = safeStringify({ key, value })
  const short = text.length > VALUE_CHARACTERS_MAX ? `${text.slice(0, VALUE_CHARACTERS_MAX)}…` : text
  return `${topic}-${partition}@${offset} ${short}`
}

function safeStringify(fields: object): string {
  try {
    return JSON.stringify(fields)
  } catch {
    // `JSON.stringify` throws if a serde has decoded to a bigint or a circular object.
    return inspect(fields, { breakLength: Infinity })
  }
}
