/**
 * Decides whether a group may grow. Two limits apply, each with a reserve (`memory-limit.ts`): the shard's budget for groups, and
 * `group.state.max.bytes` for this partition. Loading and shrinking are never limited.
 */
import type { GroupCoordinatorConfig } from './coordinator-config.ts'
import type { GroupStore } from './group-store.ts'
import { admitsGrowth, holdingsIn, type MemoryLimit, type Reserve, type ShardBudget } from './memory-limit.ts'

interface Threshold {
  readonly fill: number
  /** The bytes of the partition that are compared with `fill` × `group.state.max.bytes`. */
  partitionBytes(storedBytes: number, liveBytes: number): number
}

/** The margins between the thresholds keep existing groups working when new ones are rejected. */
const THRESHOLDS = {
  /** New offsets of large groups leave the last tenth of the shard's budget to the small groups of the same principal. */
  largeGroupOffsets: { fill: 0.9, partitionBytes: (stored) => 0.9 * stored },
  /** New groups, offsets and long commit metadata. */
  newState: { fill: 1, partitionBytes: (stored) => stored },
  /** Transactional commits for partitions that have an offset. */
  pendingOffsets: { fill: 1.2, partitionBytes: (stored) => stored },
  /** Classic members, with their subscriptions and assignments. They have a partition's limit to themselves. */
  classicMembers: { fill: 1.25, partitionBytes: (_stored, live) => 1.25 * live },
  /** The members and subscriptions of consumer-protocol groups and share groups. */
  members: { fill: 1.25, partitionBytes: (stored, live) => stored + live },
  /** What members don't ask for: new topics and partitions, compiled patterns, and larger states of share-partitions. */
  topics: { fill: 1.4, partitionBytes: (stored, live) => stored + live },
  /** The ordinary variation in the size of an existing offset, member or assignment. */
  variation: { fill: Infinity, partitionBytes: () => 0 },
} satisfies Record<string, Threshold>

export type GrowthKind = keyof typeof THRESHOLDS

const RESERVE: Reserve = { startFill: THRESHOLDS.topics.fill, endFill: 1.5 }

/** Of the shard's free budget, which the 50 partitions of `__consumer_offsets` share. */
const FORMER_BUDGET_SHARE = 1 / 100
const FORMER_PARTITION_SHARE = 1 / 16

interface Groups {
  readonly config: GroupCoordinatorConfig
  readonly store: GroupStore
  /** The state that is not in the log. */
  readonly bytes: number
}

export class GroupMemory {
  readonly #live: Groups
  readonly #budget: ShardBudget
  readonly #partitionLimit: MemoryLimit
  /** The group that the current request may enlarge, and its sender. */
  #claim: { readonly groupId: string; readonly owner: string } | null = null

  constructor(live: Groups, budget: ShardBudget) {
    const { usage } = live.store.owners
    this.#live = live
    this.#budget = budget
    this.#partitionLimit = {
      fill: (addedBytes) => (usage.total + addedBytes) / live.config.stateBytesMax,
      holdings: (owner) => holdingsIn(usage, owner),
    }
  }

  /**
   * Call this only for a group that would grow. If it may, the principal becomes its owner.
   * @param principal null if no client has asked for the growth, which is then charged to the group's owner
   */
  admit(principal: string | null, groupId: string, kind: GrowthKind, bytes: number): boolean {
    const { store, config, bytes: liveBytes } = this.#live
    const { owners } = store
    const formerOwner = owners.ownerOf(groupId)
    const owner = principal ?? formerOwner
    const threshold: Threshold = THRESHOLDS[kind]
    const adoptedBytes = owner === formerOwner ? 0 : owners.bytesOf(groupId)
    const growth = { owner, bytes: Math.max(0, bytes), adoptedBytes, thresholdFill: threshold.fill }
    const partitionFill = threshold.partitionBytes(store.bytes, liveBytes) / config.stateBytesMax
    const fitsPartition = admitsGrowth(this.#partitionLimit, RESERVE, growth, partitionFill)
    const fits = fitsPartition && admitsGrowth(this.#budget, RESERVE, growth)
    if (fits) this.#claim = { groupId, owner }
    else this.#budget.onRejected(owner, fitsPartition ? undefined : owners.usage)
    return fits
  }

  /** As `admit`, for a member that may be the first state of its group. */
  admitMember(principal: string | null, groupId: string, kind: GrowthKind, bytes: number): boolean {
    const isNew = this.#live.store.owners.bytesOf(groupId) === 0
    return (
      (!isNew || this.admit(principal, groupId, 'newState', bytes)) &&
      this.admit(principal, groupId, kind, bytes)
    )
  }

  /** The memory that the former offsets may take. They are charged to no limit, so they get a part of what the limits leave free. */
  formerBytesMax(): number {
    const { store, config } = this.#live
    const { bytes } = store.former
    const fill = this.#budget.fill(0)
    const ownFill = this.#budget.fill(bytes) - fill
    const inBudget = ownFill > 0 ? (bytes * FORMER_BUDGET_SHARE * Math.max(0, 1 - fill)) / ownFill : Infinity
    return Math.min(inBudget, config.stateBytesMax * FORMER_PARTITION_SHARE)
  }

  /** Call this once a request's writes are replayed. A new group can't have an owner before it has state. */
  settleClaim(): void {
    if (this.#claim !== null) this.#live.store.owners.setOwner(this.#claim.groupId, this.#claim.owner)
    this.#claim = null
  }
}
