/**
 * Takes ready batches out of the accumulator and sends them: one request per leader, with one batch per partition, and several
 * requests in flight. A failed batch is resent before the later ones of its partition.
 *
 * Owns: the scheduling of sends, and the requests in flight. Must not know: how records are encoded, which calls wait for them.
 */
import { backoffMs, type ClientEnv, type TimerId } from '@millrace/base'
import {
  BrokerError,
  brokerTimeoutMs,
  ConnectionError,
  formatEndpoint,
  isRetriable,
  needsRefresh,
  partitionName,
  TimeoutError,
  withinScope,
} from '@millrace/client'
import type { Cluster, Link, Wait } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import type { ResponseOf } from '@millrace/protocol'
import type { Accumulator } from '../accumulator/accumulator.ts'
import type { PartitionQueue } from '../accumulator/partition-queue.ts'
import type { ProducerBatch } from '../accumulator/producer-batch.ts'
import { ProducerIds } from '../idempotence/producer-ids.ts'
import type { ProducerIdentity } from '../idempotence/producer-ids.ts'
import type { ResolvedProducerOptions } from '../producer-options.ts'
import { cappedVersion, concurrentTxnBackoffMs } from '../transaction/coordinator-client.ts'
import type { TransactionHooks } from '../transaction/transaction-hooks.ts'
import { isOutOfOrder, classifyFailure, isProducerIdLost, mayBeStored } from './failure-verdict.ts'
import { type LeaderState, type SendableQueues, LeaderStates } from './leaders.ts'
import { AdaptiveLinger } from './adaptive-linger.ts'
import {
  classifyResponse,
  extractLeaderHint,
  extractBrokers,
  ProduceResponseIndex,
  buildProduceRequest,
  createAcksZeroMetadata,
} from './produce-request.ts'
import type { InFlightBatch, PartitionResponse } from './produce-request.ts'
import { RequestBudget } from './request-budget.ts'

export interface SenderOptions {
  readonly cluster: Cluster
  readonly accumulator: Accumulator
  readonly options: Pick<
    ResolvedProducerOptions,
    'acks' | 'batchBytesMax' | 'deliveryTimeoutMs' | 'enableIdempotence' | 'inFlightMax' | 'requestBytesMax'
  >
  /** Called when batches have finished and freed memory. */
  readonly onProgress: () => void
  /** Whether lingering must be skipped now. */
  readonly isUrgent: () => boolean
  /** Called when the producer can never send again. */
  readonly onFatal: (error: Error) => void
  /** Set if all batches belong to transactions. */
  readonly transactions?: TransactionHooks | undefined
}

interface SendFailure {
  /** Whether any bytes of the request may have reached the broker. */
  readonly mayBeSent: boolean
  readonly answer?: PartitionResponse
}

/** Produce requests get their own connections, so that a slow one doesn't delay metadata requests queued behind it. */
const LANE = 'produce'

export class Sender {
  readonly #env: ClientEnv
  readonly #cluster: Cluster
  readonly #accumulator: Accumulator
  readonly #options: SenderOptions['options']
  readonly #onProgress: () => void
  readonly #isUrgent: () => boolean
  /** Null if idempotence is off, or if the sender is transactional and gets its producer id from `#transactions`. */
  readonly #producerIds: ProducerIds | null
  readonly #transactions: TransactionHooks | null
  readonly #leaders = new LeaderStates()
  readonly #adaptiveLinger = new AdaptiveLinger()
  #isDrainScheduled = false
  #timer: TimerId | null = null
  #timerAtMs = Infinity
  #stopped = false

  constructor({ cluster, accumulator, options, onProgress, isUrgent, onFatal, transactions }: SenderOptions) {
    this.#env = cluster.env
    this.#cluster = cluster
    this.#accumulator = accumulator
    this.#options = options
    this.#onProgress = onProgress
    this.#isUrgent = isUrgent
    this.#transactions = transactions ?? null
    this.#producerIds =
      options.enableIdempotence && transactions === undefined
        ? new ProducerIds({ cluster, onReady: () => this.wake(), onFatal })
        : null
  }

  /** Schedules sending the ready batches at the end of this event loop iteration. */
  wake(): void {
    if (this.#isDrainScheduled || this.#stopped) return
    this.#isDrainScheduled = true
    this.#env.timers.endOfTurn(this.#onEndOfTurn)
  }

  readonly #onEndOfTurn = (): void => {
    this.#isDrainScheduled = false
    this.#drain()
  }

  /** Called before a record enters an empty accumulator, so that adaptive lingering can decide to send it at once. */
  onFirstRecord(): void {
    this.#adaptiveLinger.onBusyPeriodStart(this.#accumulator.appendedRecords)
    this.wake()
  }

  /**
   * Turns lingering back on after a record has waited for metadata, because the other records of the same
   * `sendMany` call are about to follow.
   */
  resetAdaptiveLinger(): void {
    this.#adaptiveLinger.reset()
  }

  /** A queue got its first batch, or a batch became complete. */
  onQueueChanged(queue: PartitionQueue): void {
    if (this.#isDrainScheduled) return
    const readyAtMs = queue.readyAtMs(this.#isUrgent())
    if (readyAtMs === Infinity) return
    if (readyAtMs <= this.#env.clock.monoMs()) this.wake()
    else this.#wakeAt(readyAtMs)
  }

  /** Drops the state of a deleted topic. @returns false if it is kept: batches are pending, or the sender is transactional */
  removeTopic(topic: string): boolean {
    // In a transaction, keep the sequence numbers: if the topic still exists, restarting them would look like duplicates.
    if (this.#transactions !== null) {
      this.#transactions.onTopicDeleted()
      return false
    }
    const used = this.#accumulator.removeTopic(topic)
    for (const identity of used ?? []) this.#producerIds?.retireEpoch(identity)
    return used !== null
  }

  /** What an unfinished batch waits for. */
  describeWait(batch: ProducerBatch): Wait {
    const { topic, partition } = batch
    const endpoint = this.#cluster.route(topic, partition)
    if (endpoint === undefined) {
      const isMissing = this.#cluster.metadata.isMissing(topic, partition)
      const errorCode = isMissing ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.LEADER_NOT_AVAILABLE
      const detail = isMissing ? 'the partition does not exist' : 'the partition has no leader'
      return { item: batch, error: new BrokerError(errorCode, describeProduce(batch), detail) }
    }
    if (this.#leaders.getOrCreate(endpoint).mutedUntilMs > this.#env.clock.monoMs()) {
      const detail = `${formatEndpoint(endpoint)} throttles this producer, which exceeds its quota`
      const error = new BrokerError(ErrorCode.THROTTLING_QUOTA_EXCEEDED, describeProduce(batch), detail)
      return { item: batch, error, isExpected: true }
    }
    const error = batch.lastError ?? undefined
    // An unsent batch may wait for a producer id, or to be added to a transaction, instead of for its leader.
    if (error === undefined && batch.attempts === 0)
      return { item: batch, error: this.#producerIds?.lastError ?? undefined }
    return { item: batch, error, endpoint }
  }

  stop(): void {
    this.#stopped = true
    this.#producerIds?.stop()
    this.cancelTimer()
  }

  /** Cancels the wake-up timer. Safe only when no batches are waiting. */
  cancelTimer(): void {
    if (this.#timer !== null) this.#env.timers.cancel(this.#timer)
    this.#timer = null
    this.#timerAtMs = Infinity
  }

  #wakeAt(atMs: number): void {
    if (atMs >= this.#timerAtMs || this.#stopped) return
    if (this.#timer !== null) this.#env.timers.cancel(this.#timer)
    this.#timerAtMs = atMs
    this.#timer = this.#env.timers.after(Math.max(0, atMs - this.#env.clock.monoMs()), () => {
      this.#timer = null
      this.#timerAtMs = Infinity
      this.#drain()
    })
  }

  #drain(): void {
    if (this.#stopped) return
    const nowMs = this.#env.clock.monoMs()
    this.#failExpiredBatches(nowMs)
    this.#cluster.refreshIfStale()
    // Read the producer id once for the whole pass. If a partition runs out of producer epochs during the pass, the producer
    // gives up this id, but the other partitions can still use it until the pass ends.
    const identity = this.#producerIds?.getOrRequest() ?? this.#transactions?.identity ?? null
    for (const group of this.#groupQueuesByLeader(nowMs, identity).values())
      this.#sendToLeader(group, identity, nowMs)
  }

  #failExpiredBatches(nowMs: number): void {
    const expired = this.#accumulator.takeExpired(nowMs)
    let first: ProducerBatch | undefined
    for (const batch of expired) {
      // The later batches of a partition have waited for its first one.
      if (first?.topic !== batch.topic || first.partition !== batch.partition) first = batch
      batch.fail(createExpiredError(batch, nowMs, this.#cluster.waits.findCause(this.describeWait(first))))
    }
    if (expired.length > 0) this.#onProgress()
  }

  /** Groups the sendable queues by leader, and sets the wake-up timer for the queues that can't be sent yet. */
  #groupQueuesByLeader(nowMs: number, identity: ProducerIdentity | null): Map<LeaderState, SendableQueues> {
    const groups = new Map<LeaderState, SendableQueues>()
    const isUrgent = this.#adaptiveLinger.onSenderPass(this.#accumulator.appendedRecords) || this.#isUrgent()
    let wakeAtMs = Infinity
    for (const queue of this.#accumulator.activeQueues) {
      if (this.#isQueueBlocked(queue, identity)) {
        // Only the next batch needs an expiry timer. Batches in flight finish with their request, even after their
        // deadline.
        wakeAtMs = Math.min(wakeAtMs, queue.nextBatch?.deadlineMs ?? Infinity)
        continue
      }
      const known = this.#cluster.metadata.partition(queue.topic, queue.partition)
      if (known !== undefined) queue.onLeader(known.leader, known.leaderEpoch)
      const readyAtMs = queue.readyAtMs(isUrgent)
      const isReady = readyAtMs <= nowMs
      if (!isReady) wakeAtMs = Math.min(wakeAtMs, readyAtMs)
      if (!queue.canJoinRequest(nowMs)) continue
      const endpoint = this.#cluster.route(queue.topic, queue.partition)
      if (endpoint === undefined) {
        this.#onNoLeader(queue, nowMs)
        wakeAtMs = Math.min(wakeAtMs, nowMs + Math.max(1, this.#cluster.options.retryBackoffMs))
        continue
      }
      queue.missingSinceMs = Infinity
      const leader = this.#leaders.choose(queue, endpoint)
      if (leader === null) continue
      let group = groups.get(leader)
      if (group === undefined) groups.set(leader, (group = { leader, ready: [], lingering: [] }))
      ;(isReady ? group.ready : group.lingering).push(queue)
    }
    if (wakeAtMs !== Infinity) this.#wakeAt(wakeAtMs)
    return groups
  }

  /** Whether the queue must wait for a producer id, or to be added to the transaction. Its batches may expire meanwhile. */
  #isQueueBlocked(queue: PartitionQueue, identity: ProducerIdentity | null): boolean {
    if (this.#producerIds === null) return this.#transactions?.canSendTo(queue) === false
    if (identity === null) return true
    if (!queue.sequence.needsNewId(identity)) return false
    this.#producerIds.abandon(identity.producerId)
    this.wake()
    return true
  }

  /** Waits for a leader. If the partition has been missing for too long, its topic was deleted, and the batch fails. */
  #onNoLeader(queue: PartitionQueue, nowMs: number): void {
    const { metadata, options } = this.#cluster
    const isMissing = metadata.isMissing(queue.topic, queue.partition)
    // A broker that just started or is isolated may not know the topic, so wait before treating it as deleted.
    queue.missingSinceMs = isMissing ? Math.min(queue.missingSinceMs, nowMs) : Infinity
    if (nowMs - queue.missingSinceMs >= options.unknownTopicTimeoutMs) {
      const batch = queue.takeNextBatch(null)
      if (batch.sequence !== null) queue.sequence.onGap()
      const topicExists = metadata.topic(queue.topic) !== undefined
      const detail = `the topic was deleted${topicExists ? ' and created again with fewer partitions' : ''}`
      const error = new BrokerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, describeProduce(batch), detail)
      this.#accumulator.failBatch(queue, batch, error)
      this.#onProgress()
    }
    this.#refreshMetadata([queue.topic])
  }

  /** Refreshes metadata, then retries the waiting batches. @param topics may be auto-created if they are missing */
  #refreshMetadata(topics: readonly string[] = []): void {
    void this.#cluster.refreshSoon(topics).then(() => this.wake())
  }

  #sendToLeader(
    { leader, ready, lingering }: SendableQueues,
    identity: ProducerIdentity | null,
    nowMs: number,
  ): void {
    if (leader.mutedUntilMs > nowMs) {
      const deadlineMs = ready.reduce(
        (atMs, { nextBatch: next }) => Math.min(atMs, next?.deadlineMs ?? Infinity),
        Infinity,
      )
      return this.#wakeAt(Math.min(deadlineMs, leader.mutedUntilMs))
    }
    let next = 0
    while (next < ready.length && leader.inFlightRequests < this.#options.inFlightMax) {
      const taken: InFlightBatch[] = []
      const stillReady: PartitionQueue[] = []
      const budget = new RequestBudget(this.#options, leader.inFlightRequests)
      const take = (queue: PartitionQueue): boolean => {
        if (!budget.tryAdd(queue.nextBatch!)) return false
        taken.push({ queue, batch: this.#accumulator.takeNextBatch(queue, identity) })
        // A request holds one batch per partition, so the queue's next batch goes in the next request.
        if (queue.readyAtMs(false) <= nowMs) stillReady.push(queue)
        return true
      }
      while (next < ready.length && take(ready[next]!)) next++
      while (lingering.length > 0 && take(lingering.at(-1)!)) lingering.pop()
      ready.push(...stillReady)
      leader.inFlightRequests++
      const sending = this.#sendProduceRequest(leader, taken)
      this.#transactions?.onProduceRequest(sending)
      void sending.then(() => {
        leader.inFlightRequests--
        // Send a full batch before the application fills the next one, so that client and broker work at the same time.
        if (taken.some(({ queue, batch }) => batch.isDone && queue.hasFullBatch)) this.#drain()
        this.#onProgress()
        this.wake()
      })
    }
  }

  /** Never rejects: failures are passed to the batches. */
  async #sendProduceRequest(leader: LeaderState, sent: readonly InFlightBatch[]): Promise<void> {
    const { deliveryTimeoutMs } = this.#options
    const { acks = this.#options.acks, replicationTimeoutMs = Infinity } = sent[0]!.batch.settings ?? {}
    const timeoutMs = Math.min(this.#cluster.options.requestTimeoutMs, deliveryTimeoutMs)
    for (const { queue } of sent) this.#leaders.onSent(queue, leader, acks === 0)
    let mayBeSent = false
    try {
      const request = buildProduceRequest(
        sent,
        acks,
        Math.min(replicationTimeoutMs, brokerTimeoutMs(timeoutMs)),
        (topic) => this.#cluster.metadata.topic(topic)?.topicId,
        this.#transactions?.transactionalId,
      )
      if (acks === 0) await this.#refreshIfAcksZeroLinkClosed(leader)
      let { link } = leader
      // Even if the link is open, queue behind requests that are still connecting, to keep the order.
      if (link?.isOpen !== true || leader.connectingRequests > 0) {
        leader.connectingRequests++
        try {
          leader.link = link = await this.#connect(leader, sent, timeoutMs)
        } finally {
          leader.connectingRequests--
        }
      }
      // The transaction may have been aborted meanwhile.
      if (this.#stopped) return
      mayBeSent = true
      if (acks === 0) {
        leader.acksZeroLink = link
        await link.send('Produce', request, { timeoutMs })
        for (const { queue, batch } of sent)
          this.#runIfInFlight(queue, batch, () =>
            this.#accumulator.completeBatch(queue, batch, createAcksZeroMetadata(batch)),
          )
      } else {
        const version =
          this.#transactions === null
            ? undefined
            : cappedVersion(link, 'Produce', this.#transactions.produceVersionMax)
        const response = await link.request('Produce', request, { timeoutMs, version })
        leader.mutedUntilMs = link.mutedUntilMs ?? -Infinity
        this.#onResponse(sent, response, new ProduceResponseIndex(request, response))
      }
    } catch (error) {
      if (needsRefresh(error) || error instanceof TimeoutError) {
        for (const { batch } of sent) this.#cluster.metadata.forgetShardPort(batch)
        this.#refreshMetadata()
      }
      for (const { queue, batch } of sent) this.#onBatchFailed(queue, batch, error as Error, { mayBeSent })
    }
  }

  /**
   * Connects to the leader. Stops waiting at the earliest batch deadline or after `timeoutMs`, whichever is later. The connection
   * attempt itself continues, so that later requests can use it.
   */
  #connect({ endpoint }: LeaderState, sent: readonly InFlightBatch[], timeoutMs: number): Promise<Link> {
    const expiryMs = sent.reduce((atMs, { batch }) => Math.min(atMs, batch.deadlineMs), Infinity)
    return withinScope(
      this.#env,
      { deadlineMs: Math.max(expiryMs, this.#env.clock.monoMs() + timeoutMs), signal: undefined },
      () => new ConnectionError(`still connecting to ${formatEndpoint(endpoint)}`, undefined, false),
      () => this.#cluster.link(endpoint, { lane: LANE, trafficClass: 'produce' }),
    )
  }

  /**
   * With `acks: 0`, checks whether the broker has closed the last connection. If so, refreshes metadata, because that
   * broker may no longer be the leader.
   * @throws ConnectionError after such a refresh, so that the batches are retried at the current leader
   */
  async #refreshIfAcksZeroLinkClosed(leader: LeaderState): Promise<void> {
    const link = leader.acksZeroLink
    if (link?.isOpen !== false) return
    await this.#cluster.refresh()
    // Another request that waited for the same refresh may have opened a new link since.
    if (leader.acksZeroLink === link) leader.acksZeroLink = null
    throw new ConnectionError(
      `${formatEndpoint(leader.endpoint)} closed the connection, perhaps because it rejected a record (acks: 0)`,
    )
  }

  #onResponse(
    sent: readonly InFlightBatch[],
    response: ResponseOf<'Produce'>,
    responseIndex: ProduceResponseIndex,
  ): void {
    if (response.nodeEndpoints.length > 0) this.#cluster.metadata.addBrokers(extractBrokers(response))
    for (const { queue, batch } of sent) {
      const answer = responseIndex.responseFor(batch)
      if (answer === undefined) {
        this.#onBatchFailed(
          queue,
          batch,
          new BrokerError(
            ErrorCode.UNKNOWN_SERVER_ERROR,
            describeProduce(batch),
            'the response lacks this partition',
          ),
          { mayBeSent: true },
        )
        continue
      }
      this.#onPartitionResponse(queue, batch, answer)
    }
  }

  #onPartitionResponse(queue: PartitionQueue, batch: ProducerBatch, answer: PartitionResponse): void {
    const verdict = classifyResponse(batch, answer)
    if (verdict.kind === 'delivered') {
      if (answer.shardPort !== 0)
        this.#cluster.metadata.applyShardHint(batch, batch.leaderEpoch, answer.shardPort)
      this.#runIfInFlight(queue, batch, () => {
        if (batch.sequence !== null) queue.sequence.onStored(batch.sequence)
        this.#accumulator.completeBatch(queue, batch, verdict.delivered)
      })
    } else if (verdict.kind === 'split') {
      this.#runIfInFlight(queue, batch, () => this.#accumulator.split(queue, batch, verdict.isTooLarge))
    } else {
      const error = new BrokerError(
        answer.errorCode,
        describeProduce(batch),
        answer.errorMessage,
        this.#cluster.needs('write', { topic: batch.topic }),
      )
      const hint = extractLeaderHint(batch, answer)
      if (hint !== null) this.#cluster.metadata.applyLeaderHint(hint)
      if (error.refreshMetadata) {
        this.#cluster.metadata.forgetShardPort(batch)
        this.#refreshMetadata()
      }
      this.#onBatchFailed(queue, batch, error, { mayBeSent: true, answer })
    }
  }

  #onBatchFailed(queue: PartitionQueue, batch: ProducerBatch, error: Error, failure: SendFailure): void {
    this.#runIfInFlight(queue, batch, () => {
      const nowMs = this.#env.clock.monoMs()
      batch.lastError = error
      if (failure.mayBeSent && mayBeStored(error)) batch.isUncertain = true
      const shouldRetry = this.#shouldRetry(queue, batch, error)
      const retryAtMs = nowMs + this.#retryDelayMs(batch, error, failure, shouldRetry)
      if (shouldRetry && retryAtMs < batch.deadlineMs) {
        const retry = {
          operation: describeProduce(batch),
          attempts: batch.attempts,
          delayMs: retryAtMs - nowMs,
          error,
        }
        this.#cluster.events.publish('retry', retry)
        return queue.scheduleRetry(batch, retryAtMs)
      }
      // The failed batch leaves a gap in the sequence numbers, so the following batches start a new epoch.
      if (batch.sequence !== null) queue.sequence.onGap()
      if (shouldRetry) this.#accumulator.failBatch(queue, batch, createExpiredError(batch, nowMs, error))
      else this.#accumulator.failBatch(queue, batch, createRecordErrors(batch, error, failure.answer))
    })
  }

  /** @returns Infinity if the application's `retryPause` gives up */
  #retryDelayMs(
    { attempts, wasFirst }: ProducerBatch,
    error: Error,
    { answer }: SendFailure,
    shouldRetry: boolean,
  ): number {
    const { retryPause, options } = this.#cluster
    if (retryPause !== undefined && shouldRetry && this.#transactions === null) {
      // Skip `retryPause` if the batch was rejected as out of order only because an earlier batch was unfinished.
      if (wasFirst || !isOutOfOrder(error)) return retryPause({ attempts, error }) ?? Infinity
    }
    const isConcurrent = answer?.errorCode === ErrorCode.CONCURRENT_TRANSACTIONS
    const backoff = { initialMs: options.retryBackoffMs, maxMs: options.retryBackoffMaxMs }
    return (
      (isConcurrent ? concurrentTxnBackoffMs(attempts) : null) ??
      backoffMs(backoff, attempts, this.#env.rng.u32())
    )
  }

  #shouldRetry(queue: PartitionQueue, batch: ProducerBatch, error: Error): boolean {
    const { sequence, isUncertain, wasFirst } = batch
    if (sequence === null) return isRetriable(error)
    if (isProducerIdLost(error)) this.#producerIds?.abandon(sequence.producerId)
    const verdict = classifyFailure({ error, wasFirst, isUncertain })
    if (verdict === 'default') return isRetriable(error)
    if (verdict === 'renumber') {
      if (this.#transactions !== null) return false
      if (!queue.sequence.hasGap && isOutOfOrder(error)) {
        const { topic, partition } = batch
        const cause = `lost:${topic}-${partition}`
        const message = `the leader of ${topic}-${partition} has lost acknowledged records: going on in a new epoch`
        this.#cluster.warnings.warn(cause, message, { topic, partition })
        // Warnings are deduplicated until cleared. Clear this one now, so that the next data loss is logged too.
        this.#cluster.warnings.clear(cause)
      }
      batch.isUncertain = false
      queue.sequence.onGap()
    }
    return verdict !== 'fail'
  }

  /** Ignores late responses for batches that have already been failed, such as by `close`. */
  #runIfInFlight(queue: PartitionQueue, batch: ProducerBatch, act: () => void): void {
    if (!batch.isDone && queue.isInFlight(batch)) act()
  }
}

/** A batch is rejected as a whole, but a broker may say which records caused it (KIP-467). */
function createRecordErrors(
  batch: ProducerBatch,
  error: Error,
  answer: PartitionResponse | undefined,
): Error | ((index: number) => Error) {
  if (answer === undefined || answer.recordErrors.length === 0) return error
  const messages = new Map(
    answer.recordErrors.map(({ batchIndex, batchIndexErrorMessage }) => [batchIndex, batchIndexErrorMessage]),
  )
  return (index) => {
    const detail = messages.has(index) ? messages.get(index) : 'another record of the same batch was rejected'
    return new BrokerError(answer.errorCode, describeProduce(batch), detail)
  }
}

function createExpiredError(batch: ProducerBatch, nowMs: number, cause: Error | undefined): TimeoutError {
  const text = `${describeProduce(batch)} did not succeed in ${Math.round(nowMs - batch.createdMs)} ms`
  const unsent = batch.lastError === null ? '. It was never sent' : ''
  return new TimeoutError(`${text}${unsent}${cause === undefined ? '' : `. Last: ${cause.message}`}`, cause)
}

function describeProduce(batch: ProducerBatch): string {
  return `produce to ${partitionName(batch)}`
}
