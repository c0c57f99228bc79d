/**
 * The `simple` assignor of share groups (KIP-932), whose members may share a partition.
 *
 * Topics with the same subscribers are assigned together. Each of their partitions gets ⌈members ÷ partitions⌉ members, and the
 * members' counts differ by one at most. Within those rules, partitions stay where they are.
 */
import {
  appendToList,
  type Assignee,
  type Assignment,
  type AssignmentBuilder,
  buildAssignments,
} from './assignment.ts'

interface SharedPartition<T extends string> {
  readonly topic: T
  readonly partition: number
  /** How many more members the partition needs. */
  vacancies: number
}

interface Subscriber<T extends string> {
  readonly builder: AssignmentBuilder<T>
  /** The partitions that the member has got so far, of the topics that are being assigned. */
  readonly held: SharedPartition<T>[]
  /** The partitions of its previous assignment that it has not been offered yet. */
  readonly previous: SharedPartition<T>[]
}

/** @returns the assignments in the order of `members` */
export function assignSimple<T extends string>(
  members: readonly Assignee<T>[],
  partitionCounts: ReadonlyMap<T, number>,
): Assignment<T>[] {
  return buildAssignments(members, (builders) => {
    const subscribersByTopic = new Map<T, AssignmentBuilder<T>[]>()
    for (const builder of builders)
      for (const topic of builder.member.topics)
        if ((partitionCounts.get(topic) ?? 0) > 0) appendToList(subscribersByTopic, topic, builder)
    const topicsBySubscribers = Map.groupBy([...subscribersByTopic.keys()].sort(), (topic) =>
      subscribersByTopic
        .get(topic)!
        .map(({ rank }) => rank)
        .join(),
    )
    for (const topics of topicsBySubscribers.values())
      assignTogether(subscribersByTopic.get(topics[0]!)!, topics, partitionCounts)
  })
}

function assignTogether<T extends string>(
  builders: readonly AssignmentBuilder<T>[],
  topics: readonly T[],
  partitionCounts: ReadonlyMap<T, number>,
): void {
  const partitionCount = topics.reduce((sum, topic) => sum + partitionCounts.get(topic)!, 0)
  const vacancies = Math.ceil(builders.length / partitionCount)
  const byTopic = new Map(
    topics.map((topic) => [
      topic,
      Array.from({ length: partitionCounts.get(topic)! }, (_, partition) => ({
        topic,
        partition,
        vacancies,
      })),
    ]),
  )
  const subscribers = builders.map((builder) => ({
    builder,
    held: [],
    previous: topics.flatMap((topic) =>
      (builder.member.previous.get(topic) ?? []).flatMap((index) => byTopic.get(topic)![index] ?? []),
    ),
  }))
  const quota = Math.floor((vacancies * partitionCount) / builders.length)
  keepPrevious(subscribers, quota, (vacancies * partitionCount) % builders.length)
  fillVacancies(subscribers, quota, [...byTopic.values()].flat())
}

/** @param extraCount how many members get one partition more than `quota` */
function keepPrevious<T extends string>(
  subscribers: readonly Subscriber<T>[],
  quota: number,
  extraCount: number,
): void {
  const keepUpTo = (subscriber: Subscriber<T>, count: number): boolean => {
    while (subscriber.held.length < count) {
      const partition = subscriber.previous.pop()
      if (partition === undefined) return false
      if (partition.vacancies > 0) give(subscriber, partition)
    }
    return true
  }
  for (const subscriber of subscribers) keepUpTo(subscriber, quota)
  let extrasLeft = extraCount
  for (const subscriber of subscribers) if (extrasLeft > 0 && keepUpTo(subscriber, quota + 1)) extrasLeft--
}

/**
 * If partitions are shared, the quota is 1, so a member below it has none and can take any. For the rest, more members are at
 * the quota than can already hold the partition.
 */
function fillVacancies<T extends string>(
  subscribers: readonly Subscriber<T>[],
  quota: number,
  partitions: readonly SharedPartition<T>[],
): void {
  // Sort by number, so that each topic is spread over the members.
  const vacant = partitions
    .flatMap((partition) => Array.from({ length: partition.vacancies }, () => partition))
    .sort((one, other) => one.partition - other.partition)
  let next = 0
  for (const subscriber of subscribers)
    while (subscriber.held.length < quota) give(subscriber, vacant[next++]!)
  const atQuota = subscribers.filter(({ held }) => held.length === quota)
  for (const partition of vacant.slice(next)) {
    const index = atQuota.findLastIndex(({ held }) => !held.includes(partition))
    give(atQuota.splice(index, 1)[0]!, partition)
  }
}

function give<T extends string>({ builder, held }: Subscriber<T>, partition: SharedPartition<T>): void {
  partition.vacancies--
  held.push(partition)
  builder.add(partition.topic, partition.partition)
}
