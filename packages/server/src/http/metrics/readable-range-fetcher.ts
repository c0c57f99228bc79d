/**
 * Fetches the inputs of consumer lag from partition leaders: start and end offsets, the first retry record that is not due yet,
 * and the number of transaction markers and aborted records after each committed offset.
 *
 * Owns: a connection to each of those leaders.
 * Invariant: connecting, and each of the two rounds of requests, takes at most `TIMEOUT_MS`.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { getOrInsert, type Logger, NO_NODE, type NodeId, type Offset, parseRetryTopic } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import { BrokerChannel, type DialNode } from '@millrace/net'
import { notDueTimestamp } from '@millrace/operations/lag'
import { ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import type { NodeView } from '../../node/node.ts'

export interface ReadableRangeFetcherOptions {
  readonly logger: Logger
  readonly dialNode: DialNode
  readonly listOffsets: NodeView['listOffsets']
  readonly nodeId: NodeId
  readonly image: () => MetadataImage
  /** Returns the wall-clock time, which decides whether a record in a delayed retry topic is due. */
  readonly wallMs: () => number
}

/** By topic and partition. */
export type PartitionTable<T> = Map<string, Map<number, T>>

export interface ReadableRange {
  readonly startOffset: number
  /** The last stable offset. */
  readonly end: ListedOffset
  /**
   * Set if the leader reported the range. The leader is asked after the committed offsets are read, so the range is at least as
   * recent as they are.
   */
  readonly isFromLeader?: true
  /** Only in a retry topic with a delay: the first record that is not due. */
  readonly dueEnd?: ListedOffset | undefined
  /** Fetched only if some group's committed offset is above `end`. */
  readonly highWatermark?: number | undefined
}

type CommittedOffsets = PartitionTable<ReadonlySet<number>>

type SendListOffsets = (request: RequestOf<'ListOffsets'>) => Promise<ResponseInputOf<'ListOffsets'> | null>

/** Chooses a partition's ListOffsets timestamp, given its committed offsets. Null omits the partition from the request. */
type TimestampSelector = (topic: string, partition: number, offsets: readonly number[]) => number | null

export interface ListedOffset {
  readonly offset: number
  /** Maps each committed offset to the number of transaction markers and aborted records between it and `offset`. */
  readonly skipped?: ReadonlyMap<number, number>
}

/** If a leader takes longer than this, its partitions are left out of the metrics. */
const TIMEOUT_MS = 500
const LATEST = -1
const EARLIEST = -2
const READ_UNCOMMITTED = 0
const READ_COMMITTED = 1

export class ReadableRangeFetcher {
  readonly #options: ReadableRangeFetcherOptions
  readonly #brokers: BrokerChannel

  constructor(options: ReadableRangeFetcherOptions) {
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

  /** Fetches the ranges of the `missing` partitions into `known`. Skips partitions whose leader does not respond. */
  async fetchMissing(known: PartitionTable<ReadableRange>, missing: CommittedOffsets): Promise<void> {
    const image = this.#options.image()
    const byLeader = new Map<NodeId, CommittedOffsets>()
    for (const [topic, partitions] of missing) {
      for (const [index, offsets] of partitions) {
        const leader = image.topics.partition(topic, index)?.leader
        if (leader === undefined || !image.brokers.has(leader)) continue
        const topics = getOrInsert(byLeader, leader, () => new Map())
        setPartition(topics, topic, index, offsets)
      }
    }
    await Promise.all([...byLeader].map(([leader, topics]) => this.#fetchFromLeader(leader, topics, known)))
  }

  close(): void {
    this.#brokers.close()
  }

  /** Calls this node's own broker in-process, because a secured single node may lack credentials to connect to itself. */
  #listLocalOffsets(request: RequestOf<'ListOffsets'>): ReturnType<SendListOffsets> {
    return Promise.race([this.#options.listOffsets(request), delay(TIMEOUT_MS, null, { ref: false })])
  }

  async #fetchFromLeader(
    leader: NodeId,
    topics: CommittedOffsets,
    known: PartitionTable<ReadableRange>,
  ): Promise<void> {
    const send: SendListOffsets = (request) =>
      leader === this.#options.nodeId
        ? this.#listLocalOffsets(request)
        : this.#brokers.request(leader, 'ListOffsets', request, { timeoutMs: TIMEOUT_MS })
    try {
      const [starts, ends] = await Promise.all([
        listOffsets(send, topics, () => EARLIEST),
        listOffsets(send, topics, () => LATEST),
      ])
      const wallMs = this.#options.wallMs()
      const selectDueTimestamp: TimestampSelector = (topic) => {
        const delayMs = parseRetryTopic(topic)?.delayMs
        return delayMs ? notDueTimestamp(wallMs, delayMs) : null
      }
      const selectLatestIfPastEnd: TimestampSelector = (topic, partition, offsets) =>
        offsets.some((offset) => offset > (ends.get(topic)?.get(partition)?.offset ?? Infinity))
          ? LATEST
          : null
      // Request these offsets after the end offsets, so that a retry record written meanwhile does not look due.
      const [dueEnds, highWatermarks] = await Promise.all([
        listOffsets(send, topics, selectDueTimestamp),
        listOffsets(send, topics, selectLatestIfPastEnd, READ_UNCOMMITTED),
      ])
      for (const [topic, partitions] of ends) {
        for (const [partition, end] of partitions) {
          const startOffset = starts.get(topic)?.get(partition)?.offset
          const dueEnd = dueEnds.get(topic)?.get(partition)
          const highWatermark = highWatermarks.get(topic)?.get(partition)?.offset
          if (startOffset === undefined) continue
          setPartition(known, topic, partition, {
            startOffset,
            end,
            dueEnd,
            highWatermark,
            isFromLeader: true,
          })
        }
      }
    } catch (error) {
      // The leader may be down. If so, its partitions will have a new leader by the next scrape.
      this.#options.logger.debug({ broker: leader, error }, 'no end offsets for the lag of groups')
    }
  }
}

/** Sends a ListOffsets request. Partitions whose response has an error are left out of the result. */
async function listOffsets(
  send: SendListOffsets,
  topics: CommittedOffsets,
  timestampOf: TimestampSelector,
  isolationLevel = READ_COMMITTED,
): Promise<PartitionTable<ListedOffset>> {
  const requested = [...topics].flatMap(([name, commits]) => {
    const partitions = [...commits].flatMap(([partitionIndex, [...offsets]]) => {
      const timestamp = timestampOf(name, partitionIndex, offsets)
      if (timestamp === null) return []
      return {
        partitionIndex,
        currentLeaderEpoch: -1 as never,
        timestamp: timestamp as never,
        maxNumOffsets: 1,
        skippedFrom: timestamp !== EARLIEST && isolationLevel === READ_COMMITTED ? (offsets as Offset[]) : [],
      }
    })
    return partitions.length === 0 ? [] : { name, partitions }
  })
  if (requested.length === 0) return new Map()
  const response = await send({
    replicaId: NO_NODE,
    isolationLevel,
    topics: requested,
    timeoutMs: TIMEOUT_MS,
  })
  const found: PartitionTable<ListedOffset> = new Map()
  for (const { name, partitions } of response?.topics ?? []) {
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
  getOrInsert(table, topic, () => new Map()).set(partition, value)
}
