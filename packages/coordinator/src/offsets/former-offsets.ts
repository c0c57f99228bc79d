/**
 * What remains of the offsets that the coordinator has deleted on its own: expired offsets, and offset 0 in place of those of a
 * deleted topic. Only Millrace's members and tools see them (`offset-fetch.ts`). A member would otherwise start as a new group, and pass a gap.
 *
 * Only `GroupStore` changes them, by replay. They belong to no owner, and never cause a rejection: the oldest make room.
 * Invariant: a committed offset of the same partition takes precedence, so a commit need not delete a former offset.
 */
import { getOrInsert, type Uuid } from '@millrace/base'
import { coordinatorRecord, type CoordinatorRecord } from '@millrace/protocol'
import { groupBytes, offsetBytes, topicBytes } from '../state-bytes.ts'
import type { FormerOffset, OffsetKey, StoredGroup } from '../stored-group.ts'

type OffsetsByTopic = Map<string, Map<number, FormerOffset>>

export class FormerOffsets {
  /** Rough size in memory. */
  bytes = 0
  /** Ordered by each group's last write, oldest first. */
  readonly #groups = new Map<string, OffsetsByTopic>()

  ofGroup(groupId: string): ReadonlyMap<string, ReadonlyMap<number, FormerOffset>> | undefined {
    return this.#groups.get(groupId)
  }

  /** Lists the groups that have an expired offset in an existing topic. */
  *listGroups(topicIdOf: (topic: string) => Uuid | undefined): Generator<string> {
    for (const [group, topics] of this.#groups) {
      const hasExpired = [...topics].some(([topic, partitions]) =>
        [...partitions.values()].some(({ topicId }) => topicId === topicIdOf(topic)),
      )
      if (hasExpired) yield group
    }
  }

  replay({ group, topic, partition }: OffsetKey, value: FormerOffset | null): void {
    const topics = this.#groups.get(group) ?? (new Map() as OffsetsByTopic)
    this.bytes -= containerBytes(group, topics, topic)
    const partitions = getOrInsert(topics, topic, () => new Map())
    const before = partitions.get(partition)
    this.bytes += (value === null ? 0 : offsetBytes(value)) - (before === undefined ? 0 : offsetBytes(before))
    if (value === null) partitions.delete(partition)
    else partitions.set(partition, value)
    if (partitions.size === 0) topics.delete(topic)
    if (value !== null || topics.size === 0) this.#groups.delete(group)
    if (topics.size > 0) this.#groups.set(group, topics)
    this.bytes += containerBytes(group, topics, topic)
  }

  /**
   * Lists the former offsets that are no longer needed, and those of the oldest groups that exceed `bytesMax`.
   * @param keptSinceMs offsets with an earlier commit time are listed too
   */
  *listObsolete(
    storedGroup: (groupId: string) => StoredGroup | undefined,
    bytesMax: number,
    keptSinceMs: number,
  ): Generator<OffsetKey> {
    let excessBytes = this.bytes - bytesMax
    for (const [group, topics] of this.#groups) {
      const isEvicted = excessBytes > 0
      excessBytes -= groupBytes(group)
      for (const [topic, partitions] of topics) {
        const committed = storedGroup(group)?.offsets.get(topic)
        excessBytes -= topicBytes(topic)
        for (const [partition, former] of partitions) {
          excessBytes -= offsetBytes(former)
          if (isEvicted || committed?.has(partition) === true || former.commitTimestamp < keptSinceMs)
            yield { group, topic, partition }
        }
      }
    }
  }

  *records(): Generator<Extract<CoordinatorRecord, { readonly type: 'FormerOffset' }>> {
    for (const [group, topics] of this.#groups)
      for (const [topic, partitions] of topics)
        for (const [partition, value] of partitions)
          yield coordinatorRecord('FormerOffset', { group, topic, partition }, value)
  }
}

/** The size of a group's entry, and of its entry for one topic, as far as they exist. */
function containerBytes(group: string, topics: OffsetsByTopic, topic: string): number {
  return (topics.size > 0 ? groupBytes(group) : 0) + (topics.has(topic) ? topicBytes(topic) : 0)
}
