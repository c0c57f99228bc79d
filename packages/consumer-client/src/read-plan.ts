/** Makes a reader's plan from the arguments of `Consumer.read`. */
import { ConfigError } from '@millrace/client'
import { waitsForTopics } from './consumer-options.ts'
import type { Assignment, ReadOptions } from './consumer-options.ts'
import { requireUnfinished } from './delivery/unfinished.ts'
import { PartitionCursor } from './fetch/partition-cursor.ts'
import type { Patience } from './patience.ts'
import { requirePosition } from './position.ts'
import type { ReaderPlan } from './reader.ts'
import { startsOf } from './start-offsets.ts'
import { serdesByTopic } from './subscription.ts'
import type { OneOrMore } from './subscription.ts'
import type { ConsumedTopic } from './topic-types.ts'

export function newCursor(
  topic: string,
  partition: number,
  { from, until }: Pick<Assignment, 'from' | 'until'>,
): PartitionCursor {
  if (Number.isInteger(partition) && partition >= 0) return new PartitionCursor(topic, partition, from, until)
  throw new ConfigError(`the partition must be 0 or greater, not ${String(partition)}`)
}

/** @throws ConfigError for options that cannot work */
export function planOfRead<Key, Value>(
  topics: OneOrMore<string | ConsumedTopic<Key, Value>>,
  { from, until, partitions, missingTopic, unfinished, signal, tracing }: ReadOptions,
  patience: Patience,
): ReaderPlan<Key, Value> {
  requireUnfinished(unfinished)
  const serdes = serdesByTopic('read', topics)
  const names = [...serdes.keys()]
  if (until !== undefined) requirePosition('until', until)
  const starts = startsOf(from, names)
  if (partitions !== undefined && names.length > 1)
    throw new ConfigError('the option partitions needs a single topic: use assign for partitions of several')
  const places = partitions?.map((partition) => ({ topic: names[0]!, partition })) ?? starts.named
  return {
    ...serdes.get(names[0]!)!,
    serdesOf: (topic) => serdes.get(topic)!,
    cursors: places.map(({ topic, partition }) =>
      newCursor(topic, partition, { from: starts.of(topic, partition), until }),
    ),
    wholeTopics: partitions === undefined ? { names, starts, until } : null,
    waitsForTopics: waitsForTopics(missingTopic, until === undefined),
    patience,
    unfinished,
    signal,
    tracing,
  }
}
