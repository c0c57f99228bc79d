/** Collects the records that delete offsets and groups. */
import { NO_LEADER_EPOCH, type Offset, type TimestampMs, type Uuid, ZERO_UUID } from '@millrace/base'
import { coordinatorRecord, type CoordinatorRecord } from '@millrace/protocol'
import type { FormerOffsets } from './former-offsets.ts'
import type { ReadonlyPendingOffsets } from '../pending-offsets.ts'
import type { TopicsView } from '../message.ts'
import { type ShareGroupRecord, type StoredShareGroup, topicRecord } from '../share/stored-share-group.ts'
import type { FormerOffset, OffsetKey, StoredGroup } from '../stored-group.ts'

/**
 * Limit on the tombstone bytes in one write. Each tombstone repeats its group id, so a group with a long id and many offsets
 * could otherwise produce gigabytes at once.
 */
const WRITE_BYTES_MAX = 4 * 1024 * 1024
/** Estimated memory overhead of one tombstone, not counting its group id and topic name. */
const RECORD_OVERHEAD_BYTES = 100

/** The tombstones of one write, limited in size so that the shard does not stall. The caller deletes the rest later. */
export class Tombstones {
  readonly records: CoordinatorRecord[] = []
  #bytes = 0

  get isFull(): boolean {
    return this.#bytes >= WRITE_BYTES_MAX
  }

  /** Adds a tombstone for the partition's committed and pending offsets. Returns false if the size limit is reached. */
  addOffset(group: string, topic: string, partition: number): boolean {
    if (this.isFull) return false
    this.records.push(coordinatorRecord('OffsetCommit', { group, topic, partition }, null))
    this.#bytes += RECORD_OVERHEAD_BYTES + group.length + topic.length
    return true
  }

  /**
   * Writes or deletes a former offset. Write it before the committed offset's tombstone, because a crash may keep only the first
   * records. Returns false if the size limit is reached.
   */
  setFormerOffset(key: OffsetKey, value: FormerOffset | null): boolean {
    if (this.isFull) return false
    this.records.push(coordinatorRecord('FormerOffset', key, value))
    this.#bytes += RECORD_OVERHEAD_BYTES + key.group.length + key.topic.length + (value?.metadata.length ?? 0)
    return true
  }

  /** Records that the group has read a deleted topic, so that it needs all records of the next topic of that name. */
  markTopicDeleted(group: string, topic: string, wallMs: number): void {
    const start = { offset: 0 as Offset, leaderEpoch: NO_LEADER_EPOCH, metadata: '' }
    const value = {
      ...start,
      commitTimestamp: wallMs as TimestampMs,
      topicId: ZERO_UUID,
      firstPartitionCount: 0,
    }
    this.setFormerOffset({ group, topic, partition: 0 }, value)
  }

  /** Adds tombstones for all of the group's former offsets. Returns false if they don't all fit. */
  addFormerOffsets(group: string, former: FormerOffsets): boolean {
    for (const [topic, partitions] of former.ofGroup(group) ?? [])
      for (const partition of partitions.keys())
        if (!this.setFormerOffset({ group, topic, partition }, null)) return false
    return true
  }

  /** Adds tombstones for the metadata records of an empty group. Ignores the size limit. */
  addMetadata({ groupId, metadata, consumer }: StoredGroup): void {
    const records: CoordinatorRecord[] = consumer?.tombstones() ?? []
    if (metadata !== null) records.push(coordinatorRecord('GroupMetadata', { group: groupId }, null))
    this.records.push(...records)
    this.#bytes += records.length * (RECORD_OVERHEAD_BYTES + groupId.length)
  }

  /**
   * Adds tombstones for a share group's state in deleted topics, but keeps one topic record for each name. Returns false if the
   * records don't all fit.
   * @param known has the names that the records of an earlier release lack
   */
  addDeletedShareTopics(
    group: StoredShareGroup,
    known: TopicsView,
    isDeleted: (topicId: Uuid) => boolean,
  ): boolean {
    const deleted: { readonly topicId: Uuid; readonly name: string }[] = []
    for (const [topicId, { name, initialPartitionCount }] of group.topics) {
      if (this.isFull) return false
      const unnamed = name === '' && initialPartitionCount !== null ? known.byId(topicId) : undefined
      if (unnamed !== undefined) {
        this.records.push(topicRecord(group.groupId, unnamed, initialPartitionCount!))
        this.#bytes += RECORD_OVERHEAD_BYTES + group.groupId.length + unnamed.name.length
      }
      if (isDeleted(topicId)) deleted.push({ topicId, name: unnamed?.name ?? name })
    }
    if (deleted.length === 0) return true
    const keptNames = new Set(
      [...group.topics].flatMap(([topicId, { name }]) => (isDeleted(topicId) ? [] : name)),
    )
    return deleted.every(({ topicId, name }) => {
      const keepsName = name !== '' && !keptNames.has(name)
      keptNames.add(name)
      const records = group.topicRecords(topicId)
      return this.addShareRecords([...records].filter(({ type }) => !keepsName || type !== 'ShareGroupTopic'))
    })
  }

  /** Adds a tombstone for each record. Returns false if they don't all fit. */
  addShareRecords(records: Iterable<ShareGroupRecord>): boolean {
    for (const record of records) {
      if (this.isFull) return false
      this.records.push({ ...record, value: null })
      this.#bytes += RECORD_OVERHEAD_BYTES + record.key.groupId.length
    }
    return true
  }

  /** Adds tombstones for all of the group's records. Returns false if they don't all fit. */
  addGroup(group: StoredGroup, pending: ReadonlyPendingOffsets): boolean {
    if (this.isFull || !this.addShareRecords(group.share?.records() ?? [])) return false
    for (const [topic, partitions] of group.offsets) {
      for (const partition of partitions.keys())
        if (!this.addOffset(group.groupId, topic, partition)) return false
    }
    for (const { topic, partition } of pending.keysOf(group.groupId)) {
      const isAdded = group.offsets.get(topic)?.has(partition) === true
      if (!isAdded && !this.addOffset(group.groupId, topic, partition)) return false
    }
    this.addMetadata(group)
    return true
  }
}
