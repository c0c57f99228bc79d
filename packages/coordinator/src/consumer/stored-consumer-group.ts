/**
 * The persistent state of one consumer-protocol group. Only `replay` changes it.
 *
 * Each type of record has its own table, and the indexes hold reference counts instead of owners. So the result does not
 * depend on the order in which compaction has left the records.
 */
import type { Offset, Uuid } from '@millrace/base'
import { coordinatorRecord, type CoordinatorRecordOf } from '@millrace/protocol'
import {
  CONSUMER_GROUP_BYTES,
  currentAssignmentBytes,
  keyBytes,
  topicNamesBytes,
  subscriptionBytes,
  targetAssignmentBytes,
} from './consumer-bytes.ts'
import { type CurrentAssignment, type MemberMetadata, UNASSIGNED } from './consumer-member.ts'
import { ownedPartitionsOf, NO_PARTITIONS, type MemberTarget, toMemberTarget } from './partitions.ts'
import {
  type ConsumerGroupRecord,
  currentAssignmentRecord,
  resolvedRegexRecord,
  memberRecord,
  targetAssignmentRecord,
} from './records.ts'

type ValueOf<Type extends ConsumerGroupRecord['type']> = CoordinatorRecordOf<Type>['value']

export class StoredConsumerGroup {
  readonly groupId: string
  /** The offset after the group's last record, ignoring offset commits. Responses wait until it is committed. */
  endOffset = 0 as Offset
  #metadata: ValueOf<'ConsumerGroupMetadata'> = null
  #targetMetadata: ValueOf<'ConsumerGroupTargetAssignmentMetadata'> = null
  readonly #members = new Map<string, MemberMetadata>()
  readonly #targets = new Map<string, MemberTarget>()
  readonly #currentAssignments = new Map<string, CurrentAssignment>()
  readonly #matches = new Map<string, readonly string[]>()

  readonly #staticMembers = new Map<string, string>()
  readonly #ownerCounts = new Map<Uuid, Map<number, number>>()
  readonly #topicRefCounts = new Map<string, number>()
  readonly #patternRefCounts = new Map<string, number>()
  #classicMembers = 0
  #tableBytes = 0

  constructor(groupId: string) {
    this.groupId = groupId
  }

  /** The group epoch. It rises whenever the target assignment must be recomputed. */
  get epoch(): number {
    return this.#metadata?.epoch ?? 0
  }

  /** Hash of the topic metadata from which the target assignment was computed. */
  get metadataHash(): number {
    return this.#metadata?.metadataHash ?? 0
  }

  /** The group epoch at which the target assignment was computed. */
  get assignmentEpoch(): number {
    return this.#targetMetadata?.assignmentEpoch ?? 0
  }

  /** When the target assignment was computed; −1 if unknown. In a group without members, that is when the last one left. */
  get assignedAtMs(): number {
    return this.#targetMetadata?.assignmentTimestamp || -1
  }

  get members(): ReadonlyMap<string, MemberMetadata> {
    return this.#members
  }

  /** Member ids by group.instance.id. */
  get staticMembers(): ReadonlyMap<string, string> {
    return this.#staticMembers
  }

  get classicMemberCount(): number {
    return this.#classicMembers
  }

  /** The group's estimated memory; 0 once all its records are deleted. */
  get bytes(): number {
    const isGone = this.#tableBytes === 0 && this.#metadata === null && this.#targetMetadata === null
    return isGone ? 0 : CONSUMER_GROUP_BYTES + this.#tableBytes
  }

  targetAssignment(memberId: string): MemberTarget {
    return this.#targets.get(memberId) ?? NO_PARTITIONS
  }

  currentAssignment(memberId: string): CurrentAssignment {
    return this.#currentAssignments.get(memberId) ?? UNASSIGNED
  }

  /** The topics that a pattern matches; undefined until they are known. */
  matchedTopics(pattern: string): readonly string[] | undefined {
    return this.#matches.get(pattern)
  }

  countRegexSubscribers(pattern: string): number {
    return this.#patternRefCounts.get(pattern) ?? 0
  }

  /** How many members have the partition, assigned or still to be revoked. */
  countOwners(topicId: Uuid, partition: number): number {
    return this.#ownerCounts.get(topicId)?.get(partition) ?? 0
  }

  subscribedTopics(): Set<string> {
    const topics = new Set(this.#topicRefCounts.keys())
    for (const pattern of this.#patternRefCounts.keys())
      for (const topic of this.#matches.get(pattern) ?? []) topics.add(topic)
    return topics
  }

  replay({ type, key, value }: ConsumerGroupRecord): void {
    switch (type) {
      case 'ConsumerGroupMetadata':
        this.#metadata = value
        return
      case 'ConsumerGroupTargetAssignmentMetadata':
        this.#targetMetadata = value
        return
      case 'ConsumerGroupMemberMetadata':
        this.#indexMember(key.memberId, -1)
        this.#setTableEntry(this.#members, key.memberId, value, subscriptionBytes)
        return this.#indexMember(key.memberId, 1)
      case 'ConsumerGroupTargetAssignmentMember':
        return this.#setTableEntry(
          this.#targets,
          key.memberId,
          value && toMemberTarget(value.topicPartitions),
          targetAssignmentBytes,
        )
      case 'ConsumerGroupCurrentMemberAssignment':
        this.#updateOwnerCounts(key.memberId, -1)
        this.#setTableEntry(
          this.#currentAssignments,
          key.memberId,
          value && toCurrentAssignment(value),
          currentAssignmentBytes,
        )
        return this.#updateOwnerCounts(key.memberId, 1)
      case 'ConsumerGroupRegularExpression':
        return this.#setTableEntry(
          this.#matches,
          key.regularExpression,
          value && value.topics,
          topicNamesBytes,
        )
    }
  }

  #setTableEntry<Value>(
    table: Map<string, Value>,
    key: string,
    value: Value | null,
    bytesOf: (value: Value) => number,
  ): void {
    const entryBytes = keyBytes(this.groupId, key)
    const before = table.get(key)
    if (before !== undefined) this.#tableBytes -= entryBytes + bytesOf(before)
    if (value === null) return void table.delete(key)
    this.#tableBytes += entryBytes + bytesOf(value)
    table.set(key, value)
  }

  #indexMember(memberId: string, change: 1 | -1): void {
    const member = this.#members.get(memberId)
    if (member === undefined) return
    for (const topic of member.subscribedTopicNames) adjustCount(this.#topicRefCounts, topic, change)
    if (member.subscribedTopicRegex) adjustCount(this.#patternRefCounts, member.subscribedTopicRegex, change)
    if (member.classicMemberMetadata !== null) this.#classicMembers += change
    if (member.instanceId === null) return
    if (change > 0) this.#staticMembers.set(member.instanceId, memberId)
    else if (this.#staticMembers.get(member.instanceId) === memberId)
      this.#staticMembers.delete(member.instanceId)
  }

  #updateOwnerCounts(memberId: string, change: 1 | -1): void {
    const { assigned, revoking } = this.currentAssignment(memberId)
    for (const [topicId, partitions] of [...assigned, ...revoking]) {
      const holders = this.#ownerCounts.get(topicId) ?? new Map<number, number>()
      for (const partition of partitions.keys()) adjustCount(holders, partition, change)
      if (holders.size === 0) this.#ownerCounts.delete(topicId)
      else this.#ownerCounts.set(topicId, holders)
    }
  }

  /** The records that a fully compacted log of the group would have. */
  *records(): IterableIterator<ConsumerGroupRecord> {
    const { groupId } = this
    if (this.#metadata !== null) yield coordinatorRecord('ConsumerGroupMetadata', { groupId }, this.#metadata)
    for (const [pattern, topics] of this.#matches) yield resolvedRegexRecord(groupId, pattern, topics)
    for (const [memberId, member] of this.#members) yield memberRecord(groupId, memberId, member)
    if (this.#targetMetadata !== null)
      yield coordinatorRecord('ConsumerGroupTargetAssignmentMetadata', { groupId }, this.#targetMetadata)
    for (const [memberId, target] of this.#targets) yield targetAssignmentRecord(groupId, memberId, target)
    for (const [memberId, current] of this.#currentAssignments)
      yield currentAssignmentRecord(groupId, memberId, current)
  }

  /** The records that delete the group, but not its offsets. */
  tombstones(): ConsumerGroupRecord[] {
    return [...this.records()].reverse().map((record) => ({ ...record, value: null }))
  }
}

function toCurrentAssignment(
  value: NonNullable<ValueOf<'ConsumerGroupCurrentMemberAssignment'>>,
): CurrentAssignment {
  const { memberEpoch, previousMemberEpoch, state } = value
  const assigned = ownedPartitionsOf(value.assignedPartitions, memberEpoch)
  const revoking = ownedPartitionsOf(value.partitionsPendingRevocation, memberEpoch)
  return { memberEpoch, previousMemberEpoch, state, assigned, revoking }
}

function adjustCount<Key>(counts: Map<Key, number>, key: Key, change: number): void {
  const sum = (counts.get(key) ?? 0) + change
  if (sum === 0) counts.delete(key)
  else counts.set(key, sum)
}
