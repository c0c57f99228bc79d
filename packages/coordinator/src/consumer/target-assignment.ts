/** Computes a group's target assignment. */
import { assignRange, assignUniform } from '@millrace/assignor'
import { crc32c, type Uuid } from '@millrace/base'
import type { GroupCoordinatorConfig } from '../coordinator-config.ts'
import type { TopicsView } from '../message.ts'
import type { MemberMetadata } from './consumer-member.ts'
import type { MemberTarget } from './partitions.ts'

const ASSIGNORS = { uniform: assignUniform, range: assignRange }

type AssignorName = keyof typeof ASSIGNORS

interface GroupToAssign {
  readonly members: ReadonlyMap<string, MemberMetadata>
  targetAssignment(memberId: string): MemberTarget
  matchedTopics(pattern: string): readonly string[] | undefined
}

interface TargetAssignment {
  /** The target assignments that changed, keyed by member id. */
  readonly changed: ReadonlyMap<string, MemberTarget>
  readonly metadataHash: number
  /** The cost of computing the assignment: the number of partitions and subscriptions processed. */
  readonly work: number
}

/** Selects the assignor that the most members request. A tie goes to the earlier one in the broker's config. */
export function selectAssignor(
  members: Iterable<MemberMetadata>,
  { consumerAssignors }: GroupCoordinatorConfig,
): AssignorName {
  const votes = Map.groupBy(members, ({ serverAssignor }) => serverAssignor)
  const votesFor = (name: string): number => votes.get(name)?.length ?? 0
  return consumerAssignors.toSorted((a, b) => votesFor(b) - votesFor(a))[0] ?? 'uniform'
}

export function computeTargetAssignment(
  group: GroupToAssign,
  topics: TopicsView,
  config: GroupCoordinatorConfig,
): TargetAssignment {
  const { members } = group
  const watched = new Set<string>()
  const bySubscription = new Map<string, readonly Uuid[]>()
  const topicIdsOf = (member: MemberMetadata): readonly Uuid[] => {
    const { subscribedTopicNames: names, subscribedTopicRegex: pattern, permittedMatches } = member
    const key = JSON.stringify([names, pattern, permittedMatches])
    const known = bySubscription.get(key)
    if (known !== undefined) return known
    const matches = group.matchedTopics(pattern ?? '') ?? []
    for (const name of [...names, ...matches]) watched.add(name)
    // `permittedMatches` dates from the member's last heartbeat, so drop the topics that no longer match.
    const permitted = permittedMatches?.filter((name) => watched.has(name)) ?? matches
    const topicIds = [...partitionCountsOf([...names, ...permitted], topics).keys()]
    bySubscription.set(key, topicIds)
    return topicIds
  }
  const assignees = [...members].map(([memberId, member]) => ({
    memberId,
    instanceId: member.instanceId,
    topics: topicIdsOf(member),
    previous: group.targetAssignment(memberId),
  }))
  const counts = partitionCountsOf(watched, topics)
  const targets = ASSIGNORS[selectAssignor(members.values(), config)](assignees, counts)
  const changed = new Map<string, MemberTarget>()
  let work = sum(counts.values())
  assignees.forEach(({ memberId, topics: topicIds, previous }, i) => {
    work += 1 + Math.max(topicIds.length, members.get(memberId)!.subscribedTopicNames.length)
    if (targets[i] !== previous) changed.set(memberId, targets[i]!)
  })
  return { changed, metadataHash: metadataHashOf(watched, topics), work }
}

/** A 52-bit hash that changes when one of the named topics is created, deleted or given more partitions. */
export function metadataHashOf(names: Iterable<string>, topics: TopicsView): number {
  const counts = partitionCountsOf(names, topics)
  const text = [...counts]
    .map(([topicId, count]) => `${topicId}${count}`)
    .sort()
    .join()
  return (
    (sum(counts.values()) % 2 ** 20) * 2 ** 32 +
    crc32c(Uint8Array.from(text, (character) => character.charCodeAt(0)))
  )
}

export function partitionCountsOf(names: Iterable<string>, topics: TopicsView): Map<Uuid, number> {
  const counts = new Map<Uuid, number>()
  for (const name of names) {
    const topic = topics.byName(name)
    if (topic !== undefined) counts.set(topic.id, topic.partitions.length)
  }
  return counts
}

function sum(numbers: Iterable<number>): number {
  return [...numbers].reduce((total, each) => total + each, 0)
}
