/** Defines a reader's configuration (`ReaderPlan`), and builds it from the arguments of `Consumer.read`. */
import { ConfigError, type Serde } from '@millrace/client'
import { shouldWaitForTopics } from './consumer-options.ts'
import type { ReadOptions } from './consumer-options.ts'
import type { Unfinished } from './delivery/unfinished.ts'
import { PartitionCursor } from './fetch/partition-cursor.ts'
import type { FetcherOptions } from './fetch/fetcher-options.ts'
import type { PartitionSource } from './partition-source.ts'
import type { WaitTimeout } from './wait-timeout.ts'
import { type Position, parseUntil } from './position.ts'
import { type StartPositions, parseStartPositions } from './start-offsets.ts'
import { serdesByTopic } from './subscription.ts'
import type { OneOrMore } from './subscription.ts'
import type { ConsumedTopic } from './topic-types.ts'

/** The configuration of a reader; applications get readers from `Consumer.read` and `Consumer.assign`. */
export interface ReaderPlan<Key, Value> {
  readonly key: Serde<Key, never>
  readonly value: Serde<Value, never>
  /** Serdes per topic, if they differ between topics. */
  readonly serdesOf?:
    | ((topic: string) => { readonly key: Serde<Key, never>; readonly value: Serde<Value, never> })
    | undefined
  /** Partitions that are known beforehand. */
  readonly cursors: readonly PartitionCursor[]
  /** Topics that are read in full. Partitions added later are read from their beginning. */
  readonly wholeTopics: {
    readonly names: readonly string[]
    readonly starts: StartPositions
    readonly until: Position | undefined
  } | null
  readonly waitsForTopics: boolean
  readonly waitTimeout: WaitTimeout
  readonly unfinished: Unfinished | undefined
  /** The group that assigns the partitions. Without it, `cursors` and `wholeTopics` name them. */
  readonly source?: PartitionSource | undefined
  readonly signal: AbortSignal | undefined
  readonly tracing?: false | undefined
  readonly onFetch?: FetcherOptions['onFetch']
  /** Enables zero-copy delivery from fetch responses. See `OpenBatchOptions`. */
  readonly shares?: 'batches' | 'chunks' | undefined
}

export function newCursor(
  topic: string,
  partition: number,
  { from, until }: { readonly from: Position; readonly until?: Position | undefined },
): PartitionCursor {
  if (Number.isInteger(partition) && partition >= 0) return new PartitionCursor(topic, partition, from, until)
  throw new ConfigError(`the partition must be 0 or greater, not ${String(partition)}`)
}

export function createReadPlan<Key, Value>(
  topics: OneOrMore<string | ConsumedTopic<Key, Value>>,
  { from, until: givenUntil, partitions, missingTopic, unfinished, signal, tracing }: ReadOptions,
  waitTimeout: WaitTimeout,
): ReaderPlan<Key, Value> {
  const serdes = serdesByTopic('read', topics)
  const names = [...serdes.keys()]
  const until = parseUntil(givenUntil)
  const starts = parseStartPositions(from, names)
  if (partitions !== undefined && names.length > 1)
    throw new ConfigError('the option partitions needs a single topic: use assign for partitions of several')
  const topicPartitions = partitions?.map((partition) => ({ topic: names[0]!, partition })) ?? starts.named
  return {
    ...serdes.get(names[0]!)!,
    serdesOf: (topic) => serdes.get(topic)!,
    cursors: topicPartitions.map(({ topic, partition }) =>
      newCursor(topic, partition, { from: starts.of(topic, partition), until }),
    ),
    wholeTopics: partitions === undefined ? { names, starts, until } : null,
    waitsForTopics: shouldWaitForTopics(missingTopic, until === undefined),
    waitTimeout,
    unfinished,
    signal,
    tracing,
  }
}
