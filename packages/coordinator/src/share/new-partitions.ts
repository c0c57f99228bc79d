/**
 * Creates the state of the share-partitions that a group has subscribed to. A member gets a partition only once it has a state,
 * so no record that is produced after a member has seen its assignment is skipped.
 *
 * - A topic or partition that is created after the group subscribed starts at its beginning. So does a recreated topic.
 * - A restored topic starts where the group was in the backup.
 * - Otherwise `latest` starts at the end offset, which the driver gets from the partition's leader.
 * - With the other values of `share.auto.offset.reset`, the leader chooses the start when it first loads the state.
 */
import { type LeaderEpoch, NO_LEADER_EPOCH, NO_OFFSET, type Offset, type Uuid } from '@millrace/base'
import { coordinatorRecord } from '@millrace/protocol'
import type { GroupContext } from '../consumer/group-change.ts'
import type { EndOffsetsTask } from '../effect.ts'
import type { EndOffsetsListed } from '../event.ts'
import type { LiveGroups } from '../live-groups.ts'
import type { TopicView } from '../message.ts'
import { NO_BATCHES } from './state-batches.ts'
import {
  addedBytes,
  type ShareGroupRecord,
  stateRecord,
  type StoredShareGroup,
  topicRecord,
} from './stored-share-group.ts'

/** Limits the memory of the records in one write, so that the memory budget is exceeded only by this much. */
const WRITE_BYTES_MAX = 1024 * 1024
const RECORD_BYTES = 600

export interface NewPartitions {
  readonly records: readonly ShareGroupRecord[]
  /** The partitions that need their end offset. */
  readonly unlisted: EndOffsetsTask['partitions']
  /** Whether every subscribed partition has a state once the records are written. */
  readonly isComplete: boolean
  /** Whether some of the partitions existed when the group subscribed. */
  readonly hasInitial: boolean
}

/**
 * @param names the topics that the members subscribe to, including those of the heartbeat
 * @param earlierNames those that they subscribed to before it. One that has no record did not exist then.
 */
export function planNewPartitions(
  { live, topics }: GroupContext,
  stored: StoredShareGroup,
  names: ReadonlySet<string>,
  earlierNames: ReadonlySet<string>,
): NewPartitions {
  const { groupId } = stored
  const isLatest = live.cluster.shareSettings(groupId).offsetReset.kind === 'latest'
  const records: ShareGroupRecord[] = []
  const unlisted: EndOffsetsTask['partitions'][number][] = []
  let room = Math.floor(WRITE_BYTES_MAX / (RECORD_BYTES + groupId.length))
  let isComplete = true
  let hasInitial = false
  let readNames: ReadonlySet<string> | undefined
  for (const name of names) {
    const topic = topics.byName(name)
    if (topic === undefined) continue
    const { id: topicId, partitions } = topic
    const known = stored.topics.get(topicId)
    if (known?.states.size === partitions.length) continue
    const restored = restoredStartOffsets(live, groupId, topicId)
    readNames ??= stored.topicNames()
    const isLater = earlierNames.has(name) || readNames.has(name) || restored !== undefined
    const initialCount = known?.initialPartitionCount ?? (isLater ? 0 : partitions.length)
    if (initialCount !== known?.initialPartitionCount) records.push(topicRecord(groupId, topic, initialCount))
    for (let partition = 0; partition < partitions.length && room > 0; partition++) {
      if (known?.states.has(partition) === true) continue
      hasInitial ||= partition < initialCount
      if (partition >= initialCount || !isLatest) {
        const startOffset = partition < initialCount ? NO_OFFSET : (restored?.get(partition) ?? (0 as Offset))
        records.push(newStateRecord(live, { groupId, topicId, partition }, startOffset))
        room--
        continue
      }
      isComplete = false
      // Skip a partition without a leader, or enough of them would use all the room.
      if ((partitions[partition]?.leader ?? 0) < 0) continue
      unlisted.push({ topicId, partition })
      room--
    }
  }
  return { records, unlisted, isComplete: isComplete && room > 0, hasInitial }
}

/** Stores the end offsets that the driver has found. The next heartbeat asks again for those that are missing. */
export function onEndOffsetsListed({ live, topics, turn }: GroupContext, event: EndOffsetsListed): void {
  const { groupId } = event
  const group = live.shareGroups.get(groupId)
  if (group === undefined) return
  group.isListingEndOffsets = false
  const records = event.partitions.flatMap(({ topicId, partition, offset, leaderEpoch }) => {
    const isWanted = group.stored.topics.get(topicId)?.states.has(partition) === false
    if (!isWanted || topics.byId(topicId) === undefined) return []
    return newStateRecord(live, { groupId, topicId, partition }, offset, leaderEpoch)
  })
  if (records.length > 0 && live.memory.admit(null, groupId, 'members', addedBytes(records)))
    turn.write({ records, onAppended: () => {}, onRefused: () => {} })
}

/** The record that creates or resets a share-partition. Its new state epoch fences the leader that has the old state. */
export function newStateRecord(
  live: LiveGroups,
  { groupId, topicId, partition }: { groupId: string; topicId: Uuid; partition: number },
  startOffset: Offset,
  writtenLeaderEpoch: LeaderEpoch = NO_LEADER_EPOCH,
): ShareGroupRecord {
  return stateRecord(groupId, topicId, partition, {
    stateEpoch: live.cluster.newStateEpoch(),
    leaderEpoch: NO_LEADER_EPOCH,
    writtenLeaderEpoch,
    sequence: 0,
    startOffset,
    discardedCount: 0,
    packedBatches: NO_BATCHES,
  })
}

/** The records that give a share group its start offsets in a restored topic. None if the id now has another type of group. */
export function restoredShareRecords(
  live: LiveGroups,
  groupId: string,
  topic: TopicView,
): ShareGroupRecord[] {
  const restored = restoredStartOffsets(live, groupId, topic.id)
  if (restored === undefined || live.hasOtherTypeThanShare(groupId)) return []
  const stored = live.store.get(groupId)?.share
  const states = [...restored].flatMap(([partition, offset]) =>
    stored?.state(topic.id, partition) === undefined
      ? newStateRecord(live, { groupId, topicId: topic.id, partition }, offset)
      : [],
  )
  if (states.length === 0) return []
  return [...(stored ? [] : [newGroupRecord(groupId)]), topicRecord(groupId, topic, 0), ...states]
}

export function newGroupRecord(groupId: string): ShareGroupRecord {
  return coordinatorRecord('ShareGroupMetadata', { groupId }, { epoch: 0 })
}

function restoredStartOffsets(
  { cluster }: LiveGroups,
  groupId: string,
  topicId: Uuid,
): Map<number, Offset> | undefined {
  const restored = cluster.restoredOffsets?.(groupId, 'share').find((one) => one.topicId === topicId)
  return restored && new Map(restored.offsets.map(({ partition, offset }) => [partition, offset]))
}
