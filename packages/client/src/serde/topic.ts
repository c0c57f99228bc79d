/**
 * Typed topics: a name together with the serdes of key and value. Declared once, shared by producers and consumers;
 * the compiler then checks what is sent and knows what is received.
 */
import { anyObject, anything, type OptionTable, TopicMap } from '@millrace/base'
import { checkOptions } from '../check-options.ts'
import type { SkipOverloadIf } from '../skip-overload-if.ts'
import { raw } from './serde.ts'
import type { RawInput, Serde } from './serde.ts'

/** `Key` and `Value` are what consumers get; `KeyInput` and `ValueInput` what producers pass. `Name` tells topics apart. */
export interface Topic<Key, Value, KeyInput = Key, ValueInput = Value, Name extends string = string> {
  readonly name: Name
  readonly key: Serde<Key, KeyInput>
  readonly value: Serde<Value, ValueInput>
}

/** A topic with plain bytes as keys and values. Passing a bare topic name means this kind of topic. */
export type RawTopic = Topic<Buffer | null, Buffer | null, RawInput, RawInput>

/** A topic's name, or a typed topic from `topic()`. */
export type TopicRef = string | { readonly name: string }

/** All topics whose names match `pattern`, with their serdes. A group's consumer takes it in place of a topic. */
export interface TypedPattern<Key, Value> {
  readonly pattern: RegExp
  readonly key: Serde<Key, never>
  readonly value: Serde<Value, never>
}

/** How a topic's keys and values are encoded. */
export interface TopicSerdes<Key, Value, KeyInput, ValueInput> {
  /** Default: `raw()`, that is strings, bytes or null. */
  readonly key?: Serde<Key, KeyInput>
  /** Default: `raw()`. */
  readonly value?: Serde<Value, ValueInput>
}

/** `name` and `pattern` are there because the serdes may be those of another topic: `topic('copy', orders)`. */
const TOPIC_OPTIONS = {
  key: anyObject('a serde, such as string()'),
  value: anyObject('a serde, such as json()'),
  name: anything(),
  pattern: anything(),
} satisfies OptionTable<Topic<unknown, unknown> & TypedPattern<unknown, unknown>>

/** Declares the types of all topics that match a pattern, for `subscribe`, `run`, `runBatches` and `transform`. */
export function topic<Key = Buffer | null, Value = Buffer | null, NameLength = unknown>(
  pattern: RegExp & { readonly length?: NameLength },
  serdes?: TopicSerdes<Key, Value, never, never>,
  ...skip: SkipOverloadIf<NameLength, number>
): TypedPattern<Key, Value>
/**
 * Declares a topic with its types. Nothing is sent: the topic need not exist yet.
 *
 * @example
 * ```ts
 * const flights = topic('flights', { key: string(), value: json(flightSchema) })
 * await producer.send(flights, { key: 'SFO', value: { origin: 'SFO', delay: 12 } })
 * for await (const { value } of consumer.read(flights, { from: 'earliest' })) console.log(value.delay)
 * ```
 */
export function topic<
  Key = Buffer | null,
  Value = Buffer | null,
  KeyInput = RawInput,
  ValueInput = RawInput,
  Name extends string = string,
>(
  name: Name,
  serdes?: TopicSerdes<Key, Value, KeyInput, ValueInput>,
): Topic<Key, Value, KeyInput, ValueInput, Name>
export function topic(
  name: string | RegExp,
  serdes: TopicSerdes<unknown, unknown, never, never> = {},
): Topic<unknown, unknown, never, never> | TypedPattern<unknown, unknown> {
  checkOptions('topic', TOPIC_OPTIONS, serdes)
  const [key, value] = [serdes.key ?? raw(), serdes.value ?? raw()]
  return typeof name === 'object' ? { pattern: name, key, value } : { name, key, value }
}

/** Returns any other value as it is, so that the caller's own check can reject it. */
export function topicNameOf<Given extends TopicRef | null | undefined>(
  given: Given,
): string | Exclude<Given, TopicRef> {
  const name = typeof given === 'object' ? given?.name : undefined
  return typeof name === 'string' ? name : (given as string)
}

const rawTopics = new TopicMap<RawTopic>()
const RAW_TOPICS_MAX = 10_000

/** The raw topic for a name. Returns the same object for the same name, up to `RAW_TOPICS_MAX` names. */
export function rawTopic(name: string): RawTopic {
  const known = rawTopics.get(name)
  if (known !== undefined) return known
  if (rawTopics.size >= RAW_TOPICS_MAX) rawTopics.clear()
  const created: RawTopic = { name, key: raw(), value: raw() }
  rawTopics.set(name, created)
  return created
}
