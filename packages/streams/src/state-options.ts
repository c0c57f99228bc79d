/** What applications pass to, and get from, `Consumer.transform`, `Consumer.aggregate` and `Consumer.join`. */
import {
  anything,
  callback,
  flag,
  listOf,
  nested,
  oneOf,
  type OptionTable,
  required,
  text,
  withDefault,
} from '@millrace/base'
import type { JsonSerde, Serde, Topic } from '@millrace/client'
import { OUTPUT_OPTIONS, RUN_OPTIONS, TOPIC_OPTION } from '@millrace/handlers'
import type { Attempt, Output, OutputOptions, RunOptions, Store, WindowResult } from '@millrace/handlers'
import { SCHEDULER_OPTIONS } from '@millrace/reader'
import type { ConsumedTopic, Message, MessageOf } from '@millrace/reader'
import { IDLE_MS_DEFAULT } from './core/producer-clock.ts'
import { CALENDAR_UNITS, WEEKDAYS } from './steps/calendar-windows.ts'
import { duration, durationOrInfinity, GRACE_OPTION } from './steps/option-checks.ts'

/** Reads and writes the current key's values in the stores. Changes take effect only if the attempt succeeds. */
export interface KeyState {
  /** Returns a copy of the key's value, or undefined if there is none. Call `set` to save changes to the copy. */
  get<Value>(store: Store<Value, never>): Value | undefined
  /** @throws SerdeError; MillraceError `STATE_TOO_LARGE` */
  set<Input>(store: Store<unknown, Input>, value: NoInfer<Input>): void
  /** Does nothing if the key has no value. */
  delete(store: Store<unknown, never>): void
}

/** Sets and cancels the current key's timers. Changes take effect only if the attempt succeeds. */
export interface KeyTimers {
  /** Replaces the key's timer of this name. Times are milliseconds since 1970. A key may have 1,000 timers. */
  set(name: string, at: { readonly eventTime: number | Date } | { readonly clockTime: number | Date }): void
  /** Does nothing if the key has no timer of this name. */
  cancel(name: string): void
}

/** The third argument of a transform's handler and of `onTimer`. */
export interface StateAttempt extends Attempt {
  /** The current key's values in the stores. Requires the `stores` option. */
  readonly state: KeyState
  /** The current key's timers. Requires the `onTimer` option. */
  readonly timers: KeyTimers
  /** The message's event time, or the time for which the timer was set. */
  readonly time: number
}

/** A timer that is due. */
export interface Timer<Key> {
  readonly key: Key
  readonly name: string
}

/** The options for event time and state. `stateBytesMax` and `stateDirectory` need state. */
export interface StateOptions<Item> {
  /** A message's event time, in milliseconds since 1970. Default: the time that an upstream run gave it, or else its timestamp. */
  readonly time?: ((message: Item) => number | Date) | undefined
  /**
   * Once producers have written nothing to a partition for this long, its watermark follows the wall clock, staying `idleMs` behind
   * it. With Infinity, only records advance it. The silence of an upstream run never counts. Default 10,000.
   */
  readonly idleMs?: number | undefined
  /**
   * A record that is further ahead of the clock is reported as late, except by a transform, which handles it. In a run with state, it
   * fails instead if you set this option or `onFailure`. With Infinity, every event time advances the watermark. Default 3,600,000.
   */
  readonly futureMaxMs?: number | undefined
  /**
   * The timestamp of output records that have none. With `event-time`, Apache Kafka's retention can delete the output
   * of a replay at once. Default `write-time`.
   */
  readonly timestamps?: 'write-time' | 'event-time' | undefined
  /** Whether output records get the header `millrace.time`. Without it, later runs treat them like a producer's. Default true. */
  readonly timeHeader?: boolean | undefined
  /** The topics that handlers write. Their readers then wait for this run even before its first record. Default: none. */
  readonly outputs?: readonly (string | { readonly name: string })[] | undefined
  /** Memory for committed state; beyond it, state moves to disk. Default 10,485,760. */
  readonly stateBytesMax?: number | undefined
  /** The directory for state on disk, which is only a cache. Default: a subdirectory of the system's temporary directory. */
  readonly stateDirectory?: string | undefined
}

export const STATE_OPTIONS = {
  ...SCHEDULER_OPTIONS,
  time: callback('a function, such as ({ value }) => value.createdAt'),
  idleMs: withDefault(durationOrInfinity(0), IDLE_MS_DEFAULT),
  futureMaxMs: withDefault(durationOrInfinity(0), 3_600_000),
  timestamps: oneOf(['write-time', 'event-time'], 'write-time'),
  timeHeader: flag(true),
  outputs: listOf(TOPIC_OPTION, 'a list of topics'),
} satisfies OptionTable<StateOptions<never>>

/** The options that give a transform state. */
interface KeyedStateOptions<Key, Item> extends StateOptions<Item> {
  /** The stores that the handlers use; at most 16. */
  readonly stores?: readonly Store<unknown, never>[] | undefined
  /**
   * Called for each due timer, in order with the messages of its key. If it keeps failing, the run stops,
   * whatever `onFailure` says.
   */
  readonly onTimer?: ((timer: Timer<Key>, output: Output, attempt: StateAttempt) => unknown) | undefined
}

/** The options that `aggregate` and `join` share. */
export interface WindowedOptions<Item>
  extends
    StateOptions<Item>,
    OutputOptions,
    Pick<
      RunOptions<unknown, unknown>,
      | 'from'
      | 'signal'
      | 'onFailure'
      | 'retry'
      | 'timeoutMs'
      | 'drainMs'
      | 'onAssigned'
      | 'onRevoked'
      | 'onLost'
    > {
  /** Called for each late record. Its output is written exactly once. Default: write the record to `store.GROUP._late`. */
  readonly onLate?: ((message: Item, output: Output, attempt: Attempt) => unknown) | undefined
}

export const WINDOWED_OPTIONS = {
  ...RUN_OPTIONS,
  ...OUTPUT_OPTIONS,
  ...STATE_OPTIONS,
  onLate: callback('a function, such as (message, output) => output.send(…)'),
} satisfies OptionTable<WindowedOptions<never>>

interface WindowLateness {
  /** The grace period: how long after its end, in event time, a window waits for records before its result. Default 1,000. */
  readonly graceMs?: number | undefined
  /** For this long after the grace period, a record still updates its window, and causes a correction. Default 0. */
  readonly allowedLatenessMs?: number | undefined
}

/** Tumbling windows of a fixed size, aligned to 1970. If `advanceMs` is less than `sizeMs`, they are hopping windows, which overlap. */
export interface TimeWindows extends WindowLateness {
  readonly sizeMs: number
  /** The distance between the starts of two windows. Default: `sizeMs`. */
  readonly advanceMs?: number | undefined
}

/** Session windows: a key's records belong to one session as long as they are at most `gapMs` apart. */
export interface SessionWindows extends WindowLateness {
  readonly gapMs: number
}

/** Calendar windows, which follow daylight saving time. */
export interface CalendarWindow extends WindowLateness {
  /** The length of each window. */
  readonly calendar: 'day' | 'week' | 'month'
  /** An IANA time zone, such as `Europe/Berlin`. Default `UTC`. */
  readonly timeZone?: string | undefined
  /** The first day of a week. Default `monday`. */
  readonly weekStart?:
    | 'monday'
    | 'tuesday'
    | 'wednesday'
    | 'thursday'
    | 'friday'
    | 'saturday'
    | 'sunday'
    | undefined
}

export const WINDOW_OPTIONS = {
  sizeMs: duration(1),
  advanceMs: duration(1),
  gapMs: duration(1),
  calendar: oneOf(CALENDAR_UNITS),
  timeZone: text('UTC'),
  weekStart: oneOf(WEEKDAYS, 'monday'),
  graceMs: GRACE_OPTION,
  allowedLatenessMs: withDefault(duration(0), 0),
} satisfies OptionTable<TimeWindows & SessionWindows & CalendarWindow>

/** How records are aggregated in windows. */
export interface Aggregation<Item, Sum> {
  /** `{ sizeMs }`, `{ sizeMs, advanceMs }`, `{ gapMs }` or `{ calendar, timeZone }`, each with optional `graceMs` and `allowedLatenessMs`. */
  readonly window: TimeWindows | SessionWindows | CalendarWindow
  /** Returns the aggregate of no records. */
  readonly initial: () => Sum
  /** Returns the aggregate with the record added. It may change and return `sum`. */
  readonly add: (sum: Sum, message: Item) => NoInfer<Sum>
  /** Merges the aggregates of two sessions. Required for session windows. */
  readonly merge?: ((earlier: Sum, later: Sum) => NoInfer<Sum>) | undefined
  /** How aggregates are stored. Default: JSON that also keeps Date, Set, Map, bigint and bytes. */
  readonly serde?: Serde<NoInfer<Sum>> | JsonSerde<NoInfer<Sum>> | undefined
  /** `final`, the default: one result when a window closes. `updates`: one for each record. */
  readonly emit?: 'final' | 'updates' | undefined
  /**
   * If true, `add` changes the aggregate itself instead of a copy, which is faster for a large one. You promise that `add` has no
   * side effects, shares no object of the aggregate with the program or with another part of it, and returns what the serde gives
   * back unchanged. Default false.
   */
  readonly inPlace?: boolean | undefined
}

/** The options that aggregates have with and without a window. */
export const SUM_OPTIONS = {
  initial: required(callback('a function, such as () => 0')),
  add: required(callback('a function, such as (count) => count + 1')),
  serde: anything(),
  inPlace: flag(),
}

export const AGGREGATION_OPTIONS = {
  ...SUM_OPTIONS,
  window: required(
    nested(WINDOW_OPTIONS, '{ sizeMs }, { sizeMs, advanceMs }, { gapMs } or { calendar, timeZone }'),
  ),
  merge: callback('a function, such as (earlier, later) => earlier + later'),
  emit: oneOf(['final', 'updates']),
} satisfies OptionTable<Aggregation<never, never>>

/** Options of `consumer.aggregate`. */
export interface AggregateOptions<Key, Value, Sum>
  extends WindowedOptions<Message<Key, Value>>, Aggregation<Message<Key, Value>, Sum> {
  /** The key to group by. Records then pass through a repartition topic. Default: the record's key. */
  readonly by?: ((message: Message<Key, Value>) => string) | undefined
  /** The output topic. Results have the key that they were grouped by. With a topic name, values are written as JSON. */
  readonly to: string | Topic<unknown, unknown, never, WindowResult<NoInfer<Sum>>>
}

export const AGGREGATE_OPTIONS = {
  ...WINDOWED_OPTIONS,
  ...AGGREGATION_OPTIONS,
  by: anything(),
  to: anything(),
} satisfies OptionTable<AggregateOptions<never, never, never>>

/** A side of a join: a typed topic, or a name. */
export type JoinedTopic = string | ConsumedTopic<unknown, unknown>

export type JoinedMessage<Side> = Side extends string
  ? Message<Buffer | null, Buffer | null>
  : MessageOf<Side>

/** Options of `consumer.join`. `Left` and `Right` are the messages of its topics. */
export interface JoinOptions<
  Left extends { readonly value: unknown },
  Right extends { readonly value: unknown },
  Result,
  Kind = 'inner',
> extends WindowedOptions<Left | Right> {
  /** Two records with the same key are a pair if their times are at most this far apart. */
  readonly withinMs: number
  /** The grace period: how long a record's join window stays open after `withinMs`. Default 1,000. */
  readonly graceMs?: number | undefined
  /** The join type. A `left` join combines an unmatched left record with null when its window closes. Default `inner`. */
  readonly kind?: Kind | undefined
  /** Makes the result from the values of a pair. */
  readonly combine: (
    left: Left['value'],
    right: Kind extends 'left' ? Right['value'] | null : Right['value'],
  ) => NoInfer<Result>
  /** The output topic. Results have the pair's key. With a topic name, values are written as JSON. */
  readonly to: string | Topic<unknown, unknown, never, Result>
}

/** The options that `Consumer.join` and `Stream.join` have in common. */
export const PAIRING_OPTIONS = {
  withinMs: required(duration(0)),
  graceMs: GRACE_OPTION,
  kind: oneOf(['inner', 'left'], 'inner'),
  combine: required(callback('a function, such as (order, payment) => ({ order, payment })')),
}

export const JOIN_OPTIONS = {
  ...WINDOWED_OPTIONS,
  ...PAIRING_OPTIONS,
  to: anything(),
} satisfies OptionTable<JoinOptions<never, never, never, 'inner' | 'left'>>

/** Handles one message and sends results to `output`. The attempt fails if the function throws or rejects. */
export type TransformHandler<Key, Value, Item = Message<Key, Value>> = (
  message: Item,
  output: Output,
  attempt: Attempt,
) => unknown

/** A transform's handler that may use `state` and `timers`. */
export type StateHandler<Key, Value, Item = Message<Key, Value>> = (
  message: Item,
  output: Output,
  attempt: StateAttempt,
) => unknown

/** Options of `consumer.transform`. */
export interface TransformOptions<Key, Value, Item = Message<Key, Value>>
  extends RunOptions<Key, Value, Item>, OutputOptions, KeyedStateOptions<Key, Item> {}

export const TRANSFORM_OPTIONS = {
  ...RUN_OPTIONS,
  ...OUTPUT_OPTIONS,
  ...STATE_OPTIONS,
  stores: anything(),
  onTimer: callback('a function, such as ({ key, name }, output, { state }) => …'),
} satisfies OptionTable<TransformOptions<never, never>>
