/** What applications pass to, and get from, the steps of a `stream`. */
import {
  anything,
  callback,
  int,
  listOf,
  oneOf,
  type OptionTable,
  required,
  text,
  withDefault,
} from '@millrace/base'
import type { Serde } from '@millrace/client'
import type { Attempt, Output, Store } from '@millrace/handlers'
import {
  AGGREGATION_OPTIONS,
  PAIRING_OPTIONS,
  STATE_OPTIONS,
  SUM_OPTIONS,
  WINDOWED_OPTIONS,
} from './state-options.ts'
import type { Aggregation, JoinOptions, StateAttempt, Timer, WindowedOptions } from './state-options.ts'
import { duration, GRACE_OPTION } from './steps/option-checks.ts'

/** A record in a pipeline. */
export interface StreamRecord<Key, Value> {
  readonly key: Key
  readonly value: Value
  /** The event time, in milliseconds since 1970. */
  readonly time: number
  /** Identifies the record among those that reach this step, also after a crash. Use it as the key of an idempotent side effect. */
  readonly id: string
  /** The source record's first header with this name, as text. The results of windows, joins and timers have no headers. */
  readonly header: (name: string) => string | null | undefined
}

/** A record that a pipeline could not count. */
export interface LateRecord extends StreamRecord<unknown, unknown> {
  /** The name of the step. Empty for the reason `future`. */
  readonly step: string
  /**
   * `late`: its window has closed. `future`: its time is beyond `futureMaxMs`. `no-row`: a table had no row for it. `failed`: it
   * kept failing after the step had buffered it, and `onFailure` is not `stop`. `removed`: a deploy has removed
   * the `keyBy` in which it waited, or the step that had buffered it together with the steps around that one.
   */
  readonly reason: 'late' | 'future' | 'no-row' | 'failed' | 'removed'
}

/** Options of `consumer.pipeline`. */
export interface PipelineOptions extends Omit<WindowedOptions<unknown>, 'time' | 'onLate'> {
  /** How many partitions may wait for an asynchronous step at once. Default 1, or 64 if a `map` has `concurrency`. */
  readonly concurrency?: number | undefined
  /** The names of former steps whose open windows, timers and unmatched join records are deleted, with a warning. Default: none. */
  readonly removedSteps?: readonly string[] | undefined
  /** Called for each record that can't be counted. Default: write the record to `store.GROUP._late`. */
  readonly onLate?: ((record: LateRecord, output: Output, attempt: Attempt) => unknown) | undefined
}

export const PIPELINE_OPTIONS = {
  ...WINDOWED_OPTIONS,
  removedSteps: listOf(text(), "a list of steps' names"),
} satisfies OptionTable<PipelineOptions>

/** Options of `stream`, and of a table. */
export interface SourceOptions<Item> {
  /** A message's event time. Default: the time that an upstream run gave it, or else its timestamp. */
  readonly time?: ((message: Item) => number | Date) | undefined
}

export const SOURCE_OPTIONS = { time: STATE_OPTIONS.time } satisfies OptionTable<SourceOptions<never>>

/** With `event-time`, records wait until the watermark has passed them. With `arrival`, partitions interleave in any order. */
type RecordOrder = 'event-time' | 'arrival'

const ORDER_OPTION = oneOf(['event-time', 'arrival'])

/** Options of a stream's `keyBy`. */
export interface KeyByOptions<Key, KeyInput = Key> {
  /** Encodes the new key. To join a topic, pass its key serde, such as `customers.key`. Default: the key is a string. */
  readonly serde: Serde<Key, KeyInput>
}

export const KEY_BY_OPTIONS = { serde: anything() } satisfies OptionTable<KeyByOptions<never>>

/** Options of a stream's `map` with a name. */
export interface MapOptions {
  /** How many calls may run at once in each partition. */
  readonly concurrency: number
}

export const MAP_OPTIONS = { concurrency: required(int(1, 10_000)) } satisfies OptionTable<MapOptions>

/** Options of a stream's `deduplicate`. */
export interface DeduplicateOptions<Item> {
  /** Records with the same key and id are duplicates if their times are at most `withinMs` apart. */
  readonly id: (record: Item) => string | number | bigint
  /** Also limits how old a record may be: one that is more than `withinMs` plus `graceMs` behind the watermark is late. */
  readonly withinMs: number
  /** The grace period. Default 1,000. */
  readonly graceMs?: number | undefined
  /** Decides which duplicate is the first. Default: `event-time` after `keyBy`, `merge` or `join`, and otherwise `arrival`. */
  readonly order?: RecordOrder | undefined
}

export const DEDUPLICATE_OPTIONS = {
  id: required(callback('a function, such as ({ value }) => value.eventId')),
  withinMs: required(duration(0)),
  graceMs: GRACE_OPTION,
  order: ORDER_OPTION,
} satisfies OptionTable<DeduplicateOptions<never>>

/** Options of a stream's `aggregate`. */
export interface StreamAggregateOptions<Item, Sum> extends Aggregation<Item, Sum> {
  /** Choose `event-time` if the result of `add` depends on the order of records. Default `arrival`. */
  readonly order?: RecordOrder | undefined
}

export const STREAM_AGGREGATE_OPTIONS = { ...AGGREGATION_OPTIONS, order: ORDER_OPTION } satisfies OptionTable<
  StreamAggregateOptions<never, never>
>

/** Options of a stream's `aggregate` without a window. */
export interface TotalOptions<Item, Sum> extends Pick<
  StreamAggregateOptions<Item, Sum>,
  'initial' | 'add' | 'serde' | 'inPlace' | 'order'
> {
  /** Leave it out. A key's total is kept until `add` returns null, and no record is late. */
  readonly window?: undefined
  /** How long records wait for older ones, with the order `event-time`. Still older ones are added at once. Default 1,000. */
  readonly graceMs?: number | undefined
}

export const TOTAL_OPTIONS = {
  ...SUM_OPTIONS,
  window: anything(),
  order: ORDER_OPTION,
  graceMs: GRACE_OPTION,
} satisfies OptionTable<TotalOptions<never, never>>

/** Options of a stream's `join`. */
export interface StreamJoinOptions<Left, Right, Result, Kind> extends Pick<
  JoinOptions<never, never, never, Kind>,
  'withinMs' | 'graceMs' | 'kind'
> {
  /** Makes the result from the values of a pair. */
  readonly combine: (left: Left, right: Kind extends 'left' ? Right | null : Right) => Result
}

export const STREAM_JOIN_OPTIONS = { ...PAIRING_OPTIONS } satisfies OptionTable<
  StreamJoinOptions<never, never, never, 'inner' | 'left'>
>

/** Options of a stream's `joinTable`. `time` gives the time from which a row is valid. */
export interface TableJoinOptions<Value, RowMessage, Row, Result, Kind> extends SourceOptions<RowMessage> {
  /** Makes the result from the record's value, and the row that was valid at the record's time. */
  readonly combine: (value: Value, row: Kind extends 'left' ? Row | null : Row) => Result
  /** A `left` join combines a record without a row with null. An `inner` join reports it like a late one. Default `inner`. */
  readonly kind?: Kind | undefined
  /** How long a record waits, in event time, for rows that arrive out of order. Default 1,000. */
  readonly graceMs?: number | undefined
  /**
   * While no rows arrive, records wait this long plus `graceMs` for them. A row that takes longer from its event time to the topic
   * misses those records. Default: the run's `idleMs`, but at most 10,000.
   */
  readonly idleMs?: number | undefined
  /** How long a row is kept after it was replaced. A record that needs an older row is late. Default: 35 days. */
  readonly historyMs?: number | undefined
}

export const TABLE_JOIN_OPTIONS = {
  ...SOURCE_OPTIONS,
  combine: required(callback('a function, such as (usage, plan) => usage.units * plan.price')),
  kind: PAIRING_OPTIONS.kind,
  graceMs: GRACE_OPTION,
  idleMs: duration(0),
  // The default is longer than a month, so that a record whose monthly window is open finds its row.
  historyMs: withDefault(duration(0), 35 * 24 * 3_600_000),
} satisfies OptionTable<TableJoinOptions<never, never, never, never, 'inner' | 'left'>>

/** The second argument of the handlers of a stream's `process`. */
export interface ProcessContext<Result> extends Omit<StateAttempt, 'origin'> {
  /** Passes a copy of the value to the next step, with the current key and event time, when the handler has ended. */
  readonly emit: (value: Result) => void
  /** Writes to other topics, exactly once. */
  readonly output: Output
}

/** Options of a stream's `process`. */
export interface ProcessOptions<Key, Value, Result> {
  /** The stores that the handlers use. A store belongs to one step. */
  readonly stores?: readonly Store<unknown, never>[] | undefined
  /** Called for each record. It may be asynchronous. */
  readonly onRecord: (record: StreamRecord<Key, Value>, context: ProcessContext<Result>) => unknown
  /** Called for each due timer, in order with the records of its key. If it keeps failing, the run stops. */
  readonly onTimer?: ((timer: Timer<Key>, context: ProcessContext<Result>) => unknown) | undefined
  /** The order of a key's records. Default `event-time`. */
  readonly order?: RecordOrder | undefined
  /** How long records wait for older ones, with the order `event-time`. Still older ones are handled at once. Default 1,000. */
  readonly graceMs?: number | undefined
}

export const PROCESS_OPTIONS = {
  stores: anything(),
  onRecord: required(callback('a function, such as ({ value }, { state, emit }) => …')),
  onTimer: callback('a function, such as ({ key, name }, { state, emit }) => …'),
  order: ORDER_OPTION,
  graceMs: GRACE_OPTION,
} satisfies OptionTable<ProcessOptions<never, never, never>>
