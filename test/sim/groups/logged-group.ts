/** A group's members and their partitions, recomputed from its records without any of the coordinator's code. */
import type { CoordinatorRecord } from '@millrace/protocol'

interface LoggedMember {
  readonly memberEpoch: number
  readonly isStable: boolean
  /** The partitions that it may use. */
  readonly assigned: ReadonlySet<string>
  /** These, and the ones that it has yet to give up. */
  readonly held: ReadonlySet<string>
  /** The offset after the record that last changed its epoch or gave it a partition. */
  readonly endOffset: number
}

type ByTopic = readonly { readonly topicId: string; readonly partitions: readonly number[] }[]

export class LoggedGroup {
  /** Empty while the group is classic. */
  readonly members = new Map<string, LoggedMember>()
  /** Null while the group is classic. */
  groupEpoch: number | null = null
  #classicIds: readonly string[] = []

  get memberIds(): string[] {
    return [...this.#classicIds, ...this.members.keys()]
  }

  replay(offset: number, { type, key, value }: CoordinatorRecord): void {
    if (type === 'GroupMetadata') this.#classicIds = value?.members.map(({ memberId }) => memberId) ?? []
    if (type === 'ConsumerGroupMetadata') this.groupEpoch = value?.epoch ?? null
    if (type !== 'ConsumerGroupCurrentMemberAssignment') return
    if (value === null) return void this.members.delete(key.memberId)
    const { memberEpoch, state, assignedPartitions, partitionsPendingRevocation } = value
    const assigned = namesOf(assignedPartitions)
    const before = this.members.get(key.memberId)
    const isNews = before?.memberEpoch !== memberEpoch || assigned.some((name) => !before.assigned.has(name))
    this.members.set(key.memberId, {
      memberEpoch,
      isStable: state === 0,
      assigned: new Set(assigned),
      held: new Set([...assigned, ...namesOf(partitionsPendingRevocation)]),
      endOffset: isNews ? offset + 1 : before.endOffset,
    })
  }

  holdersOf(partition: string): string[] {
    return [...this.members].filter(([, { held }]) => held.has(partition)).map(([memberId]) => memberId)
  }

  /** Describes a partition with two owners; null if there is none. */
  sharedPartition(): string | null {
    const all = [...this.members.values()].flatMap(({ held }) => [...held])
    const shared = all.find((name, index) => all.indexOf(name) !== index)
    return shared === undefined ? null : `${shared} belongs to ${this.holdersOf(shared).join(' and ')}`
  }

  /** Says why the group is not at rest with so many members; null if it is. */
  unsettled(size: number): string | null {
    if (this.memberIds.length !== size)
      return `${size} members run, and the log has [${this.memberIds.join()}]`
    for (const [memberId, { memberEpoch, isStable }] of this.members) {
      if (!isStable || memberEpoch !== this.groupEpoch)
        return `${memberId} still waits in epoch ${memberEpoch} of ${this.groupEpoch}`
    }
    return null
  }
}

export function namesOf(topics: ByTopic): string[] {
  return topics.flatMap(({ topicId, partitions }) => partitions.map((partition) => `${topicId}/${partition}`))
}

export function groupIdOf({ key }: CoordinatorRecord): string {
  return 'group' in key ? key.group : key.groupId
}
