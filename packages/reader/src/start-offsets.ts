/** Resolves where each partition starts, including a `from` with saved offsets per partition. Pure. */
import { ConfigError, partitionName } from '@millrace/client'
import type { TopicPartition } from '@millrace/client'
import type { Position } from './position.ts'
import { parsePosition } from './position.ts'

/** Offset of the next record to read of a partition. */
export interface PartitionOffset {
  /** Optional if only one topic is read. */
  readonly topic?: string | undefined
  readonly partition: number
  readonly offset: number
}

/** A `Map` from partition to offset, or a list, which may span several topics. */
export type PartitionOffsets = ReadonlyMap<number, number> | readonly PartitionOffset[]

export interface StartPositions {
  /** The partitions for which `from` gives an explicit offset. */
  readonly named: readonly TopicPartition[]
  of(topic: string, partition: number): Position
}

/** @throws ConfigError for an entry that names no partition of these topics, or no valid offset */
export function parseStartPositions(
  from: Position | PartitionOffsets,
  topics: readonly string[],
): StartPositions {
  if (typeof from !== 'object' || from === null || !(Symbol.iterator in from)) {
    const position = parsePosition('from', from)
    return { named: [], of: () => position }
  }
  const offsets = new Map<string, { readonly offset: number }>()
  const named: TopicPartition[] = []
  for (const entry of from as Iterable<readonly [number, number] | PartitionOffset>) {
    const { topic, partition, offset } = asPartitionOffset(entry)
    const name = topic ?? topics[0]!
    if (topic === undefined && topics.length > 1)
      throw new ConfigError(
        `from has an offset for partition ${partition} without a topic, but several topics are read`,
      )
    if (!topics.includes(name))
      throw new ConfigError(`from has an offset for ${name}-${partition}, which is not read`)
    parsePosition(`from, for ${name}-${partition},`, { offset })
    named.push({ topic: name, partition })
    offsets.set(partitionName({ topic: name, partition }), { offset })
  }
  // A partition without a saved offset has not been read yet, so it starts at the beginning.
  return { named, of: (topic, partition) => offsets.get(partitionName({ topic, partition })) ?? 'earliest' }
}

function asPartitionOffset(entry: readonly [number, number] | PartitionOffset): PartitionOffset {
  return 'partition' in entry ? entry : { partition: entry[0], offset: entry[1] }
}
