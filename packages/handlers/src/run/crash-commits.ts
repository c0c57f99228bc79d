/** Commits the metadata that `CrashGuard` uses to find poison messages, which crash the process that handles them. */
import type { ClientEnv, TimerId } from '@millrace/base'
import { delay, MillraceError, partitionName, type MillraceErrorCode } from '@millrace/client'
import type { CommitMetadata } from '@millrace/protocol'
import type { ResolvedGroupOptions } from '@millrace/reader'
import type { MessageJob } from './message-job.ts'
import type { PartitionFeed } from './partition-feed.ts'

export interface CrashCommitsOptions {
  readonly env: Pick<ClientEnv, 'clock' | 'timers'>
  readonly group: ResolvedGroupOptions
  readonly aheadMax: number
  /** How many messages the run can work on at once. */
  readonly runningMax: number
  /** Commits the partition's progress with its metadata. */
  readonly commit: (feed: PartitionFeed) => Promise<void>
  readonly feeds: () => readonly PartitionFeed[]
  readonly warn: (cause: string, text: string) => void
  readonly stop: (error: Error) => void
}

/** The shorter commit interval that applies when a partition's previous owner crashed soon after starting. */
const EAGER_COMMIT_MS = 50
const RETRY_BACKOFF_MS = 200
/**
 * Searching for a poison message slows the run. The search therefore ends when this much time has passed and 2 × `runningMax`
 * messages have run one at a time. That is enough: the previous owner committed often before it crashed, so a poison message
 * would be among the first messages.
 */
const POISON_SEARCH_MS = 30_000
/** These commit failures are not fatal: the partition will be dropped, its topic is gone, or the brokers are unreachable. */
const TRANSIENT_ERRORS: ReadonlySet<MillraceErrorCode> = new Set(['PARTITION_LOST', 'TIMEOUT'])

export class CrashCommits {
  readonly #options: CrashCommitsOptions
  /** The time at which each partition's first message was about to run. */
  readonly #startedAtMs = new Map<PartitionFeed, number>()
  /** The partitions that this run lost without a final commit. The process survived, so these don't count as crashes. */
  readonly #lostPartitions = new Set<string>()
  /** The offset of each partition's poison message, until a later offset is committed. */
  readonly #poisonOffsets = new Map<PartitionFeed, number>()
  /** The partitions whose previous owner may have crashed. Only these need frequent commits. */
  readonly #suspects = new Set<PartitionFeed>()
  /** The partitions in which a search has begun, and may have ended. A pipeline asks `isSearching` for each record. */
  readonly #searched = new Set<PartitionFeed>()
  #timer: TimerId | null = null
  /** The latest search for a poison message. */
  #search = { sinceMs: 0, attempts: 0, hasFound: false }

  constructor(options: CrashCommitsOptions) {
    this.#options = options
  }

  /** Whether messages or due state entries are being handled one at a time, to find one that crashes the process. */
  get isSearching(): boolean {
    for (const feed of this.#searched) {
      if (feed.isSearching) return true
      this.#searched.delete(feed)
    }
    return false
  }

  /** The partitions that wait for their offset to pass a poison message. */
  get poisonedPartitions(): Iterable<PartitionFeed> {
    return this.#poisonOffsets.keys()
  }

  /** Resolves when the partition's first message may run. */
  async onFirstMessage(feed: PartitionFeed, offset: number): Promise<void> {
    const { env, group, aheadMax, warn } = this.#options
    const { guard, cursor } = feed
    const name = partitionName(cursor)
    const suspectEndOffset = Math.min(offset + aheadMax, cursor.readableEnd)
    guard.onStart({ offset, suspectEndOffset, hasSurvived: this.#lostPartitions.delete(name) })
    if (guard.isInSearchRange(offset)) {
      const text = `members of group ${group.group} keep dying after offset ${offset} of ${name}. To find the message that kills them, this one runs the next messages one at a time`
      warn(`run:alone:${name}`, text)
      this.#searched.add(feed)
      const wasSearching = this.#options.feeds().some((other) => other !== feed && other.isSearchingMessages)
      if (!wasSearching) this.#search = { sinceMs: env.clock.monoMs(), attempts: 0, hasFound: false }
      this.#search.hasFound = false
    }
    // Defer the commit: the scheduler is asking for a job, and a commit now would make the member re-enter the scheduler.
    await Promise.resolve()
    if (!(await this.commit(feed))) return
    this.#startedAtMs.set(feed, env.clock.monoMs())
    if (!guard.suspectsCrash) return
    this.#suspects.add(feed)
    this.#maybeCommitEagerly()
  }

  /** Resolves when the store's first due entry may run. */
  async onFirstEntry(feed: PartitionFeed, store: number): Promise<void> {
    const { env, group, warn } = this.#options
    const name = partitionName(feed.cursor)
    feed.guard.onFirstEntry(store, this.#lostPartitions.delete(name))
    if (feed.guard.entries.isSearchingIn(store)) {
      const text = `members of group ${group.group} keep dying after they start on the timers, windows or buffered records of ${name}. To find the one that kills them, this member runs them one at a time`
      warn(`run:alone:entries:${name}`, text)
      this.#searched.add(feed)
    }
    // Defer the commit, as for the first message.
    await Promise.resolve()
    if (await this.commit(feed)) feed.guard.entries.onCommitted(store, env.clock.monoMs())
  }

  metadataFor(feed: PartitionFeed, offset: number): CommitMetadata {
    const { env, group } = this.#options
    // Tell the crash guard that this owner has started the partition without crashing. Do so after only half a commit interval,
    // so that the first periodic commit already records it.
    const livedMs = env.clock.monoMs() - (this.#startedAtMs.get(feed) ?? Infinity)
    if (livedMs >= group.commitIntervalMs / 2) feed.guard.onSurvived(offset)
    feed.guard.entries.onSurvived(env.clock.monoMs(), group.commitIntervalMs / 2, POISON_SEARCH_MS)
    if (offset > (this.#poisonOffsets.get(feed) ?? Infinity)) void this.#commitAndEndSearch(feed)
    return feed.guard.metadataAt(offset)
  }

  /** Commits with retries; never rejects. @returns false if the partition is gone or the run is stopping */
  async commit(feed: PartitionFeed): Promise<boolean> {
    const { env, commit, stop } = this.#options
    while (!feed.queue.isClosed) {
      try {
        // The position is unknown while an offset is being reset.
        if (feed.cursor.position >= 0) return await commit(feed).then(() => !feed.queue.isClosed)
      } catch (error) {
        if (!(error instanceof MillraceError && TRANSIENT_ERRORS.has(error.code))) {
          stop(error as Error)
          break
        }
      }
      if (!feed.queue.isClosed) await delay(env.timers, RETRY_BACKOFF_MS, undefined)
    }
    return false
  }

  /** Called when the job is identified as the cause of earlier crashes, and goes to `onFailure`. */
  onPoisonMessage(feed: PartitionFeed, { offset, crashId }: Pick<MessageJob, 'offset' | 'crashId'>): void {
    feed.guard.onFatal(crashId)
    if (crashId === offset) this.#poisonOffsets.set(feed, offset)
  }

  onIsolatedAttemptEnded(): void {
    const { env, runningMax, feeds } = this.#options
    const search = this.#search
    const isOver =
      ++search.attempts >= 2 * runningMax && env.clock.monoMs() - search.sinceMs >= POISON_SEARCH_MS
    if (!isOver && !search.hasFound) return
    for (const feed of feeds())
      if (search.hasFound || feed.guard.hasAdvanced(feed.nextOffset)) feed.guard.endSearch()
  }

  onLost(feed: PartitionFeed): void {
    if (this.#startedAtMs.has(feed) || feed.guard.entries.isUsed)
      this.#lostPartitions.add(partitionName(feed.cursor))
  }

  /** Called when the partition stops handling messages. A final commit then records that this owner did not crash. */
  onClosed(feed: PartitionFeed): void {
    feed.guard.onCleanHandover()
    this.#startedAtMs.delete(feed)
    this.#suspects.delete(feed)
    this.#searched.delete(feed)
    this.#poisonOffsets.delete(feed)
    if (this.#startedAtMs.size > 0 || this.#timer === null) return
    this.#options.env.timers.cancel(this.#timer)
    this.#timer = null
  }

  /**
   * Commits past the poison message, and only then ends the search in all partitions. In the opposite order, a second poison
   * message in another partition could crash the process before the commit. That could repeat with every new owner, and the
   * second message would never be found.
   */
  async #commitAndEndSearch(feed: PartitionFeed): Promise<void> {
    this.#poisonOffsets.delete(feed)
    // Defer the commit, to avoid re-entering the group member's state machine.
    await Promise.resolve()
    if (!(await this.commit(feed))) return
    this.#search.hasFound = true
    for (const other of this.#options.feeds()) other.guard.endSearch()
  }

  #maybeCommitEagerly(): void {
    if (this.#timer !== null || this.#suspectPartitions().length === 0) return
    this.#timer = this.#options.env.timers.after(EAGER_COMMIT_MS, () => {
      void Promise.all(this.#suspectPartitions().map((feed) => this.commit(feed))).then(() => {
        this.#timer = null
        this.#maybeCommitEagerly()
      })
    })
  }

  /**
   * Returns the partitions that need frequent commits because their previous owner may have crashed. A partition needs them for
   * one commit interval after its first message starts.
   */
  #suspectPartitions(): PartitionFeed[] {
    const { env, group } = this.#options
    const sinceMs = env.clock.monoMs() - group.commitIntervalMs
    return [...this.#suspects].filter(
      (feed) => feed.guard.suspectsCrash && this.#startedAtMs.get(feed)! > sinceMs,
    )
  }
}
