/** Judges one group coordinator, for one leader epoch, by the events that it gets and the effects that it returns. */
import type { Offset, Rng, Uuid } from '@millrace/base'
import { type CoordinatorRecord, ErrorCode, type ResponseInputOf } from '@millrace/protocol'
import type {
  CoordinatorEffect,
  CoordinatorEvent,
  IncomingGroupRequest,
  GroupCoordinator,
  LoadedMarker,
  LoadedRecord,
} from '../../../packages/coordinator/src/index.ts'
import { checkCore } from '../../../packages/coordinator/test/random/check-core.ts'
import { legalRemainder } from '../../../packages/coordinator/test/random/legal-remainder.ts'
import { groupIdOf, LoggedGroup, namesOf } from './logged-group.ts'

export type Counted = 'assignments' | 'commits of owners' | 'upgrades' | 'downgrades' | 'replays'

export interface CoreObserver {
  /** Decides what compaction leaves. */
  readonly rng: Rng
  violate(invariant: string, details: string): void
  /** Whether faults may have taken acknowledged records, and with them a partition's owner. */
  mayHaveLost(): boolean
  /** Undefined if the topic is deleted, or no controller is active. */
  topicName(topicId: Uuid): string | undefined
  count(what: Counted): void
  onRemoved(memberId: string): void
}

type Append = Extract<CoordinatorEffect, { readonly kind: 'append' | 'append-marker' }>
type Respond = Extract<CoordinatorEffect, { readonly kind: 'respond' }>

/** The state is compared whenever the log has grown by this factor, so that the cost stays linear. */
const GROWTH = 1.3

export class CoreWatch {
  readonly #core: GroupCoordinator
  readonly #observer: CoreObserver
  readonly #log: (LoadedRecord | LoadedMarker)[] = []
  readonly #groups = new Map<string, LoggedGroup>()
  /** The sender of each unanswered ConsumerGroupHeartbeat, by request id. */
  readonly #heartbeats = new Map<number, { readonly groupId: string; readonly memberId: string }>()
  #append: Append | null = null
  #comparedLength = 0
  /** From the end of its load until it resigns. */
  isActive = false

  constructor(core: GroupCoordinator, observer: CoreObserver) {
    this.#core = core
    this.#observer = observer
  }

  find(groupId: string): LoggedGroup | undefined {
    return this.#groups.get(groupId)
  }

  onStep(event: CoordinatorEvent, effects: readonly CoordinatorEffect[]): void {
    if (event.kind === 'loaded') {
      for (const entry of [...event.records, ...(event.markers ?? [])].toSorted(
        (a, b) => a.offset - b.offset,
      ))
        this.#add(entry)
      this.isActive = event.isLast
    } else if (event.kind === 'appended') this.#onAppended(this.#append!, event.endOffset)
    else if (event.kind === 'resign') this.isActive = false
    else if (event.kind === 'request' && event.request.api === 'ConsumerGroupHeartbeat')
      this.#heartbeats.set(event.requestId, event.request.body)
    this.#append = null
    for (const effect of effects) {
      if (effect.kind === 'respond') this.#checkAnswer(effect)
      else if (effect.kind === 'reload') this.isActive = false
      else if (effect.kind !== 'timer') this.#append = effect
      if (effect.kind === 'append' && event.kind === 'request') this.#checkCommit(event, effect.records)
    }
    if (this.#log.length > this.#comparedLength * GROWTH) this.checkState()
  }

  /** The core's state and its counted bytes must be those of its log, whatever compaction leaves of that. */
  checkState(): void {
    if (!this.isActive || this.#append !== null) return
    this.#comparedLength = this.#log.length
    this.#observer.count('replays')
    try {
      checkCore(this.#core, legalRemainder(this.#log, this.#observer.rng))
    } catch (error) {
      this.#observer.violate('group-replayed', String(error))
    }
  }

  #group(groupId: string): LoggedGroup {
    const group = this.#groups.get(groupId) ?? new LoggedGroup()
    this.#groups.set(groupId, group)
    return group
  }

  #add(entry: LoadedRecord | LoadedMarker): void {
    this.#log.push(entry)
    if ('record' in entry) this.#group(groupIdOf(entry.record)).replay(entry.offset, entry.record)
  }

  #onAppended(append: Append, endOffset: number): void {
    if (append.kind === 'append-marker') {
      const { producerId, type } = append.marker
      return this.#add({ offset: (endOffset - 1) as Offset, producerId, isCommit: type === 'commit' })
    }
    const { records, producer } = append
    const before = [...new Set(records.map(groupIdOf))].map((groupId) => {
      const group = this.#group(groupId)
      return { groupId, group, memberIds: group.memberIds, wasClassic: group.groupEpoch === null }
    })
    for (const [index, record] of records.entries()) {
      const offset = (endOffset - records.length + index) as Offset
      this.#add({ offset, record, ...(producer && { producerId: producer.producerId }) })
    }
    this.#checkSubscription(records)
    for (const { groupId, group, memberIds, wasClassic } of before) {
      const shared = group.sharedPartition()
      if (shared !== null) this.#observer.violate('one-owner', `${groupId}: ${shared}`)
      const removed = memberIds.filter((memberId) => !group.memberIds.includes(memberId))
      for (const memberId of removed) this.#observer.onRemoved(memberId)
      if (wasClassic !== (group.groupEpoch === null) && removed.length < memberIds.length)
        this.#observer.count(wasClassic ? 'upgrades' : 'downgrades')
    }
  }

  /** The last member record is the requester's. The others are those of members that an upgrade has carried over. */
  #checkSubscription(records: readonly CoordinatorRecord[]): void {
    const record = records.findLast(({ type }) => type === 'ConsumerGroupMemberMetadata')
    if (record?.type !== 'ConsumerGroupMemberMetadata' || record.value === null) return
    const { key, value } = record
    if (value.subscribedTopicRegex) return
    for (const name of this.#group(key.groupId).members.get(key.memberId)?.assigned ?? []) {
      const topic = this.#observer.topicName(name.slice(0, name.lastIndexOf('/')) as Uuid)
      if (topic !== undefined && !value.subscribedTopicNames.includes(topic))
        this.#observer.violate(
          'assignment-subscribed',
          `${key.memberId} has dropped ${topic}, and is assigned ${name}`,
        )
    }
  }

  /** A member may hear only of an epoch and partitions that the next coordinator will know, too. */
  #checkAnswer({ requestId, response, committedOffset }: Respond): void {
    const asked = this.#heartbeats.get(requestId)
    if (asked === undefined) return
    this.#heartbeats.delete(requestId)
    const {
      errorCode = ErrorCode.NONE,
      memberEpoch = 0,
      assignment,
    } = response as ResponseInputOf<'ConsumerGroupHeartbeat'>
    if (errorCode !== ErrorCode.NONE || memberEpoch < 0 || !assignment) return
    this.#observer.count('assignments')
    const member = this.find(asked.groupId)?.members.get(asked.memberId)
    const names = namesOf(assignment.topicPartitions)
    const told = `${asked.memberId} is told of [${names.join()}] in epoch ${memberEpoch}`
    if (member?.memberEpoch !== memberEpoch || names.some((name) => !member.assigned.has(name)))
      this.#observer.violate('assignment-stored', `${told}, which the log does not have`)
    else if (committedOffset < member.endOffset)
      this.#observer.violate(
        'assignment-stored',
        `${told} before offset ${member.endOffset - 1} is committed`,
      )
  }

  /** The protocol lets a member with the current epoch commit any partition. Ours must not, so this judges both sides. */
  #checkCommit({ request }: IncomingGroupRequest, records: readonly CoordinatorRecord[]): void {
    if (request.api !== 'OffsetCommit' && request.api !== 'TxnOffsetCommit') return
    const { groupId, memberId } = request.body
    const group = this.find(groupId)
    if (memberId === '' || group === undefined || group.groupEpoch === null) return
    for (const { type, key, value } of records) {
      if (type !== 'OffsetCommit' || value === null) continue
      const [owner] = group.holdersOf(`${value.topicId}/${key.partition}`)
      if (owner === memberId) this.#observer.count('commits of owners')
      else if (!this.#observer.mayHaveLost())
        this.#observer.violate(
          'owner-commits',
          `${memberId} commits ${value.offset} of ${key.topic}-${key.partition}, which belongs to ${owner ?? 'no member'}`,
        )
    }
  }
}
