/**
 * Connects a `Member` to the cluster, the reader and the application: it turns what happens into events, and carries effects out.
 * It decides nothing about the group.
 *
 * Invariant: all effects of one step are carried out before the next event is handled, even one caused by application
 * code.
 */
import { backoffMs, type TimerId } from '@millrace/base'
import { ClosedError, ConfigError, isRetriable, MillraceError, partitionName } from '@millrace/client'
import type { Cluster, GroupOffsets, TopicPartition } from '@millrace/client'
import { Member } from '@millrace/member'
import type { Callback, CommitPoint, Ending, MemberConfig, MemberEffect } from '@millrace/member'
import type {
  AssignorInput,
  AssignorOffers,
  GivenOffset,
  MemberAssignment,
  MemberIdentity,
} from '@millrace/member'
import type { MemberEvent, MemberNotice, MemberRequest, MemberStatus } from '@millrace/member'
import { ErrorCode } from '@millrace/protocol'
import type { PartitionSource, ReaderControls } from '../partition-source.ts'
import type { PartitionCursor } from '../fetch/partition-cursor.ts'
import { connectPatiently } from '../patience.ts'
import type { Patience } from '../patience.ts'
import { CoordinatorLink } from './coordinator-link.ts'
import type { ResolvedGroupOptions, SubscribeOptions } from './group-options.ts'
import type { CommitRequest, GroupWork } from './group-work.ts'
import { errorOf, withCause } from './member-errors.ts'
import { MemberPulse } from './member-pulse.ts'
import { RunningCallback } from './running-callback.ts'
import { lookUpTopics } from './topic-look-up.ts'

export interface CustomAssignors extends AssignorOffers {
  assign(input: AssignorInput): Promise<MemberAssignment[]>
}

export interface MemberDriverOptions {
  readonly cluster: Cluster
  readonly group: ResolvedGroupOptions
  readonly subscription: Pick<
    MemberConfig,
    'topics' | 'pattern' | 'foundTopics' | 'rack' | 'commit' | 'rebalanceTimeoutMs'
  > & {
    readonly customAssignors?: CustomAssignors | undefined
  }
  readonly subscribe: SubscribeOptions
  readonly patience: Patience
  readonly lane: string
  /** The run that works on the messages; undefined if the application's loops do. */
  readonly work?: GroupWork | undefined
}

/**
 * A position to commit. `signal` is the message's own signal, if known. It identifies the period in which the member
 * owned the partition.
 */
export interface CommitTarget extends TopicPartition {
  readonly endOffset: number
  readonly signal: AbortSignal | undefined
}

interface Holding {
  readonly cursor: PartitionCursor
  readonly lost: AbortController
}

type Effect<Kind> = Extract<MemberEffect, { kind: Kind }>

const SUPERSEDED =
  'this loop was left, and a later subscription of the same consumer has its partitions now: to go on after a `break`, iterate over what the first `subscribe` returned'

export class MemberDriver implements PartitionSource {
  readonly callback = new RunningCallback()
  readonly #cluster: Cluster
  readonly #options: MemberDriverOptions
  readonly #member: Member
  readonly #link: CoordinatorLink
  readonly #pulse: MemberPulse
  readonly #holdings = new Map<string, Holding>()
  /** How each earlier period of owning a partition ended. The key is the `signal` of the messages from that period. */
  readonly #endings = new WeakMap<AbortSignal, Ending>()
  /**
   * The position of a partition that was released during the close, although some of its delivered messages were not
   * committed.
   */
  #uncommitted: CommitTarget | null = null
  readonly #commits = new Map<number, PromiseWithResolvers<void>>()
  readonly #events: MemberEvent[] = []
  readonly #closing = new AbortController()
  readonly #closed = Promise.withResolvers<void>()
  #ready = quietly(Promise.withResolvers<void>())
  #reader!: ReaderControls
  #isReady = false
  #isStepping = false
  #nextCommitId = 1
  #timer: TimerId | null = null
  #timerAtMs = Infinity

  constructor(options: MemberDriverOptions) {
    const { cluster, group, subscription, patience, lane } = options
    const {
      requestTimeoutMs,
      apiTimeoutMs,
      retryBackoffMs: initialMs,
      retryBackoffMaxMs: maxMs,
    } = cluster.options
    this.#cluster = cluster
    this.#options = options
    this.#link = new CoordinatorLink(cluster, group.group, lane)
    this.#pulse = new MemberPulse(cluster, this.#link, group)
    this.#member = new Member({
      ...group,
      ...subscription,
      requestTimeoutMs,
      commitTimeoutMs: apiTimeoutMs,
      closeTimeoutMs: options.work?.drainMs,
      outageTimeoutMs: patience.giveUpMs,
      backoffMs: (failures) => backoffMs({ initialMs, maxMs }, failures, cluster.env.rng.u32()),
    })
    quietly(this.#closed)
  }

  /** Settles when the member has left its group. */
  get closed(): Promise<void> {
    return this.#closed.promise
  }

  /* ------------------------------------------------ for the reader */

  attach(reader: ReaderControls): void {
    this.#reader = reader
  }

  includes(topic: string): boolean {
    const { topics, pattern } = this.#options.subscription
    return topics.includes(topic) || pattern?.(topic) === true
  }

  /** Resolves with the first assignment, which may be empty. */
  async join(): Promise<void> {
    await connectPatiently(this.#cluster, this.#options.patience, this.#closing.signal)
    this.#tell({ kind: 'subscribe' })
    await this.#ready.promise
  }

  onTurn(): void {
    if (this.#timerAtMs <= this.#cluster.env.clock.monoMs()) this.#tell({ kind: 'timer' })
  }

  onOtherTopic(): void {
    this.#tellSoon({ kind: 'metadata-changed' })
  }

  onProgress(): void {
    this.#tellSoon({ kind: 'timer' })
  }

  /* ------------------------------------------------ for a run */

  fetchMore(): void {
    this.#reader.fetchMore()
  }

  reread(partitions: readonly TopicPartition[]): void {
    this.#tell({ kind: 'reread', partitions })
  }

  /* ------------------------------------------------ for the application */

  /**
   * Gives way to a later subscription to the same topics by the same consumer, if this reader's loops have exited.
   * Otherwise the later subscription would wait forever for this member's partitions.
   * @returns whether the caller should close this member; if so, iterating again throws
   */
  giveWay(later: MemberDriver): boolean {
    const [mine, theirs] = [this.#options.subscription, later.#options.subscription]
    const held = [...this.#holdings.values()].map(({ cursor }) => cursor.topic)
    const overlaps =
      [...mine.topics, ...held].some((topic) => later.includes(topic)) ||
      theirs.topics.some((topic) => this.includes(topic))
    if (!overlaps || !this.#reader.inHand.isLeft) return false
    this.#reader.fail(new MillraceError('SUPERSEDED', SUPERSEDED))
    return true
  }

  /** Tells the member how far the application has got, before a seek changes that. */
  report(): void {
    this.#tell({ kind: 'timer' })
  }

  status(): MemberStatus {
    return this.#member.status(this.#cluster.env.clock.monoMs())
  }

  /** @param upTo null: everything that was handed out */
  async commit(upTo: CommitTarget | null): Promise<void> {
    // In a callback, `commit()` covers only the member's current partitions, not a message that a loop still works on.
    const stranded = upTo === null && !this.callback.isCaller ? this.#stranded() : null
    if (stranded === null) await this.#commit(upTo)
    else await Promise.all([this.#commit(stranded), this.#commit(null)])
  }

  /** @param upTo null: everything that was handed out */
  offsets(upTo: CommitTarget | null): GroupOffsets {
    const { group, subscription } = this.#options
    const { inHand } = this.#reader
    if (subscription.commit !== 'manual')
      throw new ConfigError(
        "offsets needs subscribe(topics, { commit: 'manual' }): otherwise the reader also commits outside the transaction",
      )
    if (inHand.loopCount > 1)
      throw new ConfigError(
        "offsets can't pass a message that another loop works on: use one loop, or consumer.transform",
      )
    this.report()
    const target = upTo ?? (this.callback.isCaller ? null : this.#stranded())
    const holding = target && this.#holdings.get(partitionName(target))
    if (target !== null && (holding === undefined || target.signal?.aborted === true))
      throw new MillraceError(
        'PARTITION_LOST',
        `this member no longer has ${partitionName(target)}, and its next owner gets the message again`,
      )
    const offsets = (holding ? [holding] : [...this.#holdings.values()]).flatMap(({ cursor, lost }) => {
      const offset = upTo?.endOffset ?? inHand.handedOutEnd(cursor)
      const { topic, partition } = cursor
      return offset < 0
        ? []
        : { topic, partition, offset, ...this.#member.marksAt(cursor, offset), signal: lost.signal }
    })
    return { group: group.group, ...this.status().identity, offsets }
  }

  #commit(upTo: CommitTarget | null): Promise<void> {
    const point = this.#pointOf(upTo)
    if (point === null) this.#reader.inHand.confirmAll()
    else {
      const holding = this.#holdings.get(partitionName(point))
      if (holding !== undefined)
        this.#reader.inHand.confirm(holding.cursor, point.endOffset, point.ending === null)
    }
    return this.#askToCommit((commitId) => ({ kind: 'commit', commitId, upTo: point }))
  }

  /** For work that keeps track of its offsets itself. */
  commitGiven(offsets: readonly GivenOffset[]): Promise<void> {
    return this.#askToCommit((commitId) => ({ kind: 'commit-given', commitId, offsets }))
  }

  #askToCommit(eventOf: (commitId: number) => MemberEvent): Promise<void> {
    const commitId = this.#nextCommitId++
    const settled = Promise.withResolvers<void>()
    this.#commits.set(commitId, settled)
    this.#tell(eventOf(commitId))
    return settled.promise
  }

  /**
   * @param waitMs how long the message in hand may take from now on; a later call may shorten it
   * @throws what a callback of the application has thrown; the member has left all the same
   */
  close(waitMs: number): Promise<void> {
    this.#closing.abort(new ClosedError('reader'))
    this.#ready.reject(this.#closing.signal.reason)
    this.#tell({ kind: 'close', waitMs })
    return this.#closed.promise
  }

  /** The position that `commit()` without an argument should store, if its partition has already gone. */
  #stranded(): CommitTarget | null {
    if (this.#uncommitted !== null && this.#holdings.size === 0) return this.#uncommitted
    const held = this.#reader.inHand.only
    if (held?.signal?.aborted !== true) return null
    return held
  }

  #pointOf(target: CommitTarget | null): CommitPoint | null {
    if (target === null) return null
    const { topic, partition, endOffset, signal } = target
    return { topic, partition, endOffset, ending: (signal && this.#endings.get(signal)) ?? null }
  }

  /* ------------------------------------------------ events */

  /** Defers an event that is raised in the middle of the reader's own work. */
  #tellSoon(event: MemberEvent): void {
    void Promise.resolve().then(() => this.#tell(event))
  }

  #tell(event: MemberEvent): void {
    this.#events.push(event)
    if (this.#isStepping) return
    this.#isStepping = true
    try {
      for (let next = this.#events.shift(); next !== undefined; next = this.#events.shift()) {
        const effects = this.#member.step(this.#cluster.env.clock.monoMs(), this.#progress(), next)
        for (const effect of effects) this.#run(effect)
        this.#options.work?.onStep(this.#member.mayDeliver)
      }
    } finally {
      this.#isStepping = false
    }
  }

  #progress(): MemberEvent {
    const { inHand } = this.#reader
    const { work } = this.#options
    const partitions = [...this.#holdings.values()].map(({ cursor }) => {
      const { topic, partition, position, startOffset, seekCount, epochs } = cursor
      const held = work?.progress(cursor) ?? {
        unfinished: inHand.unfinished(cursor),
        isInHand: inHand.isHolding(cursor),
      }
      return { topic, partition, position, startOffset, seekCount, epochs, ...held }
    })
    return { kind: 'progress', partitions, busyMs: (work ?? this.#reader).busyMs() }
  }

  /* ------------------------------------------------ effects */

  #run(effect: MemberEffect): void {
    const cluster = this.#cluster
    switch (effect.kind) {
      case 'send':
      case 'look-up':
        return void this.#ask(effect)
      case 'assign':
        return void this.#assign(effect)
      case 'joined':
        return this.#options.work?.onJoined?.(effect.generation)
      case 'forget-coordinator':
        if (effect.distrust) cluster.doubtLastAnswer()
        return this.#link.forget()
      case 'hang-up':
        return this.#link.hangUp()
      case 'timer':
        return this.#setTimer(effect.atMs)
      case 'start':
        return this.#start(effect)
      case 'go':
        return this.#reader.go(this.#holdings.get(partitionName(effect.partition))!.cursor)
      case 'stop':
        this.#reader.stop(this.#holdings.get(partitionName(effect.partition))!.cursor)
        // Queue an event, so that the member takes another step and learns whether a loop still works on this
        // partition.
        if (this.#events.length === 0) this.#events.push({ kind: 'timer' })
        return
      case 'drop':
        return this.#drop(effect)
      case 'call':
        return void this.#call(effect.callId, effect.callback, effect.partitions)
      case 'settle':
        return this.#settle(effect)
      case 'ready':
        this.#isReady = true
        this.#reader.onFirstAssignment()
        return this.#ready.resolve()
      case 'pulse':
        return effect.identity === null ? this.#pulse.end() : this.#pulse.onAlive(effect.identity)
      case 'throw':
        return this.#throw(errorOf(effect.problem, this.#cluster), effect.isFinal)
      case 'closed':
        this.#link.close()
        return effect.thrown === null
          ? this.#closed.resolve()
          : this.#closed.reject(errorOf(effect.thrown, this.#cluster))
      case 'warn': {
        const fields = {
          group: this.#options.group.group,
          error: effect.problem ? errorOf(effect.problem, this.#cluster) : undefined,
        }
        return cluster.warnings.warn(effect.cause, withCause(effect.message, effect.problem), fields)
      }
      case 'clear':
        return cluster.warnings.clear(effect.cause)
      case 'notice':
        return this.#publish(effect.notice)
    }
  }

  async #ask(effect: Effect<'send' | 'look-up'>): Promise<void> {
    const { requestId } = effect
    let event: MemberEvent
    try {
      if (effect.kind === 'send')
        event = { kind: 'answer', requestId, response: await this.#request(effect.request) }
      else {
        const pattern = effect.withPattern ? this.#options.subscription.pattern : null
        const topics = await lookUpTopics(this.#cluster, effect.topics, pattern)
        event = { kind: 'metadata', requestId, clusterId: this.#cluster.metadata.clusterId, topics }
      }
    } catch (error) {
      event = { kind: 'failure', requestId, isRetriable: isRetriable(error), error }
    }
    this.#tell(event)
  }

  async #assign({ requestId, name, topics, members }: Effect<'assign'>): Promise<void> {
    let event: MemberEvent
    try {
      const response = await this.#options.subscription.customAssignors!.assign({ name, topics, members })
      event = { kind: 'answer', requestId, response }
    } catch (error) {
      event = { kind: 'failure', requestId, isRetriable: false, error }
    }
    this.#tell(event)
  }

  #request(request: MemberRequest): Promise<unknown> {
    const { work } = this.#options
    if (request.api === 'Heartbeat' && work?.onHeartbeat !== undefined) return this.#beat(request, work)
    const transform = request.api === 'OffsetCommit' ? work?.transform : null
    return transform ? transform.commit(request.body as CommitRequest) : this.#link.request(request)
  }

  async #beat(request: MemberRequest, work: GroupWork): Promise<unknown> {
    const response = (await this.#link.request(request)) as { readonly errorCode: number }
    if (response.errorCode === ErrorCode.NONE) work.onHeartbeat?.(request.body as MemberIdentity)
    return response
  }

  #setTimer(atMs: number): void {
    const { clock, timers } = this.#cluster.env
    if (this.#timer !== null) timers.cancel(this.#timer)
    this.#timer = null
    this.#timerAtMs = atMs
    if (atMs === Infinity) return
    this.#timer = timers.after(Math.min(2 ** 31 - 1, Math.max(0, Math.ceil(atMs - clock.monoMs()))), () => {
      this.#timer = null
      this.#tell({ kind: 'timer' })
    })
  }

  #start({ partition, topicId, at, note }: Effect<'start'>): void {
    const lost = new AbortController()
    const { subscribe, work } = this.#options
    const isWhole = work?.readsFromBeginning(partition.topic) === true
    const from = isWhole ? 'beginning' : (subscribe.from ?? 'beginning')
    // A newly created partition also starts at `from`, unless `from` is `end`. Starting at the end would skip the
    // records written since the subscription began.
    const start = at === 'default' || (at === 'beginning' && from !== 'end') ? from : at
    const isLoose = this.#options.subscription.commit === 'manual' && work === undefined
    if (start === 'end' && isLoose) this.#warnOfLooseEnd(partition)
    const cursor = this.#reader.add(partition, { start, topicId, lost: lost.signal })
    this.#holdings.set(partitionName(partition), { cursor, lost })
    if (isWhole) cursor.offsetReset = 'earliest'
    const storedOffset = typeof at === 'object' ? at.offset : -1
    work?.onStart(cursor, { note, storedOffset, startsAtEnd: start === 'end', lost: lost.signal })
  }

  #warnOfLooseEnd({ topic }: TopicPartition): void {
    const message = `the group has no offset for a partition of ${topic} and starts at its end. Until the first commit, a restart skips what is written in between: call reader.commit() early, or leave out commit: 'manual'`
    this.#cluster.warnings.warn(`loose-end:${topic}`, message, { topic })
  }

  #drop({ partition, ending }: Effect<'drop'>): void {
    const { cursor, lost } = this.#holdings.get(partitionName(partition))!
    this.#holdings.delete(partitionName(partition))
    this.#endings.set(lost.signal, ending)
    if (this.#closing.signal.aborted && cursor.hasDelivered && cursor.position > ending.storedOffset)
      this.#uncommitted = { ...partition, endOffset: cursor.position, signal: lost.signal }
    this.#reader.remove(cursor)
    this.#options.work?.onDrop(cursor)
    lost.abort()
  }

  async #call(callId: number, name: Callback, partitions: readonly TopicPartition[]): Promise<void> {
    const { subscribe } = this.#options
    if (subscribe[name] === undefined) return this.#tell({ kind: 'returned', callId, thrown: null })
    let thrown: { error: unknown } | null = null
    try {
      // Application code runs after the step, so that it sees all of the step's effects.
      await Promise.resolve()
      await this.callback.run(() => subscribe[name]!(partitions))
    } catch (error) {
      thrown = { error }
    }
    this.#tell({ kind: 'returned', callId, thrown })
  }

  #settle({ commitId, problem }: Effect<'settle'>): void {
    const settled = this.#commits.get(commitId)!
    this.#commits.delete(commitId)
    if (problem === null) settled.resolve()
    else settled.reject(errorOf(problem, this.#cluster))
  }

  #throw(error: Error, isFinal: boolean): void {
    this.#ready.reject(error)
    if (isFinal) return this.#reader.fail(error)
    if (!this.#isReady) this.#ready = quietly(Promise.withResolvers<void>())
    this.#reader.interrupt(error)
  }

  #publish(notice: MemberNotice): void {
    const { events } = this.#cluster
    if (notice.name === 'rebalance') this.#options.work?.onRebalance?.()
    if (!events.hasSubscribers(notice.name)) return
    const { group } = this.#options.group
    if (notice.name === 'commit-error')
      return events.publish(notice.name, { group, error: errorOf(notice.problem, this.#cluster) })
    if (notice.name !== 'retry') return events.publish(notice.name, { group, ...notice })
    const { problem, ...retry } = notice
    events.publish('retry', { ...retry, error: errorOf(problem, this.#cluster) })
  }
}

/** Marks the promise as handled, because the reader's loops report the failure themselves. */
function quietly(resolvers: PromiseWithResolvers<void>): PromiseWithResolvers<void> {
  resolvers.promise.catch(() => undefined)
  return resolvers
}
