/**
 * Polls the cluster while the page has viewers, and sends each viewer what is new.
 *
 * Invariant: without viewers no request is sent and no timer runs.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { targetOfScheduleTopic } from '@millrace/base'
import type { MillraceErrorCode, TopicDescription } from '@millrace/client'
import { notDueTimestamp } from '@millrace/operations/lag'
import {
  type ClusterUpdate,
  type ClusterView,
  type DeadLettersView,
  subscriptionKey,
  type SubscriptionView,
  topicKey,
  type TopicOwner,
  type TopicView,
} from '../shared/cluster-view.ts'
import { ClusterModel, type ModelOptions } from './cluster-model.ts'
import { ClusterReader, commitsOf, type Offsets, partitionKey, type WatchClients } from './cluster-reader.ts'
import { topicOwners } from './group-topics.ts'
import { Poll } from './poll.ts'
import { isAuthorizationFailure, Permissions } from './permissions.ts'
import { NO_QUEUES } from './queue-state.ts'
import { SharedViews } from './shared-views.ts'

export type Viewer = (update: ClusterUpdate) => void

/** Responses that arrive within this time are sent as one update. */
const PUBLISH_DELAY_MS = 100
/** An update is sent at least this often, so that viewers know that the stream is alive. */
const KEEP_ALIVE_MS = 2500
/** For estimating a poll's cost: this many partitions in a response cost about as much as one request. */
const PARTITIONS_PER_REQUEST = 30
/** Counting a group's dead letters takes about this many requests. */
const DEAD_LETTER_COUNT_COST = 8
/** Counting the messages of a queue's topic, or a topic's scheduled messages, takes about this many requests. */
const QUEUE_COUNT_COST = 20

/** An action's response waits at most this long for the polls that show its effect. */
const SHOW_ACTION_MS = 1000

type PollDefinition = [
  /** What stays unchecked if the poll fails; null if the model reports the failure. */
  subject: string | null,
  everyMs: number,
  run: (signal: AbortSignal) => Promise<number>,
  onFailure?: (error: unknown) => void,
]

interface SentVersions {
  version: number
  event: number
}

export interface WatchOptions extends ModelOptions {
  readonly onFailure?: (error: unknown) => void
}

/** What the polls have found so far. */
export interface Observation {
  readonly cluster: ClusterView
  /** The groups that may be stalled or falling behind, but have not been watched long enough to tell. */
  readonly undecidedGroups: readonly string[]
  /** The errors of the polls whose latest round failed, by what they would have checked. */
  readonly failures: ReadonlyMap<string, unknown>
}

export class ClusterWatch {
  readonly #permissions: Permissions
  readonly #reader: ClusterReader
  readonly #model: ClusterModel
  readonly #views = new SharedViews<TopicView | SubscriptionView>()
  readonly #viewers = new Map<Viewer, SentVersions>()
  readonly #polls: readonly Poll[]
  /** The last stable offsets at the previous poll of transactions. */
  #previousEnds: Offsets | null = null
  /** Depends on the groups and topics, so the poll of the groups wakes it once it has found them. */
  readonly #queuePoll: Poll
  /** Depends on the topics and their end offsets. */
  readonly #transactionPoll: Poll
  readonly #failures = new Map<string, unknown>()
  /** False while the model's groups are missing, or date from before a time without viewers. */
  #hasPolledGroups = false
  #timer: NodeJS.Timeout | null = null
  #isPublishScheduled = false

  constructor(
    clients: WatchClients,
    options: WatchOptions,
    permissions = new Permissions(options.security ? () => clients.cluster : null),
  ) {
    this.#permissions = permissions
    this.#reader = new ClusterReader(clients, this.#permissions)
    this.#model = new ClusterModel(options, this.#permissions)
    const queues: PollDefinition = [
      'queues',
      4000,
      (signal) => this.#pollQueues(signal),
      (error) => this.#model.onQueues({ ...NO_QUEUES, problems: [(error as Error).message] }),
    ]
    const transactions: PollDefinition = [
      'transactions',
      4000,
      (signal) => this.#pollTransactions(signal),
      // A failed poll clears the old result, because its transactions may have ended.
      () => this.#model.onTransactions([]),
    ]
    this.#polls = [queues, transactions, ...this.#definePolls()].map(
      ([subject, everyMs, run, onFailure = () => undefined]) =>
        new Poll({
          everyMs,
          run: async (signal) => {
            const responses = await run(signal)
            if (subject !== null) this.#failures.delete(subject)
            this.#publishSoon()
            return responses
          },
          onFailure: (error) => {
            if (subject !== null) this.#failures.set(subject, error)
            onFailure(error)
            options.onFailure?.(error)
            this.#publishSoon()
          },
        }),
    )
    this.#queuePoll = this.#polls[0]!
    this.#transactionPoll = this.#polls[1]!
  }

  /** @returns a function that removes the viewer */
  addViewer(viewer: Viewer): () => void {
    if (this.#viewers.size === 0) {
      this.#model.resume(Date.now())
      this.#hasPolledGroups = false
      for (const poll of this.#polls) poll.start()
    }
    this.#viewers.set(viewer, { version: 0, event: 0 })
    this.#publishSoon()
    return () => {
      if (!this.#viewers.delete(viewer) || this.#viewers.size > 0) return
      void this.close()
      this.#views.forgetRemoved()
    }
  }

  /** Adds an action to the timeline, and shows its effect to the viewers without waiting for the next polls. */
  async showAction(text: string): Promise<void> {
    this.#model.onAction(Date.now(), text)
    const polled = Promise.all(this.#polls.map((poll) => poll.pollNow()))
    await Promise.race([polled, delay(SHOW_ACTION_MS, undefined, { ref: false })])
    if (this.#viewers.size > 0) this.#publish()
  }

  /** Resolves when every poll has run with the data that it depends on. There must be a viewer. */
  async pollEverything(): Promise<void> {
    await Promise.all(this.#polls.map((poll) => poll.pollNow()))
    await Promise.all([this.#queuePoll.pollNow(), this.#transactionPoll.pollNow()])
  }

  observation(): Observation {
    const model = this.#model
    const failures = new Map(this.#failures)
    if (model.groupsFailure !== null) failures.set('groups', model.groupsFailure)
    return { cluster: model.clusterView(Date.now()), undecidedGroups: model.undecidedGroups(), failures }
  }

  async close(): Promise<void> {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
    this.#isPublishScheduled = false
    await Promise.all(this.#polls.map((poll) => poll.stop()))
  }

  /** Polls run independently, so that a slow one, such as one that waits for an election, doesn't delay the others. */
  #definePolls(): PollDefinition[] {
    const [reader, model] = [this.#reader, this.#model]
    return [
      [
        null,
        2000,
        async (signal) => {
          model.onCluster(Date.now(), await reader.describeCluster(signal))
          return 1
        },
        (error) => model.onUnreachable(Date.now(), (error as Error).message),
      ],
      [
        null,
        4000,
        async (signal) => {
          await this.#permissions.refresh()
          if (!this.#permissions.isAllowedOnCluster('Describe')) model.forgetQuorum()
          else model.onQuorum(Date.now(), await reader.describeQuorum(signal))
          return 1
        },
        (error) => {
          // Kafka with ZooKeeper has no quorum.
          if (
            isAuthorizationFailure(error) ||
            (error as { readonly code?: MillraceErrorCode }).code === 'UNSUPPORTED_VERSION'
          )
            model.forgetQuorum()
          else if (this.#permissions.isAllowedOnCluster('Describe')) model.onQuorum(Date.now(), null)
        },
      ],
      ['topics', 2000, (signal) => this.#pollTopics(signal)],
      [
        null,
        4000,
        (signal) => this.#pollGroups(signal),
        (error) => model.onGroupsFailure((error as Error).message),
      ],
      ['sizes and compaction', 10_000, (signal) => this.#pollSizes(signal)],
      [
        'node health',
        10_000,
        async (signal) => {
          const health = await reader.fetchHealth(signal)
          model.onHealth(health)
          return health?.nodes.length ?? 1
        },
      ],
      [
        'backups',
        10_000,
        async (signal) => {
          model.onBackups(await reader.fetchBackups(signal))
          return 1
        },
      ],
      [
        'certificates',
        10_000,
        async (signal) => {
          const reports = await reader.fetchSecurityReports(signal)
          model.onSecurity(reports)
          return reports.size
        },
      ],
    ]
  }

  async #pollTopics(signal: AbortSignal): Promise<number> {
    const [reader, model] = [this.#reader, this.#model]
    const topics = await reader.describeTopics(signal)
    const underReplicated = [...topics.values()].filter(({ partitions }) =>
      partitions.some(({ isr, replicas }) => isr.length < replicas.length),
    )
    const names = underReplicated.map(({ name }) => name)
    const minimums = names.length === 0 ? new Map<string, number>() : await reader.fetchMinIsr(names, signal)
    model.onTopics(Date.now(), topics, minimums)
    const previousEnds = new Map([...(model.ends ?? [])].map(([key, offset]) => [key, [offset]]))
    // A leader that does not respond is reported as a problem of its broker.
    const { ends, skipped } = await reader.fetchEndOffsets(topics.values(), previousEnds, signal, () => {})
    model.onEndOffsets(Date.now(), ends, skipped)
    const untimed = model.topicsMissingRecordTime()
    if (untimed.length > 0) {
      // Kafka before 3.0 doesn't support this query.
      const times = await reader.fetchLastRecordTimes(untimed, signal).catch(() => new Map<string, number>())
      model.onLastRecordTimes(untimed, times)
    }
    const partitions = [...topics.values()].reduce((total, topic) => total + topic.partitions.length, 0)
    return partitions / PARTITIONS_PER_REQUEST
  }

  async #pollGroups(signal: AbortSignal): Promise<number> {
    let failure: string | null = null
    const onFailure = (error: unknown): void => void (failure ??= (error as Error).message)
    const groups = await this.#reader.fetchGroups(signal, onFailure)
    const known = this.#model.topics ?? (await this.#reader.describeTopics(signal))
    const owners = topicOwners(known.keys(), groups)
    const read = new Set(groups.flatMap(({ offsets }) => offsets.map(({ topic }) => topic)))
    const topics = [...known.values()].filter(({ name }) => read.has(name) || owners.has(name))
    const retryTopics = topics.filter(({ name }) => owners.get(name)?.role === 'retry')
    const commits = commitsOf(groups, retryTopics)
    const [starts, { ends, skipped }] = await Promise.all([
      this.#reader.fetchOffsets(topics, 'earliest', signal, onFailure),
      this.#reader.fetchEndOffsets(topics, commits, signal, onFailure),
    ])
    const dueEnds = await Promise.all(
      topics.flatMap((topic) => {
        const delayMs = owners.get(topic.name)?.delayMs ?? 0
        return delayMs === 0
          ? []
          : [
              this.#reader.fetchRetryDueOffsets(
                topic,
                notDueTimestamp(Date.now(), delayMs),
                commits,
                signal,
                onFailure,
              ),
            ]
      }),
    )
    const due = new Map(dueEnds.flatMap((each) => [...each.ends]))
    const beforeDueEnd = new Map(dueEnds.flatMap((each) => [...each.skipped]))
    this.#model.onHighWatermarks(
      await this.#reader.fetchHighWatermarks(topics, commits, ends, signal, onFailure),
    )
    this.#model.onGroups(Date.now(), groups, ends, starts, failure, due, {
      beforeEnd: skipped,
      beforeDueEnd,
    })
    if (!this.#hasPolledGroups) {
      this.#hasPolledGroups = true
      void this.#queuePoll.pollNow()
    }
    const deadLetterResponses = await this.#pollDeadLetters(topics, owners, ends, signal)
    return (
      groups.length * 4 +
      dueEnds.length +
      deadLetterResponses +
      (starts.size + ends.size) / PARTITIONS_PER_REQUEST
    )
  }

  async #pollQueues(signal: AbortSignal): Promise<number> {
    const { groups, topics } = this.#model
    if (groups === null || !this.#hasPolledGroups) return 0
    const hasQueues =
      groups.some(({ type }) => type === 'share') ||
      topics === null ||
      [...topics.keys()].some((name) => targetOfScheduleTopic(name) !== null)
    const report = hasQueues ? await this.#reader.fetchQueues(groups, signal) : NO_QUEUES
    this.#model.onQueues(report)
    return (
      (report.queues.flatMap((queue) => queue.topics).length + report.schedules.length) * QUEUE_COUNT_COST
    )
  }

  async #pollDeadLetters(
    topics: readonly TopicDescription[],
    owners: ReadonlyMap<string, TopicOwner>,
    ends: Offsets,
    signal: AbortSignal,
  ): Promise<number> {
    let responses = 0
    const counts = topics.flatMap(({ name: topic, partitions }): Promise<DeadLettersView>[] => {
      const owner = owners.get(topic)
      if (owner?.role !== 'dead-letters') return []
      const { group } = owner
      if (partitions.every(({ partition }) => ends.get(partitionKey(topic, partition)) === 0))
        return [Promise.resolve({ group, topic, waiting: 0 })]
      if (!this.#permissions.isAllowedOnTopic('Read', topic))
        return [Promise.resolve({ group, topic, waiting: null })]
      responses += DEAD_LETTER_COUNT_COST
      return [
        this.#reader.countDeadLetters(group, topic, signal).then((waiting) => ({ group, topic, waiting })),
      ]
    })
    this.#model.onDeadLetters(await Promise.all(counts))
    return responses
  }

  /**
   * Polls for long-running open transactions. It checks only the partitions whose last stable offset has not moved since the
   * previous poll, so short transactions cause no requests.
   */
  async #pollTransactions(signal: AbortSignal): Promise<number> {
    const { topics, ends } = this.#model
    const before = this.#previousEnds ?? ends
    this.#previousEnds = ends
    if (topics === null || ends === null) return 0
    const unmoved = new Map([...ends].filter(([key, offset]) => before!.get(key) === offset))
    const open = await this.#reader.fetchOpenTransactions(topics.values(), unmoved, signal)
    this.#model.onTransactions(open)
    return open.length + unmoved.size / PARTITIONS_PER_REQUEST
  }

  async #pollSizes(signal: AbortSignal): Promise<number> {
    const topics = this.#model.topics ?? (await this.#reader.describeTopics(signal))
    const [sizes, starts] = await Promise.all([
      this.#reader.fetchSizes(signal),
      this.#reader.fetchOffsets(topics.values(), 'earliest', signal),
    ])
    this.#model.onSizes(sizes)
    this.#model.onStartOffsets(starts)
    return sizes.ofTopics.size
  }

  #publishSoon(): void {
    if (this.#isPublishScheduled || this.#viewers.size === 0) return
    this.#isPublishScheduled = true
    this.#publishAfter(PUBLISH_DELAY_MS)
  }

  #publishAfter(delayMs: number): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.#publish(), delayMs).unref()
  }

  #publish(): void {
    const [model, views] = [this.#model, this.#views]
    this.#isPublishScheduled = false
    const now = Date.now()
    const topics = model.topicViews()
    views.replaceAll(
      new Map<string, TopicView | SubscriptionView>([
        ...topics.map((topic) => [topicKey(topic.name), topic] as const),
        ...model
          .subscriptions()
          .map((subscription) => [subscriptionKey(subscription), subscription] as const),
      ]),
    )
    const cluster = model.clusterView(now)
    for (const [viewer, sent] of this.#viewers) {
      const changed = views.changedSince(sent.version)
      const events = model.eventsAfter(sent.event)
      viewer({
        now,
        cluster,
        topics: changed.filter((view) => 'name' in view),
        readings: changed.filter((view) => 'group' in view),
        gone: views.removedSince(sent.version),
        events,
      })
      sent.version = views.version
      sent.event = events.at(-1)?.id ?? sent.event
    }
    this.#publishAfter(KEEP_ALIVE_MS)
  }
}
