/**
 * Which records a subscriber may see, and in which form.
 *
 * Invariant: a mistake in a selection, such as a missing key or an asynchronous filter, is an error. It never selects more.
 */
import { anything, callback, messageOf, type OptionTable } from '@millrace/base'
import { checkOptions, ConfigError } from '@millrace/client'
import type { Serde } from '@millrace/client'
import { toComparableKey } from '@millrace/reader'
import type { MessageHeader } from '@millrace/reader'
import { toItemJson } from './feed-record.ts'
import type { FeedRecord } from './feed-record.ts'

/** A record, as `filter` and `map` get it. All subscribers share it, so don't change it. */
export interface FeedMessage<Key, Value> {
  /** @throws SerdeError if the key can't be decoded */
  readonly key: Key
  /** @throws SerdeError if the value can't be decoded */
  readonly value: Value
  readonly partition: number
  readonly offset: number
  /** Milliseconds since 1970. */
  readonly timestamp: number
  readonly headers: readonly MessageHeader[]
  /** The value of the first header with this key, as text; undefined if there is none. */
  header(key: string): string | null | undefined
}

/** What one request may read. It needs `key` or `filter`; with both, a record must match both. */
export type FeedSelection<Key, Value, KeyInput = Key> = {
  /** Only the records with this key. */
  readonly key?: NonNullable<KeyInput>
  /** Only the records for which this returns true. It must be synchronous. For all records, pass `() => true`. */
  readonly filter?: ((message: FeedMessage<Key, Value>) => boolean) | undefined
  /** Returns the item to send, synchronously. Default: the key, value, partition, offset and timestamp. */
  readonly map?: ((message: FeedMessage<Key, Value>) => unknown) | undefined
} & (
  | { readonly key: NonNullable<KeyInput> }
  | { readonly filter: (message: FeedMessage<Key, Value>) => boolean }
)

export interface Selector {
  /** Null for all keys. */
  readonly comparableKey: string | null
  /** Takes a record of that key. @returns its item as JSON, or null if the filter rejects it */
  readonly toItem: (record: FeedRecord) => string | null
}

const SELECTION_OPTIONS = {
  key: anything(),
  filter: callback(),
  map: callback(),
} satisfies OptionTable<FeedSelection<never, never, never>>

/** @throws ConfigError */
export function createSelector<Key, Value, KeyInput>(
  selection: FeedSelection<Key, Value, KeyInput>,
  keySerde: Serde<Key, KeyInput>,
): Selector {
  // `Object()` guards against JavaScript callers that pass nothing.
  const given = Object(selection) as typeof selection
  checkOptions('a selection', SELECTION_OPTIONS, given)
  const { key, filter, map } = given
  if ('key' in given && (key === undefined || key === null))
    throw new ConfigError(`the selection's key is ${key}: check the user's session before you call the feed`)
  if (key === undefined && filter === undefined)
    throw new ConfigError(
      'say which records the request may read: { key: user.id }, or { filter: () => true } for all of them',
    )
  const call = (select: (message: FeedMessage<Key, Value>) => unknown, record: FeedRecord): unknown =>
    requireSynchronous(select(record.message as FeedMessage<Key, Value>))
  return {
    comparableKey: key === undefined ? null : encodeKey(key, keySerde),
    toItem(record) {
      if (filter !== undefined && !isAccepted(call(filter, record))) return null
      return map === undefined ? record.json : toItemJson(call(map, record))
    },
  }
}

function encodeKey<KeyInput>(key: KeyInput, serde: Serde<unknown, KeyInput>): string {
  try {
    return toComparableKey(key, serde)
  } catch (error) {
    // Name the option, because the serde's error does not.
    throw new ConfigError(`the selection's key does not fit the topic's key serde: ${messageOf(error)}`)
  }
}

/** An empty list is truthy too, so only `true` lets a record pass. */
function isAccepted(result: unknown): boolean {
  if (result === true || !result) return result === true
  throw new ConfigError(`filter must return true or false, not a value of type ${typeof result}`)
}

function requireSynchronous(result: unknown): unknown {
  if (typeof (result as PromiseLike<unknown> | null | undefined)?.then !== 'function') return result
  // Nobody awaits the promise, so its rejection would end the process.
  Promise.resolve(result).catch(() => undefined)
  throw new ConfigError("filter and map can't be asynchronous: load what they need before you call the feed")
}
