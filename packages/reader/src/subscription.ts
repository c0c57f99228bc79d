/** Parses the `topics` argument of a consumer's methods: names, typed topics and patterns. */
import { isRegExp } from 'node:util/types'
import { belongsToScheduler, belongsToWorkers } from '@millrace/base'
import { ConfigError, rawTopic, type TypedPattern } from '@millrace/client'
import type { TopicMatcher } from '@millrace/member'
import type { ConsumedTopic } from './topic-types.ts'

export type OneOrMore<T> = T | readonly T[]

export interface Subscription<Key, Value> {
  /** The serdes of the explicitly named topics, by topic name. */
  readonly serdes: ReadonlyMap<string, ConsumedTopic<Key, Value>>
  /** Tests whether a topic matches any of the subscription's patterns; null if there are no patterns. */
  readonly pattern: TopicMatcher | null
  /** Returns the serdes of the first typed pattern that a topic matches. */
  readonly patternSerdesOf?: (topic: string) => TypedPattern<Key, Value> | undefined
}

/** Serdes by topic name, in the order of `topics`, without duplicates. @throws ConfigError if there is no topic */
export function serdesByTopic<Key, Value>(
  method: string,
  topics: OneOrMore<string | ConsumedTopic<Key, Value>>,
): ReadonlyMap<string, ConsumedTopic<Key, Value>> {
  const given = (Array.isArray(topics) ? topics : [topics]) as readonly (string | ConsumedTopic<Key, Value>)[]
  if (given.length === 0) throw new ConfigError(`${method} needs a topic`)
  if (given.some(isTypedPattern))
    throw new ConfigError(`${method} takes no pattern: name the topics, or use subscribe or run`)
  const typed = given.map((topic) =>
    typeof topic === 'string' ? (rawTopic(topic) as unknown as ConsumedTopic<Key, Value>) : topic,
  )
  if (typed.some((topic) => typeof topic?.name !== 'string'))
    throw new ConfigError(
      `${method} takes topics by name, such as 'orders' or ['orders', 'bills'], or as topic() declares them${formatKafkajsHint(given[0])}`,
    )
  return new Map(typed.map((topic) => [topic.name, topic]))
}

/** Splits a subscription into the named topics and a predicate for the topics that match its patterns. */
export function parseSubscription<Key, Value>(
  method: string,
  topics: OneOrMore<string | RegExp | ConsumedTopic<Key, Value> | TypedPattern<Key, Value>>,
): Subscription<Key, Value> {
  const given = [topics].flat() as unknown[]
  const typed = given.filter(isTypedPattern) as TypedPattern<Key, Value>[]
  const patterns = [...given.filter((topic) => isRegExp(topic)), ...typed.map(({ pattern }) => pattern)]
  const named = given.filter((topic) => !isRegExp(topic) && !isTypedPattern(topic)) as (
    | string
    | ConsumedTopic<Key, Value>
  )[]
  if (patterns.length === 0) return { serdes: serdesByTopic(method, named), pattern: null }
  const matches = (topic: string): boolean => patterns.some((pattern) => matchesTopic(pattern, topic))
  return {
    serdes: named.length === 0 ? new Map() : serdesByTopic(method, named),
    pattern: Object.assign(matches, { source: patterns.join() }),
    patternSerdesOf: (topic) => typed.find(({ pattern }) => matchesTopic(pattern, topic)),
  }
}

/**
 * A scheduler's topics hold messages that are not due yet. A job retry topic's name ends in that of its source, so a pattern for
 * the source would read each retried job again.
 */
function matchesTopic(pattern: RegExp, topic: string): boolean {
  // Unlike `test`, `search` keeps no state in a pattern with the flag g.
  if (topic.search(pattern) < 0 || belongsToScheduler(topic)) return false
  return !belongsToWorkers(topic) || pattern.source.includes('retry')
}

function formatKafkajsHint(argument: unknown): string {
  const has = (name: string): boolean => name in Object(argument)
  if (has('eachBatch')) return ". Instead of eachBatch, write consumer.runBatches('orders', (messages) => …)"
  return has('eachMessage') || has('topic') || has('topics')
    ? ". Instead of kafkajs's subscribe and run, write await consumer.run('orders', (message) => …).done"
    : ''
}

function isTypedPattern(topic: unknown): boolean {
  return isRegExp((topic as { pattern?: unknown } | null | undefined)?.pattern)
}
