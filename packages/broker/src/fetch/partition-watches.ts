/**
 * Passes each change of a partition, on any shard, to the fetch sessions on this shard that have the partition.
 *
 * Topics are identified by name. A change of a deleted topic may therefore reach its successor's sessions, which only costs a read.
 */
import { getOrInsert } from '@millrace/base'

/** One session's entry for a partition. */
interface WatchingEntry {
  readonly partition: number
  readonly session: { readonly isCommittedOnly: boolean; readonly shards: ReadonlySet<number> }
  watch: WatchSet | null
  /** @param bytes as in `FetchWatcher.onChange` */
  onChange(bytes: number): void
}

export interface WatchSet {
  readonly topic: string
  readonly members: Set<WatchingEntry>
}

export class PartitionWatches {
  readonly #topics = new Map<string, Map<number, WatchSet>>()

  add(cached: WatchingEntry, topic: string): void {
    if (cached.watch !== null) return
    const partitions = getOrInsert(this.#topics, topic, () => new Map<number, WatchSet>())
    cached.watch = getOrInsert(partitions, cached.partition, () => ({ topic, members: new Set() }))
    cached.watch.members.add(cached)
  }

  remove(cached: WatchingEntry): void {
    const { watch } = cached
    if (watch === null) return
    cached.watch = null
    watch.members.delete(cached)
    if (watch.members.size > 0) return
    const partitions = this.#topics.get(watch.topic)!
    partitions.delete(cached.partition)
    if (partitions.size === 0) this.#topics.delete(watch.topic)
  }

  readonly onChange = (topic: string, partition: number, isCommittedOnly: boolean, bytes: number): void => {
    const watch = this.#topics.get(topic)?.get(partition)
    if (watch === undefined) return
    for (const cached of watch.members)
      if (cached.session.isCommittedOnly === isCommittedOnly) cached.onChange(bytes)
  }

  /** A shard has died, so its partitions report no more changes. */
  onShardLost(shard: number): void {
    for (const partitions of this.#topics.values()) {
      for (const { members } of partitions.values())
        for (const cached of members) if (cached.session.shards.has(shard)) cached.onChange(Infinity)
    }
  }
}
