/**
 * The persistent state of one share group: its members and its share-partitions. Only `replay` changes it. Each type of record
 * has its own table, so the result does not depend on the order in which compaction has left the records.
 */
import { getOrInsert, type Offset, type Uuid } from '@millrace/base'
import { coordinatorRecord, type CoordinatorRecord, type CoordinatorRecordOf } from '@millrace/protocol'
import { topicNamesBytes } from '../consumer/consumer-bytes.ts'
import { ENTRY_BYTES, textBytes } from '../entry-bytes.ts'
import type { PartitionState } from './state-batches.ts'

export type ShareGroupRecord = Extract<CoordinatorRecord, { readonly type: `ShareGroup${string}` }>
type ValueOf<Type extends ShareGroupRecord['type']> = NonNullable<CoordinatorRecordOf<Type>['value']>

export type ShareMember = ValueOf<'ShareGroupMemberMetadata'>
export type ShareAssignment = ValueOf<'ShareGroupCurrentMemberAssignment'>

export interface ShareTopic {
  /** As in the topic's record; null if only its partitions have records. */
  readonly initialPartitionCount: number | null
  /** As in the topic's record; empty if that is unknown. */
  readonly name: string
  readonly states: ReadonlyMap<number, PartitionState>
}

interface MutableTopic extends ShareTopic {
  initialPartitionCount: number | null
  name: string
  readonly states: Map<number, PartitionState>
}

/** Every share-partition is charged for this many bytes of state batches, so it can always use them. */
export const RESERVED_BATCH_BYTES = 128
const GROUP_BYTES = 10 * ENTRY_BYTES
const TOPIC_BYTES = 3 * ENTRY_BYTES
/** Includes the byte array's own objects, and the partition's entry in the target assignment. */
const STATE_BYTES = 4 * ENTRY_BYTES
const UNASSIGNED: ShareAssignment = {
  memberEpoch: 0,
  previousMemberEpoch: 0,
  state: 0,
  assignedPartitions: [],
}

export function isShareGroupRecord(record: CoordinatorRecord): record is ShareGroupRecord {
  return record.type.startsWith('ShareGroup')
}

export class StoredShareGroup {
  readonly groupId: string
  /**
   * The offset after the group's last record, ignoring updates of share-partitions that exist. Heartbeats wait until it is
   * committed, so they don't wait for acknowledgements.
   */
  endOffset = 0 as Offset
  #metadata: ValueOf<'ShareGroupMetadata'> | null = null
  readonly #members = new Map<string, ShareMember>()
  readonly #assignments = new Map<string, ShareAssignment>()
  readonly #topics = new Map<Uuid, MutableTopic>()
  #tableBytes = 0

  constructor(groupId: string) {
    this.groupId = groupId
  }

  /** The group epoch. It rises when the members, their subscriptions or their assignments change. */
  get epoch(): number {
    return this.#metadata?.epoch ?? 0
  }

  get metadataHash(): number {
    return this.#metadata?.metadataHash ?? 0
  }

  get members(): ReadonlyMap<string, ShareMember> {
    return this.#members
  }

  /** Includes deleted topics, which keep their names but no states. */
  get topics(): ReadonlyMap<Uuid, ShareTopic> {
    return this.#topics
  }

  /** The names of the topics that the group has read. It needs every record of a later topic that has one of them. */
  topicNames(): Set<string> {
    const names = new Set<string>()
    for (const { name } of this.#topics.values()) if (name !== '') names.add(name)
    return names
  }

  /** The group's estimated memory; 0 once all its records are deleted. */
  get bytes(): number {
    return this.#tableBytes === 0 && this.#metadata === null ? 0 : GROUP_BYTES + this.#tableBytes
  }

  /** What the member was told in its last heartbeat. */
  assignment(memberId: string): ShareAssignment {
    return this.#assignments.get(memberId) ?? UNASSIGNED
  }

  state(topicId: Uuid, partition: number): PartitionState | undefined {
    return this.#topics.get(topicId)?.states.get(partition)
  }

  replay(offset: Offset, { type, key, value }: ShareGroupRecord): void {
    const isUpdate =
      type === 'ShareGroupPartitionState' &&
      value !== null &&
      this.state(key.topicId, key.partition) !== undefined
    if (!isUpdate) this.endOffset = (offset + 1) as Offset
    switch (type) {
      case 'ShareGroupMetadata':
        this.#metadata = value
        return
      case 'ShareGroupMemberMetadata':
        return this.#setTableEntry(this.#members, key.memberId, value, memberBytes)
      case 'ShareGroupCurrentMemberAssignment':
        return this.#setTableEntry(this.#assignments, key.memberId, value, assignmentBytes)
      case 'ShareGroupTopic':
        return this.#changeTopic(key.topicId, (topic) => {
          topic.initialPartitionCount = value?.initialPartitionCount ?? null
          this.#tableBytes += textBytes(value?.name ?? '') - textBytes(topic.name)
          topic.name = value?.name ?? ''
        })
      case 'ShareGroupPartitionState':
        return this.#changeTopic(key.topicId, ({ states }) =>
          this.#setTableEntry(states, key.partition, value, stateBytes),
        )
    }
  }

  #changeTopic(topicId: Uuid, change: (topic: MutableTopic) => void): void {
    const countBefore = this.#topics.size
    const topic = getOrInsert(this.#topics, topicId, () => ({
      initialPartitionCount: null,
      name: '',
      states: new Map(),
    }))
    change(topic)
    if (topic.initialPartitionCount === null && topic.states.size === 0) this.#topics.delete(topicId)
    this.#tableBytes += (this.#topics.size - countBefore) * (TOPIC_BYTES + this.groupId.length)
  }

  #setTableEntry<Key, Value>(
    table: Map<Key, Value>,
    key: Key,
    value: Value | null,
    bytesOf: (value: Value) => number,
  ): void {
    // Include the group id in each entry's size, because a write repeats it in every record's key.
    const before = table.get(key)
    if (before !== undefined) this.#tableBytes -= this.groupId.length + bytesOf(before)
    if (value === null) return void table.delete(key)
    this.#tableBytes += this.groupId.length + bytesOf(value)
    table.set(key, value)
  }

  /** The records that a fully compacted log of the group would have. They can be deleted in this order. */
  *records(): Generator<ShareGroupRecord> {
    const { groupId } = this
    for (const topicId of this.#topics.keys()) yield* this.topicRecords(topicId)
    for (const [memberId, value] of this.#assignments)
      yield coordinatorRecord('ShareGroupCurrentMemberAssignment', { groupId, memberId }, value)
    for (const [memberId, value] of this.#members)
      yield coordinatorRecord('ShareGroupMemberMetadata', { groupId, memberId }, value)
    if (this.#metadata !== null) yield coordinatorRecord('ShareGroupMetadata', { groupId }, this.#metadata)
  }

  *topicRecords(topicId: Uuid): Generator<ShareGroupRecord> {
    const { groupId } = this
    const { states, initialPartitionCount, name } = this.#topics.get(topicId)!
    for (const [partition, state] of states) yield stateRecord(groupId, topicId, partition, state)
    if (initialPartitionCount !== null)
      yield topicRecord(groupId, { id: topicId, name }, initialPartitionCount)
  }
}

export function topicRecord(
  groupId: string,
  { id: topicId, name }: { readonly id: Uuid; readonly name: string },
  initialPartitionCount: number,
): ShareGroupRecord {
  return coordinatorRecord('ShareGroupTopic', { groupId, topicId }, { initialPartitionCount, name })
}

export function stateRecord(
  groupId: string,
  topicId: Uuid,
  partition: number,
  value: PartitionState,
): ShareGroupRecord {
  return { type: 'ShareGroupPartitionState', key: { groupId, topicId, partition }, value }
}

/** The most that these records can add to a group. */
export function addedBytes(records: Iterable<ShareGroupRecord>): number {
  let added: StoredShareGroup | null = null
  for (const record of records)
    (added ??= new StoredShareGroup(record.key.groupId)).replay(0 as Offset, record)
  return added?.bytes ?? 0
}

export function memberBytes({ rackId, clientId, clientHost, subscribedTopicNames }: ShareMember): number {
  const texts = textBytes(rackId) + textBytes(clientId) + textBytes(clientHost)
  return 2 * ENTRY_BYTES + texts + topicNamesBytes(subscribedTopicNames)
}

/** Counts each topic twice, because the member's target assignment has it too. */
export function assignmentBytes({ assignedPartitions }: ShareAssignment): number {
  return assignedPartitions.reduce(
    (sum, { partitions }) => sum + 2 * ENTRY_BYTES + 16 * partitions.length,
    3 * ENTRY_BYTES,
  )
}

function stateBytes({ packedBatches }: PartitionState): number {
  return STATE_BYTES + Math.max(RESERVED_BATCH_BYTES, packedBatches.length)
}
