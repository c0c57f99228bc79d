/**
 * Acquires and releases partitions until they match the member's assignment, and runs the rebalance callbacks.
 *
 * Invariants: one callback runs at a time. Each partition passed to `onAssigned` is later passed to either `onRevoked` or
 * `onLost`. A partition delivers nothing once its revocation has begun, and stays owned until its final commit ends.
 */
import { assert, partitionName, type TopicPartition } from '@millrace/base'
import type { Commits } from './commits.ts'
import type { RebalanceCallbackName, MemberFailure } from './effect.ts'
import type { ReadProgress } from './event.ts'
import type { Outbox } from './outbox.ts'
import { OwnedPartition, SEEK_POLL_MS } from './owned-partition.ts'
import type { PartitionState } from './owned-partition.ts'
import { toTopicPartition } from './partitions-by-topic.ts'
import type { StartOffsets } from './start-offsets.ts'
import type { TopicWatch } from './topic-watch.ts'

export interface OwnershipDependencies {
  readonly outbox: Outbox
  /** The member's partitions, by name. Only `Ownership` changes this map. */
  readonly owned: Map<string, OwnedPartition>
  readonly topics: TopicWatch
  readonly starts: StartOffsets
  readonly commits: Commits
}

export interface ActiveCallback {
  readonly callId: number
  readonly callback: RebalanceCallbackName
  readonly partitions: ReadonlySet<OwnedPartition>
  readonly sinceMs: number
}

const SEEK_WAIT_MS = 5_000
const FINAL_COMMIT_WAIT_MS_MIN = 5_000

export class Ownership {
  /** The callback that has not returned yet. */
  call: ActiveCallback | null = null
  /** The time at which a closing member stops waiting for the messages that the application is working on. */
  drainDeadlineMs = Infinity
  /** The time at which a closing member stops waiting for its last commits. */
  giveUpAtMs = Infinity
  /** False while the member's session may have expired, which pauses delivery from all partitions. */
  mayDeliver = true
  readonly #deps: OwnershipDependencies
  #assignment: ReadonlyMap<string, TopicPartition> = new Map()
  /** Lost partitions that have not been passed to `onLost` yet. */
  #lost: OwnedPartition[] = []
  #lastCallId = 0
  /** The `TopicWatch.version` at which all assigned partitions were found to be delivering; null if they may not be. */
  #steadyAtVersion: number | null = null

  constructor(parts: OwnershipDependencies) {
    this.#deps = parts
  }

  /** Whether all assigned partitions are delivering, and nothing is changing. No step then needs to look at each of them. */
  get isSteady(): boolean {
    return this.#steadyAtVersion === this.#deps.topics.version && this.mayDeliver
  }

  /** Whether the member has partitions that are not in its assignment. */
  get isReleasing(): boolean {
    if (this.isSteady) return false
    for (const name of this.#deps.owned.keys()) if (!this.#assignment.has(name)) return true
    return false
  }

  /** Whether all callbacks are done, and all assigned partitions that exist are being read. */
  get isSettled(): boolean {
    if (this.isSteady) return true
    const { owned, topics } = this.#deps
    if (this.call !== null || this.#lost.length > 0 || owned.size !== this.#assignment.size) return false
    for (const [name, partition] of owned) {
      const isMissing = partition.refresh <= topics.completedRefresh && !topics.exists(partition)
      if (!this.#assignment.has(name) || (partition.state !== 'reading' && !isMissing)) return false
    }
    return true
  }

  assign(partitions: readonly TopicPartition[]): void {
    this.#steadyAtVersion = null
    this.#assignment = new Map(partitions.map((partition) => [partitionName(partition), partition]))
  }

  /** Drops all partitions without committing, because they may already belong to other members. */
  loseAll(): void {
    this.assign([])
    this.#losePartitions([...this.#deps.owned.values()])
  }

  /** Drops these partitions but keeps them assigned, so that `advance` restarts them at their committed offsets. */
  reread(partitions: readonly TopicPartition[]): void {
    const owned = partitions.flatMap((partition) => this.#deps.owned.get(partitionName(partition)) ?? [])
    this.#losePartitions(owned.filter(({ isStarted }) => isStarted))
  }

  onProgress(partitions: readonly ReadProgress[]): void {
    for (const progress of partitions) this.#deps.owned.get(partitionName(progress))?.onProgress(progress)
  }

  /** @returns false if the member had already stopped waiting for this callback */
  onCallbackFinished(callId: number, hasThrown: boolean): boolean {
    const { call } = this
    if (call?.callId !== callId) return false
    this.call = null
    const { outbox, commits } = this.#deps
    for (const partition of call.partitions) {
      if (partition.state === 'announcing' && hasThrown) this.#drop(partition)
      else if (partition.state === 'announcing') {
        partition.state = 'reading'
        commits.onReading(partition)
      } else if (partition.state === 'revoking') {
        this.#transitionTo(partition, 'releasing')
        partition.scheduleCommit(outbox.config.commit === 'processed')
      }
    }
    return true
  }

  /** @param unreachable if set, the final commits of revoked partitions fail with this reason instead of being retried */
  advance(unreachable: MemberFailure | null): void {
    if (this.isSteady) return
    const { owned, topics, starts, commits } = this.#deps
    this.#steadyAtVersion = null
    this.#dropRecreatedTopics()
    for (const [name, partition] of owned) {
      if (!this.#assignment.has(name)) this.#beginRelease(partition)
      if (partition.state === 'releasing') this.#maybeFinishRelease(partition, unreachable)
    }
    for (const [name, partition] of this.#assignment)
      if (!owned.has(name)) owned.set(name, new OwnedPartition(partition, topics.refreshSoon(), commits.due))
    if (this.call === null) this.#maybeStartCallback()
    // Report revoked partitions to the application before newly assigned ones.
    if (this.call === null && !this.isReleasing) starts.advance(this.#partitionsInState('assigned'))
    for (const partition of owned.values())
      this.#setDelivering(partition, partition.state === 'reading' && this.mayDeliver)
    if (this.isSettled && [...owned.values()].every(({ isDelivering }) => isDelivering))
      this.#steadyAtVersion = topics.version
  }

  /** Drops the partitions of a recreated topic, because the old offsets mean nothing in the new one. */
  #dropRecreatedTopics(): void {
    const { outbox, owned, topics } = this.#deps
    const replaced = [...owned.values()].filter(
      ({ isStarted, topic, topicId }) => isStarted && topics.isRecreated(topic, topicId),
    )
    for (const topic of new Set(replaced.map((partition) => partition.topic))) {
      const message = `topic ${topic} was deleted and created again: group ${outbox.config.group} reads the new one from its beginning, unless a restore has set its offsets`
      outbox.warn(`replaced:${topics.topicId(topic)}`, message)
    }
    this.#losePartitions(replaced)
  }

  #beginRelease(partition: OwnedPartition): void {
    const isUnannounced = partition.state === 'announcing' && this.call?.partitions.has(partition) !== true
    if (partition.state === 'assigned' || isUnannounced) return this.#drop(partition)
    if (partition.state !== 'reading') return
    this.#transitionTo(partition, 'draining')
    this.#setDelivering(partition, false)
  }

  #maybeFinishRelease(partition: OwnedPartition, unreachable: MemberFailure | null): void {
    const { commits, outbox } = this.#deps
    if (partition.due !== null) {
      const closingMs = Math.max(FINAL_COMMIT_WAIT_MS_MIN, Math.ceil(this.giveUpAtMs - partition.sinceMs))
      const afterMs = Math.min(outbox.config.commitTimeoutMs, closingMs)
      const problem = unreachable ?? commits.checkTimeout(partition.sinceMs, afterMs)
      if (problem === null) return
      commits.abandonCommit(partition, problem)
    }
    assert(partition.due === null, 'a partition was released before its last commit ended')
    this.#drop(partition)
  }

  #maybeStartCallback(): void {
    if (this.#lost.length > 0) return this.#startCallback('onLost', this.#lost.splice(0))
    const draining = this.#partitionsInState('draining')
    if (draining.length > 0 && this.#isDrained(draining)) {
      for (const partition of draining) partition.state = 'revoking'
      return this.#startCallback('onRevoked', draining)
    }
    const announcing = this.#partitionsInState('announcing')
    if (announcing.length > 0) this.#startCallback('onAssigned', announcing)
  }

  #isDrained(draining: readonly OwnedPartition[]): boolean {
    const { outbox } = this.#deps
    const { group, maxPollIntervalMs, startsAtEnd } = outbox.config
    // Wait for the offset of a seek, because the last commit should store it. With `from: 'latest'`, also wait for the start offset,
    // because the next owner would start at a later end.
    const seeking = draining.find(
      ({ isSeeking, mustCommitStart, position }) =>
        isSeeking || (startsAtEnd && mustCommitStart && position < 0),
    )
    if (seeking !== undefined && outbox.nowMs < seeking.sinceMs + SEEK_WAIT_MS)
      return outbox.isDueOrSetTimer(outbox.nowMs + SEEK_POLL_MS)
    const busy = draining.find(({ isInHand }) => isInHand)
    if (busy === undefined) return true
    if (!outbox.isDueOrSetTimer(Math.min(this.drainDeadlineMs, busy.sinceMs + maxPollIntervalMs)))
      return false
    const message = `group ${group} hands ${partitionName(busy)} over although a message of it is still being processed: that message will be delivered again`
    outbox.warn('drain', message)
    return true
  }

  #startCallback(callback: RebalanceCallbackName, called: readonly OwnedPartition[]): void {
    assert(this.call === null, 'two callbacks run at once')
    assert(
      callback === 'onLost' || !called.some(({ isDelivering }) => isDelivering),
      'a partition delivers before onAssigned, or during its handover',
    )
    const { outbox } = this.#deps
    const callId = ++this.#lastCallId
    const partitions = called.map(toTopicPartition)
    this.call = { callId, callback, partitions: new Set(called), sinceMs: outbox.nowMs }
    if (callback !== 'onLost')
      outbox.emitNotice({ name: callback === 'onAssigned' ? 'assign' : 'revoke', partitions })
    outbox.emit({ kind: 'call', callId, callback, partitions })
  }

  #losePartitions(partitions: readonly OwnedPartition[]): void {
    const { outbox } = this.#deps
    this.#steadyAtVersion = null
    const started = partitions.filter(({ isStarted }) => isStarted)
    if (started.length > 0) outbox.emitNotice({ name: 'lose', partitions: started.map(toTopicPartition) })
    for (const partition of partitions) {
      const { state } = partition
      const isAnnounced = state === 'announcing' && this.call?.partitions.has(partition) === true
      if (isAnnounced || state === 'reading' || state === 'draining') this.#lost.push(partition)
      this.#drop(partition)
    }
  }

  #drop(partition: OwnedPartition): void {
    const { outbox, owned, commits } = this.#deps
    assert(owned.get(partitionName(partition)) === partition, 'a partition was dropped twice')
    if (partition.isStarted)
      outbox.emit({ kind: 'drop', partition: toTopicPartition(partition), ending: partition.ownershipEnd })
    partition.state = 'gone'
    owned.delete(partitionName(partition))
    commits.onPartitionRemoved(partition)
  }

  #setDelivering(partition: OwnedPartition, isDelivering: boolean): void {
    if (partition.isDelivering === isDelivering) return
    partition.isDelivering = isDelivering
    if (!isDelivering) partition.isInHand = true
    this.#deps.outbox.emit({ kind: isDelivering ? 'go' : 'stop', partition: toTopicPartition(partition) })
  }

  #transitionTo(partition: OwnedPartition, state: PartitionState): void {
    partition.state = state
    partition.sinceMs = this.#deps.outbox.nowMs
  }

  #partitionsInState(state: PartitionState): OwnedPartition[] {
    return [...this.#deps.owned.values()].filter((partition) => partition.state === state)
  }
}
