/** A route is a handler with its topics and settings. Messages from retry topics are routed by their source topic. */
import type { ConsumedTopic, Message } from '@millrace/reader'
import type { RunSettings } from './run-settings.ts'

export type AnyMessage = Message<unknown, unknown>

export interface Route {
  readonly handler: (messages: never, attempt: never) => unknown
  readonly isBatch: boolean
  readonly settings: RunSettings
  /** Whether the run commits output and offsets in transactions. */
  readonly isTransform: boolean
  /** Set for `consumer.work`, which reads its topics in a share group, and any `retry.GROUP.DELAY` topics in the consumer group `GROUP.retry`. */
  readonly isShared?: true
  /** The worker whose retries this run forwards. New topics get the settings of that worker's topics. */
  readonly forwardsFor?: Route
  /** Whether the run is stateful (stores, timers, an aggregate, a join or a pipeline). Stateful runs read no retry topics. */
  readonly hasState: boolean
  /** The topics subscribed to by name. */
  readonly topics: readonly string[]
  /** Whether a topic matches the run's subscription patterns; null if the run has none. */
  readonly pattern: ((topic: string) => boolean) | null
  readonly serdesOf: (topic: string) => Pick<ConsumedTopic<unknown, unknown>, 'key' | 'value'>
}

export function handlesTopic({ topics, pattern }: Route, topic: string): boolean {
  return topics.includes(topic) || pattern?.(topic) === true
}
