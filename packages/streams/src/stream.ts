/** The builder of pipelines. A `Stream` only describes steps, so several runs can use the same one. */
import { checkOptions, ConfigError } from '@millrace/client'
import type { SkipOverloadIf, Topic } from '@millrace/client'
import type { Attempt, WindowResult } from '@millrace/handlers'
import { parseSubscription } from '@millrace/reader'
import type { ConsumedTopic, Message } from '@millrace/reader'
import {
  DEDUPLICATE_OPTIONS,
  KEY_BY_OPTIONS,
  MAP_OPTIONS,
  PROCESS_OPTIONS,
  SOURCE_OPTIONS,
  STREAM_AGGREGATE_OPTIONS,
  STREAM_JOIN_OPTIONS,
  TABLE_JOIN_OPTIONS,
  TOTAL_OPTIONS,
} from './pipeline-options.ts'
import type {
  DeduplicateOptions,
  KeyByOptions,
  MapOptions,
  ProcessOptions,
  SourceOptions,
  StreamAggregateOptions,
  TotalOptions,
} from './pipeline-options.ts'
import type { StreamJoinOptions, StreamRecord, TableJoinOptions } from './pipeline-options.ts'
import type { Branch, StagePlanner } from './stage-planner.ts'
import { ConcurrentMapStep } from './steps/concurrent-map-step.ts'
import { DeduplicateStep } from './steps/deduplicate-step.ts'
import { JoinStep } from './steps/join-step.ts'
import type { AnyJoinOptions } from './steps/join-step.ts'
import { KeyedStep } from './steps/keyed-step.ts'
import type { KeyedHandlers } from './steps/keyed-step.ts'
import { requireFunction } from './steps/option-checks.ts'
import { SortStep } from './steps/sort-step.ts'
import { FunctionStep, MergeStep, SinkStep } from './steps/stateless-steps.ts'
import type { Step } from './steps/step.ts'
import { TableJoinStep } from './steps/table-join-step.ts'
import type { AnyTableJoinOptions } from './steps/table-join-step.ts'
import { TotalStep } from './steps/total-step.ts'
import { WindowStep } from './steps/window-step.ts'
import type { AnyAggregation } from './steps/window-step.ts'

type Plan = (planner: StagePlanner) => Branch
type AddNamed = (planner: StagePlanner, branch: Branch) => Branch

/** A serde's `encode` is a method, which TypeScript would also accept if it took only some of the values. */
type SinkTopic<Key, Value> = Topic<unknown, unknown, Key, Value> & {
  readonly key: { readonly encode: (key: Key) => unknown }
  readonly value: { readonly encode: (value: Value) => unknown }
}

/**
 * Begins a pipeline with the records of a topic. Run it with `consumer.pipeline`.
 *
 * @example
 * ```ts
 * const counting = stream(clicks)
 *   .keyBy('by-page', ({ value }) => value.page)
 *   .aggregate('daily', { window: { calendar: 'day', timeZone: 'Europe/Berlin' }, initial: () => 0, add: (count) => count + 1 })
 *   .to('daily-clicks')
 * await consumer.pipeline(counting).done
 * ```
 */
export function stream<Key = Buffer | null, Value = Buffer | null>(
  topic: string | ConsumedTopic<Key, Value>,
  options: SourceOptions<Message<NoInfer<Key>, NoInfer<Value>>> = {},
): Stream<Key, Value> {
  checkOptions('stream', SOURCE_OPTIONS, options)
  const source = requireOneTopic('stream', topic)
  return new Stream((planner) => planner.source(source, { time: options.time, isTable: false }))
}

/**
 * The steps of a pipeline so far. Each method returns a new stream, and a stream that is used several times branches. A step that has
 * state or a topic takes a name, under which these are stored: keep it when you change the pipeline.
 */
export class Stream<Key, Value> {
  readonly #addSteps: Plan
  /** However many branches use this stream, a run has its steps once. */
  readonly #branches = new WeakMap<StagePlanner, Branch>()
  /** The names of the joins up to here, in the order in which they are planned. A merge has the empty name. */
  readonly #joins: readonly string[]

  /** @internal Use `stream`. @unpublished */
  constructor(addSteps: Plan, joins: readonly string[] = []) {
    this.#addSteps = addSteps
    this.#joins = joins
  }

  /**
   * Whether a join repartitions one side depends on the joins and merges that were planned before it. So these decide the order of
   * the ends, and not the application's list.
   *
   * @internal @unpublished
   */
  static planEnds(given: readonly unknown[], planner: StagePlanner): Branch[] {
    return given
      .map((end) => requireStream('pipeline', end))
      .map((end) => ({ end, rank: end.#joins.join() }))
      .sort((one, other) => Number(one.rank > other.rank) - Number(one.rank < other.rank))
      .map(({ end }) => end.#plan(planner))
  }

  /** Keeps the records for which `keeps` is true. It may be asynchronous. */
  filter<Kept extends Value>(
    keeps: (record: StreamRecord<Key, Value>) => record is StreamRecord<Key, Kept>,
  ): Stream<Key, Kept>
  filter(keeps: (record: StreamRecord<Key, Value>) => boolean | Promise<boolean>): Stream<Key, Value>
  filter(keeps: (record: never) => unknown): Stream<Key, Value> {
    return this.#append(() => new FunctionStep('filter', keeps))
  }

  /** Like `filter`, but `keeps` gets only the value, so that a condition such as `value.kind === 'bid'` narrows its type. */
  filterValues<Kept extends Value>(keeps: (value: Value) => value is Kept): Stream<Key, Kept>
  filterValues(keeps: (value: Value) => boolean | Promise<boolean>): Stream<Key, Value>
  filterValues(keeps: (value: Value) => boolean | Promise<boolean>): Stream<Key, Value> {
    requireFunction('the argument of filterValues', keeps, '(value) => value !== null')
    return this.filter(({ value }) => keeps(value))
  }

  /** Replaces each record's value. `valueOf` may be asynchronous. */
  map<Result>(valueOf: (record: StreamRecord<Key, Value>) => Result): Stream<Key, Awaited<Result>>
  /** Calls `valueOf` for several records at once, and passes the results on in the records' order. `signal` aborts when a call's result is no longer wanted. */
  map<Result>(
    name: string,
    valueOf: (record: StreamRecord<Key, Value>, attempt: Pick<Attempt, 'signal'>) => Result,
    options: MapOptions,
  ): Stream<Key, Awaited<Result>>
  map(first: unknown, valueOf?: unknown, options?: MapOptions): Stream<Key, unknown> {
    const hasOptions =
      typeof first === 'string' || (valueOf as MapOptions | undefined)?.concurrency !== undefined
    if (!hasOptions) return this.#append(() => new FunctionStep('map', first as () => unknown))
    const name = first as string
    return this.#appendNamed('map with concurrency', name, (planner, branch) => {
      checkOptions('map', MAP_OPTIONS, options)
      return planner.add(new ConcurrentMapStep(name, valueOf as () => unknown, options!.concurrency), branch)
    })
  }

  /** Replaces each record by any number of records with the same key and time. */
  flatMap<Result>(
    valuesOf: (record: StreamRecord<Key, Value>) => readonly Result[] | Promise<readonly Result[]>,
  ): Stream<Key, Result> {
    return this.#append(() => new FunctionStep('flatMap', valuesOf))
  }

  /** Changes the key. Records pass through the repartition topic `store.GROUP._by-NAME`. */
  keyBy(name: string, keyOf: (record: StreamRecord<Key, Value>) => string): Stream<string, Value>
  keyBy<NewKey, KeyInput = NewKey>(
    name: string,
    keyOf: (record: StreamRecord<Key, Value>) => NoInfer<KeyInput>,
    options: KeyByOptions<NewKey, KeyInput>,
  ): Stream<NewKey, Value>
  keyBy(
    name: string,
    keyOf: (record: never) => unknown,
    options: Partial<KeyByOptions<unknown, never>> = {},
  ): unknown {
    return this.#appendNamed('keyBy', name, (planner, branch) => {
      checkOptions('keyBy', KEY_BY_OPTIONS, options)
      return planner.repartition(name, keyOf, branch, options.serde)
    })
  }

  /** Adds the records of another stream, which must be co-partitioned with this one. */
  merge<Other>(other: Stream<Key, Other>): Stream<Key, Value | Other> {
    return new Stream(
      (planner) => {
        const [first, second] = [this.#plan(planner), requireStream('merge', other).#plan(planner)]
        const mayShareIds = [...first.origins].some((topic) => second.origins.has(topic))
        return planner.add(new MergeStep(mayShareIds), first, second)
      },
      this.#joinsWith('', other),
    )
  }

  /** Keeps only the first of a key's records with the same id. */
  deduplicate(name: string, options: DeduplicateOptions<StreamRecord<Key, Value>>): Stream<Key, Value> {
    return this.#appendNamed('deduplicate', name, (planner, branch) => {
      checkOptions('deduplicate', DEDUPLICATE_OPTIONS, options)
      const order = options.order ?? (branch.isInterleaved ? 'event-time' : 'arrival')
      return planner.add(
        new DeduplicateStep(name, options),
        ordered(planner, branch, name, order, options.graceMs),
      )
    })
  }

  /** Aggregates each key's records in tumbling, hopping, session or calendar windows. */
  aggregate<Sum, Window = undefined, Initial = unknown>(
    name: string,
    options: StreamAggregateOptions<StreamRecord<Key, Value>, Sum> & {
      readonly window?: Window
      readonly initial?: Initial
    },
    ...skip: SkipOverloadIf<[Window, Initial], [undefined, object]>
  ): Stream<Key, WindowResult<Sum>>
  /** Without a window, replaces each record's value by the running total of its key. `run.query(name, key)` reads the latest. */
  aggregate<Sum, Window = unknown>(
    name: string,
    options: TotalOptions<StreamRecord<Key, Value>, Sum> & { readonly window?: Window },
    ...skip: SkipOverloadIf<Window, object>
  ): Stream<Key, Sum>
  aggregate(
    name: string,
    options: StreamAggregateOptions<never, unknown> | TotalOptions<never, unknown>,
  ): Stream<Key, unknown> {
    return this.#appendNamed('aggregate', name, (planner, branch) => {
      if (!hasWindow(options)) {
        checkOptions('aggregate without a window', TOTAL_OPTIONS, options)
        const input = ordered(planner, branch, name, options.order ?? 'arrival', options.graceMs)
        return planner.add(new TotalStep(name, options), input)
      }
      checkOptions('aggregate', STREAM_AGGREGATE_OPTIONS, options)
      const input = ordered(planner, branch, name, options.order ?? 'arrival', options.window.graceMs)
      // Sorted records have already waited for the grace period.
      const window = input === branch ? options.window : { ...options.window, graceMs: 0 }
      return planner.add(new WindowStep(name, { ...options, window } as AnyAggregation), input)
    })
  }

  /** Pairs the records of two co-partitioned streams that have the same key and are close in event time. */
  join<Other, Result, Kind extends 'inner' | 'left' = 'inner'>(
    name: string,
    other: Stream<Key, Other>,
    options: StreamJoinOptions<Value, Other, Result, Kind>,
  ): Stream<Key, Result> {
    const add: AddNamed = (planner, branch) => {
      const right = requireStream('join', other).#plan(planner)
      checkOptions('join', STREAM_JOIN_OPTIONS, options)
      const sides = planner.colocate(name, branch, right)
      const leadMs = sides[0].isHeld ? Math.max(0, sides[0].lagMs - sides[1].lagMs) : 0
      return planner.add(new JoinStep(name, options as AnyJoinOptions, { leadMs }), ...sides)
    }
    return this.#appendNamed('join', name, add, this.#joinsWith(name, other))
  }

  /** Combines each record with the row that its key had in a topic at the record's event time. A null value deletes a row. */
  joinTable<Row, Result, Kind extends 'inner' | 'left' = 'inner'>(
    name: string,
    table: ConsumedTopic<Key, Row>,
    options: TableJoinOptions<Value, Message<Key, NonNullable<Row>>, NonNullable<Row>, Result, Kind>,
  ): Stream<Key, Result> {
    const add: AddNamed = (planner, branch) => {
      checkOptions('joinTable', TABLE_JOIN_OPTIONS, options)
      const source = planner.source(requireOneTopic('joinTable', table), {
        time: options.time,
        isTable: true,
        idleMs: options.idleMs,
      })
      const [records, rows] = planner.colocate(name, branch, source)
      const buffer = new SortStep(name, options.graceMs)
      // No record that an earlier step still holds can change a lookup.
      if (records.isHeld) buffer.dueByTopic = rows.input.topic
      return planner.add(
        new TableJoinStep(buffer, options as AnyTableJoinOptions),
        planner.add(buffer, records),
        rows,
      )
    }
    return this.#appendNamed('joinTable', name, add, this.#joinsWith(name, table))
  }

  /** A step of your own, with state and timers for each key. `Result` is the type of the values that it emits. */
  process<Result = never>(name: string, options: ProcessOptions<Key, Value, Result>): Stream<Key, Result> {
    return this.#appendNamed('process', name, (planner, branch) => {
      checkOptions('process', PROCESS_OPTIONS, options)
      return planner.add(
        new KeyedStep(name, options as KeyedHandlers),
        ordered(planner, branch, name, options.order, options.graceMs),
      )
    })
  }

  /** Writes each record to a topic, and passes it on. With a topic name, values are written as JSON. Null is a tombstone. */
  to(topic: string | SinkTopic<Key, Value> | SinkTopic<Key, Exclude<Value, null>>): Stream<Key, Value> {
    return this.#append(() => new SinkStep(topic))
  }

  #plan(planner: StagePlanner): Branch {
    const known = this.#branches.get(planner)
    if (known !== undefined) return known
    const branch = this.#addSteps(planner)
    this.#branches.set(planner, branch)
    return branch
  }

  #joinsWith(name: string, other: unknown): string[] {
    return [...new Set([...this.#joins, ...(other instanceof Stream ? other.#joins : []), name])]
  }

  #append<Result>(createStep: () => Step): Stream<Key, Result> {
    return new Stream((planner) => planner.add(createStep(), this.#plan(planner)), this.#joins)
  }

  #appendNamed<NewKey, Result>(
    method: string,
    name: string,
    add: AddNamed,
    joins = this.#joins,
  ): Stream<NewKey, Result> {
    return new Stream((planner) => {
      const branch = this.#plan(planner)
      planner.claimName(method, name)
      return add(planner, branch)
    }, joins)
  }
}

function requireStream(method: string, given: unknown): Stream<unknown, unknown> {
  if (given instanceof Stream) return given as Stream<unknown, unknown>
  throw new ConfigError(`${method} takes a stream, such as stream(orders)`)
}

function hasWindow(options: unknown): options is { readonly window: object } {
  return (options as { readonly window?: unknown } | null | undefined)?.window !== undefined
}

function ordered(
  planner: StagePlanner,
  branch: Branch,
  name: string,
  order: string | undefined,
  graceMs: number | undefined,
): Branch {
  return order === 'arrival' ? branch : planner.add(new SortStep(name, graceMs), branch)
}

function requireOneTopic(
  method: string,
  topic: string | ConsumedTopic<unknown, unknown>,
): ConsumedTopic<unknown, unknown> {
  const { serdes, pattern } = parseSubscription(method, topic)
  if (serdes.size !== 1 || pattern !== null)
    throw new ConfigError(`${method} takes one topic. To read several, merge their streams`)
  return [...serdes.values()][0]!
}
