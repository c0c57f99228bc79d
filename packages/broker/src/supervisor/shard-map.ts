/**
 * Maps this broker's partitions to shards. A replica gets the shard that `ShardAssignment` has numbered, and stays there.
 *
 * Must not know: what a shard is.
 * Invariants: each of this broker's replicas in the last image has one shard. No two shards use the same directory.
 */
import type { NodeId, Uuid } from '@millrace/base'
import type { MetadataImage, TopicImage } from '@millrace/metadata'
import { partitionName } from '@millrace/storage'
import type { TopicPartition } from '@millrace/storage'
import type { ShardPlacement } from '../context/shard-start.ts'
import { ShardAssignment } from './shard-assignment.ts'

interface PlacedTopic {
  readonly name: string
  /** Maps each partition index to its shard number. */
  readonly shards: Map<number, number>
}

export class ShardMap {
  readonly #nodeId: NodeId
  readonly #replicasMax: number
  readonly #assignment: ShardAssignment
  readonly #partitionCountByShard: number[]
  readonly #topics = new Map<Uuid, PlacedTopic>()
  /**
   * Shards of removed partitions, by directory name. A new partition of that name goes to the same shard, which waits until
   * the old directory is removed.
   */
  readonly #pendingRemovals = new Map<string, number>()

  /** @param replicasMax how many replicas fit on one shard */
  constructor(nodeId: NodeId, shardCount: number, replicasMax = Infinity) {
    this.#replicasMax = replicasMax
    this.#assignment = new ShardAssignment(shardCount)
    this.#nodeId = nodeId
    this.#partitionCountByShard = Array.from({ length: shardCount }, () => 0)
  }

  allPlacements(): ShardPlacement[] {
    return [...this.#topics].flatMap(([topicId, { shards }]) =>
      [...shards].map(([partition, shard]) => ({ topicId, partition, shard })),
    )
  }

  shardOf(topicId: Uuid, partition: number): number | undefined {
    return this.#topics.get(topicId)?.shards.get(partition)
  }

  /** Whether the shard has no partition, and no directory to remove. */
  isEmpty(shard: number): boolean {
    return this.#partitionCountByShard[shard] === 0 && this.pendingRemovalsOf(shard).size === 0
  }

  /** @returns the placements that are new since the last image */
  update(image: MetadataImage): ShardPlacement[] {
    for (const topicId of this.#assignment.topicIds()) {
      if (image.topics.byId(topicId) === undefined) this.#removeTopic(topicId)
    }
    return [...image.topics.values()].flatMap((topic) => this.#updateTopic(topic))
  }

  /** Like `update`, but looks only at the topics in `changed`. */
  updateTopics(image: MetadataImage, changed: Iterable<Uuid>): ShardPlacement[] {
    const placements: ShardPlacement[] = []
    for (const id of changed) {
      const topic = image.topics.byId(id)
      if (topic === undefined) this.#removeTopic(id)
      else placements.push(...this.#updateTopic(topic))
    }
    return placements
  }

  /** Call when a removed partition's directory has been renamed. */
  directoryRemoved({ topic, partition }: TopicPartition): void {
    this.#pendingRemovals.delete(partitionName({ topic, partition }))
  }

  /** Call when the directories that a dead shard had yet to remove have been renamed. */
  allDirectoriesRemoved(shard: number): void {
    for (const dirName of this.pendingRemovalsOf(shard)) this.#pendingRemovals.delete(dirName)
  }

  /** Names of the directories that this shard has yet to remove. */
  pendingRemovalsOf(shard: number): ReadonlySet<string> {
    return new Set([...this.#pendingRemovals].flatMap(([dirName, at]) => (at === shard ? [dirName] : [])))
  }

  #updateTopic(topic: TopicImage): ShardPlacement[] {
    const { name } = topic
    const placements: ShardPlacement[] = []
    const assigned = this.#assignment.update(topic)
    const placed: PlacedTopic = this.#topics.get(topic.id) ?? { name, shards: new Map() }
    const { shards } = placed
    for (const [partition, { replicas }] of topic.partitions.entries()) {
      const isOwn = replicas.includes(this.#nodeId)
      const shard = shards.get(partition)
      if (isOwn && shard === undefined) {
        const chosen =
          this.#pendingRemovals.get(partitionName({ topic: name, partition })) ??
          this.#unlessFull(assigned[partition]!)
        this.#partitionCountByShard[chosen]!++
        shards.set(partition, chosen)
        placements.push({ topicId: topic.id, partition, shard: chosen })
      } else if (!isOwn && shard !== undefined) {
        this.#removePartition(name, partition, shard)
        shards.delete(partition)
      }
    }
    if (shards.size > 0) this.#topics.set(topic.id, placed)
    else this.#topics.delete(topic.id)
    return placements
  }

  #removeTopic(topicId: Uuid): void {
    this.#assignment.remove(topicId)
    const topic = this.#topics.get(topicId)
    if (topic === undefined) return
    for (const [partition, shard] of topic.shards) this.#removePartition(topic.name, partition, shard)
    this.#topics.delete(topicId)
  }

  #removePartition(topic: string, partition: number, shard: number): void {
    this.#partitionCountByShard[shard]!--
    this.#pendingRemovals.set(partitionName({ topic, partition }), shard)
  }

  #unlessFull(shard: number): number {
    const counts = this.#partitionCountByShard
    return counts[shard]! < this.#replicasMax ? shard : counts.indexOf(Math.min(...counts))
  }
}
