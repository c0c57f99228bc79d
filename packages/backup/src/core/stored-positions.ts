/**
 * The groups' positions in a backup's `__consumer_offsets`. An expired offset counts like a committed one, because our consumers
 * continue there. As in the coordinator, a committed offset takes precedence, and each type of record has its own tombstones.
 */
import { partitionName, type Uuid, ZERO_UUID } from '@millrace/base'
import type { CoordinatorRecord } from '@millrace/protocol'
import type { GroupPosition } from './restore-rules.ts'

interface StoredPosition<Position = GroupPosition> {
  readonly group: string
  readonly topic: string
  readonly partition: number
  readonly isExpired: boolean
  readonly position: Position
}

type PositionChange = StoredPosition<GroupPosition | null>

export class StoredPositions {
  readonly #committed = new Map<string, StoredPosition>()
  readonly #expired = new Map<string, StoredPosition>()

  replay({ position, ...place }: PositionChange): void {
    const positions = place.isExpired ? this.#expired : this.#committed
    const key = `${partitionName(place)} ${place.group}`
    if (position === null) positions.delete(key)
    else positions.set(key, { ...place, position })
  }

  /** One position for each group and partition. */
  list(): StoredPosition[] {
    return [...new Map([...this.#expired, ...this.#committed]).values()]
  }
}

/** @returns null if the record is not about the topic. The position is null if the record deletes it. */
export function positionIn(
  { type, key, value }: CoordinatorRecord,
  topic: string,
  id: Uuid,
): PositionChange | null {
  if (type === 'ShareGroupPartitionState' && key.topicId === id) {
    // A share group that has not chosen its start yet has received no record.
    const position = value && { offset: Math.max(0, value.startOffset), metadata: '', isShare: true as const }
    return { group: key.groupId, topic, partition: key.partition, isExpired: false, position }
  }
  if ((type !== 'OffsetCommit' && type !== 'FormerOffset') || key.topic !== topic) return null
  const isExpired = type === 'FormerOffset'
  // A former offset without a topic id only says that the group has read a deleted topic of this name.
  const isOwn = value !== null && (value.topicId === id || (value.topicId === ZERO_UUID && !isExpired))
  return { ...key, isExpired, position: isOwn ? { offset: value.offset, metadata: value.metadata } : null }
}
