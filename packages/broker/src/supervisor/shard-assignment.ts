/**
 * Assigns a shard number to every partition of the cluster. All brokers compute it from the same metadata, so with equal
 * shard counts a partition has the same number on all its brokers, and a follower shard fetches from one shard per leader.
 *
 * A topic's partitions are dealt out in the order of their replica lists, which spreads each broker's preferred leaders. A
 * partition skips shards that already have their share on one of its brokers. Only those exceptions depend on other topics,
 * so a restarted broker, which has not seen the deleted ones, still agrees on most partitions.
 *
 * Must not know: which broker it runs on, where a replica is open.
 */
import { getOrInsert, type NodeId, type Uuid } from '@millrace/base'
import type { TopicImage } from '@millrace/metadata'

type Replicas = readonly NodeId[]

interface AssignedTopic {
  /** By partition index: the replicas that were counted. */
  readonly replicas: Replicas[]
  readonly shards: number[]
}

/** One broker's replicas, or its preferred leaders. */
interface Tally {
  /** Includes partitions that are about to be assigned. */
  total: number
  readonly byShard: number[]
}

export class ShardAssignment {
  readonly shardCount: number
  readonly #topics = new Map<Uuid, AssignedTopic>()
  readonly #replicas = new Map<NodeId, Tally>()
  readonly #leaders = new Map<NodeId, Tally>()

  constructor(shardCount: number) {
    this.shardCount = shardCount
  }

  /** @returns the shard numbers by partition index. A partition keeps its number when it is reassigned. */
  update({ id, partitions }: TopicImage): readonly number[] {
    const topic = getOrInsert(this.#topics, id, () => ({ replicas: [], shards: [] }))
    const added: number[] = []
    for (const [index, { replicas }] of partitions.entries()) {
      const counted = topic.replicas[index]
      if (counted === replicas) continue
      topic.replicas[index] = replicas
      if (counted === undefined) {
        for (const tally of this.#talliesOf(replicas)) tally.total++
        topic.shards[index] = 0
        added.push(index)
      } else {
        this.#count(counted, topic.shards[index]!, -1)
        this.#count(replicas, topic.shards[index]!, 1)
      }
    }
    added.sort((a, b) => compareReplicas(topic.replicas[a]!, topic.replicas[b]!))
    for (const [rank, index] of added.entries()) {
      const tallies = this.#talliesOf(topic.replicas[index]!)
      const shard = this.#firstWithRoom(tallies, rank)
      for (const { byShard } of tallies) byShard[shard]!++
      topic.shards[index] = shard
    }
    return topic.shards
  }

  remove(id: Uuid): void {
    const topic = this.#topics.get(id)
    if (topic === undefined) return
    for (const [index, shard] of topic.shards.entries()) this.#count(topic.replicas[index]!, shard, -1)
    this.#topics.delete(id)
  }

  topicIds(): Iterable<Uuid> {
    return this.#topics.keys()
  }

  /** If no shard has room on all the brokers, returns the one that exceeds their shares least. */
  #firstWithRoom(tallies: readonly Tally[], start: number): number {
    // Don't let a shard get far ahead either, or the topic's last partitions find none with room on all their brokers.
    const shares = tallies.map(({ total, byShard }) =>
      Math.min(Math.ceil(total / this.shardCount), Math.min(...byShard) + 2),
    )
    let best = 0
    let leastExcess = Infinity
    for (let step = 0; step < this.shardCount && leastExcess > 0; step++) {
      const shard = (start + step) % this.shardCount
      let excess = 0
      for (const [at, { byShard }] of tallies.entries())
        excess += Math.max(0, byShard[shard]! + 1 - shares[at]!) ** 2
      if (excess < leastExcess) [best, leastExcess] = [shard, excess]
    }
    return best
  }

  #count(replicas: Replicas, shard: number, change: number): void {
    for (const tally of this.#talliesOf(replicas)) {
      tally.total += change
      tally.byShard[shard]! += change
    }
  }

  #talliesOf(replicas: Replicas): Tally[] {
    const empty = (): Tally => ({ total: 0, byShard: Array.from({ length: this.shardCount }, () => 0) })
    return [
      ...replicas.slice(0, 1).map((id) => getOrInsert(this.#leaders, id, empty)),
      ...replicas.map((id) => getOrInsert(this.#replicas, id, empty)),
    ]
  }
}

function compareReplicas(a: Replicas, b: Replicas): number {
  const at = a.findIndex((id, index) => id !== b[index])
  return at < 0 ? a.length - b.length : a[at]! - (b[at] ?? -1)
}
