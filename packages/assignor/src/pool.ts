/**
 * Groups members by subscription and topics by subscribers, so that no assignor has to visit each pair of a member and
 * a topic. Most groups are one cohort and one pool.
 */
import { append, type Share } from './assignment.ts'

/** The members that share one array of topics, by rank. */
export type Cohort<T extends string> = readonly Share<T>[]

/** Topics that have the same subscribers. */
export interface Pool<T extends string> {
  /** The number of partitions of each topic. */
  readonly topics: Map<T, number>
  /** The subscribers, ordered by the rank of each cohort's first member. */
  readonly cohorts: readonly Cohort<T>[]
  readonly subscriberCount: number
}

/** A linked list of cohorts. Topics with the same cohorts share one list. */
interface Subscribers<T extends string> {
  readonly cohort: Cohort<T>
  readonly rest: Subscribers<T> | undefined
}

/** It leaves out topics without subscribers. The order of its arguments' topics does not matter. */
export function poolsOf<T extends string>(
  shares: readonly Share<T>[],
  partitionCounts: ReadonlyMap<T, number>,
): Pool<T>[] {
  const subscribers = subscribersByTopic(shares)
  const pools = new Map<Subscribers<T>, Pool<T>>()
  for (const topic of [...partitionCounts.keys()].sort()) {
    const list = subscribers.get(topic)
    if (list === undefined) continue
    if (!pools.has(list)) pools.set(list, emptyPool(list))
    pools.get(list)!.topics.set(topic, partitionCounts.get(topic)!)
  }
  return [...pools.values()]
}

function subscribersByTopic<T extends string>(shares: readonly Share<T>[]): Map<T, Subscribers<T>> {
  const cohorts = new Map<readonly T[], Share<T>[]>()
  for (const share of shares) append(cohorts, share.member.topics, share)
  const subscribers = new Map<T, Subscribers<T>>()
  for (const [topics, cohort] of cohorts) {
    const extended = new Map<Subscribers<T> | undefined, Subscribers<T>>()
    for (const topic of topics) {
      const rest = subscribers.get(topic)
      // A subscription may name a topic twice.
      if (rest?.cohort === cohort) continue
      const list = extended.get(rest) ?? { cohort, rest }
      extended.set(rest, list)
      subscribers.set(topic, list)
    }
  }
  return subscribers
}

function emptyPool<T extends string>(list: Subscribers<T>): Pool<T> {
  const cohorts: Cohort<T>[] = []
  for (let link: Subscribers<T> | undefined = list; link !== undefined; link = link.rest)
    cohorts.push(link.cohort)
  const subscriberCount = cohorts.reduce((sum, cohort) => sum + cohort.length, 0)
  return { topics: new Map(), cohorts: cohorts.reverse(), subscriberCount }
}
