/**
 * Coordinates the groups of one `__consumer_offsets` partition for one leader epoch: loads them, handles requests, and writes
 * their durable state.
 *
 * Owns: the write cycle (append, replay, respond) and the one timer. Must not know: the log, the network, clocks.
 * Invariant: `store` is what a replay of the log yields. Nothing but a replay changes it.
 */
import { assert, type Offset, type PrincipalUsage } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import { restoreGroup } from './classic/rebalance.ts'
import type { GroupCoordinatorConfig } from './coordinator-config.ts'
import type { CoordinatorEffect } from './effect.ts'
import type { CoordinatorEvent, ClockReading } from './event.ts'
import { GroupStore } from './group-store.ts'
import { handleRequest, respondWhileLoading } from './handle-request.ts'
import { type CoordinatorHost, LiveGroups } from './live-groups.ts'
import { expireMembers, onConnectionClosed } from './member-timers.ts'
import { NO_BUDGET, type ShardBudget } from './memory-limit.ts'
import type { GroupCluster, TopicsView } from './message.ts'
import { DeletedTopics } from './offsets/deleted-topics.ts'
import { RestoredOffsets } from './offsets/restored-offsets.ts'
import { OffsetExpiry } from './offsets/offset-expiry.ts'
import { groupErrorResponse } from './error-responses.ts'
import { onEndOffsetsListed } from './share/new-partitions.ts'
import type { StoredGroup } from './stored-group.ts'
import { NO_COMMIT_WAIT, CoordinatorStep, type PendingWrite } from './coordinator-step.ts'

export interface GroupCoordinatorOptions {
  readonly config: GroupCoordinatorConfig
  readonly topics: TopicsView
  /** The memory that this shard's group coordinators share. Default: no limit. */
  readonly budget?: ShardBudget
  /** Cluster-wide settings. By default, all types of group are allowed and no group has its own config. */
  readonly cluster?: GroupCluster
}

function defaultCluster({ share }: GroupCoordinatorConfig): GroupCluster {
  let stateEpoch = 0
  return {
    groupConfig: () => ({}),
    shareSettings: () => ({ ...share.defaults, offsetReset: { kind: 'latest' } }),
    newStateEpoch: () => ++stateEpoch,
  }
}

/** A timer that fires this late means that the broker stalled, so missing heartbeats may not be the members' fault. */
const STALL_THRESHOLD_MS = 1000
const SESSION_MS_MAX = 2 ** 31

type EventOf<Kind extends CoordinatorEvent['kind']> = Extract<CoordinatorEvent, { readonly kind: Kind }>

interface LoadedState {
  readonly live: LiveGroups
  readonly expiry: OffsetExpiry
}

function respondNotCoordinator({ requestId, request }: EventOf<'request'>): CoordinatorEffect {
  const response = groupErrorResponse(request, ErrorCode.NOT_COORDINATOR)
  return { kind: 'respond', requestId, response, committedOffset: NO_COMMIT_WAIT }
}

function toAppendEffect(writes: readonly PendingWrite[]): CoordinatorEffect {
  const { producer, marker } = writes.find((write) => (write.producer ?? write.marker) !== undefined) ?? {}
  assert(writes.length === 1 || (producer ?? marker) === undefined, 'a transactional write is not alone')
  if (marker !== undefined) return { kind: 'append-marker', marker }
  const records = writes.flatMap((write) => write.records)
  const isAtomic = writes.some((write) => write.isAtomic === true)
  return { kind: 'append', records, isAtomic, ...(producer && { producer }) }
}

export class GroupCoordinator {
  readonly store = new GroupStore()
  readonly #deletedTopics = new DeletedTopics(this.store)
  readonly #restoredOffsets = new RestoredOffsets(this.store)
  readonly #host: CoordinatorHost
  #config: GroupCoordinatorConfig
  #topics: TopicsView
  #loadedState: LoadedState | null = null
  #hasResigned = false
  /** The writes of the append in flight, in record order. */
  #writes: readonly PendingWrite[] = []
  #timerAtMonoMs: number | null = null
  /** After a stall of the broker, nothing expires before this time. Null if expiry is not postponed. */
  #expiryPostponedToMonoMs: number | null = null

  constructor({
    config,
    topics,
    budget = NO_BUDGET,
    cluster = defaultCluster(config),
  }: GroupCoordinatorOptions) {
    this.#host = { budget, cluster }
    this.#config = config
    this.#topics = topics
  }

  /** Estimated memory of groups, members and offsets. */
  get bytes(): number {
    return this.store.bytes + (this.live?.bytes ?? 0)
  }

  /** `bytes` by owner. */
  get usage(): PrincipalUsage {
    return this.store.owners.usage
  }

  /** Members and sessions; null until the log is loaded. */
  get live(): LiveGroups | null {
    return this.#loadedState?.live ?? null
  }

  /** The groups stored in the log; none until it is loaded. */
  groups(): Iterable<StoredGroup> {
    return this.#loadedState === null ? [] : this.store.groups()
  }

  /** A new classic group is not in the log until its first assignment. */
  hasGroup(groupId: string): boolean {
    return this.store.get(groupId) !== undefined || this.live?.getClassic(groupId) !== undefined
  }

  step(now: ClockReading, event: CoordinatorEvent): readonly CoordinatorEffect[] {
    if (this.#hasResigned) return event.kind === 'request' ? [respondNotCoordinator(event)] : []
    const isAppendResult = event.kind === 'appended' || event.kind === 'append-failed'
    assert(
      isAppendResult === this.#writes.length > 0,
      `${event.kind} with ${this.#writes.length} writes to be acknowledged`,
    )
    const turn = new CoordinatorStep(now, !isAppendResult)
    this.#handle(turn, event)
    return this.#finishStep(turn)
  }

  #handle(turn: CoordinatorStep, event: CoordinatorEvent): void {
    const live = this.live
    switch (event.kind) {
      case 'loaded':
        return this.#load(turn, event)
      case 'request':
        return live === null || this.#restoredOffsets.isRewinding
          ? respondWhileLoading(turn, event)
          : handleRequest(live, this.#topics, turn, event)
      case 'connection-closed':
        return live === null
          ? undefined
          : onConnectionClosed(live, turn, event.connectionId, event.unansweredMs)
      case 'end-offsets':
        return onEndOffsetsListed({ live: live!, topics: this.#topics, turn }, event)
      case 'timer':
        return this.#onTimer(turn)
      case 'metadata':
        if (live !== null) this.#deletedTopics.onTopicsChanged(this.#topics, event.topics, turn)
        this.#topics = event.topics
        return
      case 'config':
        this.#config = event.config
        if (live !== null) live.config = event.config
        return
      case 'resign':
        return this.#resign(turn)
      case 'appended':
        return this.#onAppended(turn, event.endOffset)
      case 'append-failed':
        return this.#onAppendFailed(turn, event)
    }
  }

  #load(
    turn: CoordinatorStep,
    { records, markers = [], isLast, isRestored = false }: EventOf<'loaded'>,
  ): void {
    assert(this.#loadedState === null, 'records were loaded after the last slice')
    const entries =
      markers.length === 0 ? records : [...records, ...markers].sort((a, b) => a.offset - b.offset)
    for (const entry of entries) {
      if ('record' in entry) this.store.replay(entry.offset, entry.record, entry.producerId)
      else this.store.replayMarker(entry.offset, entry.producerId, entry.isCommit)
    }
    if (!isLast) return
    const { monoMs } = turn.now
    const live = new LiveGroups(this.#config, this.store, this.#host)
    // After a restore from a backup, all sessions start out expired. A member may have read records from the old cluster that the
    // backup lacks, so it must give up its partitions and restart from the committed offsets.
    const sessionStartMonoMs = isRestored ? monoMs - SESSION_MS_MAX : monoMs
    for (const group of this.store.groups()) {
      if (group.consumer !== null) live.refreshConsumerGroup(group.groupId, sessionStartMonoMs)
      else if (group.share !== null) live.refreshShareGroup(group.groupId, sessionStartMonoMs)
      else if (isRestored) live.loadClassicGroup(group, sessionStartMonoMs)
      else restoreGroup(live, group, turn)
    }
    this.#loadedState = { live, expiry: new OffsetExpiry(live, monoMs) }
    if (!isRestored) return
    this.#restoredOffsets.rewind(this.#topics, this.#config, turn)
    expireMembers(live, this.#topics, turn)
  }

  #onTimer(turn: CoordinatorStep): void {
    const lateMs = turn.now.monoMs - (this.#timerAtMonoMs ?? turn.now.monoMs)
    this.#timerAtMonoMs = null
    if (this.#loadedState === null) return
    // The process stalled, so unread heartbeats may be waiting in its sockets. Postpone expiry once, to allow time for
    // reading them.
    const isPostponed = lateMs > STALL_THRESHOLD_MS && this.#expiryPostponedToMonoMs === null
    this.#expiryPostponedToMonoMs = isPostponed ? turn.now.monoMs + STALL_THRESHOLD_MS : null
    if (isPostponed) return
    if (this.#restoredOffsets.isRewinding) this.#restoredOffsets.rewind(this.#topics, this.#config, turn)
    expireMembers(this.#loadedState.live, this.#topics, turn)
    this.#deletedTopics.continueDeletions(turn)
    if (!this.#restoredOffsets.isRewinding) this.#loadedState.expiry.maybeExpireOffsets(turn, this.#topics)
    this.store.owners.maybeWrite(turn)
  }

  /** Replays all records before the first callback runs, so that responses reflect the whole batch. */
  #onAppended(turn: CoordinatorStep, endOffset: Offset): void {
    const writes = this.#writes
    this.#writes = []
    const records = writes.flatMap((write) => write.records)
    const { producer, marker } = writes[0]!
    const baseOffset = endOffset - records.length
    records.forEach((record, i) =>
      this.store.replay((baseOffset + i) as Offset, record, producer?.producerId),
    )
    if (marker !== undefined)
      this.store.replayMarker((endOffset - 1) as Offset, marker.producerId, marker.type === 'commit')
    for (const { onAppended } of writes) onAppended(turn, endOffset)
  }

  #onAppendFailed(turn: CoordinatorStep, { errorCode, isRefused }: EventOf<'append-failed'>): void {
    const writes = this.#writes
    this.#writes = []
    for (const { onRefused } of writes) {
      onRefused(turn, isRefused ? errorCode : ErrorCode.NOT_LEADER_OR_FOLLOWER)
    }
    if (isRefused) return
    // The records may or may not be in the log, so the state must be loaded again.
    this.#resign(turn)
    turn.effects.push({ kind: 'reload' })
  }

  #resign(turn: CoordinatorStep): void {
    for (const group of this.live?.classicGroups() ?? []) {
      for (const member of group.members.values()) {
        this.live!.rejectParkedRequests(turn, member, ErrorCode.NOT_COORDINATOR)
      }
    }
    this.#hasResigned = true
  }

  #finishStep(turn: CoordinatorStep): readonly CoordinatorEffect[] {
    const { effects, writes } = turn
    if (writes.length === 0) this.live?.memory.settleClaim()
    const timerAtMonoMs = this.#hasResigned ? null : this.#nextTimerMonoMs(turn.now.monoMs)
    if (timerAtMonoMs !== this.#timerAtMonoMs) {
      this.#timerAtMonoMs = timerAtMonoMs
      effects.push({ kind: 'timer', atMonoMs: timerAtMonoMs })
    }
    if (writes.length > 0) {
      this.#writes = writes
      effects.push(toAppendEffect(writes))
    }
    return effects
  }

  #nextTimerMonoMs(nowMonoMs: number): number | null {
    if (this.#loadedState === null) return null
    const { live, expiry } = this.#loadedState
    const next = Math.min(
      live.deadlines.earliestMonoMs ?? Infinity,
      this.#restoredOffsets.isRewinding ? this.#restoredOffsets.nextMonoMs : (expiry.nextMonoMs ?? Infinity),
      this.#deletedTopics.nextMonoMs,
      this.store.owners.scheduleWrite(nowMonoMs),
    )
    return next === Infinity ? null : Math.max(next, this.#expiryPostponedToMonoMs ?? next)
  }
}
