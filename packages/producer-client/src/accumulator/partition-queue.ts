/**
 * The batches of one partition, in the order in which they must be stored: in flight, then closed, then one open. Pure:
 * times are arguments.
 *
 * Invariants: batches are first sent in order. A failed batch is resent only once it is first in the queue, and nothing
 * new is sent while it waits. Without idempotence, only one batch is in flight at a time, which keeps the order.
 */
import { assert, NO_NODE, type NodeId } from '@millrace/base'
import { PartitionSequence } from '../idempotence/partition-sequence.ts'
import type { ProducerIdentity } from '../idempotence/producer-ids.ts'
import type { ProducerBatch } from './producer-batch.ts'

export interface QueueLimits {
  readonly lingerMs: number
  /** An open batch of this size is sent without lingering. */
  readonly batchBytes: number
  /**
   * Limits a partition's batches in flight. The count includes the oldest unfinished batch and every batch sent after it, even
   * those that have finished. The reason is that, as in Kafka, a leader remembers only a producer's last five batches, and would
   * not recognize the retry of an older one. A value above 1 needs idempotence.
   */
  readonly partitionInFlightMax: number
}

const NONE = -1
const UNKNOWN_LEADER_EPOCH = -1

export class PartitionQueue {
  readonly topic: string
  readonly partition: number
  readonly sequence = new PartitionSequence()
  /** When brokers first reported that this partition does not exist; Infinity if it is not reported missing. */
  missingSinceMs = Infinity
  /** Size of the batch that was sent last. */
  lastTakenBytes = 0
  readonly #limits: QueueLimits
  readonly #batches: ProducerBatch[] = []
  /** The batches in flight, at most `partitionInFlightMax`. For so few, an array is cheaper than a set. */
  #inFlight: ProducerBatch[] = []
  /** Batches sent so far, each counted once. */
  #sentCount = 0
  /** Whether the last of `#batches` may take more records. */
  #isOpen = false
  /** After a failed attempt, the earliest time for the next. */
  #retryAtMs = 0
  #leader = NO_NODE
  #leaderEpoch = UNKNOWN_LEADER_EPOCH

  constructor(topic: string, partition: number, limits: QueueLimits) {
    this.topic = topic
    this.partition = partition
    this.#limits = limits
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0
  }

  get hasInFlight(): boolean {
    return this.#inFlight.length > 0
  }

  get leader(): NodeId {
    return this.#leader
  }

  get leaderEpoch(): number {
    return this.#leaderEpoch
  }

  get batches(): readonly ProducerBatch[] {
    return this.#batches
  }

  /** The batch that takes the next record, if there is one. */
  get openBatch(): ProducerBatch | null {
    return this.#isOpen ? this.#batches[this.#batches.length - 1]! : null
  }

  /** The batch that `takeNextBatch` would return, ignoring linger and backoff; null if none may be sent now. */
  get nextBatch(): ProducerBatch | null {
    const index = this.#nextSendableIndex()
    return index === NONE ? null : this.#batches[index]!
  }

  /** Whether the next batch to send is closed to new records, so that lingering would gain nothing. */
  get hasFullBatch(): boolean {
    const { nextBatch } = this
    return nextBatch !== null && nextBatch !== this.openBatch
  }

  isInFlight(batch: ProducerBatch): boolean {
    return this.#inFlight.includes(batch)
  }

  /** Records the current leader. A new leader cancels the backoff from a failure at the old one. */
  onLeader(leader: NodeId, leaderEpoch: number): void {
    this.#leader = leader
    if (leaderEpoch === this.#leaderEpoch) return
    this.#leaderEpoch = leaderEpoch
    this.#retryAtMs = 0
  }

  /** Starts a new open batch; the current one takes no more records. */
  push(batch: ProducerBatch): void {
    this.#batches.push(batch)
    this.#isOpen = true
  }

  /**
   * The earliest time to send the next batch; Infinity if none is sendable. While earlier batches are in flight, a batch waits
   * until it is full, which gives fewer and larger requests.
   *
   * @param isUrgent skips lingering, because a flush is waiting or memory is full
   */
  readyAtMs(isUrgent: boolean): number {
    const index = this.#nextSendableIndex()
    if (index === NONE) return Infinity
    const isClosed = index < this.#batches.length - 1 || !this.#isOpen
    if (index > 0) return isClosed ? this.#retryAtMs : Infinity
    const nextBatch = this.#batches[index]!
    const isComplete = isClosed || nextBatch.sizeInBytes >= this.#limits.batchBytes
    const lingersUntilMs = isComplete || isUrgent ? 0 : nextBatch.createdMs + this.#limits.lingerMs
    return Math.max(this.#retryAtMs, lingersUntilMs)
  }

  /**
   * Whether the next batch may be added to a request that is being sent for other partitions. The batch's linger
   * time need not have passed.
   */
  canJoinRequest(nowMs: number): boolean {
    const index = this.#nextSendableIndex()
    if (index === NONE || nowMs < this.#retryAtMs) return false
    return index === 0 || index < this.#batches.length - 1 || !this.#isOpen
  }

  /** @param identity the producer id and epoch for sequence numbers; null without idempotence */
  takeNextBatch(identity: ProducerIdentity | null): ProducerBatch {
    const index = this.#nextSendableIndex()
    assert(index !== NONE, 'no batch of the partition may be sent')
    const batch = this.#batches[index]!
    if (index === this.#batches.length - 1) this.#isOpen = false
    if (identity !== null) this.#maybeAssignSequence(batch, identity)
    this.#inFlight.push(batch)
    this.lastTakenBytes = batch.sizeInBytes
    batch.wasFirst = index === 0
    batch.leaderEpoch = this.#leaderEpoch
    if (batch.sendOrder === 0) batch.sendOrder = ++this.#sentCount
    batch.attempts++
    return batch
  }

  /** An in-flight batch was delivered, or has failed permanently. */
  onDone(batch: ProducerBatch): void {
    removeBatch(this.#inFlight, batch)
    removeBatch(this.#batches, batch)
  }

  /** The batch is resent before all later ones, and no earlier than `atMs` unless the leader changes. */
  scheduleRetry(batch: ProducerBatch, atMs: number): void {
    removeBatch(this.#inFlight, batch)
    if (batch.leaderEpoch === this.#leaderEpoch) this.#retryAtMs = atMs
  }

  /** Replaces an in-flight batch that the broker rejected with `parts`, which take over its sequence numbers. */
  onSplit(batch: ProducerBatch, parts: readonly ProducerBatch[]): void {
    removeBatch(this.#inFlight, batch)
    this.#batches.splice(this.#batches.indexOf(batch), 1, ...parts)
  }

  /** Removes and returns the batches that are past their deadline, except those in flight. */
  takeExpired(nowMs: number): ProducerBatch[] {
    const isExpired = (batch: ProducerBatch): boolean =>
      batch.deadlineMs <= nowMs && !this.#inFlight.includes(batch)
    const expired = this.#batches.filter(isExpired)
    if (expired.length === 0) return expired
    if (expired.at(-1) === this.#batches.at(-1)) this.#isOpen = false
    for (const batch of this.#batches.splice(0)) if (!isExpired(batch)) this.#batches.push(batch)
    // If an expired batch had already been sent, we can't tell whether the broker stored it. Assume that it was not stored, which
    // leaves a gap in the sequence numbers.
    if (expired.some((batch) => batch.sequence !== null)) this.sequence.onGap()
    return expired
  }

  /** Removes and returns all batches, including those in flight. */
  takeAll(): ProducerBatch[] {
    this.#isOpen = false
    this.#inFlight = []
    return this.#batches.splice(0)
  }

  #nextSendableIndex(): number {
    const count = this.#batches.length
    if (this.#inFlight.length >= this.#limits.partitionInFlightMax) return NONE
    let index = 0
    while (index < count && this.#inFlight.includes(this.#batches[index]!)) index++
    if (index === count) return NONE
    // After a sequence gap, the producer epoch can't be bumped while batches of the old epoch are in flight.
    if (index === 0) return this.sequence.hasGap && this.#inFlight.length > 0 ? NONE : 0
    const isNew = this.#batches[index]!.attempts === 0
    const isInDedupWindow =
      this.#sentCount + 1 - this.#batches[0]!.sendOrder < this.#limits.partitionInFlightMax
    return isNew && isInDedupWindow && this.sequence.hasStoredBatch ? index : NONE
  }

  #maybeAssignSequence(batch: ProducerBatch, identity: ProducerIdentity): void {
    if (batch.sequence !== null && !(this.sequence.hasGap && !batch.isUncertain)) return
    if (this.sequence.hasGap) {
      // This batch is not stored, so the leader cannot have stored any later batch. All of them get new sequence
      // numbers.
      for (const later of this.#batches) later.sequence = null
    }
    batch.sequence = this.sequence.assign(batch.recordCount, identity)
  }
}

function removeBatch(batches: ProducerBatch[], batch: ProducerBatch): void {
  const index = batches.indexOf(batch)
  if (index === 0) batches.shift()
  else if (index > 0) batches.splice(index, 1)
}
