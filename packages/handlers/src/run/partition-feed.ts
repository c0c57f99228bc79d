/**
 * Turns one assigned partition's backlog into jobs for the scheduler. The next message waits until its retry delay has passed, it
 * is validated, and the crash guard's metadata is committed.
 *
 * Invariant: every fetched, unfinished message is in the backlog, in `#peeked`, in `#pendingMessage`, or has a job.
 * `unfinishedOffset` covers all four.
 */
import type { ClientEnv, TimerId } from '@millrace/base'
import { ConfigError, partitionName } from '@millrace/client'
import type { SchemaWait } from '@millrace/client'
import {
  CrashGuard,
  type JobSource,
  type OrderKey,
  type PartitionQueue,
  PartitionProgress,
} from '@millrace/member'
import type { CommitMetadata } from '@millrace/protocol'
import {
  type AnyBatch,
  AssignedPartition,
  type AssignedPartitionInit,
  type ReaderWait,
} from '@millrace/reader'
import type { Attempts } from './attempts.ts'
import { EntryGuard } from './entry-guard.ts'
import type { FeedJobs } from './feed-jobs.ts'
import { fetchLimit } from './fetch-limit.ts'
import type { JobOutcomes } from './job-outcomes.ts'
import { orderKey, withCrashError } from './message-job.ts'
import type { JobHandling, MessageJob } from './message-job.ts'
import type { RetryRecords } from './retry-record.ts'
import type { AnyMessage } from './route.ts'
import type { RunningAttempt } from './running-attempt.ts'

/** The outcomes of one partition, from its assignment until it is released. */
export interface PartitionOutcomes<Item extends MessageJob = MessageJob> extends JobOutcomes<Item> {
  /** The offset that no commit may pass, because the run has stopped there; otherwise Infinity. */
  stopOffset(): number
  /** Further fields for a commit of this offset. If they change, the member commits even an unchanged offset. */
  metadataAt?(offset: number): CommitMetadata
  onDrop?(): void
}

/** The dependencies and callbacks that all `PartitionFeed`s of a run share. */
export interface FeedHost {
  readonly env: Pick<ClientEnv, 'clock' | 'timers'>
  /** How messages from the run's source topics, as opposed to its retry topics, are handled. */
  readonly treatment: JobHandling
  readonly retryRecords: RetryRecords
  /** Whether a handler's success finishes a message. False in a transform, where its transaction must also commit. */
  readonly isSuccessFinal: boolean
  /** Commits the crash guard's initial metadata. Resolves when the commit succeeds or the partition is gone. */
  readonly onFirstMessage: (feed: PartitionFeed, offset: number) => Promise<void>
  /** The same, before the first due entry of a state store. */
  readonly onFirstEntry: (feed: PartitionFeed, store: number) => Promise<void>
  /** @returns false if the partition is gone */
  readonly commitCrashGuard: (feed: PartitionFeed) => Promise<boolean>
  /** Whether any partition of the run is being searched for what crashes the process. */
  readonly isSearching: () => boolean
  readonly addQueue: (name: string, feed: JobSource) => PartitionQueue
  /** Tells the scheduler that the partition may have a job ready. */
  readonly wake: (feed: PartitionFeed) => void
  readonly hasSucceeded: (queue: PartitionQueue, offset: number, message: AnyMessage) => boolean
  readonly onUnreadable: (error: unknown) => void
  /** For a source that runs several of its jobs in one attempt. */
  readonly batches: {
    /** False if the next job must go through the scheduler, because the run is paused, draining, throttled or traced. */
    readonly mayContinue: (queue: PartitionQueue, attempt: RunningAttempt) => boolean
    readonly call: Attempts['callInBatch']
    readonly onHandled: () => void
  }
}

const TIMER_MS_MAX = 2 ** 31 - 1
/**
 * A retried message may have to wait until the application starts a run for its source topic. This is how often
 * to check for that run.
 */
const RUN_POLL_MS = 200
/** Above this backlog size, batches are kept compressed, because a 1 MB fetch may decompress to 100 MB. */
const DECOMPRESSED_BYTES_MAX = 2 * 1024 * 1024

export class PartitionFeed<Item extends MessageJob = MessageJob>
  extends AssignedPartition
  implements JobSource
{
  readonly guard: CrashGuard
  readonly progress: PartitionProgress
  readonly outcomes: PartitionOutcomes<Item>
  readonly queue: PartitionQueue
  readonly jobs: FeedJobs<Item>
  /** Whether delivery has ever started. Distinguishes a partition that is being revoked from one not yet started. */
  wasDelivering = false
  drainTimer: TimerId | null = null
  /** Set while the schema of a retried message can't be looked up. */
  registryWait: ReaderWait | null = null
  /** The delay of the retry topic that the partition belongs to; null for other topics. */
  readonly #delayMs: number | null
  readonly #host: FeedHost
  /** The messages that `peek` has taken from the backlog, and the error of the record after them. */
  readonly #peeked: AnyMessage[] = []
  #peekFailure: { readonly error: unknown } | null = null
  /** The message that was taken from the backlog, and is not a job of the queue yet. */
  #pendingMessage: AnyMessage | null = null
  /** How often the most recently read message failed under the partition's earlier owners. */
  #failures = 0
  #pendingJob: Item | null = null
  #isWaiting = false
  #hasStartedCrashGuard = false
  /** Whether the latest job was in the offset range that the crash guard searches for a poison message. */
  #wasInPoisonSearch = false
  /** When the retry delay of `#pendingMessage` ends, on the monotonic clock; null until computed. */
  #dueAtMs: number | null = null
  /** The retry topic had the messages below this offset at this monotonic time. A later leader may have replaced them. */
  #seen = { endOffset: -1, leaderEpoch: -1, atMs: 0 }
  #timer: TimerId | null = null
  #entryGuard: EntryGuard | null = null

  constructor(
    start: AssignedPartitionInit,
    jobs: FeedJobs<Item>,
    outcomes: PartitionOutcomes<Item>,
    delayMs: number | null,
    host: FeedHost,
  ) {
    super(start)
    this.guard = new CrashGuard(start.metadata, start.storedOffset)
    this.progress = new PartitionProgress(
      start.metadata,
      start.storedOffset,
      start.cursor.topicId,
      host.isSuccessFinal,
    )
    this.jobs = jobs
    this.queue = jobs.queue
    this.outcomes = outcomes
    this.#delayMs = delayMs
    this.#host = host
  }

  /** The lowest unfinished offset, which commits must not pass; Infinity if all fetched messages are finished. */
  get unfinishedOffset(): number {
    return Math.min(this.jobs.unfinishedOffset, this.unreadOffset)
  }

  /** The lowest offset of a message that has no job yet; Infinity if there is none. */
  get unreadOffset(): number {
    let offset = Math.min(this.#pendingMessage?.offset ?? Infinity, this.lowestOffset)
    for (const message of this.#peeked) offset = Math.min(offset, message.offset)
    return offset
  }

  /** Created on demand, because only a stateful run has entries. */
  get entryGuard(): EntryGuard {
    return (this.#entryGuard ??= this.#createEntryGuard())
  }

  /** Whether its messages or state entries run one at a time, to find one that crashes the process. */
  get isSearching(): boolean {
    return this.isSearchingMessages || this.guard.entries.isSearching
  }

  get isSearchingMessages(): boolean {
    return this.guard.isSearching && this.guard.isInSearchRange(this.nextOffset)
  }

  /** The offset that a commit would have. */
  get nextOffset(): number {
    return Math.min(this.unfinishedOffset, this.cursor.position)
  }

  get peekedCount(): number {
    return this.#peeked.length
  }

  get unfinishedCount(): number {
    return (
      this.jobs.unfinishedCount +
      this.messageCount +
      this.#peeked.length +
      (this.#pendingMessage === null ? 0 : 1)
    )
  }

  /** Looks one message further ahead than the last call did. `next` still delivers it. @returns null if none is buffered */
  peek(): AnyMessage | null {
    try {
      const message = this.#peekFailure === null ? this.nextMessage() : null
      if (message !== null) this.#peeked.push(message)
      return message
    } catch (error) {
      this.#peekFailure = { error }
      return null
    }
  }

  override push(batch: AnyBatch): void {
    super.push(batch, this.bytes >= DECOMPRESSED_BYTES_MAX)
    this.#host.wake(this)
  }

  /** Nothing is fetched while the next message waits for the delay of a retry topic. */
  protected override fetchLimit(): number {
    return this.#timer === null ? fetchLimit(this, this.all) : 0
  }

  /** The messages that were read and are not finished. */
  get unfinished(): readonly { readonly offset: number; readonly failures: number }[] {
    const jobs = this.jobs.unfinished
    return this.#pendingMessage === null
      ? jobs
      : [...jobs, { offset: this.#pendingMessage.offset, failures: this.#failures }]
  }

  next(): Item | 'finished' | null {
    if (this.#isWaiting || !this.outcomes.hasRoom()) return null
    const message = this.#pendingMessage ?? this.#takeFromBacklog()
    if (message === null) return null
    if (this.#pendingMessage === null) {
      const earlier = this.progress.onRead(message.offset, this.leaderEpoch)
      if (earlier === 'finished') return earlier
      this.#failures = earlier
    }
    // Restart the crash guard when the poison message search ends. Otherwise it would miss a crash right afterwards.
    if (this.#wasInPoisonSearch && !this.guard.isInSearchRange(message.offset))
      this.#wasInPoisonSearch = this.#hasStartedCrashGuard = false
    if (this.#hasStartedCrashGuard && this.#delayMs === null) {
      this.#pendingMessage = null
      return this.#prepareJob(message.offset, message, this.#host.treatment)
    }
    this.#pendingMessage = message
    return this.#takePendingJob(message)
  }

  close(): void {
    this.#isWaiting = true
    if (this.#timer !== null) this.#host.env.timers.cancel(this.#timer)
  }

  #createEntryGuard(): EntryGuard {
    const host = this.#host
    return new EntryGuard(this.guard, {
      onFirstEntry: (store) => void host.onFirstEntry(this, store).then(() => host.wake(this)),
      commit: () => host.commitCrashGuard(this),
    })
  }

  #takeFromBacklog(): AnyMessage | null {
    if (this.#peeked.length > 0) return this.#peeked.shift()!
    try {
      if (this.#peekFailure !== null) throw this.#peekFailure.error
      return this.nextMessage()
    } catch (error) {
      this.#isWaiting = true
      this.#host.onUnreadable(error)
      return null
    }
  }

  #takePendingJob(message: AnyMessage): Item | null {
    if (!this.#isDue(message)) return null
    if (!this.#hasStartedCrashGuard) {
      this.#hasStartedCrashGuard = true
      return this.#waitFor(this.#host.onFirstMessage(this, message.offset))
    }
    if (this.#pendingJob === null) {
      const { env, retryRecords } = this.#host
      const waitedMs = env.clock.monoMs() - this.#dueAtMs!
      const found = retryRecords.restore(message, this.#delayMs!, waitedMs, env.clock.wallMs())
      if (found === null) return this.#sleep(RUN_POLL_MS)
      const { message: restored, kind, deliveryCount } = found
      const setPendingJob = (ready: AnyMessage): void => {
        this.#pendingJob = this.#prepareJob(message.offset, ready, kind)
        this.#pendingJob.deliveryCount = deliveryCount
      }
      if (typeof restored === 'function') return this.#waitForRestored(restored, setPendingJob)
      setPendingJob(restored)
    }
    const job = this.#pendingJob
    this.#pendingMessage = this.#pendingJob = this.#dueAtMs = null
    return job
  }

  #waitFor(step: Promise<void>): null {
    this.#isWaiting = true
    void step.then(() => this.#resume())
    return null
  }

  #waitForRestored(
    restore: (wait: SchemaWait) => Promise<AnyMessage>,
    setPendingJob: (ready: AnyMessage) => void,
  ): null {
    const { topic, partition, lost } = this
    const since = this.#host.env.clock.wallMs()
    const onFailure = ({ message }: Error): void => {
      this.registryWait = { for: 'registry', since, topic, partition, message }
    }
    this.#isWaiting = true
    restore({ signal: lost, onFailure }).then(
      (ready) => {
        this.registryWait = null
        setPendingJob(ready)
        this.#resume()
      },
      (error: unknown) => {
        if (!lost.aborted) this.#host.onUnreadable(error)
      },
    )
    return null
  }

  #resume(): void {
    if (this.queue.isClosed) return
    this.#isWaiting = false
    this.#host.wake(this)
  }

  #isDue({ offset, timestamp }: AnyMessage): boolean {
    const delayMs = this.#delayMs
    if (delayMs === null) return true
    const { clock } = this.#host.env
    const nowMs = clock.monoMs()
    const { leaderEpoch } = this
    if (offset >= this.#seen.endOffset || leaderEpoch !== this.#seen.leaderEpoch)
      this.#seen = { endOffset: Math.max(offset + 1, this.cursor.readableEnd), leaderEpoch, atMs: nowMs }
    // The writer's clock may be ahead of ours, but the message was written before it was seen.
    this.#dueAtMs ??= delayMs + Math.min(this.#seen.atMs, nowMs + timestamp - clock.wallMs())
    if (this.#dueAtMs <= nowMs) return true
    this.#sleep(Math.min(TIMER_MS_MAX, Math.ceil(this.#dueAtMs - nowMs)))
    return false
  }

  #sleep(durationMs: number): null {
    this.#isWaiting = true
    this.#timer = this.#host.env.timers.after(durationMs, () => {
      this.#timer = null
      this.updateFetchLimit()
      this.#resume()
    })
    this.updateFetchLimit()
    return null
  }

  /** @param offset the offset in this partition, which differs from the message's if this is a retry topic */
  #prepareJob(offset: number, message: AnyMessage, handling: JobHandling): Item {
    this.#wasInPoisonSearch = this.guard.isInSearchRange(offset)
    const isAlone = this.guard.mustRunAlone(offset) || handling.isSuspect === true
    let kind = handling
    if (isAlone && this.guard.isFatal(offset))
      kind = withCrashError(
        handling,
        `its handler had only the message at offset ${message.offset} of ${partitionName(message)}`,
      )
    if (this.#host.hasSucceeded(this.queue, offset, message)) kind = { ...handling, hasSucceeded: true }
    let key: OrderKey | null = null
    try {
      if (kind.problem === null) key = orderKey(kind.route.settings.order, message)
    } catch (error) {
      // A mistake in the function would otherwise skip every message.
      kind = { ...kind, problem: { error, mayBeSkipped: !(error instanceof ConfigError) } }
    }
    const job = this.jobs.create(offset, key, this.messageBytes, kind, message)
    job.feed = this
    job.isAlone = isAlone
    job.failures = this.#failures
    return job
  }
}

/** Only for a job that comes from a partition, as every job does that runs alone. */
export function feedOf({ feed }: MessageJob): PartitionFeed {
  return feed as PartitionFeed
}
