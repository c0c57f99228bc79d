/** The types of what readers deliver, derived from the topics that they read. */
import type { Topic } from '@millrace/client'
import type { MessageBatch } from './message-batch.ts'
import type { Message } from './message.ts'

/** A topic to read. The input types of its serdes don't matter here. */
export type ConsumedTopic<Key, Value, Name extends string = string> = Topic<Key, Value, never, never, Name>

/** A message of one of these topics. Its `topic` tells which. */
export type MessageOf<Topics> =
  Topics extends ConsumedTopic<infer Key, infer Value, infer Name> ? Message<Key, Value, Name> : never

/** The type of a batch from a typed topic, or from any of a union of them. */
export type BatchOf<Topics> =
  Topics extends ConsumedTopic<infer Key, infer Value, infer Name> ? MessageBatch<Key, Value, Name> : never

export type KeyOf<Topics> = Topics extends ConsumedTopic<infer Key, unknown> ? Key : never

export type ValueOf<Topics> = Topics extends ConsumedTopic<unknown, infer Value> ? Value : never

/** Two typed topics or more. */
export type SeveralTopics = readonly [AnyTopic, AnyTopic, ...AnyTopic[]]

type AnyTopic = ConsumedTopic<unknown, unknown>
