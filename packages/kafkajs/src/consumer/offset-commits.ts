/**
 * Decides when offsets are committed, by kafkajs's options, and reports the commits.
 *
 * Invariant: an automatic commit stores a buffer's `finishedOffset`, so it never passes an unfinished message.
 */
import { messageOf } from '@millrace/base'
import type { ClientEnv } from '@millrace/base'
import { BrokerError, MillraceError } from '@millrace/client'
import type { PartitionBuffer } from './slices/partition-buffer.ts'
import type { SliceMember } from './slices/slice-member.ts'
import { ErrorCode } from '@millrace/protocol'
import { createProtocolError } from '../errors/protocol-error.ts'
import { toKafkaJSError } from '../errors/to-kafkajs-error.ts'
import type { TopicOffsets } from '../types/client.ts'
import type { OffsetToCommit } from './arguments.ts'
import { EVENTS } from './events.ts'
import type { RunSettings } from './run-settings.ts'

export interface OffsetCommitsOptions {
  readonly member: SliceMember
  readonly settings: RunSettings
  readonly env: Pick<ClientEnv, 'clock' | 'timers'>
  readonly onFatal: (error: Error) => void
}

interface CommitState {
  /** The last offset sent in a commit, manual or automatic; null before the first, and −1 after a failed commit. */
  sentOffset: number | null
  /** The buffer's `finishedOffset` when it was last picked for a commit; null before the first time. */
  seenOffset: number | null
  /** The last offset that the group has confirmed. */
  storedOffset: number
}

/** Batches that end within this time share one commit. A fast consumer would otherwise spend much of its time on commits. */
const COMMIT_COOLDOWN_MS = 25

export class OffsetCommits {
  /** Whether `autoCommitInterval` or `autoCommitThreshold` is set. */
  readonly commitsWithinBatch: boolean
  /** How many offsets were finished since the last commit. */
  finishedCount = 0
  readonly #options: OffsetCommitsOptions
  readonly #states = new WeakMap<PartitionBuffer, CommitState>()
  #committedAtMs: number
  /** Set for `COMMIT_COOLDOWN_MS` after an end-of-batch commit; otherwise null. */
  #cooldown: { isCommitPending: boolean } | null = null
  /** Settles when the latest commit has ended. Commits end in the order of their calls. */
  #lastCommit: Promise<unknown> = Promise.resolve()

  constructor(options: OffsetCommitsOptions) {
    const { autoCommitInterval, autoCommitThreshold } = options.settings
    this.#options = options
    this.commitsWithinBatch = autoCommitInterval !== Infinity || autoCommitThreshold !== Infinity
    this.#committedAtMs = options.env.clock.monoMs()
  }

  get isDue(): boolean {
    const { settings, env } = this.#options
    if (this.finishedCount >= settings.autoCommitThreshold) return true
    const { autoCommitInterval } = settings
    return autoCommitInterval !== Infinity && env.clock.monoMs() >= this.#committedAtMs + autoCommitInterval
  }

  uncommittedOffsets(): TopicOffsets[] {
    return groupOffsetsByTopic(
      this.#buffers.filter((buffer) => this.#isUncommitted(buffer)).map(toFinishedOffset),
    )
  }

  isCommitted(buffer: PartitionBuffer): boolean {
    return this.#stateOf(buffer).storedOffset === buffer.finishedOffset
  }

  onTransactionCommitted(topics: readonly TopicOffsets[]): void {
    for (const { topic, partitions } of topics)
      for (const { partition, offset } of partitions) {
        const buffer = this.#options.member.bufferOf({ topic, partition })
        if (buffer === undefined) continue
        Object.assign(this.#stateOf(buffer), { sentOffset: Number(offset), storedOffset: Number(offset) })
      }
  }

  async commit(offsets: readonly OffsetToCommit[]): Promise<void> {
    try {
      await this.#sendCommit(offsets, true)
    } catch (error) {
      throw isPartitionLostError(error)
        ? createProtocolError(ErrorCode.UNKNOWN_MEMBER_ID, error)
        : toKafkaJSError(error)
    }
  }

  commitFinished(): Promise<void> {
    return this.commit(this.#takeUncommittedOffsets(this.#buffers))
  }

  /** Commits all finished offsets if `autoCommit` is on. Never rejects. */
  async autoCommit(): Promise<void> {
    if (this.#options.settings.autoCommit)
      await this.#sendAutoCommit(this.#takeUncommittedOffsets(this.#buffers), true)
  }

  /** Auto-commits now or after the cooldown. The next handler doesn't wait for the commit, but a revocation and `stop` do. */
  onBatchEnd(): void {
    if (!this.#options.settings.autoCommit) return
    if (this.#cooldown !== null) return void (this.#cooldown.isCommitPending = true)
    const cooldown = (this.#cooldown = { isCommitPending: false })
    this.#options.env.timers.after(COMMIT_COOLDOWN_MS, () => {
      this.#cooldown = null
      if (cooldown.isCommitPending) this.onBatchEnd()
    })
    void this.autoCommit()
  }

  /** Called on each fetch and heartbeat, to commit positions moved by a seek or by skipping transaction markers. */
  onTick(): void {
    if (this.#cooldown === null) void this.commitMovedPositions()
  }

  /**
   * Commits positions that a seek or skipped transaction markers have moved. Also commits the initial position of a partition
   * without `fromBeginning`, so that its next owner doesn't start at a later log end and miss records. Never rejects.
   */
  async commitMovedPositions(
    buffers = this.#buffers.filter(({ hasSliceInProgress: isInHand }) => !isInHand),
  ): Promise<void> {
    const { settings } = this.#options
    if (!settings.autoCommit) return
    const changed = buffers.filter((buffer) => buffer.finishedOffset !== this.#stateOf(buffer).seenOffset)
    if (changed.length === 0) return
    const starting = changed.filter((buffer) => {
      const isNew = buffer.storedOffset < 0 && this.#stateOf(buffer).sentOffset === null
      const isAtStart = buffer.finishedOffset >= 0 && !this.#isUncommitted(buffer)
      return isNew && isAtStart && settings.topics.get(buffer.topic) === 'latest'
    })
    const moved = this.#takeUncommittedOffsets(changed)
    await Promise.all([
      this.#sendAutoCommit(starting.map(toFinishedOffset), false),
      this.#sendAutoCommit(moved, true),
    ])
  }

  /** Auto-commits all moved positions, and waits for all commits in flight. Never rejects. */
  async flush(): Promise<void> {
    await this.commitMovedPositions(this.#buffers)
    await this.#lastCommit
  }

  get #buffers(): PartitionBuffer[] {
    return [...this.#options.member.buffers]
  }

  #stateOf(buffer: PartitionBuffer): CommitState {
    let state = this.#states.get(buffer)
    if (state === undefined)
      this.#states.set(
        buffer,
        (state = { sentOffset: null, seenOffset: null, storedOffset: buffer.storedOffset }),
      )
    return state
  }

  #isUncommitted(buffer: PartitionBuffer): boolean {
    const { finishedOffset, storedOffset, startOffset } = buffer
    const known = this.#stateOf(buffer).sentOffset ?? (storedOffset < 0 ? startOffset : storedOffset)
    return finishedOffset >= 0 && finishedOffset !== known
  }

  #takeUncommittedOffsets(buffers: readonly PartitionBuffer[]): OffsetToCommit[] {
    const moved = buffers.filter((buffer) => this.#isUncommitted(buffer))
    for (const buffer of moved) this.#stateOf(buffer).seenOffset = buffer.finishedOffset
    return moved.map(toFinishedOffset)
  }

  async #sendAutoCommit(offsets: readonly OffsetToCommit[], emitsEvent: boolean): Promise<void> {
    try {
      await this.#sendCommit(offsets, emitsEvent)
    } catch (error) {
      // The member has already warned of lost partitions.
      if (isPartitionLostError(error)) return
      if (error instanceof BrokerError && !error.retriable)
        return this.#options.onFatal(toKafkaJSError(error))
      const { groupId, logger } = this.#options.settings
      logger.warn(`Offsets were not committed, so their messages may come again: ${messageOf(error)}`, {
        groupId,
      })
    }
  }

  async #sendCommit(offsets: readonly OffsetToCommit[], emitsEvent: boolean): Promise<void> {
    if (offsets.length === 0) return
    const { member, settings, env } = this.#options
    this.finishedCount = 0
    this.#committedAtMs = env.clock.monoMs()
    const own = offsets.flatMap((each) => {
      const buffer = member.bufferOf(each)
      return buffer === undefined ? [] : { state: this.#stateOf(buffer), offset: each.offset }
    })
    for (const { state, offset } of own) state.sentOffset = offset
    const storing = member.commit(offsets)
    this.#lastCommit = Promise.allSettled([storing])
    try {
      await storing
    } catch (error) {
      // After a failure the committed offset is unknown, so treat all finished offsets as uncommitted.
      for (const { state, offset } of own)
        if (state.sentOffset === offset) Object.assign(state, { sentOffset: -1, seenOffset: null })
      throw error
    }
    for (const { state, offset } of own) state.storedOffset = offset
    const { instrumentation, groupId } = settings
    if (!emitsEvent || !instrumentation.hasListeners(EVENTS.COMMIT_OFFSETS)) return
    const { memberId, generationId: groupGenerationId } = member.identity
    const topics = groupOffsetsByTopic(offsets)
    instrumentation.emit(EVENTS.COMMIT_OFFSETS, { groupId, memberId, groupGenerationId, topics })
  }
}

function isPartitionLostError(error: unknown): error is MillraceError & { readonly code: 'PARTITION_LOST' } {
  return error instanceof MillraceError && error.code === 'PARTITION_LOST'
}

function toFinishedOffset({ topic, partition, finishedOffset }: PartitionBuffer): OffsetToCommit {
  return { topic, partition, offset: finishedOffset, metadata: null }
}

function groupOffsetsByTopic(offsets: readonly OffsetToCommit[]): TopicOffsets[] {
  return [...Map.groupBy(offsets, ({ topic }) => topic)].map(([topic, ofTopic]) => ({
    topic,
    partitions: ofTopic.map(({ partition, offset, metadata }) => ({
      partition,
      offset: String(offset),
      ...(metadata === null ? {} : { metadata }),
    })),
  }))
}
