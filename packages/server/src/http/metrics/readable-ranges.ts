/**
 * Asks leaders for what a group's lag needs: the start and end offsets of partitions that have no replica here, and the
 * markers and aborted records after committed offsets.
 *
 * Owns: a connection to each of those leaders.
 * Invariant: connecting and asking each take at most `TIMEOUT_MS`.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { type Logger, NO_NODE, type NodeId, type Offset } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import { BrokerChannel, type DialNode } from '@millrace/net'
import { ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import type { NodeView } from '../../node/node.ts'

export interface ReadableRangesOptions {
  readonly logger: Logger
  readonly dialNode: DialNode
  readonly listOffsets: NodeView['listOffsets']
  readonly nodeId: NodeId
  readonly image: () => MetadataImage
}

/** By topic and partition. */
export type PartitionTable<T> = Map<string, Map<number, T>>

/** From the log start offset to the high watermark. */
export interface ReadableRange {
  readonly startOffset: number
  readonly endOffset: number
  /** The leader has reported the range, after the committed offsets were read. */
  readonly isFromLeader?: true
  /** The markers and aborted records in the range, by the committed offset from which they were counted. */
  readonly skipped?: ReadonlyMap<number, number>
}

/** The committed offsets in each partition. */
export type Commits = PartitionTable<ReadonlySet<number>>

type Send = (request: RequestOf<'ListOffsets'>) => Promise<ResponseInputOf<'ListOffsets'> | null>

interface Found {
  readonly offset: number
  readonly skipped: ReadonlyMap<number, number>
}

/** If a leader takes longer than this, its partitions are left out of the metrics. */
const TIMEOUT_MS = 500
const LATEST = -1
const EARLIEST = -2

export class ReadableRanges {
  readonly #options: ReadableRangesOptions
  readonly #brokers: BrokerChannel

  constructor(options: ReadableRangesOptions) {
    const { dialNode, nodeId, image } = options
    this.#options = options
    this.#brokers = new BrokerChannel({
      dialNode,
      nodeId,
      connectTimeoutMs: TIMEOUT_MS,
      // The first endpoint is the inter-broker listener.
      endpointOf: (broker) => image().brokers.get(broker)?.endpoints[0],
    })
  }

  /** Adds or replaces the ranges of these partitions in `known`, as far as their leaders answer. */
  async complete(known: PartitionTable<ReadableRange>, missing: Commits): Promise<void> {
    const image = this.#options.image()
    const byLeader = new Map<NodeId, Commits>()
    for (const [topic, partitions] of missing) {
      for (const [index, offsets] of partitions) {
        const leader = image.topics.partition(topic, index)?.leader
        if (leader === undefined || !image.brokers.has(leader)) continue
        const topics = byLeader.get(leader) ?? new Map()
        byLeader.set(leader, topics)
        setPartition(topics, topic, index, offsets)
      }
    }
    await Promise.all([...byLeader].map(([leader, topics]) => this.#ask(leader, topics, known)))
  }

  close(): void {
    this.#brokers.close()
  }

  /** A single node with logins may have none of its own, so it does not dial itself. */
  #askOwn(request: RequestOf<'ListOffsets'>): ReturnType<Send> {
    return Promise.race([this.#options.listOffsets(request), delay(TIMEOUT_MS, null, { ref: false })])
  }

  async #ask(leader: NodeId, topics: Commits, known: PartitionTable<ReadableRange>): Promise<void> {
    const send: Send = (request) =>
      leader === this.#options.nodeId
        ? this.#askOwn(request)
        : this.#brokers.request(leader, 'ListOffsets', request, { timeoutMs: TIMEOUT_MS })
    try {
      const [starts, ends] = await Promise.all([
        listOffsets(send, topics, EARLIEST),
        listOffsets(send, topics, LATEST),
      ])
      for (const [topic, partitions] of ends) {
        for (const [partition, { offset: endOffset, skipped }] of partitions) {
          const startOffset = starts.get(topic)?.get(partition)?.offset
          if (startOffset !== undefined)
            setPartition(known, topic, partition, { startOffset, endOffset, skipped, isFromLeader: true })
        }
      }
    } catch (error) {
      // The leader may be down. If so, its partitions will have a new leader by the next scrape.
      this.#options.logger.debug({ broker: leader, error }, 'no end offsets for the lag of groups')
    }
  }
}

/** Partitions that are answered with an error are left out. */
async function listOffsets(
  send: Send,
  topics: Commits,
  timestamp: typeof EARLIEST | typeof LATEST,
): Promise<PartitionTable<Found>> {
  const asked = [...topics].map(([name, partitions]) => ({
    name,
    partitions: [...partitions].map(([partitionIndex, offsets]) => ({
      partitionIndex,
      currentLeaderEpoch: -1 as never,
      timestamp: timestamp as never,
      maxNumOffsets: 1,
      skippedFrom: timestamp === LATEST ? ([...offsets] as Offset[]) : [],
    })),
  }))
  const answer = await send({ replicaId: NO_NODE, isolationLevel: 0, topics: asked, timeoutMs: TIMEOUT_MS })
  const found: PartitionTable<Found> = new Map()
  for (const { name, partitions } of answer?.topics ?? []) {
    for (const { partitionIndex, errorCode, offset, skipped = [] } of partitions) {
      if (errorCode !== ErrorCode.NONE || offset === undefined) continue
      const offsets = [...(topics.get(name)?.get(partitionIndex) ?? [])]
      setPartition(found, name, partitionIndex, {
        offset,
        skipped: new Map(skipped.map(({ count }, i) => [offsets[i]!, count])),
      })
    }
  }
  return found
}

export function setPartition<T>(table: PartitionTable<T>, topic: string, partition: number, value: T): void {
  const partitions = table.get(topic)
  if (partitions === undefined) table.set(topic, new Map([[partition, value]]))
  else partitions.set(partition, value)
}
