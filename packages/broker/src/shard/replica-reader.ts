/** Reads from other brokers' replicas, so that this shard can repair its logs. Owns: its connections. */
import { getOrInsert, ownedCopy, Semaphore } from '@millrace/base'
import type { NodeId } from '@millrace/base'
import { BrokerChannel } from '@millrace/net'
import type { ReplicaBatches } from '@millrace/partition'
import { ErrorCode, errorInfo, type RequestOf } from '@millrace/protocol'
import type { ShardContext } from '../context/shard-context.ts'

type Request = RequestOf<'ReadReplica'>

const CONNECT_TIMEOUT_MS = 1000
const TIMEOUT_MS = 5000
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
  read(broker: NodeId, request: Request): Promise<ReplicaBatches> {
    const inFlight = getOrInsert(this.#inFlight, broker, () => new Semaphore(IN_FLIGHT_MAX))
    return inFlight.run(async () => {
      const response = await this.#channel.request(broker, 'ReadReplica', request, { timeoutMs: TIMEOUT_MS })
      if (response.errorCode !== ErrorCode.NONE) throw new Error(errorInfo(response.errorCode).name)
      return { ...response, records: ownedCopy(response.records ?? NO_BYTES) }
    })
  }

  close(): void {
    this.#channel.close()
  }
}
