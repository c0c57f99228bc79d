/**
 * Decides when offsets are committed, by kafkajs's options, and reports the commits.
 *
 * Invariant: an automatic commit stores a shelf's `finishedOffset`, so it never passes an unfinished message.
 */
import { messageOf } from '@millrace/base'
import type { ClientEnv } from '@millrace/base'
import { BrokerError, MillraceError } from '@millrace/client'
import type { PartitionShelf } from './portions/partition-shelf.ts'
import type { PortionMember } from './portions/portion-member.ts'
import { ErrorCode } from '@millrace/protocol'
import { protocolError } from '../errors/protocol-error.ts'
import { toKafkaJSError } from '../errors/to-kafkajs-error.ts'
import type { TopicOffsets } from '../types/client.ts'
import type { OffsetToCommit } from './arguments.ts'
import { EVENTS } from './events.ts'
import type { RunSettings } from './run-settings.ts'

export interface OffsetCommitsOptions {
  readonly member: PortionMember
  readonly settings: RunSettings
  readonly env: Pick<ClientEnv, 'clock' | 'timers'>
  readonly onFatal: (error: Error) => void
}

interface Ledger {
  /** The last offset that was sent, by the application or automatically; null before the first. */
  sentOffset: number | null
  /** The `finishedOffset` at the last commit of finished offsets; null before the first. */
  seenOffset: number | null
  /** The last offset that the group has confirmed. */
  storedOffset: number
}

/** Batches that end within this time share one commit. A fast consumer would otherwise spend much of its time on commits. */
const PAUSE_MS = 25

export class OffsetCommits {
  /** Whether `autoCommitInterval` or `autoCommitThreshold` is set. */
  readonly isPaced: boolean
  /** How many offsets were finished since the last commit. */
  finishedCount = 0
  readonly #options: OffsetCommitsOptions
  readonly #ledgers = new WeakMap<PartitionShelf, Ledger>()
  #committedAtMs: number
  /** Null outside the pause after a batch's commit. */
  #pause: { isCommitOwed: boolean } | null = null
  /** The end of the latest commit. Commits end in the order of their calls. */
  #last: Promise<unknown> = Promise.resolve()

  constructor(options: OffsetCommitsOptions) {
    const { autoCommitInterval, autoCommitThreshold } = options.settings
    this.#options = options
    this.isPaced = autoCommitInterval !== Infinity || autoCommitThreshold !== Infinity
    this.#committedAtMs = options.env.clock.monoMs()
  }

  get isDue(): boolean {
    const { settings, env } = this.#options
    if (this.finishedCount >= settings.autoCommitThreshold) return true
    const { autoCommitInterval } = settings
    return autoCommitInterval !== Infinity && env.clock.monoMs() >= this.#committedAtMs + autoCommitInterval
  }

  uncommitted(): TopicOffsets[] {
    return byTopic(this.#shelves.filter((shelf) => this.#isUncommitted(shelf)).map(finishedOf))
  }

  isCommitted(shelf: PartitionShelf): boolean {
    return this.#ledgerOf(shelf).storedOffset === shelf.finishedOffset
  }

  /** A transaction has committed these offsets for the group. */
  onTransaction(topics: readonly TopicOffsets[]): void {
    for (const { topic, partitions } of topics)
      for (const { partition, offset } of partitions) {
        const shelf = this.#options.member.shelfOf({ topic, partition })
        if (shelf === undefined) continue
        Object.assign(this.#ledgerOf(shelf), { sentOffset: Number(offset), storedOffset: Number(offset) })
      }
  }

  /** Commits offsets that the application gives. */
  async commit(offsets: readonly OffsetToCommit[]): Promise<void> {
    try {
      await this.#send(offsets, true)
    } catch (error) {
      throw isLost(error) ? protocolError(ErrorCode.UNKNOWN_MEMBER_ID, error) : toKafkaJSError(error)
    }
  }

  /** Commits all finished offsets, because the application asks for it. */
  commitFinished(): Promise<void> {
    return this.commit(this.#takeFinished(this.#shelves))
  }

  /** Commits all finished offsets if `autoCommit` is on. Never rejects. */
  async autoCommit(): Promise<void> {
    if (this.#options.settings.autoCommit) await this.#sendOwn(this.#takeFinished(this.#shelves), true)
  }

  /** Commits at once, or at the end of the pause. The next handler does not wait for it, but a handover and `stop` do. */
  onBatchEnd(): void {
    if (!this.#options.settings.autoCommit) return
    if (this.#pause !== null) return void (this.#pause.isCommitOwed = true)
    const pause = (this.#pause = { isCommitOwed: false })
    this.#options.env.timers.after(PAUSE_MS, () => {
      this.#pause = null
      if (pause.isCommitOwed) this.onBatchEnd()
    })
    void this.autoCommit()
  }

  /** Called every so often, to notice what has moved without a handler. */
  onTick(): void {
    if (this.#pause === null) void this.catchUp()
  }

  /**
   * Commits what has moved without a handler: by a seek, over transaction markers, or to the first position of a partition
   * without `fromBeginning`. Without that last commit, the next owner would start at a later end. Never rejects.
   */
  async catchUp(shelves = this.#shelves.filter(({ isInHand }) => !isInHand)): Promise<void> {
    const { settings } = this.#options
    if (!settings.autoCommit) return
    const resting = shelves.filter((shelf) => shelf.finishedOffset !== this.#ledgerOf(shelf).seenOffset)
    if (resting.length === 0) return
    const starting = resting.filter((shelf) => {
      const isNew = shelf.storedOffset < 0 && this.#ledgerOf(shelf).sentOffset === null
      const isAtStart = shelf.finishedOffset >= 0 && !this.#isUncommitted(shelf)
      return isNew && isAtStart && settings.topics.get(shelf.topic) === 'end'
    })
    const moved = this.#takeFinished(resting)
    await Promise.all([this.#sendOwn(starting.map(finishedOf), false), this.#sendOwn(moved, true)])
  }

  /** Catches up, and resolves when all commits so far have ended. Never rejects. */
  async flush(): Promise<void> {
    await this.catchUp(this.#shelves)
    await this.#last
  }

  get #shelves(): PartitionShelf[] {
    return [...this.#options.member.shelves]
  }

  #ledgerOf(shelf: PartitionShelf): Ledger {
    let ledger = this.#ledgers.get(shelf)
    if (ledger === undefined)
      this.#ledgers.set(
        shelf,
        (ledger = { sentOffset: null, seenOffset: null, storedOffset: shelf.storedOffset }),
      )
    return ledger
  }

  #isUncommitted(shelf: PartitionShelf): boolean {
    const { finishedOffset, storedOffset, startOffset } = shelf
    const known = this.#ledgerOf(shelf).sentOffset ?? (storedOffset < 0 ? startOffset : storedOffset)
    return finishedOffset >= 0 && finishedOffset !== known
  }

  #takeFinished(shelves: readonly PartitionShelf[]): OffsetToCommit[] {
    const moved = shelves.filter((shelf) => this.#isUncommitted(shelf))
    for (const shelf of moved) this.#ledgerOf(shelf).seenOffset = shelf.finishedOffset
    return moved.map(finishedOf)
  }

  async #sendOwn(offsets: readonly OffsetToCommit[], isReported: boolean): Promise<void> {
    try {
      await this.#send(offsets, isReported)
    } catch (error) {
      // The member has already warned of lost partitions.
      if (isLost(error)) return
      if (error instanceof BrokerError && !error.retriable)
        return this.#options.onFatal(toKafkaJSError(error))
      const { groupId, logger } = this.#options.settings
      logger.warn(`Offsets were not committed, so their messages may come again: ${messageOf(error)}`, {
        groupId,
      })
    }
  }

  async #send(offsets: readonly OffsetToCommit[], isReported: boolean): Promise<void> {
    if (offsets.length === 0) return
    const { member, settings, env } = this.#options
    this.finishedCount = 0
    this.#committedAtMs = env.clock.monoMs()
    const own = offsets.flatMap((each) => {
      const shelf = member.shelfOf(each)
      return shelf === undefined ? [] : { ledger: this.#ledgerOf(shelf), offset: each.offset }
    })
    for (const { ledger, offset } of own) ledger.sentOffset = offset
    const storing = member.commit(offsets)
    this.#last = Promise.allSettled([storing])
    try {
      await storing
    } catch (error) {
      // The group's offset is unknown now, so whatever is finished counts as uncommitted.
      for (const { ledger, offset } of own)
        if (ledger.sentOffset === offset) Object.assign(ledger, { sentOffset: -1, seenOffset: null })
      throw error
    }
    for (const { ledger, offset } of own) ledger.storedOffset = offset
    const { instrumentation, groupId } = settings
    if (!isReported || !instrumentation.hasListeners(EVENTS.COMMIT_OFFSETS)) return
    const { memberId, generationId: groupGenerationId } = member.identity
    const topics = byTopic(offsets)
    instrumentation.emit(EVENTS.COMMIT_OFFSETS, { groupId, memberId, groupGenerationId, topics })
  }
}

function isLost(error: unknown): error is MillraceError & { readonly code: 'PARTITION_LOST' } {
  return error instanceof MillraceError && error.code === 'PARTITION_LOST'
}

function finishedOf({ topic, partition, finishedOffset }: PartitionShelf): OffsetToCommit {
  return { topic, partition, offset: finishedOffset, metadata: null }
}

function byTopic(offsets: readonly OffsetToCommit[]): TopicOffsets[] {
  return [...Map.groupBy(offsets, ({ topic }) => topic)].map(([topic, ofTopic]) => ({
    topic,
    partitions: ofTopic.map(({ partition, offset, metadata }) => ({
      partition,
      offset: String(offset),
      ...(metadata === null ? {} : { metadata }),
    })),
  }))
}
