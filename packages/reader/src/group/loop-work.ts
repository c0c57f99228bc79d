/** The `GroupWork` for applications that iterate over messages. Batches stay in the reader until a loop requests them. */
import { ConfigError, MillraceError, partitionName } from '@millrace/client'
import type { GroupOffsets, TopicPartition } from '@millrace/client'
import type { OwnershipEnd } from '@millrace/member'
import type { ReaderControls } from '../partition-source.ts'
import type { GroupWork, WorkProgress } from './group-work.ts'
import { AssignedPartition, AssignedPartitions, type AssignedPartitionInit } from './assigned-partition.ts'
import type { MemberDriver } from './member-driver.ts'

/** A position to commit. `signal` is the message's signal, which identifies the assignment that delivered it. */
export interface CommitTarget extends TopicPartition {
  readonly endOffset: number
  readonly signal: AbortSignal | undefined
}

const SUPERSEDED_MESSAGE =
  'this loop was left, and a later subscription of the same consumer has its partitions now: use that subscription, or subscribe only once, with the option unfinished'
const READ_AHEAD_MESSAGE =
  "a stream, sendMany or a wrapper reads ahead in this reader, so a commit would include messages that are still buffered. Use reader.pipeTo(sink) instead of pipeline(reader, sink) or Readable.from(reader), and consumer.transform instead of sendMany. Or subscribe with commit: 'manual', and name each message once it is stored: reader.commit(message)"

export class LoopWork implements GroupWork {
  readonly held = new AssignedPartitions(Infinity)
  member!: MemberDriver
  #reader!: ReaderControls
  /** How each past partition assignment ended, keyed by the `signal` of the messages delivered during that assignment. */
  readonly #ownershipEnds = new WeakMap<AbortSignal, OwnershipEnd>()
  /** The position of a partition that was released during close while it still had delivered but uncommitted messages. */
  #uncommitted: CommitTarget | null = null
  #isReadAhead = false

  /* ------------------------------------------------ for the member */

  attach(member: MemberDriver, reader: ReaderControls): void {
    this.member = member
    this.#reader = reader
  }

  onPartitionAdded(start: AssignedPartitionInit): void {
    const { topic } = this.held.add(new AssignedPartition(start))
    const { cluster, subscription } = this.member.options
    if (!start.cursor.startsNearEnd || subscription.commit !== 'manual') return
    const message = `the group has no offset for a partition of ${topic}, and has from: 'latest'. Until the first commit, a restart skips what is written in between: call reader.commit() early, or leave out commit: 'manual'`
    cluster.warnings.warn(`loose-end:${topic}`, message, { topic })
  }

  onPartitionRemoved({ topic, partition, cursor, lost, ending }: AssignedPartition): void {
    this.#ownershipEnds.set(lost, ending!)
    if (this.member.isClosing && cursor.hasDelivered && cursor.position > ending!.storedOffset)
      this.#uncommitted = { topic, partition, endOffset: cursor.position, signal: lost }
  }

  progress({ cursor }: AssignedPartition): WorkProgress {
    const { inProgress } = this.#reader
    return {
      unfinished: inProgress.unfinishedOffsets(cursor),
      isInHand: inProgress.isProcessing(cursor),
      skipped: cursor.skipped,
    }
  }

  onReadAhead(): void {
    if (this.member.options.subscription.commit === 'processed') throw new ConfigError(READ_AHEAD_MESSAGE)
    this.#isReadAhead = true
  }

  isLeft(): boolean {
    return this.#reader.inProgress.haveAllLoopsExited
  }

  busyMs(): number {
    return this.#reader.busyMs()
  }

  /* ------------------------------------------------ for the application */

  /**
   * Called when the same consumer subscribes again. If the new subscription shares a topic with this one, and all of this
   * reader's `for await` loops have exited, this member must leave. Otherwise the new subscription would wait forever for this
   * member's partitions.
   * @returns whether the caller should close this member. If so, iterating over this reader again throws.
   */
  maybeSupersede(later: MemberDriver): boolean {
    const ownTopics = [
      ...this.member.options.subscription.topics,
      ...[...this.held.values()].map(({ topic }) => topic),
    ]
    const overlaps =
      ownTopics.some((topic) => later.includesTopic(topic)) ||
      later.options.subscription.topics.some((topic) => this.member.includesTopic(topic))
    if (!overlaps || !this.isLeft()) return false
    this.#reader.fail(new MillraceError('SUPERSEDED', SUPERSEDED_MESSAGE))
    return true
  }

  /** @param upTo the position to commit, or null for all delivered messages */
  async commit(upTo: CommitTarget | null): Promise<void> {
    if (upTo === null && this.#isReadAhead) throw new ConfigError(READ_AHEAD_MESSAGE)
    const lostCommitTarget = upTo === null ? this.#lostCommitTarget() : null
    if (lostCommitTarget === null) await this.#commit(upTo)
    else await Promise.all([this.#commit(lostCommitTarget), this.#commit(null)])
  }

  /** @param upTo the position to commit, or null for all delivered messages */
  offsetsForTransaction(upTo: CommitTarget | null): GroupOffsets {
    const { member } = this
    const { group, subscription } = member.options
    const { inProgress } = this.#reader
    if (subscription.commit !== 'manual')
      throw new ConfigError(
        "offsets needs subscribe(topics, { commit: 'manual' }): otherwise the reader also commits outside the transaction",
      )
    if (inProgress.loopCount > 1)
      throw new ConfigError(
        "offsets can't pass a message that another loop works on: use one loop, or consumer.transform",
      )
    if (upTo === null && this.#isReadAhead) throw new ConfigError(READ_AHEAD_MESSAGE)
    member.reportProgress(upTo && [upTo])
    const target = upTo ?? this.#lostCommitTarget()
    const held = target && this.held.get(partitionName(target))
    if (target !== null && (held === undefined || target.signal?.aborted === true))
      throw new MillraceError(
        'PARTITION_LOST',
        `this member no longer has ${partitionName(target)}, and its next owner gets the message again`,
      )
    const offsets = (held ? [held] : [...this.held.values()]).flatMap(
      ({ topic, partition, cursor, lost }) => {
        const offset = upTo?.endOffset ?? inProgress.deliveredEndOffset(cursor)
        return offset < 0
          ? []
          : { topic, partition, offset, ...member.commitFieldsAt(cursor, offset), signal: lost }
      },
    )
    const { identity } = member.status()
    return { group: group.group, ...identity, ...member.createEpochRefresher(identity), offsets }
  }

  #commit(upTo: CommitTarget | null): Promise<void> {
    if (upTo === null) {
      this.#reader.inProgress.confirmAll()
      return this.member.commit(null)
    }
    const { topic, partition, endOffset, signal } = upTo
    const ending = (signal && this.#ownershipEnds.get(signal)) ?? null
    const held = this.held.get(partitionName(upTo))
    if (held !== undefined) this.#reader.inProgress.confirm(held.cursor, endOffset, ending === null)
    return this.member.commit({ topic, partition, endOffset, ending })
  }

  /**
   * If `commit()` without an argument would refer to a partition that the member no longer owns, returns the position that it
   * would commit. Otherwise returns null.
   */
  #lostCommitTarget(): CommitTarget | null {
    // Inside a rebalance callback, `commit()` refers to the partitions that the member owns now. It does not refer to a lost
    // partition's message that a loop is still processing.
    if (this.member.callback.isInsideCallback) return null
    if (this.#uncommitted !== null && this.held.size === 0) return this.#uncommitted
    const { soleLoopPosition } = this.#reader.inProgress
    return soleLoopPosition?.signal?.aborted === true ? soleLoopPosition : null
  }
}
