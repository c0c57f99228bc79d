/**
 * Connects a run's scheduler to its group member: takes the member's partitions and batches, and tells the member how far
 * it may commit, and when it may hand a partition over. The run may bring another source of jobs for the same scheduler.
 */
import { getOrInsert, sumField } from '@millrace/base'
import { MillraceError } from '@millrace/client'
import type { ClientOptions, Cluster, TopicPartition } from '@millrace/client'
import { Scheduler } from '@millrace/member'
import type { PartitionQueue } from '@millrace/member'
import { parseCommitMetadata } from '@millrace/protocol'
import { AssignedPartitions, OffsetOutOfRangeError } from '@millrace/reader'
import type { GroupWork, AssignedPartitionInit, MemberDriver, ProcessSpans } from '@millrace/reader'
import type { ResolvedGroupOptions, WorkProgress } from '@millrace/reader'
import { retryDelayMs } from '../failures/topic-names.ts'
import { Attempts } from './attempts.ts'
import type { MessageTask, AttemptFailure } from './attempts.ts'
import { CrashCommits } from './crash-commits.ts'
import { Dispatcher } from './dispatcher.ts'
import { FailedAttempts } from './failed-attempts.ts'
import { outcomesOf } from './job-outcomes.ts'
import type { MessageJob } from './message-job.ts'
import type { OutcomeSink, OutcomeSinkHost, PlannedRoute } from './outcomes.ts'
import { OverdueAttempts } from './overdue-attempts.ts'
import { feedOf } from './partition-feed.ts'
import type { FeedHost, PartitionFeed } from './partition-feed.ts'
import { RetryRecords } from './retry-record.ts'
import type { Route } from './route.ts'
import type { JobCounts, RunInput, RunSource, SourceHost } from './run-source.ts'
import { RunThrottle } from './run-throttle.ts'
import type { RunTopics } from './run-topics.ts'
import { RunningAttempt } from './running-attempt.ts'
import { SingleKeyWatch } from './single-key-watch.ts'

export interface RunWorkOptions extends Pick<OutcomeSinkHost, 'read' | 'maxWaitMs'> {
  readonly cluster: Cluster
  /** The client options for a transform's transactional producer. */
  readonly clientOptions: ClientOptions
  readonly group: ResolvedGroupOptions
  readonly route: PlannedRoute
  readonly findRoute: (topic: string) => Route | undefined
  readonly topics: RunTopics
  readonly spans: ProcessSpans | null
  readonly prefetchBytes: number
  /** Whether the application has set `concurrency`. A ready-made handler may bring a default. */
  readonly hasConcurrency: boolean
  /** Null if the group member reads the run's topics. */
  readonly createInput: ((host: SourceHost) => RunInput) | null
  /** Ends the run with an error, after a drain. */
  readonly stop: (error: Error) => void
}

const FINISHED = { kind: 'finished' } as const
/** How long a message is postponed while the transform's output buffer is full. */
const CAPACITY_POLL_MS = 20
/**
 * Before a partition is released, the run starts the unfinished messages that lie below finished ones. After this long it starts
 * no more, and only waits for the running handlers, provided that the commit metadata has room to record the gaps.
 */
const SETTLE_AFTER_MS = 1000

export class RunWork implements GroupWork<PartitionFeed> {
  readonly held: AssignedPartitions<PartitionFeed>
  readonly scheduler: Scheduler<MessageJob>
  readonly attempts: Attempts
  readonly failures: FailedAttempts
  readonly outcomes: OutcomeSink
  readonly throttle: RunThrottle | null
  readonly commitSink: OutcomeSink['commits']
  readonly input: RunInput | null
  handledCount = 0
  readonly #sources: readonly RunSource[]
  readonly #feedsByQueue = new Map<PartitionQueue, Set<PartitionFeed>>()
  readonly #options: RunWorkOptions
  readonly #dispatcher: Dispatcher
  readonly #crashCommits: CrashCommits
  readonly #overdue: OverdueAttempts
  readonly #singleKeyWatch: SingleKeyWatch
  readonly #host: FeedHost
  #member!: MemberDriver
  #mayDeliver = true
  #waiters: { readonly holds: () => boolean; readonly resolve: () => void }[] = []

  constructor(options: RunWorkOptions) {
    const { cluster, group, route, spans, prefetchBytes, stop } = options
    const { env } = cluster
    const { settings } = route
    this.#options = options
    this.#singleKeyWatch = new SingleKeyWatch(options)
    const throttle = (this.throttle = this.#createThrottle())
    const config = {
      ...settings,
      throttle: throttle?.core,
      isSequential: settings.order === 'partition',
      waitingBytesMax: prefetchBytes,
    }
    const scheduler = (this.scheduler = new Scheduler(config, (queue, hasGaps) =>
      this.#onDrained(queue, hasGaps),
    ))
    this.attempts = new Attempts({
      timers: env.timers,
      warnings: cluster.warnings,
      concurrency: settings.concurrency,
      spans,
      onSettled: (task, thrown) => this.#onSettled(task, thrown),
    })
    this.#dispatcher = new Dispatcher({
      env,
      scheduler,
      start: (task, nowMs) => this.#startTask(task, nowMs),
      onTurn: () => (this.#member as MemberDriver | undefined)?.beforeDelivery(),
      onIdle: () => this.#onIdle(),
    })
    this.held = new AssignedPartitions(prefetchBytes)
    this.#crashCommits = new CrashCommits({
      env,
      group,
      aheadMax: settings.aheadMax,
      runningMax: settings.concurrency * settings.batchSize,
      commit: ({ topic, partition, cursor, ending }) =>
        this.#member.commit({ topic, partition, endOffset: cursor.position, ending }),
      feeds: () => this.#feeds,
      warn: (cause, text) => cluster.warnings.warn(cause, text),
      stop,
    })
    this.failures = new FailedAttempts({
      cluster,
      group: group.group,
      scheduler,
      throttle,
      onCopyEnded: () => this.#dispatcher.dispatch(),
      stop,
    })
    this.#overdue = new OverdueAttempts({
      ...group,
      attempts: this.attempts,
      warnings: cluster.warnings,
      stop,
    })
    this.outcomes = this.#createOutcomeSink()
    this.commitSink = this.outcomes.commits
    this.#host = this.#createFeedHost()
    const dispatch = (): void => this.#dispatcher.dispatch()
    this.input =
      options.createInput?.({ handling: this.#host.treatment, scheduler, throttle, dispatch, stop }) ?? null
    this.#sources = [this.#createPartitionSource(), ...(this.input === null ? [] : [this.input.source])]
  }

  #createPartitionSource(): RunSource {
    const failedAtMs = ({ queue }: PartitionFeed): number =>
      (queue.firstUnfinishedJob as MessageJob | null)?.failedAtMs ?? Infinity
    return {
      counts: () => ({
        unfinished: sumField(this.#feeds, 'unfinishedCount'),
        running: sumField([...new Set(this.#feeds.map(({ queue }) => queue))], 'runningCount'),
      }),
      failingSinceMs: () =>
        this.#feeds.reduce((oldest, feed) => Math.min(oldest, failedAtMs(feed)), Infinity),
      onIdle: () => {
        if (this.throttle?.core.isStalled === true)
          for (const { queue } of this.#feeds) if (queue.isDraining) this.scheduler.drain(queue)
      },
    }
  }

  #createThrottle(): RunThrottle | null {
    const { cluster, group, route } = this.#options
    const settings = route.settings.throttle
    const onChecked = (): void => this.#dispatcher.dispatch()
    return settings && new RunThrottle({ cluster, group: group.group, settings, onChecked })
  }

  #createOutcomeSink(): OutcomeSink {
    const { route, group } = this.#options
    return route.outcomes({
      ...this.#options,
      group: group.group,
      groupInstanceId: group.groupInstanceId,
      memberId: () => (this.#member as MemberDriver | undefined)?.status().identity.memberId ?? '',
      offsetDetailsOf: (feed, offset) => {
        const { leaderEpoch, metadata } = this.#member.commitFieldsAt(feed, offset)
        return {
          leaderEpoch,
          metadata: { ...parseCommitMetadata(metadata), ...this.progress(feed).metadata },
        }
      },
      outsideScheduler: (change) => this.runOutsideScheduler(change),
      onRejected: (tried, error) => {
        this.handledCount--
        return this.failures.onRejected(tried, error)
      },
      reread: (partitions) => this.#member.reread(partitions),
      mayDeliver: () => this.#mayDeliver,
      onActive: () => this.#member.onProgress(),
      onRoom: () => {
        this.scheduler.wakeAll()
        this.#dispatcher.dispatchSoon()
      },
    })
  }

  #createFeedHost(): FeedHost {
    const { cluster, route, findRoute, spans } = this.#options
    return {
      env: cluster.env,
      treatment: { route, delayCount: 0, problem: null },
      retryRecords: new RetryRecords(cluster, route, findRoute, (topic) =>
        this.#options.topics.mayWrite(topic),
      ),
      isSuccessFinal: this.outcomes.commits === null,
      onFirstMessage: (feed, offset) => this.#crashCommits.onFirstMessage(feed, offset),
      onFirstEntry: (feed, store) => this.#crashCommits.onFirstEntry(feed, store),
      commitCrashGuard: (feed) => this.#crashCommits.commit(feed),
      isSearching: () => this.isSearching,
      addQueue: (name, feed) => this.scheduler.addQueue(name, feed),
      wake: (feed) => this.#wake(feed),
      // If a handler succeeded after its partition was lost, the message need not be handled again. That does not apply to a
      // transform, because its output was dropped with the partition.
      hasSucceeded: (queue, offset, message) =>
        this.outcomes.commits === null && this.#overdue.takeLateSuccess(queue, offset, message),
      onUnreadable: (error) => void this.stopAfterBacklog(error as Error),
      batches: {
        // The listeners of a signal belong to one job.
        mayContinue: (queue, attempt) =>
          spans === null && this.scheduler.mayContinue(queue) && !RunningAttempt.hasSignal(attempt),
        call: this.attempts.callInBatch,
        onHandled: () => void this.handledCount++,
      },
    }
  }

  /* ------------------------------------------------ for the run */

  get messageCounts(): JobCounts {
    const counts = this.#sources.map((source) => source.counts())
    const unfinished = sumField(counts, 'unfinished')
    return { unfinished, running: Math.min(sumField(counts, 'running'), unfinished) }
  }

  /** The longest time for which a source's oldest unfinished message or a transform's commit has been failing; 0 if none has. */
  get failingMs(): number {
    const nowMs = this.#options.cluster.env.clock.monoMs()
    return Math.max(
      this.outcomes.failingMs,
      ...this.#sources.map((source) => nowMs - source.failingSinceMs()),
    )
  }

  /** How long the oldest running attempt has taken so far. */
  get oldestMs(): number {
    return Math.max(0, this.#options.cluster.env.clock.monoMs() - this.attempts.oldestStartMs())
  }

  get isSearching(): boolean {
    return this.#crashCommits.isSearching
  }

  /**
   * Resolves when the backlog has room for another batch; null if it has room now. The per-partition fetch limits keep the
   * backlog small enough unless the run has many partitions.
   */
  waitForCapacity(): Promise<void> | null {
    return this.#waitUntil(() => this.held.bytes < 2 * this.held.bytesMax || this.scheduler.isStarving)
  }

  /** Resolves when all partitions have looked up a `from: 'latest'` offset, and the sink is ready; null if that is so already. */
  waitForPartitionsReady(): Promise<void> | null {
    const hasStart = ({ startsAtEnd, cursor }: PartitionFeed): boolean => !startsAtEnd || cursor.position >= 0
    const isSinkReady = (): boolean =>
      this.outcomes.isReady?.(this.#member.isClosing || this.#member.status().isSettled) !== false
    return this.#waitUntil(() => this.#feeds.every(hasStart) && isSinkReady())
  }

  /** Ends the run at a record that can't be read, once the partition's earlier messages are finished and committed. */
  async stopAfterBacklog(error: Error & { readonly offset?: number }): Promise<void> {
    const { cluster, stop } = this.#options
    const { topic, partition, offset = -1 } = error as Partial<TopicPartition> & typeof error
    const feed = this.#feeds.find((each) => each.topic === topic && each.partition === partition)
    if (feed !== undefined) {
      cluster.warnings.warn(
        'run:unreadable',
        `a run will stop after its earlier messages: ${error.message}`,
        { error },
      )
      await this.#waitUntil(
        () => feed.queue.isClosed || (feed.queue.unfinishedCount === 0 && feed.unfinishedOffset >= offset),
      )
    }
    // Restoring the state may reveal why the offset is out of range.
    if (error instanceof OffsetOutOfRangeError)
      await this.#waitUntil(() => this.#member.isClosing || this.outcomes.isReady?.(true) !== false)
    stop(this.outcomes.explainReadError?.(error) ?? error)
  }

  /** Cancels the timers that would keep the process alive after the run has ended. */
  close(): void {
    this.attempts.close()
    this.#dispatcher.cancelTimer()
  }

  setPaused(isPaused: boolean): void {
    this.runOutsideScheduler(() => {
      this.scheduler.setPaused(isPaused)
      for (const source of this.#sources) source.setPaused?.(isPaused)
      if (this.held.size > 0 || this.input !== null) this.#dispatcher.dispatchSoon()
    })
  }

  runOutsideScheduler(change: () => void): void {
    this.#dispatcher.runOutsideScheduler(change)
  }

  /* ------------------------------------------------ for the member */

  get drainMs(): number {
    return this.#options.route.settings.drainMs
  }

  attach(member: MemberDriver): void {
    this.#member = member
  }

  readsFromBeginning(topic: string): boolean {
    return (
      retryDelayMs(this.#options.group.group, topic) !== null ||
      this.outcomes.readsFromBeginning?.(topic) === true
    )
  }

  onPartitionAdded(start: AssignedPartitionInit): void {
    const { cursor } = start
    const delayMs = retryDelayMs(this.#options.group.group, cursor.topic)
    if (delayMs === null) this.#warnIfFailureTopic(cursor.topic)
    const feed = this.held.add(this.outcomes.open(start, this.#host, delayMs))
    getOrInsert(this.#feedsByQueue, feed.queue, () => new Set()).add(feed)
  }

  onStep(mayDeliver: boolean, isSteady: boolean): void {
    if (mayDeliver && !this.#mayDeliver) {
      this.scheduler.wakeAll()
      this.#dispatcher.dispatchSoon()
    }
    this.#mayDeliver = mayDeliver
    // Another source doesn't depend on this member's session, so its jobs go on. The sink holds the partitions' jobs back instead.
    this.scheduler.isSuspended = !mayDeliver && this.input === null
    this.#resolveWaiters()
    this.#overdue.check(this.#options.cluster.env.clock.monoMs())
    this.outcomes.onStep?.()
    if (!mayDeliver || isSteady) return
    for (const feed of this.held.values()) {
      if (!feed.cursor.isStopped) feed.wasDelivering = true
      else if (feed.wasDelivering && !feed.queue.isDraining) this.#drain(feed)
    }
  }

  onPartitionRemoved(feed: PartitionFeed): void {
    const feeds = this.#feedsByQueue.get(feed.queue)!
    feeds.delete(feed)
    if (feeds.size === 0) this.#feedsByQueue.delete(feed.queue)
    if (!feed.queue.isClosed) {
      // If an overdue attempt has caused the loss of its partition, that counts as a crash.
      if (!this.#overdue.hasOverdueIn(feed.queue))
        for (const each of this.#feedsOf(feed.queue, feed)) this.#crashCommits.onLost(each)
      this.#abandonPartition(feed, `this member no longer has ${feed.cursor.name}`)
    }
    feed.outcomes.onDrop?.()
  }

  progress(feed: PartitionFeed): WorkProgress {
    const offset = Math.min(feed.unfinishedOffset, feed.outcomes.stopOffset())
    const at = Math.min(offset, feed.cursor.position)
    const hasStopped = at === Math.min(feed.jobs.stoppedOffset, feed.outcomes.stopOffset())
    return {
      unfinished: offset === Infinity ? [] : [offset],
      isInHand: feed.queue.blocksHandover,
      metadata: {
        ...this.#crashCommits.metadataFor(feed, at),
        throttle: feed.queue.isClosed ? undefined : (this.throttle?.reason ?? undefined),
        stopped: hasStopped ? at : undefined,
        ...feed.progress.metadataAt(at, feed.unfinished),
        ...feed.outcomes.metadataAt?.(at),
      },
    }
  }

  watchedPartitions(): Iterable<PartitionFeed> {
    return this.#crashCommits.poisonedPartitions
  }

  isIdle(): boolean {
    return this.outcomes.isIdle === true
  }

  busyMs(): number {
    const oldestStartMs = this.attempts.oldestStartMs(({ jobs }) => !jobs[0]!.isLocked)
    return Math.max(0, this.#options.cluster.env.clock.monoMs() - oldestStartMs)
  }

  #warnIfFailureTopic(topic: string): void {
    const { cluster, group, route } = this.#options
    if (
      !/^(dlq|retry)\./.test(topic) ||
      route.topics.includes(topic) ||
      route.settings.copyTopics.length === 0
    )
      return
    const text = `a pattern of group ${group.group} matches ${topic}, which looks like a retry or dead-letter topic. Groups that read each other's copies pass a bad message back and forth for ever: narrow the pattern, or name the topic if you want it`
    cluster.warnings.warn(`run:copies:${topic}`, text)
  }

  /* ------------------------------------------------ attempts */

  #wake({ queue }: PartitionFeed): void {
    this.scheduler.wake(queue)
    this.#dispatcher.dispatchSoon()
  }

  #startTask(task: MessageTask, nowMs: number): void {
    const job = task.jobs[0]!
    const { kind, isAlone } = job
    if (kind.hasSucceeded === true || job.isWithdrawn) this.scheduler.onSettled(task, FINISHED)
    else if ((!isAlone && !outcomesOf(job).hasRoom(job)) || this.#areStartsBlocked(nowMs))
      this.scheduler.onSettled(task, { kind: 'later', atMs: nowMs + CAPACITY_POLL_MS })
    else if (kind.problem !== null) {
      const isCrash = isAlone && feedOf(job).guard.isFatal(job.crashId)
      if (isCrash) this.#crashCommits.onPoisonMessage(feedOf(job), job)
      this.failures.onAttemptFailed(task, { error: kind.problem.error, wasInterrupted: false })
    } else if (isAlone) void this.#startIsolated(task)
    else this.#startAttempt(task, nowMs)
  }

  #areStartsBlocked(nowMs: number): boolean {
    for (const source of this.#sources) if (source.blocksStarts?.(nowMs) === true) return true
    return false
  }

  #startAttempt(task: MessageTask, nowMs: number): void {
    this.throttle?.core.onStarted(task, nowMs)
    this.#singleKeyWatch.onStarted(task)
    this.attempts.start(task, nowMs)
  }

  #onIdle(): void {
    this.throttle?.update()
    for (const source of this.#sources) source.onIdle()
    this.#resolveWaiters()
  }

  async #startIsolated(task: MessageTask): Promise<void> {
    const feed = feedOf(task.jobs[0]!)
    feed.guard.onIsolatedAttemptStart(task.jobs[0]!.crashId)
    const isStored = await this.#crashCommits.commit(feed)
    if (isStored && this.#mayDeliver) this.#startAttempt(task, this.#options.cluster.env.clock.monoMs())
    else this.#onSettled(task, { error: null, wasInterrupted: true })
  }

  #onSettled(task: MessageTask, thrown: AttemptFailure | null): void {
    task.jobs[0]!.onAttemptEnded?.()
    this.#overdue.onSettled(task, thrown === null)
    if (task.isAlone) void this.#settleIsolated(task, thrown)
    else this.#reportResult(task, thrown)
  }

  /**
   * Ends an attempt that ran alone during the search for a poison message. Clears the crash count and commits it before the next
   * attempt starts, so that a crash in the next attempt is not blamed on this message.
   */
  async #settleIsolated(task: MessageTask, thrown: AttemptFailure | null): Promise<void> {
    const job = task.jobs[0]!
    const feed = feedOf(job)
    feed.guard.onIsolatedAttemptEnd()
    if (job.crashId === job.offset) this.#crashCommits.onIsolatedAttemptEnded()
    await this.#crashCommits.commit(feed)
    this.#reportResult(task, thrown)
  }

  #reportResult(task: MessageTask, thrown: AttemptFailure | null): void {
    const job = task.jobs[0]!
    for (const source of this.#sources) source.onAttemptEnded?.(job)
    if (thrown !== null) this.failures.onAttemptFailed(task, thrown)
    else if (job.postponedMs !== null) this.failures.onPostponed(task, job.postponedMs)
    else {
      if (!job.queue.isClosed) outcomesOf(job).onFinished?.(job, task.failures)
      if (job.isMessage) this.handledCount += task.jobs.length
      this.throttle?.core.breaker?.onSucceeded(task)
      this.scheduler.onSettled(task, FINISHED)
    }
    this.#dispatcher.dispatch()
  }

  /* ------------------------------------------------ handovers */

  #drain(feed: PartitionFeed): void {
    const { queue } = feed
    this.scheduler.drain(queue)
    if (queue.isClosed) return
    this.#dispatcher.dispatchSoon()
    this.#watchDrain(feed, this.drainMs)
  }

  /**
   * Enforces `drainMs` while a partition is being released.
   *
   * At first, the run tries to finish every message below the highest finished one, so that any Kafka client can resume from the
   * committed offset alone. Later, it waits only for the running handlers, provided that the commit metadata has room to record
   * which messages are unfinished.
   */
  #watchDrain(feed: PartitionFeed, remainingMs: number): void {
    const { queue } = feed
    const waitMs = queue.isSettling
      ? remainingMs
      : Math.min(remainingMs, SETTLE_AFTER_MS, Math.ceil(this.drainMs / 2))
    feed.drainTimer = this.#options.cluster.env.timers.after(waitMs, () => {
      feed.drainTimer = null
      const activeCount = queue.runningCount + queue.copyingCount
      const fitsMetadata = feed.progress.hasRoom(feed.unfinishedOffset, feed.unfinished, activeCount)
      if (fitsMetadata) this.scheduler.drainRunningOnly(queue)
      if (queue.isClosed) return
      if (waitMs < remainingMs) this.#watchDrain(feed, remainingMs - waitMs)
      else this.#onDrainTimeout(feed, fitsMetadata)
    })
  }

  #onDrained(queue: PartitionQueue, hasGaps: boolean): void {
    const { cluster, group } = this.#options
    const feed = this.#feedsOf(queue)[0]!
    const { unfinishedOffset: offset, cursor } = feed
    if (hasGaps && !feed.progress.hasRoom(offset, feed.unfinished, 0)) {
      const text = `group ${group.group} gives up ${cursor.name} while throttling holds the message at offset ${offset} back. The commit can't name all later ones that are finished, so some of those will be delivered again`
      cluster.warnings.warn(`run:drain:${cursor.name}:${offset}`, text)
    }
    this.#closeFeeds(feed)
  }

  #onDrainTimeout(feed: PartitionFeed, fitsMetadata: boolean): void {
    const { cluster, group } = this.#options
    const { cursor } = feed
    const name = cursor.name
    const repeated = fitsMetadata ? 'those that are still running' : 'the later ones'
    const text = `group ${group.group} gives up ${name} after drainMs (${this.drainMs}), although the message at offset ${feed.unfinishedOffset} is not finished: it will be delivered again, and so will ${repeated}`
    cluster.warnings.warn(`run:drain:${name}:${feed.unfinishedOffset}`, text)
    this.#abandonPartition(feed, `${name} is being handed over, and drainMs has passed`)
  }

  #abandonPartition(feed: PartitionFeed, reason: string): void {
    this.scheduler.closeQueue(feed.queue)
    this.#closeFeeds(feed)
    this.attempts.abortForQueue(feed.queue, new MillraceError('PARTITION_LOST', reason))
  }

  #closeFeeds(feed: PartitionFeed): void {
    for (const each of this.#feedsOf(feed.queue, feed)) {
      if (each.drainTimer !== null) this.#options.cluster.env.timers.cancel(each.drainTimer)
      each.close()
      this.#crashCommits.onClosed(each)
    }
    this.#member.onProgress()
    // Reset the dispatcher's timer, which may be set for a retry in the closed partition.
    this.#dispatcher.cancelTimer()
    this.#dispatcher.dispatchSoon()
  }

  get #feeds(): PartitionFeed[] {
    return [...this.held.values()]
  }

  /**
   * Returns the feeds that use this queue. There may be several, because a stream task's inputs share one queue. The result
   * includes `dropped`, even if that feed was already removed from `this.held`.
   */
  #feedsOf(queue: PartitionQueue, dropped?: PartitionFeed): PartitionFeed[] {
    const held = [...(this.#feedsByQueue.get(queue) ?? [])].filter((feed) => feed !== dropped)
    return dropped === undefined ? held : [dropped, ...held]
  }

  #waitUntil(holds: () => boolean): Promise<void> | null {
    if (holds()) return null
    return new Promise((resolve) => void this.#waiters.push({ holds, resolve }))
  }

  #resolveWaiters(): void {
    if (this.#waiters.length === 0) return
    this.#waiters = this.#waiters.filter(({ holds, resolve }) => {
      if (!holds()) return true
      resolve()
      return false
    })
  }
}
