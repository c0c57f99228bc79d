/** Which topics and groups the page lists, and in which order. Pure. */
import type { SubscriptionView, TopicView } from '../shared/cluster-view.ts'
import type { Route } from './route.ts'

/** Lag counts as steady if it changes by fewer records per second than this. */
export const STEADY_LAG_PER_SECOND = 0.2

export interface ListedTopic {
  readonly topic: TopicView
  /** The groups that consume the topic, least healthy first. */
  readonly groups: readonly SubscriptionView[]
}

/**
 * Orders the topics: those with problems, then busy ones, then those with records, then empty ones. Within
 * each kind they are sorted by name, so that rows stay in place. A search matches a topic's name or the name
 * of one of its groups, ignoring case.
 * @param max if more topics match, the least busy are left out
 */
export function listTopics(
  topics: Iterable<TopicView>,
  subscriptions: Iterable<SubscriptionView>,
  { find, showsInternal }: Pick<Route, 'find' | 'showsInternal'>,
  max: number,
): { readonly shown: readonly ListedTopic[]; readonly leftOut: number } {
  const wanted = find.trim().toLowerCase()
  const isWanted = (name: string): boolean => name.toLowerCase().includes(wanted)
  const byTopic = Map.groupBy(subscriptions, ({ topic }) => topic)
  const all = [...topics]
  const ordinary = all.filter(({ owner }) => !owner)
  const listedGroups = new Set(
    ordinary.flatMap(({ name }) => byTopic.get(name) ?? []).map(({ group }) => group),
  )
  const found = all.flatMap((topic) => {
    if (topic.isInternal && !showsInternal) return []
    if (wanted === '' && shouldNestUnderGroup(topic, byTopic.get(topic.name) ?? [], listedGroups)) return []
    const isNamed = isWanted(topic.name)
    const groups = (byTopic.get(topic.name) ?? []).filter(({ group }) => isNamed || isWanted(group))
    if (!isNamed && groups.length === 0) return []
    const traffic = topic.rates.reduce((sum, rate) => sum + rate, topic.recordsPerSecond ?? 0)
    return [
      {
        topic,
        groups: groups.toSorted(compareByLagSeverity),
        traffic,
        rank: topicSortRank(topic, groups, traffic),
      },
    ]
  })
  const shown = found
    .toSorted((one, other) => other.rank - one.rank || other.traffic - one.traffic || byName(one, other))
    .slice(0, max)
    .toSorted((one, other) => other.rank - one.rank || byName(one, other))
  return { shown, leftOut: found.length - shown.length }
}

/**
 * A group's retry, dead-letter and state topics are normally listed only under that group. Such a topic stays in the main list in
 * any of these cases:
 *
 * - The group is not listed.
 * - The group is falling behind on the topic.
 * - One of the topic's partitions has no leader.
 * - Another group reads the topic.
 */
function shouldNestUnderGroup(
  { owner, partitions }: TopicView,
  subscriptions: readonly SubscriptionView[],
  listedGroups: ReadonlySet<string>,
): boolean {
  if (!owner || !listedGroups.has(owner.group) || partitions.some(({ leader }) => leader < 0)) return false
  return subscriptions.every(
    (subscription) => subscription.group === (owner.reader ?? owner.group) && !isFallingBehind(subscription),
  )
}

function topicSortRank(topic: TopicView, groups: readonly SubscriptionView[], traffic: number): number {
  if (topic.partitions.some(({ leader }) => leader < 0)) return 4
  if (groups.some(isFallingBehind)) return 3
  if (traffic > 0) return 2
  const hasRecords = topic.partitions.some(
    ({ startOffset, endOffset }) => (endOffset ?? 0) > (startOffset ?? 0),
  )
  return hasRecords ? 1 : 0
}

function byName(one: ListedTopic, other: ListedTopic): number {
  return one.topic.name < other.topic.name ? -1 : 1
}

function isFallingBehind({ lag, lagPerSecond, standstill }: SubscriptionView): boolean {
  return standstill !== null || ((lagPerSecond ?? 0) >= STEADY_LAG_PER_SECOND && (lag ?? 0) >= 10)
}

/** Compares lag only roughly, so that rows don't swap places with every batch. */
function compareByLagSeverity(one: SubscriptionView, other: SubscriptionView): number {
  const severity = (subscription: SubscriptionView): number =>
    (isFallingBehind(subscription) ? 100 : 0) + Math.floor(Math.log10(1 + (subscription.lag ?? 0)) / 2)
  return severity(other) - severity(one) || (one.group < other.group ? -1 : 1)
}
