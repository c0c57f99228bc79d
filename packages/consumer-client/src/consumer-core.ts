/** Owns a consumer's connections and options, and opens and closes the readers, group members and runs that share them. */
import { jobRetryTopic, retryGroup } from '@millrace/base'
import { ClosedError, Cluster, ConfigError, createConnectionSharing, MessagingTracer } from '@millrace/client'
import type { ClientOptions } from '@millrace/client'
import {
  GroupMember,
  LoopWork,
  parseGroupStart,
  WaitTimeout,
  createReadPlan,
  ProcessSpans,
  Reader,
  resolveConsumerOptions,
  resolveGroupOptions,
  type ReaderPlan,
} from '@millrace/reader'
import type {
  ConsumedTopic,
  ConsumerOptions,
  GroupMemberOptions,
  ReadOptions,
  ResolvedConsumerOptions,
  ResolvedGroupOptions,
  SchedulerOptions,
} from '@millrace/reader'
import type {
  DeadLetterHost,
  Route,
  PlannedRoute,
  RunArguments,
  RunPlan,
  SharePlan,
  WorkOptions,
} from '@millrace/handlers'
import {
  handlesTopic,
  requireCompatibleRuns,
  Run,
  RunTopics,
  ShareRun,
  topicNameProblem,
} from '@millrace/handlers'
import { planRun, planScheduler, ScheduledMessages } from '@millrace/streams'
import { MemberWatch, type MemberWatchOptions } from './member-watch.ts'
import { Schedulers } from './schedulers.ts'

type MemberPlan = Omit<GroupMemberOptions, 'cluster' | 'waitTimeout' | 'lane' | 'rack' | 'open'>
type CommonRunPlan = Omit<RunPlan, 'method' | 'findRoute' | 'createInput' | 'onClosing' | 'onClosed'>

const FORWARDER = { sessionTimeoutMs: 10_000, commitIntervalMs: 200 }
const STATE_RESTORE_OPTIONS = {
  offsetReset: 'earliest',
  isolationLevel: 'read_committed',
  minBytes: 1,
  prefetchBytes: 2 * 1024 * 1024,
} as const

export class ConsumerCore {
  readonly cluster: Cluster
  readonly #options: ResolvedConsumerOptions
  /** Weak references, because most readers are never closed. An abandoned reader's prefetched records can then be freed. */
  readonly #readers = new Set<WeakRef<Reader<unknown, unknown>>>()
  /** Aborts when the consumer is closed, which closes its tables. */
  readonly closing = new AbortController()
  /** Members of groups, which leave when the consumer is closed. */
  readonly members = new Map<{ close(): Promise<void> }, LoopWork>()
  readonly #runs = new Map<Run, Route>()
  /** The routes of the workers that are closing. */
  readonly #draining = new WeakSet<Route>()
  /** The options for the internal producer and admin client that `run` creates. */
  readonly #clientOptions: ClientOptions
  readonly #group: ResolvedGroupOptions | null
  readonly spans: ProcessSpans | null
  /** The application's own value. The default depends on the kind of reader. */
  readonly #apiTimeoutMs: number | undefined
  readonly deadLetterHost: DeadLetterHost
  readonly schedulers: Schedulers
  #nextLane = 1

  /** @throws ConfigError for invalid options */
  constructor(given: ConsumerOptions) {
    if (typeof given !== 'object')
      throw new ConfigError(
        "a Consumer takes options, and its methods take the topic and handler: new Consumer({ bootstrap, group: 'mailer' }).work('emails', handler)",
      )
    this.#options = resolveConsumerOptions(given)
    const options = { ...given, sharing: given.sharing ?? createConnectionSharing(given) }
    this.#group = given.group === undefined ? null : resolveGroupOptions(given)
    this.cluster = new Cluster({ ...options, kind: 'consumer', allowAutoTopicCreation: false })
    this.#clientOptions = options
    this.#apiTimeoutMs = options.apiTimeoutMs
    this.schedulers = new Schedulers(this.cluster, options, (own) => new ConsumerCore(own))
    const tracer = MessagingTracer.of(options, this.cluster.options.clientId)
    this.spans = tracer && new ProcessSpans(tracer, options.group)
    this.deadLetterHost = {
      cluster: this.cluster,
      options,
      closing: this.closing.signal,
      read: (topic, read, own) =>
        this.openReader(createReadPlan(topic, read, this.createWaitTimeout(false)), own),
    }
  }

  close(): Promise<void> {
    const isInCallback =
      [...this.members.values()].some(({ member }) => member.callback.isInsideCallback) ||
      [...this.#runs.keys()].some((run) => Run.isInCallback(run))
    const closing = this.#close()
    if (!isInCallback) return closing
    // Ignore the rejection: if a callback fails, the reader's loop throws that error.
    closing.catch(() => undefined)
    return Promise.resolve()
  }

  async #close(): Promise<void> {
    this.closing.abort()
    const leaving = [...this.members].map(async ([reader, { member }]) => {
      await reader.close()
      await member.closed
    })
    await Promise.allSettled([...leaving, ...[...this.#runs.keys()].map((run) => Run.end(run))])
    await this.schedulers.close()
    await Promise.all([...this.#readers].map(async (reader) => await reader.deref()?.close()))
    this.cluster.close()
    // Now that everything is closed, rethrow any error from the application's rebalance callbacks.
    await Promise.all(leaving)
  }

  requireGroup(method: string): ResolvedGroupOptions {
    if (this.#group !== null) return this.#group
    throw new ConfigError(`${method} needs a group: new Consumer({ bootstrap, group: 'billing' })`)
  }

  createGroupMember(
    plan: MemberPlan,
    serdesOf: ReaderPlan<unknown, unknown>['serdesOf'],
    isBackground = this.#options.isBackground,
  ): GroupMember {
    const isolationLevel = plan.work.commitSink ? 'read_committed' : this.#options.isolationLevel
    const shares = plan.work instanceof LoopWork ? 'batches' : undefined
    const groupMember = new GroupMember({
      ...plan,
      cluster: this.cluster,
      waitTimeout: this.createWaitTimeout(true),
      lane: `group-${this.#nextLane++}`,
      rack: this.#options.rack,
      open: (readerPlan) =>
        this.openReader({ ...readerPlan, serdesOf, shares }, { isolationLevel, isBackground }),
    })
    for (const [member, earlier] of this.members) {
      // Ignore the rejection: a callback's error is already logged, and ends the earlier member's loop.
      if (earlier.maybeSupersede(groupMember.driver)) member.close().catch(() => undefined)
    }
    return groupMember
  }

  createWatch(options: Omit<MemberWatchOptions, 'cluster' | 'clientOptions'>): MemberWatch {
    return new MemberWatch({ ...options, cluster: this.cluster, clientOptions: this.#clientOptions })
  }

  startRun(
    method: RunArguments['method'] | 'scheduler',
    topics: unknown,
    handler: unknown,
    options: RunArguments['options'],
  ): Run {
    const cluster = this.cluster
    const given = this.requireGroup(method)
    const { route, group } =
      method === 'scheduler'
        ? planScheduler(topics as string, options as SchedulerOptions, given, cluster)
        : planRun({ method, topics, handler, options }, given)
    requireCompatibleRuns(route, [...this.#runs.values()])
    if (this.closing.signal.aborted) throw new ClosedError('consumer')
    if (route.isTransform && method !== 'scheduler' && this.#options.isolationLevel !== 'read_committed')
      throw new ConfigError(
        "a transform reads only committed records: leave out isolationLevel: 'read_uncommitted', or use run",
      )
    const isOfSameKind = ({ isTransform }: Route): boolean => isTransform === route.isTransform
    const findRoute: RunPlan['findRoute'] = (topic) =>
      [route, ...this.#runs.values()].find((each) => isOfSameKind(each) && handlesTopic(each, topic))
    const includesTopic = (topic: string): boolean => handlesTopic(route, topic)
    const { concurrency } = options
    const watch =
      method === 'scheduler'
        ? undefined
        : this.createWatch({ group: group.group, method, route, concurrency, includesTopic })
    const plan = this.#planRun(route, group, options, undefined, watch)
    watch?.onJoin(null)
    const run = new Run({
      ...plan,
      method: method === 'scheduler' ? 'runScheduler' : method,
      findRoute,
      createInput: route.isShared ? (host) => new ShareRun(this.#planShare(plan, options), host) : null,
      onClosing: () => {
        watch?.onClose()
        this.#onRunClosing(route)
      },
      onClosed: () => this.#onRunClosed(run),
    })
    this.#runs.set(run, route)
    this.#updateSchedulers()
    return run
  }

  #planRun(
    route: PlannedRoute,
    group: ResolvedGroupOptions,
    options: RunArguments['options'],
    isBackground?: true,
    observer?: MemberWatch,
  ): CommonRunPlan {
    const cluster = this.cluster
    const join: RunPlan['join'] = (work, read, signal) => {
      const subscription = { ...read, commit: 'processed' as const }
      const member = route.isShared
        ? { group: { ...group, group: retryGroup(group.group) }, subscribe: {} }
        : { group, subscribe: options, observer }
      return this.createGroupMember({ ...member, subscription, work, signal }, route.serdesOf, isBackground)
    }
    return {
      cluster,
      clientOptions: this.#clientOptions,
      group,
      route,
      topics: new RunTopics(cluster, this.#clientOptions, group.group, route, () => [...this.#runs.values()]),
      spans: this.spans,
      prefetchBytes: this.#options.prefetchBytes,
      maxWaitMs: this.#options.maxWaitMs,
      hasConcurrency: options.concurrency !== undefined,
      read: (topic, read) => this.openWithoutTimeout(topic, read, STATE_RESTORE_OPTIONS),
      waitTimeout: this.createWaitTimeout(true),
      signal: options.signal,
      join,
    }
  }

  #planShare(plan: CommonRunPlan, options: RunArguments['options']): SharePlan {
    const { cluster, group, topics, waitTimeout } = plan
    const startForwarder: SharePlan['startForwarder'] = (route, hasShortSession) =>
      new Run({
        ...this.#planRun(route, toForwarderOptions(group, hasShortSession), {}, true),
        // The group's other workers may handle other topics, and any forwarder may get their retries.
        findRoute: (topic) =>
          topicNameProblem(jobRetryTopic(group.group, topic)) === null ? route : undefined,
        method: null,
        spans: null,
        createInput: null,
        onClosing: () => undefined,
        onClosed: () => undefined,
      })
    return {
      cluster,
      group: group.group,
      topics,
      from: parseGroupStart(options) === 'latest' ? 'latest' : 'earliest',
      process: this.#clientOptions.sharing!.process,
      isPrioritized: (options as WorkOptions).prioritized === true,
      fetch: this.#options,
      giveUpMs: waitTimeout.giveUpMs,
      lane: `share-${this.#nextLane++}`,
      read: (topic, read) =>
        this.openWithoutTimeout(topic, read, { ...STATE_RESTORE_OPTIONS, isBackground: true }),
      onScheduled: (topic) => this.schedulers.onScheduled(topic),
      countScheduled: async (topic, signal) =>
        (await new ScheduledMessages(this.deadLetterHost, topic).status({ signal })).count,
      startForwarder,
    }
  }

  /** A supervisor may kill a worker that waits for its jobs. Its schedulers' groups would then stall until their sessions end. */
  #onRunClosing(route: Route): void {
    if (route.isShared !== true || this.#draining.has(route)) return
    this.#draining.add(route)
    this.#updateSchedulers()
  }

  #updateSchedulers(): void {
    this.schedulers.onRunsChanged([...this.#runs.values()].filter((route) => !this.#draining.has(route)))
  }

  /** Disconnects once no run or reader is left, so that open connections don't keep the process from exiting. */
  #onRunClosed(run: Run): void {
    this.#runs.delete(run)
    this.#updateSchedulers()
    if (this.#runs.size === 0 && this.#readers.size === 0) this.cluster.disconnect()
  }

  createWaitTimeout(isEndless: boolean): WaitTimeout {
    return new WaitTimeout(this.#apiTimeoutMs ?? (isEndless ? Infinity : this.cluster.options.apiTimeoutMs))
  }

  /** Opens a reader for a table or state store. These update in the background, where nobody could handle a timeout. */
  openWithoutTimeout<Key, Value>(
    topic: string | ConsumedTopic<Key, Value>,
    read: ReadOptions,
    options: Partial<ResolvedConsumerOptions>,
  ): Reader<Key, Value> {
    return this.openReader(
      createReadPlan(topic, { ...read, tracing: false }, new WaitTimeout(Infinity)),
      options,
    )
  }

  openReader<Key, Value>(
    plan: ReaderPlan<Key, Value>,
    options: Partial<ResolvedConsumerOptions> = {},
  ): Reader<Key, Value> {
    if (this.closing.signal.aborted) throw new ClosedError('consumer')
    for (const other of this.#readers) if (other.deref() === undefined) this.#readers.delete(other)
    const reader = new Reader(plan, {
      cluster: this.cluster,
      options: { ...this.#options, ...options },
      lane: `fetch-${this.#nextLane++}`,
      spans: plan.tracing === false ? null : this.spans,
      onClosed: () => this.#readers.delete(known),
    })
    const known = new WeakRef<Reader<unknown, unknown>>(reader)
    this.#readers.add(known)
    return reader
  }
}

/** When a worker dies, the retries in its partitions wait for its session to end, and those that it has not committed run twice. */
function toForwarderOptions(group: ResolvedGroupOptions, hasShortSession: boolean): ResolvedGroupOptions {
  const shortMs = Math.max(FORWARDER.sessionTimeoutMs, 3 * group.heartbeatIntervalMs)
  return {
    ...group,
    sessionTimeoutMs: Math.min(group.sessionTimeoutMs, hasShortSession ? shortMs : Infinity),
    commitIntervalMs: Math.min(group.commitIntervalMs, FORWARDER.commitIntervalMs),
  }
}
