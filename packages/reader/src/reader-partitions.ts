/** Tracks a reader's partitions and the application's pauses and seeks, even for partitions that are not assigned now. */
import { partitionName } from '@millrace/client'
import type { TopicPartition } from '@millrace/client'
import type { Position } from './position.ts'
import type { PartitionCursor } from './fetch/partition-cursor.ts'

export class ReaderPartitions {
  /** The cursors that the fetcher has to look at again, including removed ones. */
  readonly changed = new Set<PartitionCursor>()
  /** The number of cursors of each topic. */
  readonly #topicCounts = new Map<string, number>()
  readonly #cursors = new Map<string, PartitionCursor>()
  /** Whether all partitions are paused, including those that are added later. */
  #isPaused = false
  /** Exceptions to `#isPaused`, by partition name. They outlive rebalances. */
  readonly #pauseOverrides = new Map<string, boolean>()
  /** Seeks made before a member's first assignment, by partition name; null after that assignment. */
  #earlySeeks: Map<string, Position> | null = new Map()
  /** A cursor that was unfinished at the last search. While it still is, `areAllFinished` needs no search. */
  #unfinished: PartitionCursor | undefined

  get size(): number {
    return this.#cursors.size
  }

  get topics(): Iterable<string> {
    return this.#topicCounts.keys()
  }

  get areAllFinished(): boolean {
    if (this.#unfinished?.isFinished === false && !this.#unfinished.isRemoved) return false
    this.#unfinished = [...this.#cursors.values()].findLast((cursor) => !cursor.isFinished)
    return this.#unfinished === undefined
  }

  values(): MapIterator<PartitionCursor> {
    return this.#cursors.values()
  }

  get(partition: TopicPartition): PartitionCursor | undefined {
    return this.#cursors.get(partitionName(partition))
  }

  add(cursor: PartitionCursor): PartitionCursor {
    const name = partitionName(cursor)
    if (!this.#cursors.has(name))
      this.#topicCounts.set(cursor.topic, (this.#topicCounts.get(cursor.topic) ?? 0) + 1)
    this.#cursors.set(name, cursor)
    cursor.changes = this.changed
    cursor.markChanged()
    if (this.isPaused(cursor)) cursor.pause()
    const to = this.#earlySeeks?.get(name)
    if (to !== undefined) cursor.seek(to)
    return cursor
  }

  remove(cursor: PartitionCursor): void {
    cursor.remove()
    if (!this.#cursors.delete(cursor.name)) return
    const count = this.#topicCounts.get(cursor.topic)! - 1
    if (count === 0) this.#topicCounts.delete(cursor.topic)
    else this.#topicCounts.set(cursor.topic, count)
  }

  isPaused(partition: TopicPartition): boolean {
    return this.#pauseOverrides.get(partitionName(partition)) ?? this.#isPaused
  }

  /** @param partitions the partitions to pause or resume, or undefined for all */
  setPaused(partitions: readonly TopicPartition[] | undefined, isPaused: boolean): void {
    if (partitions === undefined) {
      this.#isPaused = isPaused
      this.#pauseOverrides.clear()
    }
    for (const partition of partitions ?? this.#cursors.values()) {
      if (isPaused === this.#isPaused) this.#pauseOverrides.delete(partitionName(partition))
      else this.#pauseOverrides.set(partitionName(partition), isPaused)
      if (isPaused) this.get(partition)?.pause()
      else this.get(partition)?.resume()
    }
  }

  /**
   * @returns false if the seek is dropped, because the member does not have the partition. The seek is not kept for
   * later, since it could then skip records that no member has read.
   */
  seek(partition: TopicPartition, to: Position): boolean {
    const cursor = this.get(partition)
    if (cursor === undefined) this.#earlySeeks?.set(partitionName(partition), to)
    else cursor.seek(to)
    return cursor !== undefined || this.#earlySeeks !== null
  }

  /**
   * Discards the seeks made before the first assignment.
   * @returns the names of the partitions that had such a seek, but were not assigned to this member
   */
  endEarlySeeks(): string[] {
    const names = [...(this.#earlySeeks?.keys() ?? [])].filter((name) => !this.#cursors.has(name))
    this.#earlySeeks = null
    return names
  }
}
