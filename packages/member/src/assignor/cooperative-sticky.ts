/**
 * `cooperative-sticky`: members keep their partitions as far as balance allows. A partition that moves stays unassigned
 * until its owner has released it. The next generation follows at once and assigns it (KIP-429).
 *
 * Topics differ in their traffic: a run's retry topics are mostly idle. So where a partition has to move anyway, the
 * choice also evens out each topic by itself. No partition moves for that reason alone.
 */
import { compareText, inAssignmentOrder } from './assignor.ts'
import type { Assignor, GroupMember, PartitionsByTopic } from './assignor.ts'

export const cooperativeStickyAssignor: Assignor = {
  name: 'cooperative-sticky',
  rebalance: 'cooperative',
  assign(members, partitionCounts) {
    const owners = currentOwners(members, partitionCounts)
    const shares = new Shares(members, partitionCounts)
    const unowned: [topic: string, partition: number][] = []
    for (const [topic, partitions] of owners) {
      partitions.forEach((owner, partition) => {
        if (owner !== null && shares.isSubscribed(owner, topic)) shares.give(owner, topic, partition)
        else unowned.push([topic, partition])
      })
    }
    // Assign topics with few subscribers first, before those subscribers fill up with partitions of other topics.
    unowned.sort(([one], [other]) => shares.subscribers(one).length - shares.subscribers(other).length)
    shares.deal(unowned)
    shares.balance()
    return shares.withoutMoving(owners)
  },
}

/**
 * The current owner of each partition, by topic; null if it has none. If two members claim a partition, the newer
 * generation wins. If both claims are of the same generation, the partition has no owner.
 */
function currentOwners(
  members: readonly GroupMember[],
  partitionCounts: ReadonlyMap<string, number>,
): Map<string, (string | null)[]> {
  const owners = new Map<string, (string | null)[]>()
  const generations = new Map<string, number[]>()
  for (const [topic, count] of partitionCounts) {
    owners.set(
      topic,
      Array.from({ length: count }, () => null),
    )
    generations.set(
      topic,
      Array.from({ length: count }, () => -Infinity),
    )
  }
  for (const { memberId, ownedPartitions, generationId } of members) {
    for (const [topic, partitions] of ownedPartitions) {
      const known = owners.get(topic)
      if (known === undefined) continue
      const since = generations.get(topic)!
      for (const partition of partitions) {
        if (partition >= known.length || generationId < since[partition]!) continue
        known[partition] = generationId === since[partition] ? null : memberId
        since[partition] = generationId
      }
    }
  }
  return owners
}

/**
 * Limit on balancing passes. A pass ends when no member can give a partition away, but its moves may allow more moves
 * in the next pass.
 */
const PASSES_MAX = 16

/** The assignment while it is being built. */
class Shares {
  readonly #members: readonly GroupMember[]
  readonly #subscribers = new Map<string, string[]>()
  readonly #topics = new Map<string, ReadonlySet<string>>()
  readonly #partitions = new Map<string, Map<string, number[]>>()
  readonly #loads = new Map<string, number>()

  constructor(members: readonly GroupMember[], partitionCounts: ReadonlyMap<string, number>) {
    this.#members = inAssignmentOrder(members)
    for (const topic of [...partitionCounts.keys()].sort(compareText)) this.#subscribers.set(topic, [])
    for (const { memberId, topics } of this.#members) {
      this.#topics.set(memberId, new Set(topics))
      this.#partitions.set(memberId, new Map())
      this.#loads.set(memberId, 0)
      for (const topic of topics) this.#subscribers.get(topic)?.push(memberId)
    }
  }

  subscribers(topic: string): readonly string[] {
    return this.#subscribers.get(topic) ?? []
  }

  isSubscribed(memberId: string, topic: string): boolean {
    return this.#topics.get(memberId)?.has(topic) === true
  }

  give(memberId: string, topic: string, partition: number): void {
    const topics = this.#partitions.get(memberId)!
    const partitions = topics.get(topic)
    if (partitions === undefined) topics.set(topic, [partition])
    else partitions.push(partition)
    this.#loads.set(memberId, this.#loads.get(memberId)! + 1)
  }

  /** Gives out partitions that have no owner. The least loaded members get the most. */
  deal(unowned: readonly (readonly [topic: string, partition: number])[]): void {
    const topics = new Set(unowned.map(([topic]) => topic))
    const isUniform = [...topics].every((topic) => this.subscribers(topic).length === this.#members.length)
    const room = isUniform ? this.#room(unowned.length) : null
    for (const [topic, partition] of unowned) {
      const receiver = room === null ? this.leastLoaded(topic)[0] : this.#takeRoom(room, topic)
      if (receiver !== undefined) this.give(receiver, topic, partition)
    }
  }

  /** @returns undefined and Infinity if the topic has no subscriber */
  leastLoaded(topic: string): readonly [memberId: string | undefined, load: number] {
    let least: string | undefined
    let leastLoad = Infinity
    for (const memberId of this.subscribers(topic)) {
      const load = this.#loads.get(memberId)!
      if (load < leastLoad) [least, leastLoad] = [memberId, load]
    }
    return [least, leastLoad]
  }

  /** The most loaded member gives first, one partition at a time, so that as few partitions as possible move. */
  balance(): void {
    for (let pass = 0; pass < PASSES_MAX; pass++) {
      const givers = new Set(this.#members.map(({ memberId }) => memberId))
      let hasMoved = false
      while (givers.size > 0) {
        const giver = this.#mostLoaded(givers)
        if (this.#giveAway(giver)) hasMoved = true
        else givers.delete(giver)
      }
      if (!hasMoved) return
    }
  }

  /** The assignment without the partitions that another member still holds. */
  withoutMoving(owners: ReadonlyMap<string, readonly (string | null)[]>): Map<string, PartitionsByTopic> {
    const free = new Map<string, PartitionsByTopic>()
    for (const [memberId, topics] of this.#partitions) {
      const own = new Map<string, number[]>()
      for (const [topic, partitions] of topics) {
        const holders = owners.get(topic)!
        const kept = partitions.filter((partition) => (holders[partition] ?? memberId) === memberId)
        if (kept.length > 0)
          own.set(
            topic,
            kept.sort((one, other) => one - other),
          )
      }
      free.set(memberId, own)
    }
    return free
  }

  #held(memberId: string, topic: string): number {
    return this.#partitions.get(memberId)!.get(topic)?.length ?? 0
  }

  /** How many of `count` further partitions each member gets, if each goes to the least loaded one. */
  #room(count: number): Map<string, number> {
    const room = new Map<string, number>()
    for (let level = 0, left = count; left > 0 && this.#loads.size > 0; level++) {
      for (const [memberId, load] of this.#loads) {
        if (load > level || left === 0) continue
        room.set(memberId, (room.get(memberId) ?? 0) + 1)
        left--
      }
    }
    return room
  }

  /** Chooses the member with the fewest partitions of the topic, and among those the one with the most room. */
  #takeRoom(room: Map<string, number>, topic: string): string | undefined {
    let best: string | undefined
    let [leastHeld, mostRoom] = [Infinity, 0]
    for (const [memberId, free] of room) {
      const held = this.#held(memberId, topic)
      if (free > 0 && (held < leastHeld || (held === leastHeld && free > mostRoom)))
        [best, leastHeld, mostRoom] = [memberId, held, free]
    }
    if (best !== undefined) room.set(best, mostRoom - 1)
    return best
  }

  #mostLoaded(among: ReadonlySet<string>): string {
    let most = ''
    let mostLoad = -1
    for (const memberId of among) {
      const load = this.#loads.get(memberId)!
      if (load > mostLoad) [most, mostLoad] = [memberId, load]
    }
    return most
  }

  #giveAway(giver: string): boolean {
    const load = this.#loads.get(giver)!
    let best: [topic: string, receiver: string] | null = null
    let leastLoad = load - 1
    // How many more partitions of the best topic the giver has than the receiver.
    let widestGap = Infinity
    for (const [topic, partitions] of this.#partitions.get(giver)!) {
      if (partitions.length === 0) continue
      const [receiver, receiverLoad] = this.leastLoaded(topic)
      if (receiver === undefined) continue
      const gap = partitions.length - this.#held(receiver, topic)
      if (receiverLoad < leastLoad || (receiverLoad === leastLoad && gap > widestGap)) {
        best = [topic, receiver]
        leastLoad = receiverLoad
        widestGap = gap
      }
    }
    if (best === null) return false
    const [topic, receiver] = best
    this.give(receiver, topic, this.#partitions.get(giver)!.get(topic)!.pop()!)
    this.#loads.set(giver, load - 1)
    return true
  }
}
