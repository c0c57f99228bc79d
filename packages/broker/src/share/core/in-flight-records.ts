/**
 * What a share group has done with the records of one partition (KIP-932): a start offset, and above it ranges of offsets that
 * are available, acquired, archiving or complete. Offsets after the last range are available, and were never delivered.
 *
 * Kafka's lock limit counts all offsets from the start offset on, so one slow record stops its partition. Here only acquired
 * records count. Complete neighbours merge, so the number of ranges stays below twice the number of unfinished records.
 *
 * Unless the group has no dead-letter topic, a record that is rejected or reaches the delivery limit is *archiving* until its dead letter is
 * committed (KIP-1191). It is not delivered again, and it holds back the start offset, but no other record.
 *
 * Must not know: the log, how the state is stored, which fetches wait.
 * Invariants: the ranges are contiguous from the start offset on, and the first is not complete. The start offset never falls.
 * A complete record stays complete. An offset has at most one lock. Only `archive` ends the state archiving.
 */
import { assert } from '@millrace/base'
import { AcknowledgeType, DeliveryState, ErrorCode } from '@millrace/protocol'
import { type AcknowledgementRun, invalidRequest, type ShareError } from './acknowledgements.ts'
import type { Acquisition, AcquisitionLock, QuotaClient } from './acquisition.ts'

interface StateBatch {
  readonly firstOffset: number
  lastOffset: number
  readonly deliveryState: number
  readonly deliveryCount: number
}

/** The part of the state that survives a leader change. */
export interface StoredRecords {
  readonly startOffset: number
  readonly stateBatches: readonly StateBatch[]
  readonly discardedCount: number
}

/** Why records wait for their dead letters. */
interface Archiving {
  /** Otherwise they have reached the delivery limit. */
  readonly isRejected: boolean
  /** The member that had them last. It is not stored, so it is null after a load. */
  readonly client: QuotaClient | null
}

/** Consecutive records whose dead letters differ only in their offset. */
export interface ArchivingRun extends Archiving {
  readonly firstOffset: number
  readonly endOffset: number
  readonly deliveryCount: number
}

/** What becomes of a record whose delivery has failed. */
export interface FailurePolicy {
  readonly deliveryCountLimit: number
  readonly deadLetterTopic: 'default' | 'named' | 'none'
}

interface OffsetRange {
  firstOffset: number
  endOffset: number
  /** Acknowledged or archived. Nothing depends on which of the two, and without the distinction more ranges merge. */
  isComplete: boolean
  lock: AcquisitionLock | null
  archiving: Archiving | null
  deliveryCount: number
  /** How many records were acquired together at the first delivery; 0 until that delivery has ended. */
  firstDeliverySize: number
}

/** Counts the records whose delivery has ended without success. */
export interface ReleaseCounts {
  /** Records that lost their lock. */
  released: number
  /** Those of them that were archived at the delivery limit, without a dead letter. */
  archived: number
}

export class InFlightRecords {
  /** Rises with each change that must be stored. Acquisitions and renewals are not. */
  version = 0
  readonly #ranges: OffsetRange[]
  #startOffset: number
  #discardedCount: number
  #acquiredCount = 0
  /** The available records within the ranges. */
  #availableCount = 0
  #archivingRangeCount = 0
  /** The log has deleted the records below this offset. */
  #logStartOffset = 0
  #nextExpiryMs = Infinity

  private constructor(startOffset: number, ranges: OffsetRange[], discardedCount: number) {
    this.#startOffset = startOffset
    this.#ranges = ranges
    this.#discardedCount = discardedCount
    let offset = startOffset
    for (const range of this.#ranges) {
      assert(range.firstOffset === offset && range.endOffset > offset, 'in-flight records are contiguous')
      offset = range.endOffset
      this.#count(range, 1)
    }
    this.#dropCompletePrefix()
  }

  /** @param endOffset what is stored about the offsets from here on is left out, because the log has lost those records */
  static fromStored(stored: StoredRecords, endOffset: number): InFlightRecords {
    const startOffset = Math.min(stored.startOffset, endOffset)
    const ranges: OffsetRange[] = []
    for (const { firstOffset, lastOffset, deliveryState, deliveryCount } of stored.stateBatches) {
      if (firstOffset >= endOffset) break
      const previousEnd = ranges.at(-1)?.endOffset ?? startOffset
      if (previousEnd < firstOffset) ranges.push(undeliveredRange(previousEnd, firstOffset))
      const range = undeliveredRange(firstOffset, Math.min(lastOffset + 1, endOffset))
      if (deliveryState === DeliveryState.AVAILABLE)
        ranges.push({ ...range, deliveryCount, firstDeliverySize: lastOffset + 1 - firstOffset })
      else if (
        deliveryState === DeliveryState.ARCHIVING ||
        deliveryState === DeliveryState.ARCHIVING_AT_LIMIT
      ) {
        const archiving = { isRejected: deliveryState === DeliveryState.ARCHIVING, client: null }
        ranges.push({ ...range, deliveryCount, archiving })
      } else ranges.push({ ...range, isComplete: true })
    }
    return new InFlightRecords(startOffset, ranges, stored.discardedCount)
  }

  get startOffset(): number {
    return this.#startOffset
  }

  /** No record from this offset on was ever delivered. */
  get endOffset(): number {
    return this.#ranges.at(-1)?.endOffset ?? this.#startOffset
  }

  get acquiredCount(): number {
    return this.#acquiredCount
  }

  get rangeCount(): number {
    return this.#ranges.length
  }

  get archivingRangeCount(): number {
    return this.#archivingRangeCount
  }

  /** No lock expires before this monotonic time. */
  get nextExpiryMs(): number {
    return this.#acquiredCount === 0 ? Infinity : this.#nextExpiryMs
  }

  /** The lowest available offset that is at least `from`. */
  nextAvailable(from = 0): number {
    if (this.#availableCount > 0) {
      for (let at = this.#indexOf(from); at < this.#ranges.length; at++) {
        const range = this.#ranges[at]!
        if (isAvailable(range)) return Math.max(from, range.firstOffset)
      }
    }
    return Math.max(from, this.endOffset)
  }

  /** Locks as many of one log batch's available records as `acquisition` takes, lowest offsets first. */
  acquire(acquisition: Acquisition, batchOffset: number, batchEndOffset: number): void {
    acquisition.beginBatch()
    for (let offset = this.nextAvailable(batchOffset); offset < batchEndOffset;) {
      const available = this.#ranges[this.#indexOf(offset)] ?? undeliveredRange(offset, batchEndOffset)
      const taken = acquisition.take({
        firstOffset: offset,
        endOffset: Math.min(available.endOffset, batchEndOffset),
        deliveryCount: available.deliveryCount,
        firstDeliverySize: available.firstDeliverySize,
      })
      if (taken === null) return
      this.#update(offset, taken.lastOffset + 1, (range) => {
        assert(isAvailable(range), 'only available records are acquired')
        range.lock = acquisition.lock
        range.deliveryCount = taken.deliveryCount
      })
      offset = this.nextAvailable(taken.lastOffset + 1)
    }
  }

  /** Archives the available offsets of a span without deliverable records: a gap, a marker or an aborted batch. */
  archiveAvailable(firstOffset: number, endOffset: number): void {
    const from = this.nextAvailable(firstOffset)
    if (from >= endOffset) return
    this.version++
    this.#update(from, endOffset, (range) => {
      if (isAvailable(range)) complete(range)
    })
  }

  /**
   * Forgets the records that the log has deleted, even acquired ones. Archiving ones still get their dead letters.
   * @returns how many of them were available
   */
  onLogStart(logStartOffset: number): number {
    if (logStartOffset <= this.#firstLiveOffset) return 0
    this.#logStartOffset = logStartOffset
    let availableCount = 0
    this.version++
    this.#update(this.#startOffset, logStartOffset, (range) => {
      if (isAvailable(range)) availableCount += sizeOf(range)
      if (range.archiving === null) complete(range)
    })
    return availableCount
  }

  /** @returns null if the member may acknowledge all of these offsets. It may always acknowledge those below the start offset, and deleted ones. */
  checkAcknowledgements(memberId: string, runs: readonly AcknowledgementRun[]): ShareError | null {
    const ranges = this.#ranges
    for (const { firstOffset, endOffset } of runs) {
      const from = Math.max(firstOffset, this.#firstLiveOffset)
      if (endOffset <= from) continue
      if (ranges.length === 0) return notAcquiredError(from)
      if (endOffset > this.endOffset) return invalidRequest(`offset ${endOffset - 1} was never acquired`)
      for (let at = this.#indexOf(from); (ranges[at]?.firstOffset ?? Infinity) < endOffset; at++) {
        const range = ranges[at]!
        if (range.lock?.memberId !== memberId) return notAcquiredError(Math.max(from, range.firstOffset))
      }
    }
    return null
  }

  /** Whether one of the runs ends within a range, so that acknowledging it may need more memory. */
  splitsRanges(runs: readonly AcknowledgementRun[]): boolean {
    const isInside = (offset: number): boolean =>
      (this.#ranges[this.#indexOf(offset)]?.firstOffset ?? offset) < offset
    return runs.some(({ firstOffset, endOffset }) => isInside(firstOffset) || isInside(endOffset))
  }

  /** Applies runs that have passed `checkAcknowledgements`. @param renewedUntilMs the expiry of renewed locks */
  acknowledge(
    runs: readonly AcknowledgementRun[],
    policy: FailurePolicy,
    renewedUntilMs: number,
  ): ReleaseCounts {
    const counts = { released: 0, archived: 0 }
    for (const { firstOffset, endOffset, type } of runs) {
      if (endOffset <= this.#firstLiveOffset) continue
      if (type !== AcknowledgeType.RENEW) this.version++
      this.#update(Math.max(firstOffset, this.#firstLiveOffset), endOffset, (range) => {
        assert(range.lock !== null, 'only acquired records are acknowledged')
        if (type === AcknowledgeType.RENEW) range.lock = { ...range.lock, expiresAtMs: renewedUntilMs }
        else if (type === AcknowledgeType.RELEASE) this.#release(range, policy, counts)
        else if (type === AcknowledgeType.REJECT) this.#fail(range, policy, true)
        else complete(range)
      })
    }
    return counts
  }

  expireLocks(nowMs: number, policy: FailurePolicy): ReleaseCounts {
    return this.#releaseWhere((lock) => lock.expiresAtMs <= nowMs, policy)
  }

  /** The lost delivery counts, or a record that crashes its members would be delivered forever (KAFKA-19972). */
  releaseMember(memberId: string, policy: FailurePolicy): ReleaseCounts {
    return this.#releaseWhere((lock) => lock.memberId === memberId, policy)
  }

  /** The first archiving records, which all have the same client. */
  firstArchiving(recordsMax: number): ArchivingRun[] {
    const runs: ArchivingRun[] = []
    let left = recordsMax
    for (const { firstOffset, endOffset, deliveryCount, archiving } of this.#ranges) {
      if (archiving === null) continue
      if (runs.length > 0 && !isSameClient(runs[0]!.client, archiving.client)) continue
      const count = Math.min(left, endOffset - firstOffset)
      runs.push({ ...archiving, firstOffset, endOffset: firstOffset + count, deliveryCount })
      if ((left -= count) === 0) break
    }
    return runs
  }

  /** Completes archiving records whose dead letters are committed. */
  archive(firstOffset: number, endOffset: number): void {
    this.version++
    this.#update(firstOffset, endOffset, (range) => {
      assert(range.archiving !== null, 'only archiving records get dead letters')
      complete(range)
    })
  }

  /** Completes all archiving records without dead letters, because the group no longer has a topic for them. @returns their number */
  discardArchiving(): number {
    const runs = this.#ranges.filter(({ archiving }) => archiving !== null).map((range) => ({ ...range }))
    const count = runs.reduce((sum, run) => sum + sizeOf(run), 0)
    for (const { firstOffset, endOffset } of runs) this.archive(firstOffset, endOffset)
    this.#discardedCount += count
    return count
  }

  /** Locks are not stored. An acquired record is stored as available, with its earlier delivery count. */
  toStored(): StoredRecords {
    const stateBatches: StateBatch[] = []
    for (const range of this.#ranges) {
      const deliveryCount = range.deliveryCount - (range.lock === null ? 0 : 1)
      if (!range.isComplete && deliveryCount === 0) continue
      const deliveryState = storedStateOf(range)
      const { firstOffset } = range
      const lastOffset = range.endOffset - 1
      const last = stateBatches.at(-1)
      const continuesLast =
        last?.lastOffset === firstOffset - 1 &&
        last.deliveryState === deliveryState &&
        last.deliveryCount === deliveryCount
      if (continuesLast) last.lastOffset = lastOffset
      else stateBatches.push({ firstOffset, lastOffset, deliveryState, deliveryCount })
    }
    return { startOffset: this.#startOffset, stateBatches, discardedCount: this.#discardedCount }
  }

  /** The available and the acquired ranges, in ascending order. */
  *unfinished(): Generator<{ firstOffset: number; endOffset: number; isAcquired: boolean }> {
    for (const { firstOffset, endOffset, isComplete, lock, archiving } of this.#ranges)
      if (!isComplete && archiving === null) yield { firstOffset, endOffset, isAcquired: lock !== null }
  }

  /** Below this offset, all records are complete or deleted. Only archiving records keep the start offset below it. */
  get #firstLiveOffset(): number {
    return Math.max(this.#startOffset, this.#logStartOffset)
  }

  #releaseWhere(matches: (lock: AcquisitionLock) => boolean, policy: FailurePolicy): ReleaseCounts {
    const counts = { released: 0, archived: 0 }
    if (this.#acquiredCount === 0) return counts
    this.#nextExpiryMs = Infinity
    this.#update(this.#startOffset, this.endOffset, (range) => {
      if (range.lock !== null && matches(range.lock)) this.#release(range, policy, counts)
    })
    if (counts.released > 0) this.version++
    return counts
  }

  #release(range: OffsetRange, policy: FailurePolicy, counts: ReleaseCounts): void {
    const lock = range.lock!
    counts.released += sizeOf(range)
    if (range.deliveryCount >= policy.deliveryCountLimit && !lock.handlesDeliveryLimit) {
      if (policy.deadLetterTopic === 'none') counts.archived += sizeOf(range)
      return this.#fail(range, policy, false)
    }
    range.firstDeliverySize ||= lock.recordCount
    range.lock = null
  }

  /** Ends the deliveries of acquired records for good. */
  #fail(range: OffsetRange, { deadLetterTopic }: FailurePolicy, isRejected: boolean): void {
    // A member that writes its own dead letters rejects only the records that its program wants to skip.
    if (deadLetterTopic === 'none' || (deadLetterTopic === 'default' && range.lock!.handlesDeliveryLimit)) {
      this.#discardedCount += sizeOf(range)
      return complete(range)
    }
    range.archiving = { isRejected, client: range.lock!.client }
    range.lock = null
    range.firstDeliverySize = 0
  }

  /** Calls `change` for the ranges that cover exactly these offsets, and then restores the invariants. */
  #update(firstOffset: number, endOffset: number, change: (range: OffsetRange) => void): void {
    assert(firstOffset >= this.#startOffset && firstOffset < endOffset, 'a change covers in-flight offsets')
    const ranges = this.#ranges
    if (endOffset > this.endOffset) {
      const added = undeliveredRange(this.endOffset, endOffset)
      ranges.push(added)
      this.#count(added, 1)
    }
    const first = this.#splitAt(firstOffset)
    const end = this.#splitAt(endOffset)
    for (let at = first; at < end; at++) {
      const range = ranges[at]!
      this.#count(range, -1)
      change(range)
      this.#count(range, 1)
    }
    this.#mergeBetween(Math.max(0, first - 1), Math.min(ranges.length, end + 1))
    this.#dropCompletePrefix()
  }

  /** @returns the index of the range that starts at `offset` */
  #splitAt(offset: number): number {
    const at = this.#indexOf(offset)
    const range = this.#ranges[at]
    if (range === undefined || range.firstOffset === offset) return at
    this.#ranges.splice(at + 1, 0, { ...range, firstOffset: offset })
    range.endOffset = offset
    if (range.archiving !== null) this.#archivingRangeCount++
    return at + 1
  }

  #mergeBetween(first: number, end: number): void {
    const ranges = this.#ranges
    let last = first
    for (let at = first + 1; at < end; at++) {
      const range = ranges[at]!
      if (hasSameState(ranges[last]!, range)) {
        ranges[last]!.endOffset = range.endOffset
        if (range.archiving !== null) this.#archivingRangeCount--
      } else ranges[++last] = range
    }
    if (last + 1 < end) ranges.splice(last + 1, end - last - 1)
  }

  #dropCompletePrefix(): void {
    while (this.#ranges[0]?.isComplete === true) this.#startOffset = this.#ranges.shift()!.endOffset
  }

  #count(range: OffsetRange, sign: 1 | -1): void {
    if (isAvailable(range)) this.#availableCount += sign * sizeOf(range)
    if (range.archiving !== null) this.#archivingRangeCount += sign
    if (range.lock === null) return
    if (this.#acquiredCount === 0) this.#nextExpiryMs = Infinity
    this.#acquiredCount += sign * sizeOf(range)
    if (sign === 1) this.#nextExpiryMs = Math.min(this.#nextExpiryMs, range.lock.expiresAtMs)
  }

  /** The index of the first range that ends after `offset`; the number of ranges if there is none. */
  #indexOf(offset: number): number {
    let low = 0
    let high = this.#ranges.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#ranges[middle]!.endOffset > offset) high = middle
      else low = middle + 1
    }
    return low
  }
}

export function notAcquiredError(offset: number): ShareError {
  return {
    errorCode: ErrorCode.INVALID_RECORD_STATE,
    errorMessage: `the member does not hold the acquisition lock on offset ${offset}`,
  }
}

function undeliveredRange(firstOffset: number, endOffset: number): OffsetRange {
  return {
    firstOffset,
    endOffset,
    isComplete: false,
    lock: null,
    archiving: null,
    deliveryCount: 0,
    firstDeliverySize: 0,
  }
}

function complete(range: OffsetRange): void {
  range.isComplete = true
  range.lock = null
  range.archiving = null
  range.deliveryCount = 0
  range.firstDeliverySize = 0
}

function isAvailable({ isComplete, lock, archiving }: OffsetRange): boolean {
  return !isComplete && lock === null && archiving === null
}

function storedStateOf({ isComplete, archiving }: OffsetRange): number {
  if (archiving === null) return isComplete ? DeliveryState.ACKNOWLEDGED : DeliveryState.AVAILABLE
  return archiving.isRejected ? DeliveryState.ARCHIVING : DeliveryState.ARCHIVING_AT_LIMIT
}

function isSameClient(one: QuotaClient | null | undefined, other: QuotaClient | null | undefined): boolean {
  return one?.principal === other?.principal && one?.clientId === other?.clientId
}

function sizeOf({ firstOffset, endOffset }: OffsetRange): number {
  return endOffset - firstOffset
}

function hasSameState(one: OffsetRange, other: OffsetRange): boolean {
  return (
    one.isComplete === other.isComplete &&
    one.lock === other.lock &&
    one.archiving?.isRejected === other.archiving?.isRejected &&
    isSameClient(one.archiving?.client, other.archiving?.client) &&
    one.deliveryCount === other.deliveryCount &&
    one.firstDeliverySize === other.firstDeliverySize
  )
}
