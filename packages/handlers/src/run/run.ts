/** What `Consumer.run`, `work` and `transform` return: a group member that passes its messages to a handler, from its start until it is closed. */
import { checkOptions, ClosedError, ConfigError, rejectListener } from '@millrace/client'
import type { Cluster, TopicPartition } from '@millrace/client'
import type { GroupMember, GroupReaderStatus, WaitTimeout } from '@millrace/reader'
import { connectWithRetries } from '@millrace/reader'
import type { RunSubscription, RunTopics } from './run-topics.ts'
import type { BrakeStatus } from './run-throttle.ts'
import { RunWork } from './run-work.ts'
import type { RunWorkOptions } from './run-work.ts'
import { StartReminder } from './start-reminder.ts'
import { QUERY_OPTIONS, WINDOW_QUERY_OPTIONS } from './state-access.ts'
import type { QueryOptions, QueryResult, StateStatus, Store } from './state-access.ts'
import type { WatermarkStatus, WindowQueryOptions, WindowResult } from './state-access.ts'

/** The result of a run's `status()`. */
export interface RunStatus {
  /** The messages that a handler is working on. */
  readonly running: number
  /** The messages that were fetched, and wait for a concurrency slot, their key, a retry or their delay. */
  readonly waiting: number
  /** How long the oldest running attempt has taken so far; 0 if none runs. */
  readonly oldestMs: number
  /** How long commits have been blocked by a failing message or a failing transaction; 0 if they are not blocked. */
  readonly failingMs: number
  /** Whether messages, timers or buffered records run one at a time, to find one that kills the process. */
  readonly isSearching: boolean
  /** The number of abandoned attempts that are still running. They ignored their signal after `timeoutMs` and count as failed. */
  readonly leftBehind: number
  /** Why the run is throttled: its circuit breaker, a retry-after delay or its rate limit; otherwise null. */
  readonly brake: BrakeStatus | null
  /**
   * The number of unfinished messages in this member's partitions, including those of retry topics. A message whose output is not
   * committed yet counts as unfinished. Null if the number is currently unknown. For `work`, it covers the whole share group and its stored retries, as
   * of an earlier call: each call fetches it in the background, at most every 5 s.
   */
  readonly lag: number | null
  /** The messages that a handler has finished since the start. */
  readonly handled: number
  /** The attempts that have failed. */
  readonly failed: number
  /** The messages that went to a retry topic. For `work`, the retries and postponed jobs that were stored. */
  readonly delayed: number
  readonly deadLettered: number
  readonly skipped: number
  /** The status of the run's stores, restores, event time and late records; absent for a stateless run. */
  readonly keyedState?: StateStatus
  /** What holds event time back; null while the member has no partition. Absent for `run` and `runBatches`. */
  readonly watermark?: WatermarkStatus | null
  /** The state of the group member, as `subscribe` reports it; null before the run begins to join. */
  readonly member: GroupReaderStatus | null
}

export interface RunPlan extends Omit<RunWorkOptions, 'stop'> {
  /** The consumer's method that the application has called; null for an internal run. */
  readonly method: string | null
  readonly waitTimeout: WaitTimeout
  readonly signal: AbortSignal | undefined
  /** Creates the group member, which leaves the group when `closing` aborts. */
  readonly join: (work: RunWork, subscription: RunSubscription, closing: AbortSignal) => GroupMember
  /** Called when the run begins to close, possibly more than once. */
  readonly onClosing: () => void
  readonly onClosed: () => void
}

/**
 * A run begins at once, and goes on until it is closed, its consumer is closed, or it fails.
 *
 * @example
 * ```ts
 * await using billing = consumer.run(orders, ({ value }) => charge(value), { concurrency: 64, order: 'key' })
 * await billing.done
 * ```
 */
export class Run implements AsyncDisposable {
  readonly #reminder: StartReminder
  readonly #plan: RunPlan
  readonly #cluster: Cluster
  readonly #topics: RunTopics
  readonly #work: RunWork
  readonly #closing = new AbortController()
  readonly #joined = Promise.withResolvers<void>()
  /** Resolves when the member has left and the connections are closed. Never rejects. */
  readonly #ended: Promise<void>
  readonly #done: Promise<void>
  #ready: Promise<void> | null = null
  #member: GroupMember | null = null
  #failure: Error | null = null

  /** @internal Use `Consumer.run`. @unpublished */
  constructor(plan: RunPlan) {
    this.#plan = plan
    this.#cluster = plan.cluster
    this.#topics = plan.topics
    this.#work = new RunWork({ ...plan, stop: (error) => this.#stop(error) })
    this.#reminder = new StartReminder(plan.cluster)
    if (plan.method !== null)
      this.#reminder.arm(
        `a run of group ${plan.group.group} has ended before it had started, and has handled no message. ${plan.method} returns at once, even with await: write await consumer.${plan.method}(…).done, or await its ready`,
      )
    if (plan.signal?.aborted === true) this.#onAbort()
    else plan.signal?.addEventListener('abort', this.#onAbort, { once: true })
    this.#ended = this.#runUntilClosed()
    this.#done = this.#ended.then(() => (this.#failure === null ? undefined : Promise.reject(this.#failure)))
  }

  /**
   * Resolves when the run has been closed. Rejects when it has stopped by itself: with a `HandlerError` if a message failed
   * and was not skipped or dead-lettered, or with the error that would end a loop of `subscribe`. If nothing handles this
   * rejection, Node ends the process.
   */
  get done(): Promise<void> {
    this.#reminder.cancel()
    return this.#done
  }

  /**
   * Resolves when the run has started: the retry and dead-letter topics exist, and the member has its first partitions and has
   * restored their state. With `from: 'latest'`, every message written to those partitions afterwards is delivered. Also resolves if
   * the run is closed before it has started.
   *
   * If the start fails, it rejects with the same error as `done`. You then don't need to catch the rejection of `done` as well.
   */
  get ready(): Promise<void> {
    this.#reminder.cancel()
    return (this.#ready ??= Promise.race([
      this.#joined.promise.then(() => null),
      this.#ended.then(() => this.#failure),
    ]).then((failure) => (failure === null ? undefined : this.done)))
  }

  /** The partitions that this member has at the moment, including those of retry topics. */
  get partitions(): readonly TopicPartition[] {
    const assigned = this.#member?.reader.partitions ?? []
    return this.#work.input === null ? assigned : [...this.#work.input.partitions, ...assigned]
  }

  /** The run's state, for a health check. Waits for no request, and can be sent as JSON. */
  status(): RunStatus {
    const work = this.#work
    const { unfinished, running } = work.messageCounts
    const ofGroup = this.#member?.status() ?? null
    const member = work.input?.status(ofGroup) ?? ofGroup
    const unfetched = member?.lag ?? null
    const fetched = unfinished - (work.input?.source.counts().unfinished ?? 0)
    const lag = unfetched === null ? null : unfetched + fetched + work.outcomes.uncommittedCount
    const registryWaits = [...work.held.values()].flatMap((feed) => feed.registryWait ?? [])
    return {
      running,
      waiting: unfinished - running,
      oldestMs: Math.round(work.oldestMs),
      failingMs: Math.round(work.failingMs),
      isSearching: work.isSearching,
      leftBehind: work.attempts.leftBehindCount,
      brake: work.throttle?.status ?? null,
      lag,
      handled: work.handledCount,
      ...work.failures.counts,
      ...(work.outcomes.state && { keyedState: work.outcomes.state.status() }),
      ...(work.outcomes.watermark && { watermark: work.outcomes.watermark() }),
      member: member && { ...member, lag, waiting: [...member.waiting, ...registryWaits] },
    }
  }

  /**
   * Looks up a key's committed value in one of the transform's stores. If another member owns the key's partition, the result
   * names that member instead. Waits if this member is still restoring the partition.
   *
   * @param store a store, or the name of a pipeline's aggregate without a window
   * @param key the key in the form that you would pass to a producer of the first input topic, or its serialized bytes
   * @throws ConfigError; SerdeError; TimeoutError
   * @example const found = await run.query(balances, 'ada')
   */
  async query<Value = unknown>(
    store: Store<Value, never> | string,
    key: unknown,
    options: QueryOptions = {},
  ): Promise<QueryResult<Value>> {
    const { state } = this.#work.outcomes
    if (state === undefined) throw new ConfigError('query needs a transform with the option stores')
    checkOptions('query', QUERY_OPTIONS, options)
    return await state.query(store, key, options)
  }

  /**
   * Like `query`, but returns the committed aggregates of a key's open windows, the earliest first. Only hopping windows give more
   * than one.
   *
   * @throws ConfigError; SerdeError; TimeoutError
   * @example const found = await run.queryWindows<number>('acme')
   */
  async queryWindows<Sum = unknown>(
    key: unknown,
    options: WindowQueryOptions = {},
  ): Promise<QueryResult<WindowResult<Sum>[]>> {
    const { state } = this.#work.outcomes
    if (state === undefined)
      throw new ConfigError('queryWindows needs an aggregate, or a pipeline with a window')
    checkOptions('queryWindows', WINDOW_QUERY_OPTIONS, options)
    return (await state.queryWindows(key, options)) as QueryResult<WindowResult<Sum>[]>
  }

  /** Stops starting attempts, except those needed to drain a revoked partition. The member keeps its partitions.
   * A worker leaves the jobs that are not running to other workers. */
  pause(): void {
    if (Array.isArray(arguments[0]))
      throw new ConfigError(
        'run.pause takes no topics, because it pauses the whole run. Start a run for each topic, or use subscribe, whose pause takes partitions',
      )
    this.#work.setPaused(true)
  }

  /** Undoes `pause`. */
  resume(): void {
    this.#work.setPaused(false)
  }

  /**
   * Finishes the messages that are running. Then commits and leaves the group, so that
   * the next member repeats nothing that is finished. After `drainMs` it aborts the signals and leaves anyway, but the last commit always
   * gets 5 s. Never rejects: `done` has the error. Don't await it in a handler, because it waits for that handler.
   */
  close(): Promise<void> {
    this.#onAbort()
    return this.#member?.driver.callback.isInsideCallback === true ? Promise.resolve() : this.#ended
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** @internal @unpublished */
  on(): never {
    return rejectListener(
      'a run',
      'run.done rejects if the run fails, and run.ready resolves when it has started',
    )
  }

  /** @internal Whether the caller is inside a rebalance callback. Awaiting the close there would deadlock. */
  static isInCallback(run: Run): boolean {
    return run.#member?.driver.callback.isInsideCallback === true
  }

  /** @internal For tests: whether the run holds no job and no order key. */
  static isAtRest(run: Run): boolean {
    return run.#work.scheduler.isEmpty
  }

  /** @internal Closes the run. Unlike `close`, waits for the run to end even when called inside a rebalance callback. */
  static end(run: Run): Promise<void> {
    run.#onAbort()
    return run.#ended
  }

  readonly #onAbort = (): void => {
    this.#work.runOutsideScheduler(() => {
      void this.#work.input?.close()
      this.#closing.abort(new ClosedError('reader'))
      this.#plan.onClosing()
    })
  }

  #stop(error: Error): void {
    if (this.#failure === null) this.#failure = error
    else if (error !== this.#failure)
      this.#cluster.env.log.warn({ error }, `while a run was stopping: ${error.message}`)
    this.#onAbort()
  }

  async #runUntilClosed(): Promise<void> {
    const { signal } = this.#closing
    try {
      await connectWithRetries(this.#cluster, this.#plan.waitTimeout, signal)
      await this.#work.outcomes.prepare?.(signal)
      const { input } = this.#work
      const subscription = await (input?.start(signal) ?? this.#prepareSubscription(signal))
      signal.throwIfAborted()
      // The jobs of an input don't wait for the rebalance of the member's group.
      if (input !== null) this.#joined.resolve()
      if (input !== null) this.#reminder.cancel()
      if (subscription === null) await new Promise((resolve) => signal.addEventListener('abort', resolve))
      else await this.#fetchLoop((this.#member = this.#plan.join(this.#work, subscription, signal)))
    } catch (error) {
      if (error !== signal.reason) this.#stop(error as Error)
    }
    // `closed` rejects if one of the application's callbacks threw.
    await this.#member?.driver.closed.catch((error: unknown) => this.#stop(error as Error))
    await this.#work.input?.close()
    this.#work.close()
    await this.#work.outcomes.close?.()
    this.#work.throttle?.close()
    await this.#topics.close()
    this.#plan.signal?.removeEventListener('abort', this.#onAbort)
    if (this.#failure !== null || this.#plan.signal?.aborted === true) this.#reminder.cancel()
    else this.#reminder.onClosed()
    this.#plan.onClosed()
  }

  async #prepareSubscription(signal: AbortSignal): Promise<RunSubscription> {
    const subscription = await this.#topics.prepare(signal)
    const { outcomes } = this.#work
    return { ...subscription, foundTopics: () => outcomes.foundTopics?.() ?? subscription.foundTopics() }
  }

  async #onJoined(): Promise<void> {
    if (!this.#closing.signal.aborted) this.#reminder.cancel()
    await this.#work.waitForPartitionsReady()
    // The wait above also ends when the run stops. `ready` must then report the run's error, so don't resolve it here.
    if (!this.#closing.signal.aborted) this.#joined.resolve()
  }

  async #fetchLoop(member: GroupMember): Promise<void> {
    const work = this.#work
    // If the join fails, the loop below throws the same error.
    member.reader.connect().then(
      () => this.#onJoined(),
      () => undefined,
    )
    try {
      const steps = member.transferBatches(false)
      while ((await steps.next()).done !== true) {
        const room = work.waitForCapacity()
        if (room !== null) await room
      }
    } catch (error) {
      await work.stopAfterBacklog(error instanceof Error ? error : new Error(String(error)))
    }
  }
}
