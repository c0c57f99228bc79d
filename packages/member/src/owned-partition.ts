/**
 * One partition of a member, from its assignment until it is released or lost, with the offsets that may be committed for it.
 *
 * Invariant: the offset to commit never passes a delivered but unfinished message, in whatever order the others finish.
 */
import { assert, NO_LEADER_EPOCH, ZERO_UUID } from '@millrace/base'
import type { LeaderEpoch, TopicPartition, Uuid } from '@millrace/base'
import { type CommitMetadata, formatCommitMetadata } from '@millrace/protocol'
import type { OwnershipEnd } from './effect.ts'
import type { ReadProgress } from './event.ts'

/**
 * assigned (its offset is being fetched) → announcing (`onAssigned`) → reading → draining (a message is being processed) →
 * revoking (`onRevoked`) → releasing (the last commit) → gone. A partition that is lost goes from any state straight to gone.
 */
export type PartitionState =
  | 'assigned'
  | 'announcing'
  | 'reading'
  | 'draining'
  | 'revoking'
  | 'releasing'
  | 'gone'

export interface OffsetToCommit {
  readonly offset: number
  readonly leaderEpoch: LeaderEpoch
  readonly metadata: CommitMetadata
  /** A sequence number that increases with each commit scheduled for this partition. */
  readonly sequence: number
}

/** How often a member checks whether a seek's offset has been found. */
export const SEEK_POLL_MS = 10

export class OwnedPartition implements TopicPartition {
  readonly topic: string
  readonly partition: number
  state: PartitionState = 'assigned'
  /** The time at which the state began; kept for the states that have a deadline. */
  sinceMs = 0
  /** Id of the topic that the offsets belong to. */
  topicId: Uuid = ZERO_UUID
  /** Number of the metadata refresh that must be answered before the partition's committed offset is fetched. */
  refresh: number
  isDelivering = false
  /** Whether the application is processing a message of this partition. Assumed true after a `stop`, until the reader reports. */
  isInHand = false
  /** The group's committed offset; −1 if none, or unknown. */
  storedOffset = -1
  /** The offset that is waiting to be committed. */
  due: OffsetToCommit | null = null
  /** The `sequence` of the latest commit that has finished, whether the offset was stored or the commit was given up. */
  settledSequence = 0
  /** Whether to commit the start offset as soon as it is known. Otherwise the next owner might start elsewhere. */
  mustCommitStart = false
  /** The offset of the application's seek is still being looked up. */
  isSeeking = false
  /** The member's partitions that have a `due` offset. This partition adds and removes itself. */
  readonly #allDue: Set<OwnedPartition>
  #sequence = 0
  #storedMetadata: CommitMetadata = {}
  /** False once the brokers have rejected the metadata as too long. */
  #mayCommitProgress = true
  #progress: ReadProgress | null = null
  #seekCount = 0
  /** The offset that the application asked to commit; −1 if it has not asked since the last seek. */
  #requestedOffset = -1

  constructor({ topic, partition }: TopicPartition, refresh: number, allDue: Set<OwnedPartition>) {
    this.#allDue = allDue
    this.topic = topic
    this.partition = partition
    this.refresh = refresh
  }

  /** Whether the partition has been added to the reader, and not dropped yet. */
  get isStarted(): boolean {
    return this.state !== 'assigned' && this.state !== 'gone'
  }

  /** The offset after the last message that was handed out; −1 if unknown. */
  get position(): number {
    return this.#progress?.position ?? -1
  }

  get sinceOffset(): number | undefined {
    return this.#progress?.sinceOffset
  }

  get ownershipEnd(): OwnershipEnd {
    return {
      topicId: this.topicId,
      storedOffset: this.storedOffset,
      unfinishedOffset: this.#unfinishedOffset,
    }
  }

  /** @param storedOffset the group's committed offset, or −1 if it has none */
  onStarted(storedOffset: number, metadata: CommitMetadata): void {
    assert(this.state === 'assigned', 'a partition was started twice, or after it was gone')
    this.#storedMetadata = { ...metadata, topic: undefined, known: undefined, since: undefined }
    this.state = 'announcing'
    this.storedOffset = storedOffset
    this.#requestedOffset = storedOffset
  }

  /** The offset of `onStarted` has expired. Other clients and tools see it again only after a commit. */
  onStartExpired(): void {
    this.storedOffset = -1
    this.mustCommitStart = true
  }

  onProgress(progress: ReadProgress): void {
    this.isInHand = progress.isInHand
    this.isSeeking = progress.position < 0 && progress.seekCount > 0
    // The position is unknown while a seek's target is looked up. Keep the earlier progress, so that it can still be
    // committed.
    if (progress.position < 0) return
    if (progress.seekCount !== this.#seekCount) this.#requestedOffset = -1
    this.#seekCount = progress.seekCount
    this.#progress = progress
  }

  /**
   * Asks to commit the offset at which reading began with `from: 'latest'`. Without a commit, the next owner would start
   * at a later end of the log, and skip the records in between.
   */
  requestStartCommit(): void {
    const { startOffset = -1, seekCount = 0 } = this.#progress ?? {}
    if (this.#requestedOffset < 0 && seekCount === 0) this.#requestedOffset = startOffset
  }

  /** Records the application's request to commit up to `endOffset`. Unfinished messages still hold the commit back. */
  requestCommit(endOffset: number): void {
    this.#requestedOffset = Math.max(this.#requestedOffset, endOffset)
  }

  /**
   * Schedules a commit by setting `due` to the offset that the application asked to commit. With `isAutomatic`, the reader's
   * position is used instead if it is higher. In both cases the offset is capped at the first unfinished message.
   * @returns the `sequence` of the commit that stores this offset
   */
  scheduleCommit(isAutomatic: boolean): number {
    const skipped = this.#progress?.skipped
    if (skipped !== undefined && this.#requestedOffset >= skipped.offset)
      this.requestCommit(skipped.endOffset)
    const wanted = isAutomatic ? Math.max(this.position, this.#requestedOffset) : this.#requestedOffset
    const offset = Math.min(wanted, this.#unfinishedOffset)
    const fullMetadata = this.#progress?.metadata
    const metadata =
      fullMetadata === undefined || this.#mayCommitProgress ? fullMetadata : withoutProgress(fullMetadata)
    const hasChanged =
      metadata !== undefined && !isSameMetadata(metadata, this.due?.metadata ?? this.#storedMetadata)
    if (offset >= 0 && (hasChanged || offset !== (this.due?.offset ?? this.storedOffset)))
      this.due = {
        offset,
        leaderEpoch: this.epochAt(offset),
        metadata: metadata ?? {},
        sequence: ++this.#sequence,
      }
    if (this.due !== null) this.#allDue.add(this)
    return this.due?.sequence ?? this.settledSequence
  }

  /** @param isStored false if the commit was given up; an earlier try may still have stored it */
  onCommitSettled({ offset, metadata, sequence }: OffsetToCommit, isStored: boolean): void {
    this.#storedMetadata = metadata
    this.storedOffset = isStored ? offset : -1
    this.settledSequence = Math.max(this.settledSequence, sequence)
    if (this.due?.sequence === sequence) this.due = null
    if (this.due === null) this.#allDue.delete(this)
  }

  /** Strips per-message progress from the pending commit after OFFSET_METADATA_TOO_LARGE. @returns whether a retry can help */
  shortenMetadata(rejected: OffsetToCommit): boolean {
    if (this.due === null || !hasProgress(rejected.metadata)) return false
    this.#mayCommitProgress = false
    this.due = { ...this.due, metadata: withoutProgress(this.due.metadata) }
    return true
  }

  /** The leader epoch of the message before `offset`. The next owner uses it to detect a truncated log (KIP-320). */
  epochAt(
    offset: number,
    read: Pick<ReadProgress, 'position' | 'epochs'> | null = this.#progress,
  ): LeaderEpoch {
    if (read === null || offset > read.position) return NO_LEADER_EPOCH
    return read.epochs.findLast((start) => start.offset <= offset)?.leaderEpoch ?? NO_LEADER_EPOCH
  }

  get #unfinishedOffset(): number {
    let first = Infinity
    for (const offset of this.#progress?.unfinished ?? []) first = Math.min(first, offset)
    return first
  }
}

/** Whether the metadata says anything about single messages. */
export function hasProgress(metadata: CommitMetadata): boolean {
  return !isSameMetadata(withoutProgress(metadata), metadata)
}

function withoutProgress(metadata: CommitMetadata): CommitMetadata {
  return { ...metadata, at: undefined, done: undefined, failed: undefined }
}

function isSameMetadata(one: CommitMetadata, other: CommitMetadata): boolean {
  return formatCommitMetadata(one) === formatCommitMetadata(other)
}
