/**
 * Reads from other brokers' replicas, so that this shard can repair its logs.
 *
 * Owns: its connections. They are not shared, because a broker of an earlier release closes the connection when it receives a
 * ReadReplica request. For such a broker, the reader falls back to Fetch with Kafka's "debugging consumer" replica id, which
 * returns committed records from any replica.
 */
import { getOrInsert, NO_LEADER_EPOCH, ownedCopy, Semaphore } from '@millrace/base'
import type { NodeId, Offset } from '@millrace/base'
import { BrokerChannel, ConnectionError, UnsupportedApiError } from '@millrace/net'
import type { ReplicaBatches } from '@millrace/partition'
import { ErrorCode, errorInfo, type RequestOf } from '@millrace/protocol'
import { buildEmptyBatch, RECORD_BATCH_HEADER_BYTES, RecordBatchView } from '@millrace/record'
import { DEBUGGING_CONSUMER } from '../fetch/fetch-read.ts'
import type { ShardContext } from '../context/shard-context.ts'

type Request = RequestOf<'ReadReplica'>

const CONNECT_TIMEOUT_MS = 1000
const TIMEOUT_MS = 5000
/** The last Fetch version without `replicaState`. With that field, a broker would treat the fetch as a follower's. */
const FETCH_VERSION = 14
const FETCH_BYTES = 2 ** 20
/** Concurrent reads per broker. Bounds the memory for responses when many replicas need repair at once. */
const IN_FLIGHT_MAX = 4
const NO_BYTES = Buffer.alloc(0)

export class ReplicaReader {
  readonly #channel: BrokerChannel
  readonly #inFlight = new Map<NodeId, Semaphore>()

  constructor({ config, dialNode, cluster }: ShardContext) {
    this.#channel = new BrokerChannel({
      nodeId: config.nodeId,
      dialNode,
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      endpointOf: (broker) => cluster.image.brokers.get(broker)?.endpoints[0],
    })
  }

  /** Rejects if the broker gives no usable response. */
  read(broker: NodeId, request: Request, isCompacted: boolean): Promise<ReplicaBatches> {
    const inFlight = getOrInsert(this.#inFlight, broker, () => new Semaphore(IN_FLIGHT_MAX))
    return inFlight.run(async () => {
      try {
        const response = await this.#channel.request(broker, 'ReadReplica', request, {
          timeoutMs: TIMEOUT_MS,
        })
        requireSuccess(response.errorCode)
        return { ...response, records: ownedCopy(response.records ?? NO_BYTES) }
      } catch (error) {
        const wasClosed =
          error instanceof ConnectionError && (error.reason === 'eof' || error.reason === 'reset')
        if (!wasClosed && !(error instanceof UnsupportedApiError)) throw error
        return this.#readViaFetch(broker, request, isCompacted)
      }
    })
  }

  close(): void {
    this.#channel.close()
  }

  async #readViaFetch(broker: NodeId, request: Request, isCompacted: boolean): Promise<ReplicaBatches> {
    const { topic, topicId, partition, offset, endOffset } = request
    const fetch = async (fetchOffset: Offset) => {
      const body = {
        replicaId: DEBUGGING_CONSUMER as NodeId,
        maxWaitMs: 0,
        minBytes: 0,
        topics: [
          { topic, topicId, partitions: [{ partition, fetchOffset, partitionMaxBytes: FETCH_BYTES }] },
        ],
      }
      const options = { timeoutMs: TIMEOUT_MS, version: FETCH_VERSION }
      const { errorCode, responses } = await this.#channel.request(broker, 'Fetch', body, options)
      requireSuccess(errorCode)
      return responses[0]!.partitions[0]!
    }
    // An out-of-range fetch does not return the log end offset, so it is retried below at the log start offset.
    let response = await fetch(offset)
    const hasRecords = response.errorCode === ErrorCode.NONE && offset < endOffset
    for (let tries = 0; tries < 2 && response.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE; tries++)
      response = await fetch(Math.max(0, response.logStartOffset) as Offset)
    requireSuccess(response.errorCode)
    const { logStartOffset, highWatermark: logEndOffset } = response
    const records = hasRecords ? fillLeadingGap(ownedCopy(response.records ?? NO_BYTES), offset) : NO_BYTES
    // A Fetch response does not say how far the log is compacted. Infinity assumes the worst, so that a repair never combines
    // these batches with another replica's.
    const droppedTombstonesEnd = (isCompacted ? Infinity : 0) as Offset
    const compaction = { cleanedEndOffset: 0 as Offset, droppedTombstonesEnd }
    return { records, isComplete: true, logStartOffset, logEndOffset, ...compaction }
  }
}

function requireSuccess(errorCode: number): void {
  if (errorCode !== ErrorCode.NONE) throw new Error(errorInfo(errorCode).name)
}

/**
 * If the records start after `offset`, prepends an empty batch that covers the missing offsets. Such a gap is normal in a
 * consumer's Fetch response, which omits empty batches. But the caller expects a ReadReplica result, in which a gap means
 * corruption.
 */
function fillLeadingGap(records: Buffer, offset: Offset): Buffer {
  const first = records.length < RECORD_BATCH_HEADER_BYTES ? offset : new RecordBatchView(records).baseOffset
  if (first <= offset) return records
  return Buffer.concat([buildEmptyBatch(offset, (first - 1) as Offset, NO_LEADER_EPOCH), records])
}
