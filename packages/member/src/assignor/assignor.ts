/**
 * How the leader of a classic group assigns the partitions. Names and rules are those of Kafka's Java client, so that a
 * group of mixed clients gets the same result whichever member leads.
 */

/** Partition numbers by topic. */
export type PartitionsByTopic = ReadonlyMap<string, readonly number[]>

/** A member as the leader sees it. */
export interface GroupMember {
  readonly memberId: string
  /** Null: the member is not static (KIP-345). */
  readonly groupInstanceId: string | null
  readonly topics: readonly string[]
  /** The partitions that it had when it joined. */
  readonly ownedPartitions: PartitionsByTopic
  /** The generation in which it got them; −1 if none, or if its client does not report it. */
  readonly generationId: number
}

export interface Assignor {
  /** Name on the wire. */
  readonly name: string
  /**
   * `eager`: members give up all partitions before they rejoin. `cooperative`: they keep them, and a partition that
   * moves to another member is unassigned for one generation (KIP-429).
   */
  readonly rebalance: 'eager' | 'cooperative'
  /** @param partitionCounts the size of every subscribed topic that exists */
  assign(
    members: readonly GroupMember[],
    partitionCounts: ReadonlyMap<string, number>,
  ): Map<string, PartitionsByTopic>
}

/** Static members first, by their instance id, so that a restart with a new member id changes nothing. */
export function inAssignmentOrder(members: readonly GroupMember[]): GroupMember[] {
  return [...members].sort((one, other) => {
    const [a, b] = [one.groupInstanceId, other.groupInstanceId]
    if (a !== null && b !== null) return compareText(a, b)
    if (a !== null || b !== null) return a !== null ? -1 : 1
    return compareText(one.memberId, other.memberId)
  })
}

/** Java's order of strings: by UTF-16 units, whatever the locale. */
export function compareText(one: string, other: string): number {
  return one < other ? -1 : one > other ? 1 : 0
}

/** Collects each member's partitions. A member without partitions gets an empty entry. */
export class AssignmentBuilder {
  readonly #byMember = new Map<string, Map<string, number[]>>()

  constructor(members: readonly GroupMember[]) {
    for (const { memberId } of members) this.#byMember.set(memberId, new Map())
  }

  add(memberId: string, topic: string, partition: number): void {
    const topics = this.#byMember.get(memberId)!
    const partitions = topics.get(topic)
    if (partitions === undefined) topics.set(topic, [partition])
    else partitions.push(partition)
  }

  build(): Map<string, PartitionsByTopic> {
    return this.#byMember
  }
}
