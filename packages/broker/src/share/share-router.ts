import type { TopicTable } from '../view/topic-table.ts'
import type { ShareOwner, TopicIdPartition } from './share-calls.ts'

export interface ShareRouterOptions {
  readonly topics: TopicTable
  /** @returns undefined while that shard is down */
  ownerOn(shard: number): ShareOwner | undefined
}

export class ShareRouter {
  readonly #options: ShareRouterOptions

  constructor(options: ShareRouterOptions) {
    this.#options = options
  }

  /** Calls `send` once for each shard. The owner is undefined if that shard is down. */
  toAll<P extends TopicIdPartition, R>(
    partitions: readonly P[],
    send: (owner: ShareOwner | undefined, owned: P[]) => R,
  ): Promise<Awaited<R>[]> {
    const byShard = Map.groupBy(partitions, (id) => this.#shardOf(id))
    return Promise.all([...byShard].map(([shard, owned]) => send(this.#options.ownerOn(shard), owned)))
  }

  /** Calls `send` for the shard of the first partition only. */
  toFirst<P extends TopicIdPartition, R>(
    partitions: readonly P[],
    send: (owner: ShareOwner | undefined, owned: P[], others: P[]) => Promise<R>,
  ): Promise<R> {
    const shard = this.#shardOf(partitions[0]!)
    const owned: P[] = []
    const others: P[] = []
    for (const id of partitions) (this.#shardOf(id) === shard ? owned : others).push(id)
    return send(this.#options.ownerOn(shard), owned, others)
  }

  /** An unknown partition stays on this shard, because any shard can report that it is unknown. */
  #shardOf({ topicId, partition }: TopicIdPartition): number {
    const { topics } = this.#options
    const shard = topics.shardOf(topics.byId(topicId), partition)
    return shard < 0 ? topics.ownShard : shard
  }
}
