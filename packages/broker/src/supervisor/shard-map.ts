/**
 * Maps this broker's partitions to shards: where each replica is, and where it belongs. `ShardAssignment` numbers the partitions
 * for all shards that the broker may use. While it uses fewer, the numbers wrap around.
 *
 * Must not know: what a shard is.
 * Invariants: each of this broker's replicas in the last image has one shard. No two shards use the same directory.
 */
import { getOrInsert, type NodeId, type Uuid } from '@millrace/base'
import { isInternalTopic, type MetadataImage, SCHEMAS_TOPIC, type TopicImage } from '@millrace/metadata'
import { partitionName } from '@millrace/storage'
import type { TopicPartition } from '@millrace/storage'
import type { PartitionId, ShardPlacement } from '../context/shard-start.ts'
import { ShardAssignment } from './shard-assignment.ts'

interface PlacedTopic {
  readonly name: string
  /** Maps each partition index to its shard number. */
  readonly shards: Map<number, number>
  /** By partition index, from `ShardAssignment`. */
  readonly assigned: readonly number[]
  /** The partitions that belong on another shard than the assigned one, because that one was overloaded. */
  readonly pinned: Map<number, number>
}

export interface PendingMove {
  readonly source: number
  readonly target: number
  readonly partitions: readonly PartitionId[]
}

export class ShardMap {
  /** A new partition goes to shard 0 if this rejects the shard on which it belongs. It moves there later. */
  takesNewPartitions: (shard: number) => boolean = () => true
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
  /** The number of shards over which partitions are spread. */
  #spreadCount: number

  /** @param replicasMax how many replicas fit on one shard */
  constructor(nodeId: NodeId, shardCount: number, replicasMax = Infinity) {
    this.#replicasMax = replicasMax
    this.#spreadCount = shardCount
    this.#assignment = new ShardAssignment(shardCount)
    this.#nodeId = nodeId
    this.#partitionCountByShard = Array.from({ length: shardCount }, () => 0)
  }

  get replicaCount(): number {
    return this.#partitionCountByShard.reduce((sum, count) => sum + count, 0)
  }

  /** Whether the shard has no partition, and no directory to remove. */
  isEmpty(shard: number): boolean {
    return this.#partitionCountByShard[shard] === 0 && this.pendingRemovalsOf(shard).size === 0
  }

  allPlacements(): ShardPlacement[] {
    return [...this.#topics].flatMap(([topicId, { shards }]) =>
      [...shards].map(([partition, shard]) => ({ topicId, partition, shard })),
    )
  }

  shardOf(topicId: Uuid, partition: number): number | undefined {
    return this.#topics.get(topicId)?.shards.get(partition)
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

  /** From now on, all partitions belong on the first `count` shards, evenly. */
  spreadOver(count: number): void {
    this.#spreadCount = count
    for (const { pinned } of this.#topics.values()) pinned.clear()
  }

  /** Until the next `spreadOver`, the partitions belong on this shard. */
  pin(partitions: readonly PartitionId[], shard: number): void {
    for (const { topicId, partition } of partitions) this.#topics.get(topicId)?.pinned.set(partition, shard)
  }

  /**
   * The replicas that are not where they belong, in batches of at most `size`. A coordinator's partitions get batches of their own,
   * because other partitions' pending requests may need the coordinator, and its own may need them.
   */
  pendingMoves(size = Number.MAX_SAFE_INTEGER): PendingMove[] {
    const routes = new Map<string, PendingMove & { readonly partitions: PartitionId[] }>()
    const counts = [...this.#partitionCountByShard]
    for (const [topicId, topic] of this.#topics) {
      for (const [partition, source] of topic.shards) {
        const target = this.#wantedShard(topic, partition)
        if (target === source || counts[target]! >= this.#replicasMax) continue
        counts[target]!++
        const key = `${source} ${target} ${isInternalTopic(topic.name) ? topic.name : ''}`
        getOrInsert(routes, key, () => ({ source, target, partitions: [] })).partitions.push({
          topicId,
          partition,
        })
      }
    }
    return [...routes.values()].flatMap(({ partitions, ...route }) =>
      Array.from({ length: Math.ceil(partitions.length / size) }, (_, at) => ({
        ...route,
        partitions: partitions.slice(at * size, (at + 1) * size),
      })),
    )
  }

  pendingMovesFrom(shard: number): PendingMove[] {
    return this.pendingMoves().filter(({ source }) => source === shard)
  }

  onMoved({ topicId, partition, shard }: ShardPlacement): void {
    const { shards } = this.#topics.get(topicId)!
    this.#partitionCountByShard[shards.get(partition)!]!--
    this.#partitionCountByShard[shard]!++
    shards.set(partition, shard)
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
    const placed: PlacedTopic = this.#topics.get(topic.id) ?? {
      name,
      shards: new Map(),
      assigned,
      pinned: new Map(),
    }
    const { shards } = placed
    for (const [partition, { replicas }] of topic.partitions.entries()) {
      const isOwn = replicas.includes(this.#nodeId)
      const shard = shards.get(partition)
      if (isOwn && shard === undefined) {
        const wanted = this.#wantedShard(placed, partition)
        const chosen =
          this.#pendingRemovals.get(partitionName({ topic: name, partition })) ??
          this.#unlessFull(this.takesNewPartitions(wanted) ? wanted : 0)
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

  #wantedShard({ name, assigned, pinned }: PlacedTopic, partition: number): number {
    // The registry's log never moves, because only its shard knows which former leaders may still hold a lease.
    if (name === SCHEMAS_TOPIC) return 0
    return pinned.get(partition) ?? assigned[partition]! % this.#spreadCount
  }

  #unlessFull(shard: number): number {
    const counts = this.#partitionCountByShard
    return counts[shard]! < this.#replicasMax
      ? shard
      : counts.indexOf(Math.min(...counts.slice(0, this.#spreadCount)))
  }
}
