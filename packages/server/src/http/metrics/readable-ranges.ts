/**
 * Asks leaders for the start and end offsets of partitions that have no replica here. A group's lag needs both.
 *
 * Owns: a connection to each of those leaders.
 * Invariant: connecting and asking each take at most `TIMEOUT_MS`.
 */
import type { Env, NodeId } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import { type ClientConnection, connect } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'

export interface ReadableRangesOptions {
  readonly env: Pick<Env, 'net' | 'clock' | 'timers' | 'log'>
  readonly nodeId: NodeId
}

/** By topic and partition. */
export type PartitionTable<T> = Map<string, Map<number, T>>

/** From the log start offset to the high watermark. */
export interface ReadableRange {
  readonly startOffset: number
  readonly endOffset: number
}

/** The partitions of a slower leader are left out of the metrics. */
const TIMEOUT_MS = 500
const LATEST = -1
const EARLIEST = -2

export class ReadableRanges {
  readonly #options: ReadableRangesOptions
  readonly #connections = new Map<NodeId, ClientConnection>()
  #isClosed = false

  constructor(options: ReadableRangesOptions) {
    this.#options = options
  }

  /** Adds the ranges of the missing partitions to `known`, as far as their leaders answer. */
  async complete(
    known: PartitionTable<ReadableRange>,
    missing: PartitionTable<null>,
    image: MetadataImage,
  ): Promise<void> {
    const byLeader = new Map<NodeId, Map<string, number[]>>()
    for (const [topic, partitions] of missing) {
      for (const index of partitions.keys()) {
        const leader = image.topics.partition(topic, index)?.leader
        if (leader === undefined || !image.brokers.has(leader)) continue
        const topics = byLeader.get(leader) ?? new Map<string, number[]>()
        byLeader.set(leader, topics)
        topics.set(topic, [...(topics.get(topic) ?? []), index])
      }
    }
    await Promise.all([...byLeader].map(([leader, topics]) => this.#ask(leader, topics, known, image)))
  }

  close(): void {
    this.#isClosed = true
    for (const connection of this.#connections.values()) connection.close()
  }

  async #ask(
    leader: NodeId,
    topics: ReadonlyMap<string, readonly number[]>,
    known: PartitionTable<ReadableRange>,
    image: MetadataImage,
  ): Promise<void> {
    try {
      const connection = await this.#connectionTo(leader, image)
      const [starts, ends] = await Promise.all([
        listOffsets(connection, topics, EARLIEST),
        listOffsets(connection, topics, LATEST),
      ])
      for (const [topic, partitions] of ends) {
        for (const [partition, endOffset] of partitions) {
          const startOffset = starts.get(topic)?.get(partition)
          if (startOffset !== undefined) setPartition(known, topic, partition, { startOffset, endOffset })
        }
      }
    } catch (error) {
      // It may be down: then its partitions have another leader by the next scrape.
      this.#connections.get(leader)?.close()
      this.#connections.delete(leader)
      this.#options.env.log.debug({ broker: leader, error }, 'no end offsets for the lag of groups')
    }
  }

  async #connectionTo(leader: NodeId, image: MetadataImage): Promise<ClientConnection> {
    const known = this.#connections.get(leader)
    if (known !== undefined && known.failure === null) return known
    const { env, nodeId } = this.#options
    // The first endpoint is the inter-broker listener.
    const { host, port } = image.brokers.get(leader)!.endpoints[0]!
    const connection = await connect({
      env,
      endpoint: { host, port },
      clientId: `broker-${nodeId}`,
      wire: 'native',
      connectTimeoutMs: TIMEOUT_MS,
    })
    if (this.#isClosed) connection.close()
    else this.#connections.set(leader, connection)
    return connection
  }
}

/** Partitions that are answered with an error are left out. */
async function listOffsets(
  connection: ClientConnection,
  topics: ReadonlyMap<string, readonly number[]>,
  timestamp: typeof EARLIEST | typeof LATEST,
): Promise<PartitionTable<number>> {
  const asked = [...topics].map(([name, partitions]) => ({
    name,
    partitions: partitions.map((partitionIndex) => ({ partitionIndex, timestamp: timestamp as never })),
  }))
  const answer = await connection.request('ListOffsets', { topics: asked }, { timeoutMs: TIMEOUT_MS })
  const offsets: PartitionTable<number> = new Map()
  for (const { name, partitions } of answer.topics) {
    for (const { partitionIndex, errorCode, offset } of partitions)
      if (errorCode === ErrorCode.NONE) setPartition(offsets, name, partitionIndex, offset)
  }
  return offsets
}

export function setPartition<T>(table: PartitionTable<T>, topic: string, partition: number, value: T): void {
  const partitions = table.get(topic)
  if (partitions === undefined) table.set(topic, new Map([[partition, value]]))
  else partitions.set(partition, value)
}
