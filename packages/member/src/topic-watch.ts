/**
 * A member's topic metadata: the subscribed topics, their ids and their partition counts. It is refreshed every few seconds, so
 * that new topics and partitions are soon assigned. Each refresh has a sequence number.
 */
import { getOrInsert, partitionName, ZERO_UUID } from '@millrace/base'
import type { TopicPartition, Uuid } from '@millrace/base'
import { type CommitMetadata, ErrorCode, topicTag } from '@millrace/protocol'
import type { MemberFailure } from './effect.ts'
import type { TopicState } from './event.ts'
import { OwnTopicSummary } from './known-topics.ts'
import { isRetriableCode, RetryBackoff } from './outbox.ts'
import type { MetadataEvent, Outbox } from './outbox.ts'

const REFRESH_MS = 5_000
const MISSING_TOPIC_REFRESH_MS = 1_000
/** How many former ids of recreated topics are remembered, so that they are ignored if a lagging broker reports them. */
const REPLACED_IDS_MAX = 1_000

export class TopicWatch {
  /** The topics of the subscription, in a stable order. The array is replaced only when they change. */
  subscribed: readonly string[]
  clusterId: string | null = null
  /** Sequence number of the last successful metadata refresh; 0 before the first. */
  completedRefresh = 0
  /** Increases when a refresh finds a different topic id or partition count. */
  version = 0
  /** Sequence number of the last metadata refresh that failed. */
  failedRefresh = 0
  /** The time since which each named topic has been missing. */
  readonly missingSinceMs = new Map<string, number>()
  /** What the first refresh found; null before it, and unless the member starts at the end. */
  summary: OwnTopicSummary | null = null
  readonly #outbox: Outbox
  readonly #onFatal: (problem: MemberFailure) => void
  readonly #retry: RetryBackoff
  /** The topics of other members, which the leader needs for the assignment. */
  #otherMembersTopics: readonly string[] = []
  #states = new Map<string, TopicState>()
  /** The topics as the first metadata refresh found them. */
  #initialStates: Map<string, TopicState> | null = null
  /** The partitions that the group's leader marked as new in the assignment. */
  #markedNew: ReadonlySet<string> = new Set()
  readonly #replacedIds = new Set<Uuid>()
  #sentRefreshes = 0
  #isRefreshing = false
  #isUrgent = true
  #refreshAtMs = -Infinity

  constructor(outbox: Outbox, onFatal: (problem: MemberFailure) => void) {
    this.#outbox = outbox
    this.#onFatal = onFatal
    this.#retry = new RetryBackoff(outbox, 'look up topics')
    this.subscribed = outbox.config.topics
  }

  partitionCount(topic: string): number {
    return this.#states.get(topic)?.partitionCount ?? 0
  }

  /** Zero if the topic is missing, or brokers report no topic ids. */
  topicId(topic: string): Uuid {
    return this.#states.get(topic)?.topicId ?? ZERO_UUID
  }

  exists({ topic, partition }: TopicPartition): boolean {
    return partition < this.partitionCount(topic)
  }

  isRecreated(topic: string, topicId: Uuid): boolean {
    const current = this.topicId(topic)
    return topicId !== ZERO_UUID && current !== ZERO_UUID && current !== topicId
  }

  /** Whether the partition was created after the subscription began, so that none of its records may be skipped. */
  isNew({ topic, partition }: TopicPartition): boolean {
    if (this.#markedNew.has(partitionName({ topic, partition }))) return true
    const first = this.#initialStates?.get(topic)
    return first === undefined || partition >= first.partitionCount || this.isRecreated(topic, first.topicId)
  }

  /** What the commit metadata of an owned partition says about the member's topics. */
  commitFieldsOf({ topic, topicId }: { topic: string; topicId: Uuid }): CommitMetadata {
    return { topic: topicTag(this.clusterId, topicId), known: this.summary?.forCommit(topic) }
  }

  /** Records which partitions the group leader saw being created, possibly before this member joined. */
  onMarkedNew(partitions: readonly TopicPartition[]): void {
    this.#markedNew = new Set(partitions.map(partitionName))
  }

  /** Requests a metadata refresh at once. @returns its sequence number, which `completedRefresh` reaches when it is done */
  refreshSoon(others: readonly string[] = this.#otherMembersTopics): number {
    this.#otherMembersTopics = others
    this.#isUrgent = true
    return this.#sentRefreshes + 1
  }

  /** Called when this member is no longer the group leader, so that it stops refreshing other members' topics. */
  clearOtherMembersTopics(): void {
    this.#otherMembersTopics = []
  }

  /** Called when the member closes. A member that starts later won't know which topics this one has waited for. */
  onClosing(): void {
    if (!this.#outbox.config.startsAtEnd) return
    for (const topic of this.missingSinceMs.keys()) this.#warnOfMissingTopic(topic)
  }

  advance(): void {
    const outbox = this.#outbox
    if (
      this.#isRefreshing ||
      !(this.#isUrgent || outbox.isDueOrSetTimer(this.#refreshAtMs)) ||
      !this.#retry.isDue
    )
      return
    const refresh = ++this.#sentRefreshes
    this.#isRefreshing = true
    this.#isUrgent = false
    const found = outbox.config.foundTopics?.() ?? []
    const topics = [...new Set([...this.subscribed, ...found, ...this.#otherMembersTopics])]
    outbox.requestMetadata(topics, outbox.config.pattern !== null, {
      onResponse: (metadata) => {
        this.#isRefreshing = false
        this.#retry.reset()
        this.#onMetadata(metadata, found)
        this.completedRefresh = refresh
      },
      onFailure: (problem, isRetriable) => {
        this.#isRefreshing = false
        this.#isUrgent = true
        this.failedRefresh = refresh
        this.#retry.onFailure(problem)
        if (!isRetriable) this.#onFatal(problem)
      },
    })
  }

  #onMetadata({ topics, clusterId }: MetadataEvent, found: readonly string[]): void {
    const { config, nowMs } = this.#outbox
    const states = new Map<string, TopicState>()
    for (const [topic, state] of topics)
      states.set(topic, this.#pickNewerState(this.#states.get(topic), state))
    const isUnchanged = ([topic, { topicId, partitionCount }]: [string, TopicState]): boolean =>
      topicId === this.topicId(topic) && partitionCount === this.partitionCount(topic)
    if (states.size !== this.#states.size || ![...states].every(isUnchanged)) this.version++
    this.#states = states
    if (config.startsAtEnd) this.summary ??= new OwnTopicSummary(config, states)
    this.#initialStates ??= new Map(states)
    // The first refresh did not request other members' topics. Add them to `#initialStates` now, so that their partitions don't
    // count as new.
    for (const [topic, state] of states)
      if (!this.#initialStates.has(topic) && config.pattern?.(topic) !== true)
        this.#initialStates.set(topic, state)
    this.clusterId = clusterId
    const [named, foundTopics] = [new Set(config.topics), new Set(found)]
    const isSelected = (topic: string): boolean => foundTopics.has(topic) || config.pattern?.(topic) === true
    const matching = [...states.keys()].filter(
      (topic) => !named.has(topic) && this.partitionCount(topic) > 0 && isSelected(topic),
    )
    const subscribed = [...named, ...matching.sort()]
    if (subscribed.join() !== this.subscribed.join()) this.subscribed = subscribed
    for (const topic of named) this.#checkNamedTopic(topic)
    if (this.subscribed.length === 0) this.#onTopicMissing('')
    else this.#onTopicPresent('')
    const lacksTopic = [...states.values()].some(({ partitionCount }) => partitionCount === 0)
    this.#refreshAtMs =
      nowMs + (lacksTopic && config.pattern === null ? MISSING_TOPIC_REFRESH_MS : REFRESH_MS)
  }

  #pickNewerState(known: TopicState | undefined, reported: TopicState): TopicState {
    if (known === undefined || known.topicId === ZERO_UUID || reported.topicId === ZERO_UUID) return reported
    if (known.topicId === reported.topicId) return reported
    if (this.#replacedIds.has(reported.topicId)) return known
    if (this.#replacedIds.size >= REPLACED_IDS_MAX) this.#replacedIds.clear()
    this.#replacedIds.add(known.topicId)
    return reported
  }

  #checkNamedTopic(topic: string): void {
    const errorCode = this.#states.get(topic)?.errorCode ?? ErrorCode.NONE
    if (errorCode !== ErrorCode.NONE && !isRetriableCode(errorCode))
      return this.#onFatal({ kind: 'refused', errorCode, what: `topic ${topic}`, reads: { topic } })
    if (this.partitionCount(topic) > 0) this.#onTopicPresent(topic)
    else this.#onTopicMissing(topic)
  }

  #onTopicPresent(topic: string): void {
    if (this.missingSinceMs.delete(topic)) this.#outbox.clearWarning(`topic:${topic}`)
  }

  /** @param topic empty for a pattern without a match */
  #onTopicMissing(topic: string): void {
    const { nowMs } = this.#outbox
    if (nowMs - getOrInsert(this.missingSinceMs, topic, () => nowMs) >= REFRESH_MS)
      this.#warnOfMissingTopic(topic)
  }

  #warnOfMissingTopic(topic: string): void {
    const { group, startsAtEnd } = this.#outbox.config
    const reason = topic === '' ? 'no topic matches its pattern' : `topic ${topic} does not exist`
    // A group without members and without offsets stores nothing, so it can't remember that it has waited.
    const risk = startsAtEnd
      ? '. The group starts at the end, so if no member is running when the topic appears, the next one may skip its first records: create the topic first, or start at the beginning'
      : ''
    this.#outbox.warn(`topic:${topic}`, `group ${group} is waiting: ${reason}${risk}`)
  }
}
