/**
 * The persistent state: the groups and committed offsets that are in the log.
 *
 * Only `replay` and `replayMarker` change the store, both for loaded and for newly written records. So the store always equals
 * what a new leader would load. It accepts any sequence of records that compaction can leave, such as a tombstone without the
 * record it deletes, or an offset commit before its group's metadata. If two records commit an offset for the same partition, the
 * one later in the log wins, regardless of the order in which their transactions end.
 */
import {
  getOrInsert,
  NO_LEADER_EPOCH,
  NO_TIMESTAMP,
  type Offset,
  type ProducerId,
  ZERO_UUID,
} from '@millrace/base'
import { coordinatorRecord, type CoordinatorRecord } from '@millrace/protocol'
import type { ConsumerGroupRecord } from './consumer/records.ts'
import { StoredConsumerGroup } from './consumer/stored-consumer-group.ts'
import { GroupOwners } from './group-owners.ts'
import type { TopicView } from './message.ts'
import { FormerOffsets } from './offsets/former-offsets.ts'
import { PendingOffsets, type ReadonlyPendingOffsets } from './pending-offsets.ts'
import { isShareGroupRecord, type ShareGroupRecord, StoredShareGroup } from './share/stored-share-group.ts'
import { groupBytes, metadataBytes, offsetBytes, topicBytes } from './state-bytes.ts'
import type { CommittedOffset, GroupMetadataValue, OffsetKey, StoredGroup } from './stored-group.ts'

interface MutableGroup extends StoredGroup {
  metadata: GroupMetadataValue | null
  consumer: StoredConsumerGroup | null
  share: StoredShareGroup | null
  readonly offsets: Map<string, Map<number, CommittedOffset>>
  endOffset: Offset
}

export class GroupStore {
  /** Also counts the state that is not in the log, and changes without a replay. */
  readonly owners = new GroupOwners()
  readonly former = new FormerOffsets()
  readonly #groups = new Map<string, MutableGroup>()
  /** Maps each topic to the ids of the groups that have committed offsets for it. */
  readonly #groupIdsByTopic = new Map<string, Set<string>>()
  readonly #shareGroups = new Set<StoredShareGroup>()
  readonly #pending = new PendingOffsets((groupId, change) => this.#countBytes(groupId, change))
  #bytes = 0
  #endOffset = 0 as Offset

  /** Rough size in memory, kept up to date by `replay`. */
  get bytes(): number {
    return this.#bytes
  }

  /** The offsets committed in open transactions. A group stays in the store as long as it has any. */
  get pending(): ReadonlyPendingOffsets {
    return this.#pending
  }

  /** The offset after the last replayed record. */
  get endOffset(): Offset {
    return this.#endOffset
  }

  get size(): number {
    return this.#groups.size
  }

  get(groupId: string): StoredGroup | undefined {
    return this.#groups.get(groupId)
  }

  /** Iterates over the groups in no particular order. The store may be modified during the iteration. */
  groups(): MapIterator<StoredGroup> {
    return this.#groups.values()
  }

  shareGroups(): Iterable<StoredShareGroup> {
    return this.#shareGroups
  }

  committedOffset(groupId: string, topic: string, partition: number): CommittedOffset | undefined {
    return this.#groups.get(groupId)?.offsets.get(topic)?.get(partition)
  }

  /** See the field of `OffsetCommit`, which each commit in the topic passes on. Null if the group has never read the topic. */
  firstPartitionCount(groupId: string, { name, id }: Pick<TopicView, 'name' | 'id'>): number | null {
    const offsets = this.#groups.get(groupId)?.offsets.get(name) ?? this.former.ofGroup(groupId)?.get(name)
    const any = offsets?.values().next().value
    if (any === undefined) return null
    return any.topicId === id ? any.firstPartitionCount : 0
  }

  /** Topics for which any group has committed offsets. */
  topics(): IterableIterator<string> {
    return this.#groupIdsByTopic.keys()
  }

  groupsOfTopic(topic: string): Iterable<string> {
    return this.#groupIdsByTopic.get(topic) ?? []
  }

  /** @param producerId set if the record is in a transactional batch */
  replay(offset: Offset, record: CoordinatorRecord, producerId?: ProducerId): void {
    this.#endOffset = (offset + 1) as Offset
    switch (record.type) {
      case 'OffsetCommit':
        return this.#replayOffset(record.key, record.value, producerId)
      case 'LegacyOffsetCommit':
        return this.#replayOffset(
          record.key,
          record.value && { ...LEGACY_OFFSET_DEFAULTS, ...record.value },
          producerId,
        )
      case 'GroupMetadata':
        return this.#replayMetadata(record.key.group, record.value)
      case 'FormerOffset':
        return this.former.replay(record.key, record.value)
      case 'GroupOwner':
        return this.owners.replay(record.key.groupId, record.value?.principal ?? null)
      default:
        return isShareGroupRecord(record)
          ? this.#replayShareGroup(offset, record)
          : this.#replayConsumerGroup(record)
    }
  }

  /** Commits or discards a producer's pending offsets. There may be none, if compaction has removed them. */
  replayMarker(offset: Offset, producerId: ProducerId, isCommit: boolean): void {
    this.#endOffset = (offset + 1) as Offset
    const groups = new Set<MutableGroup>()
    for (const { key, value, isSuperseded } of this.#pending.endTransaction(producerId, isCommit)) {
      const group = this.#groups.get(key.group)!
      groups.add(group)
      group.endOffset = this.#endOffset
      if (isCommit && !isSuperseded) this.#setOffset(group, key, value)
    }
    for (const group of groups) this.#removeIfEmpty(group)
  }

  #replayOffset(key: OffsetKey, value: CommittedOffset | null, producerId: ProducerId | undefined): void {
    const groupId = key.group
    const group = value === null ? this.#groups.get(groupId) : this.#getOrCreate(groupId)
    if (group === undefined) return
    group.endOffset = this.#endOffset
    if (value === null) {
      this.#pending.delete(key)
      this.#deleteOffset(group, key)
      this.#removeIfEmpty(group)
    } else if (producerId === undefined) {
      this.#pending.supersede(key)
      this.#setOffset(group, key, value)
    } else this.#pending.add(producerId, key, value)
  }

  #setOffset(group: MutableGroup, { topic, partition }: OffsetKey, value: CommittedOffset): void {
    const partitions = this.#getOrCreateTopicOffsets(group, topic)
    const before = partitions.get(partition)
    this.#countBytes(group.groupId, offsetBytes(value) - (before === undefined ? 0 : offsetBytes(before)))
    partitions.set(partition, value)
  }

  #getOrCreateTopicOffsets(group: MutableGroup, topic: string): Map<number, CommittedOffset> {
    const known = group.offsets.get(topic)
    if (known !== undefined) return known
    const partitions = new Map<number, CommittedOffset>()
    group.offsets.set(topic, partitions)
    this.#countBytes(group.groupId, topicBytes(topic))
    getOrInsert(this.#groupIdsByTopic, topic, () => new Set()).add(group.groupId)
    return partitions
  }

  #deleteOffset(group: MutableGroup, { topic, partition }: OffsetKey): void {
    const partitions = group.offsets.get(topic)
    const before = partitions?.get(partition)
    if (partitions === undefined || before === undefined) return
    this.#countBytes(group.groupId, -offsetBytes(before))
    partitions.delete(partition)
    if (partitions.size > 0) return
    group.offsets.delete(topic)
    this.#countBytes(group.groupId, -topicBytes(topic))
    const groups = this.#groupIdsByTopic.get(topic)!
    groups.delete(group.groupId)
    if (groups.size === 0) this.#groupIdsByTopic.delete(topic)
  }

  #replayMetadata(groupId: string, value: GroupMetadataValue | null): void {
    const group = value === null ? this.#groups.get(groupId) : this.#getOrCreate(groupId)
    if (group === undefined) return
    group.endOffset = this.#endOffset
    if (group.metadata !== null) this.#countBytes(groupId, -metadataBytes(group.metadata))
    if (value !== null) this.#countBytes(groupId, metadataBytes(value))
    group.metadata = value
    this.#removeIfEmpty(group)
  }

  #replayConsumerGroup(record: ConsumerGroupRecord): void {
    const group = this.#getOrCreate(record.key.groupId)
    const consumer = group.consumer ?? new StoredConsumerGroup(group.groupId)
    const bytesBefore = consumer.bytes
    consumer.replay(record)
    this.#countBytes(group.groupId, consumer.bytes - bytesBefore)
    consumer.endOffset = this.#endOffset
    group.endOffset = this.#endOffset
    group.consumer = consumer.bytes === 0 ? null : consumer
    this.#removeIfEmpty(group)
  }

  #replayShareGroup(offset: Offset, record: ShareGroupRecord): void {
    const group = this.#getOrCreate(record.key.groupId)
    const share = group.share ?? new StoredShareGroup(group.groupId)
    const bytesBefore = share.bytes
    share.replay(offset, record)
    this.#countBytes(group.groupId, share.bytes - bytesBefore)
    group.endOffset = this.#endOffset
    group.share = share.bytes === 0 ? null : share
    if (group.share === null) this.#shareGroups.delete(share)
    else this.#shareGroups.add(share)
    this.#removeIfEmpty(group)
  }

  #getOrCreate(groupId: string): MutableGroup {
    const known = this.#groups.get(groupId)
    if (known !== undefined) return known
    const group = {
      groupId,
      metadata: null,
      consumer: null,
      share: null,
      offsets: new Map(),
      endOffset: this.#endOffset,
    }
    this.#groups.set(groupId, group)
    this.#countBytes(groupId, groupBytes(groupId))
    this.owners.setStored(groupId, true)
    return group
  }

  #removeIfEmpty({ groupId, metadata, consumer, share, offsets }: MutableGroup): void {
    if ((metadata ?? consumer ?? share) !== null || offsets.size > 0 || this.#pending.hasGroup(groupId))
      return
    this.#groups.delete(groupId)
    this.owners.setStored(groupId, false)
    this.#countBytes(groupId, -groupBytes(groupId))
  }

  #countBytes(groupId: string, change: number): void {
    this.#bytes += change
    this.owners.count(groupId, change)
  }

  /** The records that a fully compacted log of this state would have, without those of owners and open transactions. */
  *records(): IterableIterator<CoordinatorRecord> {
    yield* this.former.records()
    for (const { groupId: group, metadata, consumer, share, offsets } of this.#groups.values()) {
      if (share !== null) yield* share.records()
      if (consumer !== null) yield* consumer.records()
      if (metadata !== null) yield coordinatorRecord('GroupMetadata', { group }, metadata)
      for (const [topic, partitions] of offsets) {
        for (const [partition, value] of partitions) {
          yield coordinatorRecord('OffsetCommit', { group, topic, partition }, value)
        }
      }
    }
  }
}

/** Defaults for the fields that records from before Kafka 0.9.1 lack. */
const LEGACY_OFFSET_DEFAULTS = {
  leaderEpoch: NO_LEADER_EPOCH,
  expireTimestamp: NO_TIMESTAMP,
  topicId: ZERO_UUID,
  firstPartitionCount: 0,
}
