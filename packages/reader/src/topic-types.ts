/** The types of what readers deliver, derived from the topics that they read. */
import type { RawIfNamed, Topic } from '@millrace/client'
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

export type TopicList = readonly AnyTopic[]

type AnyTopic = ConsumedTopic<unknown, unknown>

/**
 * An indexed type instead of a conditional one, so that the compiler infers nothing from it, and can resolve it in generic code.
 * All type parameters are `any` while the compiler compares a method with an application's interface. `Otherwise` then fits any message.
 */
type IfSeveral<Topics, Named, Several, Otherwise> = {
  readonly several: Several
  readonly other: Otherwise
}[0 extends 1 & Named
  ? 'other'
  : Topics extends readonly [unknown, unknown, ...unknown[]]
    ? 'several'
    : 'other']

/**
 * What a call reads: the union over a tuple of several `Topics`, bytes for names and patterns, or else the types of its typed topics.
 */
export type ReadKey<Topics extends TopicList, Named, Key> = IfSeveral<
  Topics,
  Named,
  KeyOf<Topics[number]>,
  OrBytes<Named, Key>
>

export type ReadValue<Topics extends TopicList, Named, Value> = IfSeveral<
  Topics,
  Named,
  ValueOf<Topics[number]>,
  OrBytes<Named, Value>
>

export type ReadMessage<Topics extends TopicList, Named, Key, Value> = IfSeveral<
  Topics,
  Named,
  MessageOf<Topics[number]>,
  Message<OrBytes<Named, Key>, OrBytes<Named, Value>>
>

export type ReadBatch<Topics extends TopicList, Named, Key, Value> = IfSeveral<
  Topics,
  Named,
  BatchOf<Topics[number]>,
  MessageBatch<OrBytes<Named, Key>, OrBytes<Named, Value>>
>

type OrBytes<Named, Typed> = RawIfNamed<Named, Buffer | null, Typed>
