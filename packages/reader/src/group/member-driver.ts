/**
 * Connects the `Member` state machine to the cluster, the reader and the application: feeds it events, and runs the effects that
 * it returns. Makes no decisions about the group itself.
 *
 * Invariant: all effects of one step run before the next event is handled, even an event caused by application code.
 */
import { backoffMs, type TimerId } from '@millrace/base'
import { ClosedError, isRetriable, partitionName } from '@millrace/client'
import type { Cluster, GroupOffsets, TopicPartition } from '@millrace/client'
import { Member } from '@millrace/member'
import type { RebalanceCallbackName, CommitPoint, MemberConfig, MemberEffect } from '@millrace/member'
import type { AssignorInput, AssignorOffers, ExplicitOffset, MemberAssignment } from '@millrace/member'
import type { MemberEvent, MemberIdentity, MemberNotice, MemberRequest, MemberStatus } from '@millrace/member'
import { ErrorCode } from '@millrace/protocol'
import type { PartitionCursor } from '../fetch/partition-cursor.ts'
import type { PartitionSource, ReaderControls } from '../partition-source.ts'
import { connectWithRetries, type WaitTimeout } from '../wait-timeout.ts'
import { oncePerMicrotask } from '../once-per-microtask.ts'
import { type Position, parseGroupStart } from '../position.ts'
import { CoordinatorLink } from './coordinator-link.ts'
import type { ResolvedGroupOptions, SubscribeOptions } from './group-options.ts'
import type { GroupWork } from './group-work.ts'
import { memberFailureToError, appendCause } from './member-errors.ts'
import { BackgroundHeartbeat } from './background-heartbeat.ts'
import { CallbackRunner } from './callback-runner.ts'
import { lookUpTopics } from './topic-look-up.ts'

export interface CustomAssignors extends AssignorOffers {
  assign(input: AssignorInput): Promise<MemberAssignment[]>
}

/** Follows a member, and can reject its topics. */
export interface MemberObserver {
  /** @throws to keep the member from joining */
  onJoin(member: MemberDriver): void
  /** Called for each newly assigned partition. @returns an error that ends the reading, or null */
  onTopic(topic: string): Error | null
  /** Called after each event, unless the member is waiting for its first assignment or is adding or releasing partitions. */
  onSteadyStep(nowMs: number): void
  onClose(): void
}

export interface MemberDriverOptions {
  readonly observer?: MemberObserver | undefined
  readonly cluster: Cluster
  readonly group: ResolvedGroupOptions
  readonly subscription: Pick<
    MemberConfig,
    'topics' | 'pattern' | 'foundTopics' | 'warnsOfSkipIn' | 'commit' | 'rebalanceTimeoutMs'
  > & {
    readonly customAssignors?: CustomAssignors | undefined
  }
  readonly subscribe: SubscribeOptions
  readonly waitTimeout: WaitTimeout
  readonly lane: string
  /** The consumer's rack; empty if it has none. */
  readonly rack: string
  /** Processes the member's messages. Its `attach` method is called once, before any of its other methods. */
  readonly work: GroupWork & { attach?(member: MemberDriver, reader: ReaderControls): void }
}

type Effect<Kind> = Extract<MemberEffect, { kind: Kind }>

const MEMBER_ID_BYTES = 16

export class MemberDriver implements PartitionSource {
  readonly callback = new CallbackRunner()
  readonly options: MemberDriverOptions
  /** The topics of the latest metadata lookup that included the subscription's pattern. */
  lookedUpTopics: readonly string[] = []
  readonly #cluster: Cluster
  readonly #work: GroupWork
  readonly #member: Member
  readonly #link: CoordinatorLink
  readonly #backgroundHeartbeat: BackgroundHeartbeat
  readonly #pendingCommits = new Map<number, PromiseWithResolvers<void>>()
  readonly #events: MemberEvent[] = []
  readonly #closing = new AbortController()
  readonly #closed = Promise.withResolvers<void>()
  #ready = markHandled(Promise.withResolvers<void>())
  #reader!: ReaderControls
  /** Resolves when the member has seen the outcome of its latest ConsumerGroupHeartbeat. */
  #latestHeartbeat: Promise<void> | undefined
  #isReady = false
  #isStepping = false
  #nextCommitId = 1
  #timer: TimerId | null = null
  #timerAtMs = Infinity

  constructor(options: MemberDriverOptions) {
    const { cluster, group, subscription, waitTimeout, lane, rack, work } = options
    const {
      requestTimeoutMs,
      apiTimeoutMs,
      retryBackoffMs: initialMs,
      retryBackoffMaxMs: maxMs,
    } = cluster.options
    this.#cluster = cluster
    this.options = options
    this.#work = work
    this.#link = new CoordinatorLink(cluster, group.group, lane)
    this.#backgroundHeartbeat = new BackgroundHeartbeat(cluster, this.#link, group)
    this.#member = new Member({
      ...group,
      ...subscription,
      startsAtEnd: parseGroupStart(options.subscribe) === 'latest',
      rack: rack === '' ? null : rack,
      newMemberId: () => Buffer.from(cluster.env.entropy.bytes(MEMBER_ID_BYTES)).toString('base64url'),
      requestTimeoutMs,
      commitTimeoutMs: apiTimeoutMs,
      closeTimeoutMs: work.drainMs,
      outageTimeoutMs: waitTimeout.giveUpMs,
      backoffMs: (failures) => backoffMs({ initialMs, maxMs }, failures, cluster.env.rng.u32()),
    })
    markHandled(this.#closed)
  }

  /** Settles when the member has left its group. */
  get closed(): Promise<void> {
    return this.#closed.promise
  }

  get isClosing(): boolean {
    return this.#closing.signal.aborted
  }

  /* ------------------------------------------------ for the reader */

  get group(): string {
    return this.options.group.group
  }

  attach(reader: ReaderControls): void {
    this.#reader = reader
    this.options.work.attach?.(this, reader)
  }

  includesTopic(topic: string): boolean {
    const { topics, pattern } = this.options.subscription
    return topics.includes(topic) || pattern?.(topic) === true
  }

  /** Resolves with the first assignment, which may be empty. */
  async join(): Promise<void> {
    await connectWithRetries(this.#cluster, this.options.waitTimeout, this.#closing.signal)
    if (!this.isClosing) this.options.observer?.onJoin(this)
    this.#dispatch({ kind: 'subscribe' })
    await this.#ready.promise
  }

  beforeDelivery(): void {
    if (this.#timerAtMs <= this.#cluster.env.clock.monoMs()) this.#dispatch({ kind: 'timer' })
  }

  /** Dispatches in a microtask, so that the effects don't re-enter the reader, and so that many partitions cause one step. */
  readonly onTopicRecreated: () => void = oncePerMicrotask(() => this.#dispatch({ kind: 'metadata-changed' }))

  onPositionDeleted(cursor: PartitionCursor): void {
    void Promise.resolve().then(() => cursor.isRemoved || this.reread([cursor]))
  }

  readonly onProgress: () => void = oncePerMicrotask(() => this.#dispatch({ kind: 'timer' }))

  onReadAhead(): void {
    this.#work.onReadAhead?.()
  }

  /* ------------------------------------------------ for the work */

  reread(partitions: readonly TopicPartition[]): void {
    this.#dispatch({ kind: 'reread', partitions })
  }

  /** Reports the progress of these partitions, or of all, to the member now. Call it before a seek changes the position. */
  reportProgress(partitions: readonly TopicPartition[] | null): void {
    this.#dispatch({ kind: 'timer', report: partitions })
  }

  status(): MemberStatus {
    return this.#member.status(this.#cluster.env.clock.monoMs())
  }

  commitFieldsAt(partition: TopicPartition, offset: number): ReturnType<Member['commitFieldsAt']> {
    return this.#member.commitFieldsAt(this.#work.held.get(partitionName(partition))!.cursor, offset)
  }

  /** Lets a transaction get the current member epoch. Under KIP-848, the epoch increases with every change in the group. */
  createEpochRefresher({ memberId }: MemberIdentity): Pick<GroupOffsets, 'currentEpoch'> {
    if (this.options.group.groupProtocol === 'classic') return {}
    return {
      currentEpoch: async () => {
        await this.#latestHeartbeat
        this.reportProgress([])
        const { identity } = this.status()
        return identity.memberId === memberId ? identity.generationId : -1
      },
    }
  }

  /** @param upTo the position to commit, or null for all delivered messages */
  commit(upTo: CommitPoint | null): Promise<void> {
    return this.#requestCommit((commitId) => ({ kind: 'commit', commitId, upTo }))
  }

  /** Commits explicit offsets, for a `GroupWork` that tracks them itself. */
  commitOffsets(offsets: readonly ExplicitOffset[]): Promise<void> {
    return this.#requestCommit((commitId) => ({ kind: 'commit-given', commitId, offsets }))
  }

  #requestCommit(createEvent: (commitId: number) => MemberEvent): Promise<void> {
    const commitId = this.#nextCommitId++
    const settled = Promise.withResolvers<void>()
    this.#pendingCommits.set(commitId, settled)
    this.#dispatch(createEvent(commitId))
    return settled.promise
  }

  /**
   * @param waitMs how long the message in progress may take from now on; a later call may shorten it
   * @throws what a callback of the application has thrown; the member has left anyway
   */
  close(waitMs: number): Promise<void> {
    this.options.observer?.onClose()
    this.#closing.abort(new ClosedError('reader'))
    this.#ready.reject(this.#closing.signal.reason)
    this.#dispatch({ kind: 'close', waitMs })
    return this.#closed.promise
  }

  /* ------------------------------------------------ events */

  #dispatch(event: MemberEvent): void {
    this.#events.push(event)
    if (this.#isStepping) return
    this.#isStepping = true
    try {
      for (let next = this.#events.shift(); next !== undefined; next = this.#events.shift()) {
        const nowMs = this.#cluster.env.clock.monoMs()
        const wasSteady = this.#member.isSteady
        const effects = this.#member.step(
          nowMs,
          this.#createProgressEvent(this.#member.partitionsToReport(nowMs, next)),
          ...this.#backgroundHeartbeat.takeEvents(),
          next,
        )
        for (const effect of effects) this.#runEffect(effect)
        this.#work.onStep?.(this.#member.mayDeliver, wasSteady && this.#member.isSteady)
        if (this.#isReady && this.#member.isSteady) this.options.observer?.onSteadyStep(nowMs)
      }
    } finally {
      this.#isStepping = false
    }
  }

  #createProgressEvent(wanted: readonly TopicPartition[] | null): MemberEvent {
    const work = this.#work
    const named = wanted && [...wanted, ...(work.watchedPartitions?.() ?? [])]
    const reported = named?.flatMap((each) => work.held.get(partitionName(each)) ?? []) ?? [
      ...work.held.values(),
    ]
    const partitions = reported.map((held) => {
      const { topic, partition, position, startOffset, seekCount, epochs, sinceOffset } = held.cursor
      return {
        topic,
        partition,
        position,
        startOffset,
        seekCount,
        epochs,
        sinceOffset,
        ...work.progress(held),
      }
    })
    return { kind: 'progress', partitions, busyMs: work.busyMs(), isIdle: work.isIdle?.() === true }
  }

  /* ------------------------------------------------ effects */

  #runEffect(effect: MemberEffect): void {
    const cluster = this.#cluster
    switch (effect.kind) {
      case 'send':
        return this.#send(effect)
      case 'commit':
      case 'look-up':
      case 'assign':
        return void this.#runRequest(effect)
      case 'joined':
        return this.#work.onJoined?.(effect.generation)
      case 'forget-coordinator':
        if (effect.distrust) cluster.doubtLastAnswer()
        return this.#link.markCoordinatorUnknown()
      case 'hang-up':
        return this.#link.closeJoinConnection()
      case 'timer':
        return this.#setTimer(effect.atMs)
      case 'start':
        return this.#addPartition(effect)
      case 'go':
        return this.#reader.startDelivery(this.#work.held.get(partitionName(effect.partition))!.cursor)
      case 'stop':
        this.#reader.stopDelivery(this.#work.held.get(partitionName(effect.partition))!.cursor)
        // Queue an event, so that the member takes another step and learns whether a loop still works on this
        // partition.
        if (this.#events.length === 0) this.#events.push({ kind: 'timer' })
        return
      case 'drop':
        return this.#removePartition(effect)
      case 'call':
        return void this.#invokeCallback(effect.callId, effect.callback, effect.partitions)
      case 'settle':
        return this.#settleCommit(effect)
      case 'ready':
        this.#isReady = true
        this.#reader.onFirstAssignment()
        return this.#ready.resolve()
      case 'heartbeat-thread':
        return effect.identity === null
          ? this.#backgroundHeartbeat.stop()
          : this.#backgroundHeartbeat.keepAlive(effect.identity, effect.consumer)
      case 'throw':
        return this.#reportError(memberFailureToError(effect.problem, this.#cluster), effect.isFinal)
      case 'closed':
        this.options.observer?.onClose()
        this.#link.close()
        return effect.thrown === null
          ? this.#closed.resolve()
          : this.#closed.reject(memberFailureToError(effect.thrown, this.#cluster))
      case 'warn': {
        const fields = {
          group: this.options.group.group,
          error: effect.problem ? memberFailureToError(effect.problem, this.#cluster) : undefined,
        }
        return cluster.warnings.warn(effect.cause, appendCause(effect.message, effect.problem), fields)
      }
      case 'clear':
        return cluster.warnings.clear(effect.cause)
      case 'notice':
        return this.#publishNotice(effect.notice)
    }
  }

  #send(effect: Effect<'send'>): void {
    const pendingRequest = this.#runRequest(effect)
    if (effect.request.api === 'ConsumerGroupHeartbeat') this.#latestHeartbeat = pendingRequest
  }

  async #runRequest(effect: Effect<'send' | 'commit' | 'look-up' | 'assign'>): Promise<void> {
    const { requestId } = effect
    let event: MemberEvent
    try {
      if (effect.kind === 'look-up') {
        const pattern = effect.withPattern ? this.options.subscription.pattern : null
        const topics = await lookUpTopics(this.#cluster, effect.topics, pattern)
        if (pattern !== null) this.lookedUpTopics = [...topics.keys()]
        event = { kind: 'metadata', requestId, clusterId: this.#cluster.metadata.clusterId, topics }
      } else event = { kind: 'answer', requestId, response: await this.#getResponse(effect) }
    } catch (error) {
      event = {
        kind: 'failure',
        requestId,
        isRetriable: effect.kind !== 'assign' && isRetriable(error),
        error,
      }
    }
    this.#dispatch(event)
  }

  #getResponse(effect: Effect<'send' | 'commit' | 'assign'>): Promise<unknown> {
    const { work, subscription } = this.options
    if (effect.kind === 'commit')
      return (work.commitSink ?? this.#link).commit({
        ...effect.commit,
        ...this.createEpochRefresher(effect.commit),
      })
    if (effect.kind === 'assign') return subscription.customAssignors!.assign(effect)
    const { request } = effect
    return request.api === 'Heartbeat' ? this.#sendHeartbeat(request) : this.#link.request(request)
  }

  async #sendHeartbeat(request: MemberRequest): Promise<unknown> {
    const response = (await this.#link.request(request)) as { readonly errorCode: number }
    if (response.errorCode === ErrorCode.NONE) this.#work.onHeartbeat?.(request.body as MemberIdentity)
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
      this.#dispatch({ kind: 'timer' })
    })
  }

  #addPartition({ partition, topicId, at, metadata }: Effect<'start'>): void {
    const conflict = this.options.observer?.onTopic(partition.topic)
    if (conflict) this.#reader.fail(conflict)
    const lost = new AbortController()
    const readsFromBeginning = this.#work.readsFromBeginning?.(partition.topic) === true
    const from = readsFromBeginning ? 'earliest' : parseGroupStart(this.options.subscribe)
    const start = chooseStartPosition(at, from, this.#cluster.env.clock.wallMs())
    const cursor = this.#reader.addPartition(partition, { start, topicId, lost: lost.signal })
    cursor.isNewcomer = this.options.group.groupProtocol === 'consumer'
    cursor.readsFromBeginning = readsFromBeginning
    cursor.sinceOffset = metadata.since
    const storedOffset = typeof at === 'object' && 'offset' in at ? at.offset : -1
    cursor.startsNearEnd = from === 'latest' && storedOffset < 0 && at !== 'beginning'
    const startsAtEnd = cursor.startsNearEnd && start !== 'earliest'
    const shared = { all: this.#work.held, clock: this.#cluster.env.clock, fetchMore: this.#reader.fetchMore }
    this.#work.onPartitionAdded({ cursor, metadata, storedOffset, startsAtEnd, lost, ...shared })
  }

  #removePartition({ partition, ending }: Effect<'drop'>): void {
    const held = this.#work.held.get(partitionName(partition))!
    // A partition can be lost in a step whose progress report did not cover it.
    const unfinishedOffset = Math.min(...this.#work.progress(held).unfinished)
    this.#work.held.delete(held.cursor.name)
    held.ending = { ...ending, unfinishedOffset }
    this.#reader.removePartition(held.cursor)
    this.#work.onPartitionRemoved(held)
    held.release()
  }

  async #invokeCallback(
    callId: number,
    name: RebalanceCallbackName,
    partitions: readonly TopicPartition[],
  ): Promise<void> {
    const { subscribe } = this.options
    if (subscribe[name] === undefined) return this.#dispatch({ kind: 'returned', callId, thrown: null })
    let thrown: { error: unknown } | null = null
    try {
      // Yield first, so that the application's callback runs after all effects of the current event have been applied.
      await Promise.resolve()
      await this.callback.run(() => subscribe[name]!(partitions))
    } catch (error) {
      thrown = { error }
    }
    this.#dispatch({ kind: 'returned', callId, thrown })
  }

  #settleCommit({ commitId, problem }: Effect<'settle'>): void {
    const settled = this.#pendingCommits.get(commitId)!
    this.#pendingCommits.delete(commitId)
    if (problem === null) settled.resolve()
    else settled.reject(memberFailureToError(problem, this.#cluster))
  }

  #reportError(error: Error, isFinal: boolean): void {
    this.#ready.reject(error)
    if (isFinal) return this.#reader.fail(error)
    if (!this.#isReady) this.#ready = markHandled(Promise.withResolvers<void>())
    this.#reader.interrupt(error)
  }

  #publishNotice(notice: MemberNotice): void {
    const { events } = this.#cluster
    if (notice.name === 'rebalance') this.#work.onRebalance?.()
    if (!events.hasSubscribers(notice.name)) return
    const { group } = this.options.group
    if (notice.name === 'commit-error')
      return events.publish(notice.name, {
        group,
        error: memberFailureToError(notice.problem, this.#cluster),
      })
    if (notice.name !== 'retry') return events.publish(notice.name, { group, ...notice })
    const { problem, ...retry } = notice
    events.publish('retry', { ...retry, error: memberFailureToError(problem, this.#cluster) })
  }
}

/**
 * Uses the committed offset, or else `from`. With `from: 'latest'`, a newly created partition starts earlier, so that the records
 * written since the subscription began are not skipped.
 */
function chooseStartPosition(at: Effect<'start'>['at'], from: Position, wallMs: number): Position {
  if (typeof at === 'object' && 'offset' in at) return at
  // `earliest` would pass deleted records.
  if (at === 'beginning') return { offset: 0 }
  if (at === 'default' || from !== 'latest') return from
  return at === 'earliest' ? at : { timestamp: Math.max(0, Math.floor(wallMs - at.agoMs)) }
}

/** Marks the promise as handled, because the reader's loops report the failure themselves. */
function markHandled(resolvers: PromiseWithResolvers<void>): PromiseWithResolvers<void> {
  resolvers.promise.catch(() => undefined)
  return resolvers
}
