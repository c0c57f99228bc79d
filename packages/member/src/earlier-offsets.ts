/**
 * Finds out what the group knew before this member started: the topics for which it has offsets, and the summaries that other
 * members have left (`known-topics.ts`). A member with `from: 'latest'` uses them to tell which partitions are newly created.
 *
 * Other clients leave no summaries. If the coordinator assigns the partitions, there is also no group leader
 * to mark the new ones, so the member guesses from the offsets. For that, it fetches them before joining if possible. Later, they
 * would include the first commits of members that started at the same time.
 */
import { ErrorCode, parseCommitMetadata } from '@millrace/protocol'
import type { ResponseOf } from '@millrace/protocol'
import type { MemberConfig } from './config.ts'
import type { MemberFailure } from './effect.ts'
import { GroupTopicSummaries } from './known-topics.ts'
import { isRetriableCode, RetryBackoff } from './outbox.ts'
import type { Outbox } from './outbox.ts'
import type { OwnedPartition } from './owned-partition.ts'
import type { TopicWatch } from './topic-watch.ts'

const OPERATION = 'list the offsets'
/**
 * If a partition may be newly created, reading starts at a timestamp this far in the past. That is long enough for a running
 * member to get a new partition, even if it is first assigned to a dead member whose session (45 s by default) must expire.
 */
const LOOK_BACK_MS = 60_000

/** Every member continues at an expired offset. kafkajs has its own rules for an added partition and a recreated topic. */
export function offsetFetchOf<Topics>({ group: groupId, warnsOfSkipIn }: MemberConfig, topics: Topics) {
  const includeUncommitted = warnsOfSkipIn === undefined
  return { groupId, topics, groups: [{ groupId, topics }], includeExpired: true, includeUncommitted }
}

export class EarlierOffsets {
  /** Whether partitions must wait for the responses before they start. */
  isPending = false
  /** The time at which the application was told that the member is ready; −Infinity before that. */
  readyAtMs = -Infinity
  readonly #outbox: Outbox
  readonly #watch: TopicWatch
  readonly #summaries = new GroupTopicSummaries()
  readonly #onFatal: (problem: MemberFailure) => void
  readonly #retry: RetryBackoff
  /** The topics with committed offsets, by name or by id as the broker sent them; null before the response. */
  #topics: ReadonlySet<string> | null = null
  /** How many of `#topics` match the pattern; null until it is needed. */
  #matchCount: number | null = null
  #isAssignedByCoordinator = false
  #hasDescribedGroup = false
  #sinceMs = Infinity
  #isFetching = false

  constructor(outbox: Outbox, watch: TopicWatch, onFatal: (problem: MemberFailure) => void) {
    this.#outbox = outbox
    this.#watch = watch
    this.#onFatal = onFatal
    this.#retry = new RetryBackoff(outbox, `${OPERATION} of group ${outbox.config.group}`)
  }

  /**
   * Chooses where to start reading a partition that has no committed offset. Without a summary that shows it to be new, the
   * partition is probably new if the group has committed offsets for its topic, or for other topics of the same pattern.
   * That is only a guess, so reading then starts a short time in the past, rather than at the beginning of a possibly long log.
   */
  chooseStart(partition: OwnedPartition): 'earliest' | 'default' | { readonly agoMs: number } {
    const { topic, topicId } = partition
    const { config, nowMs } = this.#outbox
    const known = this.#topics
    if (known === null) return 'default'
    if (this.#summaries.isNewPartition(partition, topicId) || this.#isNewMatch(topic)) return 'earliest'
    // `from` places only a new group. A reset or another client leaves offsets without a summary. kafkajs has its own rules.
    if (this.#hasOffsets(topic) && !this.#summaries.hasTopic(topic) && config.warnsOfSkipIn === undefined)
      return 'earliest'
    if (known.size > 0 && !this.#hasOffsets(topic) && config.warnsOfSkipIn?.(topic))
      this.#outbox.warn(
        'unknown-topic',
        `group ${config.group} has offsets, but none for topic ${topic} and maybe others, so it starts at the topic's end. If the topic was created while the group was stopped, its first records are skipped: reset its offsets to the beginning`,
      )
    if (!this.#isAssignedByCoordinator) return 'default'
    const mayBeNew = this.#hasOffsets(topic) || (known.size > 0 && !config.topics.includes(topic))
    if (mayBeNew) return { agoMs: nowMs - this.#sinceMs + LOOK_BACK_MS }
    // Start at the time when the member became ready: a new topic may be assigned late, after the application has produced to it.
    // The extra millisecond covers the rounding of timestamps.
    const agoMs = nowMs - this.readyAtMs + 1
    return agoMs < LOOK_BACK_MS ? { agoMs } : 'default'
  }

  advance(isAssignedByCoordinator: boolean, hasAssignment: boolean): void {
    const { config, nowMs } = this.#outbox
    this.#sinceMs = Math.min(this.#sinceMs, nowMs)
    this.#isAssignedByCoordinator = isAssignedByCoordinator
    const needsOffsets = this.#topics === null && (isAssignedByCoordinator || hasAssignment)
    const needsMembers = !this.#hasDescribedGroup && isAssignedByCoordinator
    this.isPending = config.startsAtEnd && (needsOffsets || needsMembers)
    if (!this.isPending || this.#isFetching || !this.#retry.isDue) return
    this.#isFetching = true
    if (needsOffsets) this.#fetchOffsets()
    else this.#describeGroup()
  }

  #hasOffsets(topic: string): boolean {
    return this.#topics!.has(topic) || this.#topics!.has(this.#watch.topicId(topic))
  }

  #isNewMatch(topic: string): boolean {
    const { group, pattern, topics: named } = this.#outbox.config
    if (pattern?.source === undefined || named.includes(topic) || this.#hasOffsets(topic)) return false
    this.#matchCount ??= this.#watch.subscribed.filter(
      (each) => pattern(each) && !named.includes(each) && this.#hasOffsets(each),
    ).length
    if (this.#summaries.isNewMatch(pattern.source, topic, this.#matchCount)) return true
    // While no topic has offsets, the group is only starting, and all its topics are old.
    if (this.#matchCount > 0 && this.#summaries.hasFullFilter(pattern.source))
      this.#outbox.warn(
        'unknown-match',
        `group ${group} has no offsets for topic ${topic} and maybe others, and can't tell whether they are new, so it starts at their end. If they were created while the group was stopped, reset their offsets to the beginning`,
      )
    return false
  }

  #fetchOffsets(): void {
    this.#outbox.send('OffsetFetch', offsetFetchOf(this.#outbox.config, null), {
      onResponse: (response) => this.#onOffsets(response),
      onFailure: (problem, isRetriable) => this.#onFailure(problem, isRetriable),
    })
  }

  #onOffsets(response: ResponseOf<'OffsetFetch'>): void {
    const { errorCode, topics } = response.groups[0] ?? response
    if (errorCode !== ErrorCode.NONE)
      return this.#onFailure(this.#outbox.handleErrorCode(errorCode, OPERATION), isRetriableCode(errorCode))
    this.#isFetching = false
    this.#topics = new Set(topics.map((topic) => topic.name || ('topicId' in topic ? topic.topicId : '')))
    for (const { partitions } of topics)
      for (const { metadata } of partitions) this.#summaries.add(parseCommitMetadata(metadata).known ?? '')
  }

  /** A group that doesn't exist yet, or that this member may not describe, is no error: there are just no summaries. */
  #describeGroup(): void {
    const onDone = (): void => {
      this.#isFetching = false
      this.#hasDescribedGroup = true
    }
    const body = { groupIds: [this.#outbox.config.group] }
    this.#outbox.send('ConsumerGroupDescribe', body, {
      onResponse: ({ groups }) => {
        const { errorCode = ErrorCode.NONE, members = [] } = groups[0] ?? {}
        if (errorCode !== ErrorCode.NONE && isRetriableCode(errorCode))
          return this.#onFailure(this.#outbox.handleErrorCode(errorCode, 'list the members'), true)
        for (const { memberId } of members) this.#summaries.add(memberId)
        onDone()
      },
      onFailure: (problem, isRetriable) => (isRetriable ? this.#onFailure(problem, true) : onDone()),
    })
  }

  #onFailure(problem: MemberFailure, isRetriable: boolean): void {
    this.#isFetching = false
    this.#retry.onFailure(problem)
    if (!isRetriable) this.#onFatal(problem)
  }
}
