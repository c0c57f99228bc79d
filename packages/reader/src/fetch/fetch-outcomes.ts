/**
 * Decides what a response or a failure means for a partition: records for the queue, another replica, a reset, a retry,
 * or an error for the application.
 *
 * Must not know: when requests are sent, and how much memory they reserve.
 */
import type { ClientEnv, Uuid } from '@millrace/base'
import { backoffMs, NO_NODE, ZERO_UUID } from '@millrace/base'
import { BrokerError, isRetriable, MillraceError, needsRefresh, partitionName } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import type { ResponseOf } from '@millrace/protocol'
import { type OffsetReset, type ResolvedConsumerOptions, skipsGaps } from '../consumer-options.ts'
import { CorruptBatchError, OffsetOutOfRangeError } from '../errors.ts'
import { AbortedTransactions } from '@millrace/record'
import type { ResponseMemory } from './response-memory.ts'
import type { FetchStatus } from './fetch-status.ts'
import { firstWithRecords, readableEnd, scanWholeBatches } from './fetch-request.ts'
import type { FetchedPartition, FetchResult, FetchTarget } from './fetch-request.ts'
import type { PartitionCursor } from './partition-cursor.ts'
import type { PrefetchQueue } from './prefetch-queue.ts'
import { RepairWait } from './repair-wait.ts'
import { positionAfterReset } from './reset-position.ts'
import type { FetcherOptions } from './fetcher-options.ts'

/** Interval between checks whether a deleted topic is back. */
const MISSING_TOPIC_RETRY_MS = 1000

export class FetchOutcomes {
  readonly #env: ClientEnv
  readonly #cluster: Cluster
  readonly #options: ResolvedConsumerOptions
  readonly #queue: PrefetchQueue
  readonly #fetchStatus: FetchStatus
  readonly #onArrival: () => void
  readonly #policy: Pick<FetcherOptions, 'giveUpMs' | 'waitsForTopics' | 'source'>
  readonly #refreshMetadata: (topics?: readonly string[]) => void
  /** Partitions that fail at about the same time share a start time and a jitter, so that one request retries them all. */
  #retryRound = { atMs: -Infinity, jitter: 0 }

  /** @param refresh refreshes the metadata, and then fetches again */
  constructor(
    { cluster, options, queue, fetchStatus, onArrival, ...policy }: FetcherOptions,
    refresh: (topics?: readonly string[]) => void,
  ) {
    this.#env = cluster.env
    this.#cluster = cluster
    this.#options = options
    this.#queue = queue
    this.#fetchStatus = fetchStatus
    this.#onArrival = onArrival
    this.#policy = policy
    this.#refreshMetadata = refresh
  }

  onStartFound(cursor: PartitionCursor, isBeyondEnd: boolean): void {
    this.#onSuccess(cursor)
    if (isBeyondEnd) this.#onOutOfRange(cursor, { isBeyondEnd })
  }

  /** Handles an offset lookup that has exhausted its retries. Reports the error, unless the reader waits indefinitely. */
  onLookupFailed(cursor: PartitionCursor, error: Error, askedAtMs: number): void {
    const { giveUpMs, waitsForTopics } = this.#policy
    const isMissing = this.#cluster.metadata.isMissing(cursor.topic, cursor.partition)
    if (isMissing ? !waitsForTopics : giveUpMs !== Infinity) return this.#enqueueError(cursor, error)
    this.retryLookup(cursor, error, askedAtMs)
  }

  /** Schedules another lookup, or reports the error if the partition has been failing for too long. */
  retryLookup(cursor: PartitionCursor, error: Error, askedAtMs: number): void {
    cursor.onFailure(askedAtMs)
    this.#retryOrFail(cursor, error)
  }

  onResponse(response: ResponseOf<'Fetch'>, result: FetchResult, memory: ResponseMemory): void {
    this.#cluster.metadata.addBrokers(response.nodeEndpoints)
    this.#fetchStatus.onResponse(this.#options.rack)
    const first = firstWithRecords(result)
    for (const [{ cursor, generation }, partitionData] of result) {
      // A seek or a pause has made this response obsolete.
      if (cursor.generation !== generation) continue
      if (response.errorCode !== ErrorCode.NONE) this.#onError(cursor, response.errorCode)
      // A client over its quota gets a response without partitions. That is not an error (KIP-219).
      else if (response.responses.length === 0 && response.throttleTimeMs > 0)
        cursor.retryAtMs = this.#env.clock.monoMs() + response.throttleTimeMs
      else if (partitionData === undefined) this.#onError(cursor, ErrorCode.UNKNOWN_SERVER_ERROR)
      else if (partitionData.errorCode === ErrorCode.NONE)
        this.#onRecords(cursor, partitionData, partitionData === first, memory)
      else this.#onPartitionError(cursor, partitionData)
    }
    this.#onArrival()
  }

  onFetchFailed(targets: readonly FetchTarget[], error: Error): void {
    if (needsRefresh(error)) this.#refreshMetadata()
    for (const { cursor, generation } of targets) {
      if (cursor.generation !== generation) continue
      if (needsRefresh(error)) this.#cluster.metadata.forgetShardPort(cursor)
      if (cursor.readReplica.isFollower) this.#fallBackToLeader(cursor, error)
      else this.#retryOrFail(cursor, error)
    }
  }

  onNoLeader(cursor: PartitionCursor): void {
    this.#retryOrFail(cursor, new BrokerError(ErrorCode.LEADER_NOT_AVAILABLE, describeFetch(cursor)))
  }

  /** The batch at the cursor's fetch offset arrived corrupt. @returns whether it will be fetched again */
  retryCorruptBatch(cursor: PartitionCursor): boolean {
    const nowMs = this.#env.clock.monoMs()
    if (cursor.repairWait?.offset !== cursor.fetchOffset)
      cursor.repairWait = new RepairWait(cursor.fetchOffset, nowMs)
    const delayMs = cursor.repairWait.onCorrupt(nowMs)
    if (cursor.readReplica.isFollower) cursor.readReplica.avoidFollower(nowMs)
    else if (delayMs === null) return false
    else cursor.retryAtMs = nowMs + delayMs
    this.#fetchStatus.onCorrupt(cursor, cursor.repairWait, nowMs)
    return true
  }

  /**
   * Checks whether the cursor's topic was deleted and created again, which makes its offsets meaningless. If so, a group member
   * is told to replace the partition. Any other reader restarts at the beginning or gets an error, depending on its options.
   * @returns whether the topic was recreated
   */
  handleIfTopicRecreated(cursor: PartitionCursor): boolean {
    const topicId = this.learnTopicId(cursor)
    if (topicId === null || topicId === cursor.topicId) return false
    const { source } = this.#policy
    if (source !== undefined) {
      cursor.retryAtMs = this.#env.clock.monoMs() + MISSING_TOPIC_RETRY_MS
      source.onTopicRecreated()
    } else if (this.#policy.waitsForTopics && skipsGaps(this.#options)) {
      // The recreated topic has only records newer than the reader, so start at the beginning even with `latest`.
      this.#fetchStatus.onReset(cursor, 'earliest', 'was deleted and created again')
      cursor.topicId = topicId
      cursor.seek('earliest')
      cursor.retryAtMs = this.#env.clock.monoMs() + 1
      this.#queue.prune()
    } else {
      const text = `${describeFetch(cursor)}: the topic was deleted and created again. Start a new reader`
      this.#enqueueError(cursor, new MillraceError('INCONSISTENT_TOPIC_ID', text))
    }
    return true
  }

  /** Gives the cursor a topic id if it has none, as after a cluster upgrade. @returns the topic's current id */
  learnTopicId(cursor: PartitionCursor): Uuid | null {
    const topicId = this.#cluster.metadata.topic(cursor.topic)?.topicId ?? ZERO_UUID
    if (topicId === ZERO_UUID) return null
    cursor.topicId ??= topicId
    return topicId
  }

  /** @param isFirst no partition before this one has records in the response */
  #onRecords(
    cursor: PartitionCursor,
    partitionData: FetchedPartition,
    isFirst: boolean,
    memory: ResponseMemory,
  ): void {
    const { divergingEpoch, records, abortedTransactions, shardPort } = partitionData
    this.#onSuccess(cursor)
    if (shardPort !== 0 && !cursor.readReplica.isFollower)
      this.#cluster.metadata.applyShardHint(cursor, cursor.leaderEpoch, shardPort)
    const reportedEnd = readableEnd(partitionData, this.#options)
    const nowMs = this.#env.clock.monoMs()
    // A follower may lag behind its leader, so never let a follower lower the known end offset.
    if (!cursor.readReplica.isFollower || reportedEnd >= cursor.readableEnd) {
      cursor.onReadableEnd(reportedEnd, nowMs)
      cursor.heldBack.onFetched(cursor.readableEnd, partitionData.highWatermark, cursor.readableEndAtMs)
    }
    if (this.#maybeUseReadReplica(cursor, partitionData)) return
    if (divergingEpoch.endOffset >= 0) return this.#onDiverged(cursor, divergingEpoch)
    cursor.isPositionConfirmed = true
    if (records === null || records.length === 0) return cursor.recheckEndIfCaughtUp()
    if (this.#failIfTombstonesMissed(cursor, partitionData)) return
    const whole = scanWholeBatches(records)
    if (whole === null) {
      // Only the response's first partition is sure to get a whole batch (KIP-74). Partitions take turns at being first.
      if (!isFirst) return
      if (this.#delayIfRecordsQueued(cursor) || this.retryCorruptBatch(cursor)) return
      const reason = `the response of ${records.length} bytes holds no whole batch`
      const { fetchOffset } = cursor
      return this.#enqueueError(cursor, new CorruptBatchError(cursor, fetchOffset, fetchOffset + 1, reason))
    }
    const { end, nextOffset, lastEpoch, hasTransactions } = whole
    const { generation } = cursor
    const bytes = records.length
    this.#queue.push({
      kind: 'chunk',
      cursor,
      generation,
      records,
      at: 0,
      end,
      bytes,
      memory: memory.retain(),
      aborted: abortedTransactions?.length ? new AbortedTransactions(abortedTransactions) : null,
    })
    if (hasTransactions)
      cursor.skippedAhead.add(records.subarray(0, end), abortedTransactions ?? [], cursor.position)
    cursor.onFetched(nextOffset, lastEpoch)
    const { topic, partition } = cursor
    const { highWatermark } = partitionData
    this.#cluster.events.publish('fetch', { topic, partition, bytes, endOffset: nextOffset, highWatermark })
  }

  /** A reader that passed a dropped tombstone would keep its key for ever. @returns whether the partition has failed */
  #failIfTombstonesMissed(
    cursor: PartitionCursor,
    { tombstonesStartOffset, highWatermark }: FetchedPartition,
  ): boolean {
    if (tombstonesStartOffset < 0 || skipsGaps(this.#options)) return false
    if (highWatermark >= 0) cursor.sinceOffset ??= highWatermark
    if (tombstonesStartOffset <= Math.max(cursor.fetchOffset, cursor.sinceOffset ?? Infinity)) return false
    const problem = `has dropped tombstones after offset ${cursor.fetchOffset}, which stayed unread for longer than delete.retention.ms. Any copy of its data may have deleted keys, so build it again`
    this.#failOutOfRange(cursor, problem)
    return true
  }

  /**
   * After a corrupt response, delays the next fetch if the partition still has earlier records in the prefetch queue. Those
   * records may turn out to be corrupt too, and a cursor can wait for the repair of only one offset at a time.
   * @returns whether the fetch was delayed
   */
  #delayIfRecordsQueued(cursor: PartitionCursor): boolean {
    if (!this.#queue.hasEntriesFor(cursor)) return false
    cursor.retryAtMs = this.#env.clock.monoMs() + Math.max(1, this.#cluster.options.retryBackoffMaxMs)
    return true
  }

  /** Switches to the preferred read replica, if the leader's response names one. @returns whether it switched */
  #maybeUseReadReplica(
    cursor: PartitionCursor,
    { preferredReadReplica: follower }: FetchedPartition,
  ): boolean {
    const { topic, partition, leader, readReplica } = cursor
    if (follower === NO_NODE || follower === leader || readReplica.isFollower) return false
    const { metadata, options } = this.#cluster
    readReplica.setPreferredFollower(follower, leader, this.#env.clock.monoMs() + options.metadataMaxAgeMs)
    if (metadata.partition(topic, partition)?.isr.includes(follower) !== true) this.#refreshMetadata()
    return true
  }

  /** Falls back to the leader. Only the leader's errors reach the application, never a follower's. */
  #fallBackToLeader(cursor: PartitionCursor, error: Error): void {
    const { topic, partition, readReplica } = cursor
    const nowMs = this.#env.clock.monoMs()
    this.#env.log.debug({ topic, partition, error }, 'the follower cannot be read: asking the leader')
    // Two errors don't mean that the follower is faulty, so it is not avoided afterwards. OFFSET_NOT_AVAILABLE occurs because a
    // follower learns the high watermark a moment after the leader. FENCED_LEADER_EPOCH occurs if the follower learns of an
    // election before this client does.
    const errorCode = error instanceof BrokerError ? error.errorCode : null
    if (errorCode !== ErrorCode.OFFSET_NOT_AVAILABLE && errorCode !== ErrorCode.FENCED_LEADER_EPOCH)
      return readReplica.avoidFollower(nowMs)
    readReplica.clearFollower()
    cursor.retryAtMs = nowMs + Math.max(1, this.#cluster.options.retryBackoffMs)
  }

  #onPartitionError(cursor: PartitionCursor, partitionData: FetchedPartition): void {
    const { errorCode, currentLeader, logStartOffset, corruptEndOffset } = partitionData
    const isLost = errorCode === ErrorCode.CORRUPT_MESSAGE && corruptEndOffset > cursor.fetchOffset
    if (isLost && !cursor.readReplica.isFollower) {
      const reason = 'the records are corrupt, and the broker has found no intact copy'
      return this.#enqueueError(
        cursor,
        new CorruptBatchError(cursor, cursor.fetchOffset, corruptEndOffset, reason),
      )
    }
    if (partitionData.hasMissedNothing) return this.#enqueueSkip(cursor, logStartOffset)
    if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE && !cursor.readReplica.isFollower)
      return this.#onOutOfRange(cursor, {
        logStartOffset,
        isBeyondEnd: logStartOffset >= 0 && logStartOffset <= cursor.fetchOffset,
      })
    const { topic, partition } = cursor
    const { leaderId: leader, leaderEpoch } = currentLeader
    if (leader >= 0) this.#cluster.metadata.applyLeaderHint({ topic, partition, leader, leaderEpoch })
    this.#onError(cursor, errorCode)
  }

  /** The leader's log has diverged from what was read: it was truncated to `endOffset` after a failure. */
  #onDiverged(cursor: PartitionCursor, { epoch, endOffset }: FetchedPartition['divergingEpoch']): void {
    if (cursor.readReplica.isFollower) return this.#onError(cursor, ErrorCode.OFFSET_OUT_OF_RANGE)
    // Truncation skips nothing that is stored. A reader without a group may keep offsets elsewhere, so by default it is told.
    const resumes =
      this.#options.offsetReset === null ? this.#policy.source !== undefined : skipsGaps(this.#options)
    if (!resumes) return this.#failOutOfRange(cursor)
    // Continue at the truncation point, because everything from `endOffset` on is new. A reset to `latest` would skip
    // those records, and `earliest` would repeat older ones (KIP-320).
    this.#fetchStatus.onReset(
      cursor,
      Math.min(cursor.position, endOffset),
      `was truncated to offset ${endOffset} after a failure`,
    )
    cursor.onLogTruncated(endOffset, epoch)
    // Free the memory of the discarded records, so that the next fetch has room.
    this.#queue.prune()
  }

  /** @param range `logStartOffset` is −1 if the response lacks it, as on Apache Kafka */
  #onOutOfRange(
    cursor: PartitionCursor,
    { logStartOffset = -1, isBeyondEnd }: { readonly logStartOffset?: number; readonly isBeyondEnd: boolean },
  ): void {
    const { symbolicStart, isPositionConfirmed, readsFromBeginning } = cursor
    // The log has changed between the lookup and the fetch. A later `latest` would skip the records that were written meanwhile.
    if (symbolicStart !== null && (isBeyondEnd || (!isPositionConfirmed && symbolicStart !== 'latest')))
      return cursor.seek(symbolicStart)
    const isToEnd = this.#options.offsetReset === 'latest' && !readsFromBeginning
    if (skipsGaps(this.#options))
      return this.#enqueueReset(cursor, isToEnd ? 'latest' : 'earliest', logStartOffset)
    if (!readsFromBeginning || !isPositionConfirmed) return this.#failOutOfRange(cursor)
    // A pipeline deletes what it has read of its own topics. This member may have lost the partition without knowing it, so
    // there is a gap only if the group's offset is out of range too.
    cursor.fail()
    this.#policy.source!.onPositionDeleted(cursor)
  }

  #failOutOfRange(cursor: PartitionCursor, problem?: string): void {
    const group = this.#policy.source?.group
    this.#enqueueError(cursor, new OffsetOutOfRangeError(cursor, cursor.fetchOffset, { group, problem }))
  }

  /** Queues the reset behind the fetched records, so that they are still delivered: the broker may no longer have them. */
  #enqueueReset(cursor: PartitionCursor, to: Exclude<OffsetReset, 'error'>, logStartOffset: number): void {
    this.#fetchStatus.onOutOfRange(cursor, to)
    cursor.fail()
    const position = positionAfterReset(to, cursor.fetchOffset, logStartOffset)
    this.#queue.push({ kind: 'reset', cursor, generation: cursor.generation, to: position })
  }

  /** Passes deleted transaction markers and aborted records, after the fetched records. */
  #enqueueSkip(cursor: PartitionCursor, endOffset: number): void {
    cursor.fail()
    this.#queue.push({ kind: 'skip', cursor, generation: cursor.generation, endOffset })
  }

  #onSuccess(cursor: PartitionCursor): void {
    this.#fetchStatus.onSuccess(cursor)
    cursor.onSuccess()
  }

  #onError(cursor: PartitionCursor, errorCode: number): void {
    const error = new BrokerError(
      errorCode,
      describeFetch(cursor),
      null,
      this.#cluster.needs('read', { topic: cursor.topic }),
    )
    if (error.refreshMetadata) {
      this.#cluster.metadata.forgetShardPort(cursor)
      this.#refreshMetadata()
    }
    if (cursor.readReplica.isFollower) this.#fallBackToLeader(cursor, error)
    else this.#retryOrFail(cursor, error)
  }

  /** Schedules a retry. Reports the error instead if it is not retriable, the topic is deleted, or retries have timed out. */
  #retryOrFail(cursor: PartitionCursor, error: Error): void {
    const nowMs = this.#env.clock.monoMs()
    cursor.onFailure(nowMs)
    const { giveUpMs, waitsForTopics } = this.#policy
    const { retryBackoffMs: initialMs, retryBackoffMaxMs: maxMs } = this.#cluster.options
    const failingMs = nowMs - cursor.failingSinceMs
    const isGone = this.#isPartitionDeleted(cursor, nowMs)
    const isWaitingForTopic = isGone && waitsForTopics
    if (!isRetriable(error) || (failingMs >= giveUpMs && !isWaitingForTopic))
      return this.#enqueueError(cursor, error)
    if (isGone && !isWaitingForTopic) {
      const detail = 'the topic was deleted'
      return this.#enqueueError(
        cursor,
        new BrokerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, describeFetch(cursor), detail),
      )
    }
    const hasNoLeader = error instanceof BrokerError && error.errorCode === ErrorCode.LEADER_NOT_AVAILABLE
    if (hasNoLeader) this.#refreshMetadata([cursor.topic])
    // Don't grow the backoff while there is no leader. An election can end at any moment, and these retries send no fetch
    // requests.
    const failures = hasNoLeader ? 1 : cursor.failures
    if (nowMs - this.#retryRound.atMs > initialMs / 4)
      this.#retryRound = { atMs: nowMs, jitter: this.#env.rng.u32() }
    const { atMs, jitter } = this.#retryRound
    const delayMs = isGone ? MISSING_TOPIC_RETRY_MS : backoffMs({ initialMs, maxMs }, failures, jitter)
    cursor.retryAtMs = Math.max(nowMs + 1, atMs + delayMs)
    this.#fetchStatus.onFailure(cursor, error, nowMs)
    const retry = { attempts: cursor.failures, delayMs: cursor.retryAtMs - nowMs, error }
    this.#cluster.events.publish('retry', { operation: describeFetch(cursor), ...retry })
  }

  /** Whether metadata has lacked the partition for `unknownTopicTimeoutMs`. The delay allows for brokers with stale metadata. */
  #isPartitionDeleted(cursor: PartitionCursor, nowMs: number): boolean {
    const { metadata, options } = this.#cluster
    const isMissing = metadata.isMissing(cursor.topic, cursor.partition)
    cursor.missingSinceMs = isMissing ? Math.min(cursor.missingSinceMs, nowMs) : Infinity
    return nowMs - cursor.missingSinceMs >= options.unknownTopicTimeoutMs
  }

  /** Queues the error, so that the application gets the records before it first. */
  #enqueueError(cursor: PartitionCursor, error: Error): void {
    this.#cluster.events.publish('fetch-error', { topic: cursor.topic, partition: cursor.partition, error })
    cursor.fail()
    // A paused partition's start offset lookup can fail too. Don't queue that error, because resuming retries the lookup.
    if (cursor.isPaused) return
    this.#queue.push({ kind: 'failure', cursor, generation: cursor.generation, error })
    this.#onArrival()
  }
}

function describeFetch(cursor: PartitionCursor): string {
  return `fetch from ${partitionName(cursor)}`
}
