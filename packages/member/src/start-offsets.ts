/** Fetches the committed offsets of newly assigned partitions, and decides where each partition starts. */
import { partitionName } from '@millrace/base'
import type { Uuid } from '@millrace/base'
import { ErrorCode, isForOtherTopic, parseCommitMetadata } from '@millrace/protocol'
import type { ResponseOf } from '@millrace/protocol'
import { EarlierOffsets, offsetFetchOf } from './earlier-offsets.ts'
import type { MemberEffect, MemberFailure } from './effect.ts'
import { isRetriableCode, RetryBackoff } from './outbox.ts'
import type { Outbox } from './outbox.ts'
import type { OwnedPartition } from './owned-partition.ts'
import { toTopicPartition, toPartitionList } from './partitions-by-topic.ts'
import { responseTopicName } from './response-topic-name.ts'
import type { TopicWatch } from './topic-watch.ts'

type StartPosition = Extract<MemberEffect, { kind: 'start' }>['at']
type CommittedPartition = ResponseOf<'OffsetFetch'>['topics'][number]['partitions'][number] & {
  readonly isUncommitted?: boolean
}

const OPERATION = 'fetch the offsets'
/** Warn if an open transaction blocks OffsetFetch for this long. A crashed `consumer.transform`'s transaction ends sooner. */
const UNSTABLE_WARN_AFTER_MS = 30_000

export class StartOffsets {
  /** The time since which partitions have been waiting for an open transaction's offsets; null if none is. */
  unstableSinceMs: number | null = null
  readonly earlier: EarlierOffsets
  readonly #outbox: Outbox
  readonly #topics: TopicWatch
  readonly #onFatal: (problem: MemberFailure) => void
  readonly #retry: RetryBackoff
  #isFetching = false

  constructor(outbox: Outbox, topics: TopicWatch, onFatal: (problem: MemberFailure) => void) {
    this.#outbox = outbox
    this.#topics = topics
    this.earlier = new EarlierOffsets(outbox, topics, onFatal)
    this.#onFatal = onFatal
    this.#retry = new RetryBackoff(outbox, `${OPERATION} of group ${outbox.config.group}`)
  }

  /** Fetches the committed offsets of these newly assigned partitions, skipping any whose topic is still missing. */
  advance(assigned: readonly OwnedPartition[]): void {
    const watch = this.#topics
    const ready = assigned.filter((each) => each.refresh <= watch.completedRefresh && watch.exists(each))
    if (assigned.length === 0) this.#onOffsetsStable()
    if (this.#isFetching || this.earlier.isPending || ready.length === 0 || !this.#retry.isDue) return
    // Record the topic id before the request, so that the response is never applied to a later topic of the same name.
    for (const partition of ready) partition.topicId = watch.topicId(partition.topic)
    const topics = toPartitionList(ready).map(({ topic, partitions }) => ({
      name: topic,
      topicId: watch.topicId(topic),
      partitionIndexes: partitions,
    }))
    const { config } = this.#outbox
    // Require stable offsets, because an open transaction may be about to commit offsets of this group.
    const body = { ...offsetFetchOf(config, topics), requireStable: true }
    this.#isFetching = true
    this.#outbox.send('OffsetFetch', body, {
      onResponse: (response) => {
        this.#isFetching = false
        this.#onResponse(ready, topics, response)
      },
      onFailure: (problem, isRetriable) => {
        this.#isFetching = false
        this.#onFailure(problem, isRetriable)
      },
    })
  }

  #onResponse(
    asked: readonly OwnedPartition[],
    topics: readonly { readonly name: string; readonly topicId: Uuid }[],
    response: ResponseOf<'OffsetFetch'>,
  ): void {
    // Versions from 8 on respond with a list of groups.
    const groupResponse = response.groups[0] ?? response
    const found = new Map<string, CommittedPartition>()
    for (const topicResponse of groupResponse.topics) {
      const topic = responseTopicName(topics, topicResponse)
      for (const committed of topicResponse.partitions)
        found.set(partitionName({ topic, partition: committed.partitionIndex }), committed)
    }
    let rejected: number = groupResponse.errorCode
    for (const partition of rejected === ErrorCode.NONE ? asked : []) {
      const committed = found.get(partitionName(partition))
      if (committed !== undefined && committed.errorCode !== ErrorCode.NONE) rejected = committed.errorCode
      else if (partition.state === 'assigned') this.#startPartition(partition, committed)
    }
    if (rejected === ErrorCode.UNSTABLE_OFFSET_COMMIT) this.#onOffsetsUnstable()
    else this.#onOffsetsStable()
    if (rejected === ErrorCode.NONE) this.#retry.reset()
    else this.#onFailure(this.#outbox.handleErrorCode(rejected, OPERATION), isRetriableCode(rejected))
  }

  #onOffsetsUnstable(): void {
    const { nowMs, config } = this.#outbox
    this.unstableSinceMs ??= nowMs
    if (nowMs - this.unstableSinceMs < UNSTABLE_WARN_AFTER_MS) return
    const message = `group ${config.group} has been waiting for 30 s for an open transaction that has some of its offsets. The transaction ends at its timeout; admin.listTransactions finds it, and admin.fenceProducers ends it now`
    this.#outbox.warn('unstable', message)
  }

  #onOffsetsStable(): void {
    if (this.unstableSinceMs !== null) this.#outbox.clearWarning('unstable')
    this.unstableSinceMs = null
  }

  #onFailure(problem: MemberFailure, isRetriable: boolean): void {
    this.#retry.onFailure(problem)
    if (!isRetriable) this.#onFatal(problem)
  }

  #startPartition(partition: OwnedPartition, committed: CommittedPartition | undefined): void {
    const { topic, topicId } = partition
    const { group, commit } = this.#outbox.config
    const stored = parseCommitMetadata(committed?.metadata)
    let at: StartPosition
    let storedOffset = -1
    if (committed === undefined || committed.committedOffset < 0) {
      at = this.#topics.isNew(partition) ? 'earliest' : this.earlier.chooseStart(partition)
      partition.mustCommitStart = commit === 'processed'
    } else if (committed.isUncommitted === true && committed.committedOffset === 0 && !committed.metadata) {
      at = 'beginning'
      partition.mustCommitStart = commit === 'processed'
    } else if (isForOtherTopic(stored, this.#topics.clusterId, topicId)) {
      at = 'earliest'
      // The committed offset belongs to an earlier topic with the same name, so overwrite it. Other clients don't check the topic
      // id, and would resume at that offset.
      partition.mustCommitStart = true
      const message = `group ${group} has offsets of an earlier topic ${topic}, and reads the new one from its beginning`
      this.#outbox.warn(`replaced:${topicId}`, message)
    } else {
      storedOffset = committed.committedOffset
      at = { offset: storedOffset, leaderEpoch: committed.committedLeaderEpoch }
    }
    const metadata = storedOffset >= 0 ? stored : {}
    partition.onStarted(storedOffset, metadata)
    if (storedOffset >= 0 && committed?.isUncommitted === true && commit === 'processed')
      partition.onStartExpired()
    this.#outbox.emit({ kind: 'start', partition: toTopicPartition(partition), topicId, at, metadata })
  }
}
