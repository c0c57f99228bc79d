/**
 * Counts each broker's replicas during one decision, and checks the count against the limit in the broker's registration. Beyond
 * that limit, a broker has a reserve for the principals whose topics have few replicas on it.
 *
 * Replicas of internal topics and `_schemas` count against the limit, but take nothing from the reserve. They are never rejected,
 * because no group, transaction or schema can work without those topics.
 *
 * Must not know: how a broker computes its limit.
 */
import { getOrInsert, type NodeId, PrincipalUsage } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import { type FullTable, type Rejection, createRejection } from './decision.ts'
import { isClusterTopic } from './internal-topic-rules.ts'
import { DEFAULT_OWNER, describeFullTable, ownerOf, topicOwnerEntry } from './owners.ts'

/** About 5% of a shard's heap. A shard opens up to twice its limit. */
const RESERVE_RATIO = 1 / 8
/** Holds the replicas of internal topics. No principal has this name. */
const CLUSTER = 'the cluster'
const REMEDY = 'Use fewer partitions, add brokers, or raise shard.heap.max.bytes.'

export class ReplicaCapacity {
  /** Set after a rejection. */
  fullTable: FullTable | undefined
  readonly #image: MetadataImage
  readonly #principal: string | null
  /** The highest replica limit that any broker has registered. It also applies to stored registrations without a limit. */
  readonly #largestLimit: number
  #usage: Map<NodeId, PrincipalUsage> | null = null

  /** @param principal becomes the owner of the topics that get replicas; null to keep their owners, and to leave the reserve alone */
  constructor(image: MetadataImage, principal: string | null = DEFAULT_OWNER) {
    this.#image = image
    this.#principal = principal
    this.#largestLimit = [...image.brokers.values()].reduce(
      (max, { replicasMax }) => Math.max(max, replicasMax),
      -1,
    )
  }

  /** Returns the brokers that would exceed their limit, with or without a reserve. `added` has one broker id per new replica. */
  findBrokersOverLimit(added: readonly NodeId[]): NodeId[] {
    if (this.#largestLimit < 0) return []
    return [...countByBroker(added)].flatMap(([id, count]) =>
      this.#usageOf(id).total + count > this.#limitOf(id) ? id : [],
    )
  }

  /** Returns a broker that has no room for the topic's new replicas, even in its reserve. */
  findFullBroker(topic: string, added: readonly NodeId[]): NodeId | undefined {
    const holder = this.#holderOf(topic, this.#principal)
    if (holder === CLUSTER) return undefined
    const overLimit = this.findBrokersOverLimit(added)
    if (this.#principal === null || overLimit.length === 0) return overLimit[0]
    const counts = countByBroker(added)
    const takenOver = this.#replicasToTakeOver(topic, holder)
    return overLimit.find((id) => {
      const [usage, limit] = [this.#usageOf(id), this.#limitOf(id)]
      const reserve = limit * RESERVE_RATIO + usage.heldBy(CLUSTER) - (takenOver.get(id) ?? 0)
      return !usage.admits(holder, counts.get(id)!, { limit, reserve })
    })
  }

  /** Reserves capacity for all of the new replicas, or for none if any broker is full. */
  reserve(topic: string, added: readonly NodeId[]): Rejection | null {
    if (this.#largestLimit < 0) return null
    const counts = countByBroker(added)
    const full = this.findFullBroker(topic, added)
    if (full !== undefined) {
      const usage = this.#usageOf(full)
      this.fullTable ??= describeFullTable(`replicas of broker ${full}`, usage, REMEDY)
      return createRejection(
        ErrorCode.POLICY_VIOLATION,
        `Broker ${full} would have ${usage.total + counts.get(full)!} replicas, but has room for ${this.#limitOf(full)}. ${REMEDY}`,
      )
    }
    const holder = this.#holderOf(topic, this.#principal)
    for (const [id, count] of this.#replicasToTakeOver(topic, holder)) {
      this.#usageOf(id).add(this.#holderOf(topic), -count)
      this.#usageOf(id).add(holder, count)
    }
    for (const [id, count] of counts) this.#usageOf(id).add(holder, count)
    return null
  }

  #holderOf(topic: string, newOwner: string | null = null): string {
    if (isClusterTopic(topic)) return CLUSTER
    return newOwner ?? ownerOf(this.#image, topicOwnerEntry(topic))
  }

  /** Counts the topic's existing replicas, unless `holder` has them already. */
  #replicasToTakeOver(topic: string, holder: string): Map<NodeId, number> {
    const partitions = this.#holderOf(topic) === holder ? [] : this.#image.topics.byName(topic)?.partitions
    return countByBroker(partitions?.flatMap(({ replicas }) => replicas) ?? [])
  }

  #limitOf(id: NodeId): number {
    const { replicasMax = -1 } = this.#image.brokers.get(id) ?? {}
    return replicasMax < 0 ? this.#largestLimit : replicasMax
  }

  #usageOf(id: NodeId): PrincipalUsage {
    if (this.#usage === null) {
      this.#usage = new Map()
      for (const { name, partitions } of this.#image.topics.values()) {
        const holder = this.#holderOf(name)
        for (const { replicas } of partitions) for (const each of replicas) this.#usageOf(each).add(holder, 1)
      }
    }
    return getOrInsert(this.#usage, id, () => new PrincipalUsage())
  }
}

function countByBroker(replicas: readonly NodeId[]): Map<NodeId, number> {
  const counts = new Map<NodeId, number>()
  for (const id of replicas) counts.set(id, (counts.get(id) ?? 0) + 1)
  return counts
}
