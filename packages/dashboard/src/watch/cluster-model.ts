/**
 * Everything observed about the cluster so far, and the views derived from it. Each poll fills in its own part; a part
 * that was not seen yet is null.
 *
 * Must not know: how the cluster is queried, the viewers.
 */
import { getOrInsert } from '@millrace/base'
import {
  type ClusterDescription,
  formatEndpoint,
  type OpenTransaction,
  type QuorumDescription,
  type ScrubDescription,
  type TopicDescription,
} from '@millrace/client'
import { isInternalTopic, userTopics } from '@millrace/operations/applications'
import type { QueueReport } from '@millrace/operations/queues'
import {
  type BrokerView,
  type ClusterView,
  type DeadLettersView,
  type EventView,
  type NodeSecurityView,
  subscriptionKey,
  type SubscriptionView,
  type SecurityView,
  type TopicOwner,
  type TopicView,
} from '../shared/cluster-view.ts'
import { balanceProblems } from './balance-problems.ts'
import { type BackupsSnapshot, bucketProblems, toBucketView } from './bucket-state.ts'
import { brokerChanges, type ClusterChange, controllerChange, groupChanges, topicChanges } from './changes.ts'
import {
  commitKey,
  type GroupSnapshot,
  type Offsets,
  partitionKey,
  type SizesSnapshot,
  type SkippedByCommit,
} from './cluster-reader.ts'
import { topicOwners } from './group-topics.ts'
import { toNodeHealthView } from './node-health.ts'
import { toNodeSecurityView, type SecurityReports } from './node-security.ts'
import { ProblemStartTimes } from './problem-start-times.ts'
import {
  type ObservedCluster,
  type Problem,
  findProblems,
  needsMoreObservation,
  unresponsiveControllers,
} from './problems.ts'
import {
  NOTHING_SKIPPED,
  type GroupSubscription,
  subscriptionsOf,
  type SkippedOffsetsSnapshot,
} from './subscriptions.ts'
import { Permissions } from './permissions.ts'
import { NO_QUEUES, queueProblems, toQueuesView } from './queue-state.ts'
import { TimeSeries } from './time-series.ts'
import { StallTracker } from './stall-tracker.ts'
import { summarizeHealth } from './health-summary.ts'

const EVENTS_MAX = 500
/** If polling pauses for longer than this, the rate history is reset. */
const GAP_MS = 10_000
/**
 * Lag worth this many seconds of records is normal. Even a group that keeps up lags by the records written
 * since its last commit, usually up to five seconds' worth.
 */
const NORMAL_LAG_SECONDS = 10

export interface ModelOptions {
  readonly bootstrap: readonly string[]
  readonly clientAddresses?: (() => readonly string[]) | undefined
  readonly isReadOnly: boolean
  readonly security?: SecurityView | null
}

export class ClusterModel {
  readonly #options: ModelOptions
  readonly #permissions: Permissions
  #cluster: ClusterDescription | null = null
  #unreachableReason: string | null = null
  #quorum: QuorumDescription | null = null
  #isQuorumLost = false
  #topics: ReadonlyMap<string, TopicDescription> | null = null
  #minIsrByTopic: ReadonlyMap<string, number> = new Map()
  #starts: Offsets = new Map()
  #ends: Offsets | null = null
  /**
   * True if `#ends` was fetched before a pause in polling. If the next poll finds a higher end offset, the records may have been
   * written at any time during the pause.
   */
  #areEndsStale = false
  readonly #writeRates = new Map<string, TimeSeries>()
  /** By topic, the transaction markers and aborted records seen so far, which the write rates leave out. */
  readonly #skippedTotals = new Map<string, number>()
  readonly #lastRecordTimes = new Map<string, number>()
  #groups: readonly GroupSnapshot[] | null = null
  /** Groups that the last poll couldn't fetch. They stay listed, but without lag, because their commits are outdated. */
  #unresponsiveGroups: ReadonlySet<GroupSnapshot> = new Set()
  /** The end offsets at the last group poll. Newer ones would make a group that keeps up appear to lag. */
  #endsAtGroupPoll: Offsets = new Map()
  /**
   * For each partition of a retry topic, the offset up to which records were due to be retried when the groups
   * were last polled.
   */
  #dueEnds: Offsets = new Map()
  #highWatermarks: Offsets = new Map()
  #skipped = NOTHING_SKIPPED
  #owners: ReadonlyMap<string, TopicOwner> = new Map()
  #deadLetters: readonly DeadLettersView[] = []
  #queues = NO_QUEUES
  readonly #lags = new Map<string, TimeSeries>()
  readonly #stalls = new StallTracker()
  /** Consecutive failed polls of the groups. */
  #groupFailures: ObservedCluster['groupFailures'] = null
  #sizes: SizesSnapshot | null = null
  /** Cleared by each poll of the replica sizes, and recomputed for the next view. */
  #cachedBalanceProblems: readonly Problem[] | null = null
  #backups: BackupsSnapshot | null = null
  #health: ScrubDescription | null = null
  #nodeSecurity: NodeSecurityView | null = null
  #transactions: readonly OpenTransaction[] = []
  readonly #events: EventView[] = []
  #nextEventId = 1
  readonly #problemStartTimes = new ProblemStartTimes()
  #pollingSince = 0
  #lastPollAt = 0

  constructor(options: ModelOptions, permissions = new Permissions(null)) {
    this.#permissions = permissions
    this.#options = options
  }

  get topics(): ReadonlyMap<string, TopicDescription> | null {
    return this.#topics
  }

  get groups(): readonly GroupSnapshot[] | null {
    return this.#groups
  }

  /** The last stable offsets; null before the first poll. */
  get ends(): Offsets | null {
    return this.#ends
  }

  /** Called when the first viewer arrives. */
  resume(now: number): void {
    const isGap = now - this.#lastPollAt > GAP_MS
    if (!isGap) return
    for (const series of [...this.#writeRates.values(), ...this.#lags.values()]) series.clear()
    this.#stalls.onPause()
    this.#problemStartTimes.clear()
    this.#lastRecordTimes.clear()
    this.#areEndsStale = true
    this.#groupFailures = null
    this.#transactions = []
    this.#backups = null
    this.#queues = NO_QUEUES
    const text =
      this.#lastPollAt === 0
        ? 'The dashboard started watching'
        : 'The dashboard resumed watching after a time without viewers'
    this.#addEvents(now, [{ kind: 'watch', text }])
    this.#lastPollAt = this.#pollingSince = now
  }

  onCluster(now: number, cluster: ClusterDescription): void {
    this.#lastPollAt = now
    this.#unreachableReason = null
    if (this.#cluster !== null) this.#addEvents(now, brokerChanges(this.#cluster.brokers, cluster.brokers))
    this.#cluster = cluster
  }

  onUnreachable(now: number, reason: string): void {
    this.#lastPollAt = now
    if (this.#unreachableReason === null)
      this.#addEvents(now, [{ kind: 'broker', text: 'No broker responds' }])
    this.#unreachableReason = reason
  }

  /** @param quorum null if the quorum has no leader */
  onQuorum(now: number, quorum: QuorumDescription | null): void {
    this.#isQuorumLost = quorum === null
    if (quorum === null) return
    if (this.#quorum !== null) this.#addEvents(now, controllerChange(this.#quorum.leaderId, quorum.leaderId))
    this.#quorum = quorum
  }

  forgetQuorum(): void {
    this.#quorum = null
    this.#isQuorumLost = false
  }

  onTopics(
    now: number,
    topics: ReadonlyMap<string, TopicDescription>,
    minimums: ReadonlyMap<string, number>,
  ): void {
    if (this.#topics !== null) this.#addEvents(now, topicChanges(this.#topics, topics))
    for (const name of this.#writeRates.keys()) if (!topics.has(name)) this.#forgetTopic(name)
    this.#topics = topics
    this.#minIsrByTopic = minimums
    this.#owners = topicOwners(topics.keys(), this.#groups ?? [])
  }

  /** Partitions missing from `starts` keep their previous start offset. */
  onStartOffsets(starts: Offsets): void {
    const keys = [...(this.#topics?.values() ?? [])].flatMap(({ name, partitions }) =>
      partitions.map(({ partition }) => partitionKey(name, partition)),
    )
    const existing = new Set(keys)
    this.#starts = new Map([...[...this.#starts].filter(([key]) => existing.has(key)), ...starts])
  }

  /**
   * Partitions missing from `ends` keep their previous end offset.
   * @param skipped the transaction markers and aborted records after the previous end offsets
   */
  onEndOffsets(now: number, ends: Offsets, skipped: SkippedByCommit = new Map()): void {
    const before = this.#ends
    this.#ends = before === null ? ends : new Map([...before, ...ends])
    for (const { name, partitions } of this.#topics?.values() ?? []) {
      const sum = partitions.reduce(
        (total, { partition }) => total + (this.#endOffsetOf(name, partition) ?? 0),
        0,
      )
      const series = getOrCreateSeries(this.#writeRates, name)
      // When a partition reports its end offset for the first time, its existing records would look like a
      // burst of writes. Restart the series instead.
      const keys = partitions.map(({ partition }) => partitionKey(name, partition))
      if (keys.some((key) => (ends.get(key) ?? 0) > 0 && before?.has(key) !== true)) series.clear()
      const skippedTotal = partitions.reduce(
        (total, { partition }) => {
          const from = before?.get(partitionKey(name, partition)) ?? 0
          return total + (skipped.get(commitKey(name, partition, from))?.count ?? 0)
        },
        this.#skippedTotals.get(name) ?? 0,
      )
      this.#skippedTotals.set(name, skippedTotal)
      series.add(now, sum - skippedTotal)
      const hasGrown = partitions.some(
        ({ partition }) =>
          (ends.get(partitionKey(name, partition)) ?? 0) >
          (before?.get(partitionKey(name, partition)) ?? Infinity),
      )
      if (hasGrown && !this.#areEndsStale) this.#lastRecordTimes.set(name, now)
    }
    this.#areEndsStale = false
  }

  /** Non-empty topics for which the time of the last record is unknown. */
  topicsMissingRecordTime(): TopicDescription[] {
    return [...(this.#topics?.values() ?? [])].filter(
      ({ name, partitions }) =>
        !this.#lastRecordTimes.has(name) &&
        partitions.some(({ partition }) => (this.#endOffsetOf(name, partition) ?? 0) > 0),
    )
  }

  onLastRecordTimes(asked: readonly TopicDescription[], times: ReadonlyMap<string, number>): void {
    // −1: all records are gone, or the time is unknown.
    for (const { name } of asked) this.#lastRecordTimes.set(name, times.get(name) ?? -1)
  }

  /** @param failure why some groups or offsets are missing; null if the poll was complete */
  onGroups(
    now: number,
    responded: readonly GroupSnapshot[],
    ends: Offsets,
    starts: Offsets = new Map(),
    failure: string | null = null,
    dueEnds: Offsets = new Map(),
    skipped: SkippedOffsetsSnapshot = NOTHING_SKIPPED,
  ): void {
    if (failure === null) this.#groupFailures = null
    else this.onGroupsFailure(failure)
    const names = new Set(responded.map(({ group }) => group))
    const silent = failure === null ? [] : (this.#groups ?? []).filter(({ group }) => !names.has(group))
    const groups = [...responded, ...silent]
    this.#unresponsiveGroups = new Set(silent)
    this.#starts = new Map([...this.#starts, ...starts])
    if (this.#groups !== null) this.#addEvents(now, groupChanges(this.#groups, groups))
    this.#groups = groups
    this.#owners = topicOwners(this.#topics?.keys() ?? [], groups)
    this.#dueEnds = dueEnds
    this.#skipped = skipped
    this.#endsAtGroupPoll = new Map([...(this.#ends ?? []), ...ends])
    const readings = this.subscriptions()
    this.#stalls.onPoll(now, readings)
    const keys = new Set(readings.map(subscriptionKey))
    for (const key of this.#lags.keys()) if (!keys.has(key)) this.#lags.delete(key)
    for (const subscription of readings) {
      if (subscription.lag !== null)
        getOrCreateSeries(this.#lags, subscriptionKey(subscription)).add(now, subscription.lag)
    }
  }

  /** Must be called in the same tick as `onGroups`, so that commits are never compared with older high watermarks. */
  onHighWatermarks(highWatermarks: Offsets): void {
    this.#highWatermarks = highWatermarks
  }

  onGroupsFailure(reason: string): void {
    this.#groupFailures = { count: (this.#groupFailures?.count ?? 0) + 1, reason }
  }

  onDeadLetters(deadLetters: readonly DeadLettersView[]): void {
    this.#deadLetters = deadLetters
  }

  onQueues(report: QueueReport): void {
    this.#queues = report
  }

  onAction(now: number, text: string): void {
    this.#addEvents(now, [{ kind: 'action', text }])
  }

  onTransactions(transactions: readonly OpenTransaction[]): void {
    this.#transactions = transactions
  }

  onHealth(health: ScrubDescription | null): void {
    this.#health = health
  }

  onSecurity(reports: SecurityReports): void {
    this.#nodeSecurity = toNodeSecurityView(reports)
  }

  onBackups(backups: BackupsSnapshot | null): void {
    this.#backups = backups
  }

  onSizes(sizes: SizesSnapshot): void {
    this.#sizes = sizes
    this.#cachedBalanceProblems = null
  }

  /** @param after an event's id; 0 returns all remembered events */
  eventsAfter(after: number): EventView[] {
    return this.#events.filter(({ id }) => id > after)
  }

  clusterView(now: number): ClusterView {
    const brokers = this.#brokerViews()
    const addresses = brokers.filter(({ isAway }) => !isAway).map(({ address }) => address)
    const readings = this.subscriptions()
    const uploads = this.#sizes?.uploads ?? null
    const problems = findProblems({
      now,
      unreachable: this.#unreachableReason,
      addresses: addresses.length > 0 ? addresses : this.#options.bootstrap,
      brokers: this.#cluster?.brokers ?? [],
      quorum: this.#quorum,
      isQuorumLost: this.#isQuorumLost,
      topics: this.#topics ?? new Map(),
      minimums: this.#minIsrByTopic,
      readings,
      groupFailures: this.#groupFailures,
      faults: this.#sizes?.faults ?? new Map(),
      bucket: bucketProblems(this.#backups, uploads),
      queues: queueProblems(this.#queues),
      transactions: this.#transactions,
      nodeSecurity: this.#nodeSecurity,
      health: this.#health,
      balance: this.#balanceProblems(),
      isRestricted: !this.#permissions.isAllowedOnCluster('Alter'),
    })
    const isComplete =
      this.#cluster !== null && this.#topics !== null && this.#ends !== null && this.#groups !== null
    const topics = userTopics([...(this.#topics?.values() ?? [])], this.#groups ?? [])
    const rates = topics.map(({ name }) => this.#writeRates.get(name)?.ratePerSecond() ?? 0)
    const published = this.#options.clientAddresses?.() ?? []
    const numbers = {
      brokers: addresses.length,
      topics: topics.length,
      isRestricted: !this.#permissions.isAllowedOnCluster('Alter'),
      groups: new Set(readings.map(({ group }) => group)).size,
    }
    return {
      clusterId: this.#cluster?.clusterId ?? null,
      addresses: [published, addresses].find((list) => list.length > 0) ?? this.#options.bootstrap,
      isReadOnly: this.#options.isReadOnly,
      security: this.#options.security ?? null,
      leftOut: this.#describeHiddenData(),
      ...summarizeHealth(problems, isComplete ? numbers : null),
      recordsPerSecond: isComplete && topics.length > 0 ? rates.reduce((sum, rate) => sum + rate) : null,
      problems: this.#problemStartTimes.addStartTimes(problems, now, this.#pollingSince),
      brokers,
      controllers: this.#controllerViews(),
      nodeHealth: this.#health?.nodes.map(toNodeHealthView) ?? [],
      nodeSecurity: this.#nodeSecurity,
      bucket: this.#backups && toBucketView(this.#backups, uploads, this.#topics?.values() ?? []),
      deadLetters: [
        ...this.#deadLetters,
        ...this.#queues.queues.flatMap(({ group, otherDeadLetters }) =>
          otherDeadLetters ? { group, ...otherDeadLetters } : [],
        ),
      ],
      queues: toQueuesView(this.#queues),
      isComplete,
    }
  }

  topicViews(): TopicView[] {
    return [...(this.#topics?.values() ?? [])].map(({ name, isInternal, partitions }) => {
      const views = partitions.map(({ partition, leader, replicas, isr }) => ({
        leader,
        replicas,
        isr,
        startOffset: this.#starts.get(partitionKey(name, partition)) ?? null,
        endOffset: this.#endOffsetOf(name, partition),
      }))
      const kept = views.map(({ startOffset, endOffset }) =>
        startOffset === null || endOffset === null ? null : endOffset - startOffset,
      )
      const lastRecordAt = this.#lastRecordTimes.get(name) ?? -1
      const series = this.#writeRates.get(name)
      const remote = this.#sizes?.uploads?.ofTopics.get(name)
      const forbidden = this.#permissions.forbiddenOperations(name)
      return {
        name,
        isInternal: isInternalTopic({ name, isInternal }),
        owner: this.#owners.get(name) ?? null,
        ...(forbidden.length > 0 && { forbidden }),
        partitions: views,
        recordsPerSecond: series?.ratePerSecond() ?? null,
        rates: series?.rates() ?? [],
        records: kept.includes(null) ? null : kept.reduce<number>((total, records) => total + records!, 0),
        lastRecordAt: lastRecordAt < 0 ? null : lastRecordAt,
        sizeBytes: this.#sizes?.ofTopics.get(name) ?? null,
        ...(remote !== undefined && { remote }),
      }
    })
  }

  subscriptions(): SubscriptionView[] {
    const [topics, ends] = [this.#topics, this.#endsAtGroupPoll]
    if (topics === null) return []
    const retryTopics = Map.groupBy(this.#owners.keys(), (topic) => {
      const { role, group, reader = group } = this.#owners.get(topic)!
      return role === 'retry' ? reader : null
    })
    return (this.#groups ?? [])
      .flatMap((group) =>
        subscriptionsOf(group, topics, retryTopics.get(group.group) ?? [], {
          starts: this.#starts,
          ends: this.#unresponsiveGroups.has(group) ? new Map() : ends,
          dueEnds: this.#dueEnds,
          highWatermarks: this.#highWatermarks,
          skipped: this.#skipped,
        }),
      )
      .map((subscription) => ({
        ...subscription,
        lagPerSecond: this.#lagTrendOf(subscription),
        // One slow job holds a share group's start offset, but no other job.
        standstill:
          subscription.isShareGroup === true
            ? null
            : this.#stalls.findStall(subscription, this.#starts, this.#skipped.beforeEnd),
      }))
  }

  /** The groups that may be stalled or falling behind, but have not been watched long enough to tell. */
  undecidedGroups(): string[] {
    const undecided = this.subscriptions().filter((subscription) =>
      needsMoreObservation(subscription, this.#stalls.hasStoodSinceFirstPoll(subscription)),
    )
    return [...new Set(undecided.map(({ group }) => group))]
  }

  /** Why the last poll of the groups was incomplete; null if it was complete. */
  get groupsFailure(): string | null {
    return this.#groupFailures?.reason ?? null
  }

  #balanceProblems(): readonly Problem[] {
    if (this.#cluster === null || this.#topics === null || this.#sizes === null) return []
    const facts = {
      brokers: this.#cluster.brokers,
      topics: this.#topics,
      isRestricted: !this.#permissions.isAllowedOnCluster('Alter'),
    }
    return (this.#cachedBalanceProblems ??= balanceProblems(facts, this.#sizes.ofPartitions))
  }

  #describeHiddenData(): string[] {
    if (this.#permissions.isAllowedOnCluster('Alter')) return []
    const ofCluster = 'Controllers, sizes and certificates need the permission Describe on the cluster.'
    return [
      'You see only the topics and groups that you may describe.',
      ...(this.#permissions.isAllowedOnCluster('Describe') ? [] : [ofCluster]),
    ]
  }

  #lagTrendOf(subscription: GroupSubscription): number | null {
    const trend = this.#lags.get(subscriptionKey(subscription))?.trendPerSecond() ?? null
    const normalLag = (this.#writeRates.get(subscription.topic)?.ratePerSecond() ?? 0) * NORMAL_LAG_SECONDS
    return trend !== null && (subscription.lag ?? 0) < normalLag ? 0 : trend
  }

  #brokerViews(): BrokerView[] {
    const [leads, replicas] = [new Map<number, number>(), new Map<number, number>()]
    for (const { partitions } of this.#topics?.values() ?? []) {
      for (const partition of partitions) {
        leads.set(partition.leader, (leads.get(partition.leader) ?? 0) + 1)
        for (const id of partition.replicas) replicas.set(id, (replicas.get(id) ?? 0) + 1)
      }
    }
    return (this.#cluster?.brokers ?? []).map((broker) => ({
      id: broker.nodeId,
      address: formatEndpoint(broker),
      rack: broker.rack,
      isAway: broker.isFenced || this.#unreachableReason !== null,
      isDiskFull: broker.isDiskFull,
      demotion: this.#health?.demoted.find(({ nodeId }) => nodeId === broker.nodeId)?.reason ?? null,
      leads: leads.get(broker.nodeId) ?? 0,
      replicas: replicas.get(broker.nodeId) ?? 0,
      sizeBytes: this.#sizes?.ofBrokers.get(broker.nodeId) ?? null,
    }))
  }

  #controllerViews(): ClusterView['controllers'] {
    if (this.#quorum === null) return []
    const silent = new Set(unresponsiveControllers(this.#quorum, this.#cluster?.brokers ?? []))
    const { voters, leaderId } = this.#quorum
    return voters.map((voter) => ({
      id: voter.id,
      isLeader: voter.id === leaderId && !this.#isQuorumLost,
      isAway: silent.has(voter),
    }))
  }

  #endOffsetOf(topic: string, partition: number): number | null {
    return this.#ends?.get(partitionKey(topic, partition)) ?? null
  }

  #forgetTopic(name: string): void {
    this.#writeRates.delete(name)
    this.#skippedTotals.delete(name)
    this.#lastRecordTimes.delete(name)
  }

  #addEvents(now: number, changes: readonly ClusterChange[]): void {
    for (const change of changes) this.#events.push({ id: this.#nextEventId++, at: now, ...change })
    this.#events.splice(0, Math.max(0, this.#events.length - EVENTS_MAX))
  }
}

function getOrCreateSeries(all: Map<string, TimeSeries>, key: string): TimeSeries {
  return getOrInsert(all, key, () => new TimeSeries())
}
