/**
 * Validates list arguments of admin calls, because JavaScript callers may pass the shapes of another Kafka client. Also replaces
 * typed topics in them by their names.
 */
import { type AnyOptionTable, anything, custom, isObject } from '@millrace/base'
import { checkOptions } from '../check-options.ts'
import { ConfigError } from '../errors.ts'
import { topicNameOf, type TopicRef } from '../serde/topic.ts'

type ExampleItem = string | Readonly<Record<string, string | number | number[]>>

/** Other libraries' names for our options, for the error about an unknown one. */
const OTHER_NAMES = {
  name: 'topic',
  totalPartitions: 'count partitions',
  replicationFactor: 'replicas',
  assignments: 'replicaAssignment replicasAssignments',
  replicas: 'replicaAssignment targetReplicas',
  configs: 'configEntries',
  set: 'configEntries configs',
  remove: 'delete',
}

/** @param example an item with the required fields only @throws ConfigError unless each item has the example's types */
export function requireList(method: string, list: unknown, example: ExampleItem): void {
  if (!Array.isArray(list) || !list.every((item) => matchesExampleTypes(item, example)))
    throw createListError(method, example)
}

/** Like `requireList`, but leaves the items to the caller. */
export function requireArray(method: string, list: unknown, example: ExampleItem): void {
  if (!Array.isArray(list)) throw createListError(method, example)
}

function createListError(method: string, example: ExampleItem): ConfigError {
  return new ConfigError(`${method} takes a list such as [${formatExample(example)}]`)
}

/** For an object that is required, unlike a call's options. @throws ConfigError */
export function requireFields(what: string, table: AnyOptionTable, value: unknown): void {
  if (!isObject(value))
    throw new ConfigError(`${what} must be an object: its fields are ${Object.keys(table).join(', ')}`)
  checkOptions(what, table, value, { otherNames: OTHER_NAMES })
}

/** A topic to create or grow may be a typed topic itself, or a copy with more fields: `{ ...orders, partitions: 6 }`. */
export const TYPED_TOPIC_FIELDS = { key: anything(), value: anything() }

/** For a count whose bounds the brokers know. */
export const WHOLE_NUMBER = custom<number>('a whole number', Number.isInteger)

/** `Item`, with a topic's name or a typed topic in the field `Field`. */
export type WithTopicRef<Item, Field extends string = 'topic'> = {
  readonly [Key in keyof Item]: Key extends Field ? TopicRef : Item[Key]
}

type WithNames<Items> = Items extends readonly (infer Item)[]
  ? { readonly [Key in keyof Item]: TopicRef extends Item[Key] ? string : Item[Key] }[]
  : Items

/** Replaces typed topics by their names. Returns anything but a list as it is. */
export function toTopicNames(topics: readonly TopicRef[]): readonly string[] {
  return Array.isArray(topics) ? topics.map(topicNameOf<TopicRef>) : (topics as readonly string[])
}

/** Replaces a typed topic in each item's `field` by its name. Returns anything but a list as it is. */
export function withTopicNames<Items extends readonly object[] | null>(
  items: Items,
  field: 'topic' | 'name' = 'topic',
): WithNames<Items> {
  if (!Array.isArray(items)) return items as WithNames<Items>
  return items.map((item: Readonly<Record<string, unknown>> | null) =>
    typeof item?.[field] === 'object' ? { ...item, [field]: topicNameOf(item[field] as TopicRef) } : item,
  ) as WithNames<Items>
}

function matchesExampleTypes(item: unknown, example: ExampleItem): boolean {
  if (typeof example === 'string') return typeof item === 'string'
  const fields = (item ?? {}) as Record<string, unknown>
  return Object.entries(example).every(([name, value]) => typeof fields[name] === typeof value)
}

function formatExample(example: ExampleItem | number | number[]): string {
  if (Array.isArray(example)) return `[${example.join(', ')}]`
  if (typeof example !== 'object') return typeof example === 'string' ? `'${example}'` : String(example)
  const fields = Object.entries(example).map(([name, value]) => `${name}: ${formatExample(value)}`)
  return fields.length === 0 ? '{ … }' : `{ ${fields.join(', ')} }`
}
