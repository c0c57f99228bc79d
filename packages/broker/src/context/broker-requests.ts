/**
 * Sends a shard's own requests to any broker. A request for this broker goes straight to the shard's handlers, without a
 * socket.
 *
 * Owns: the shard's connections for such requests. Must not know: what is requested, whether it may be retried.
 */
import type { Clock, NodeId } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import { BrokerChannel, type DialNode, localRequester, type RequestContext } from '@millrace/net'
import { apiOf, DeferredResponse } from '@millrace/protocol'
import type { Handler, HandlersOf, RequestInputOf, RequestOf, ResponseInputOf } from '@millrace/protocol'
import { copyByteFields } from './byte-fields.ts'
import { SliceContext } from './slice-context.ts'

/** The APIs that brokers call on each other for transactions, share groups, metrics, the schema registry and backups. */
type InterBrokerApi =
  | 'AddPartitionsToTxn'
  | 'WriteTxnMarkers'
  | 'ListOffsets'
  | 'DescribeShareGroupOffsets'
  | 'Fetch'
  | 'Produce'
  | 'CutBackup'
  | 'RestorePartitions'
  | 'OffsetCommit'
  | 'OffsetFetch'
  | 'ListGroups'
  | 'ReadShareState'
  | 'WriteShareState'
  | 'DescribeSharePartitions'

export interface BrokerRequestsOptions {
  readonly nodeId: NodeId
  readonly clock: Clock
  readonly dialNode: DialNode
  image(): MetadataImage
  /** This broker's request handlers, which forward a request to whichever shard owns its partitions. */
  handlers(): Partial<HandlersOf<InterBrokerApi, RequestContext>>
  /** Runs after a Produce request was passed to these handlers. No socket read then causes the write of its batches. */
  onProduced(): void
}

const CONNECT_TIMEOUT_MS = 1000

export class BrokerRequests {
  readonly #options: BrokerRequestsOptions
  readonly #channel: BrokerChannel

  constructor(options: BrokerRequestsOptions) {
    const { nodeId, dialNode, image } = options
    this.#options = options
    this.#channel = new BrokerChannel({
      nodeId,
      dialNode,
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      endpointOf: (broker) => image().brokers.get(broker)?.endpoints[0],
    })
  }

  /**
   * Uses the API's newest version, even if it is not advertised.
   * @param timeoutMs applies only to other brokers
   * @throws as `BrokerChannel.request`
   */
  async send<N extends InterBrokerApi>(
    broker: NodeId,
    api: N,
    request: RequestOf<N>,
    timeoutMs: number,
  ): Promise<ResponseInputOf<N>> {
    const { nodeId, clock, handlers } = this.#options
    const version = apiOf(api).served.max
    if (broker !== nodeId) {
      const response = await this.#channel.request(broker, api, request as RequestInputOf<N>, {
        timeoutMs,
        version,
      })
      return response as ResponseInputOf<N>
    }
    const requester = localRequester(`broker-${nodeId}`, version)
    const context = new SliceContext({ requester, receivedAtMs: clock.monoMs() }, null)
    const result = (handlers()[api] as Handler<N, RequestContext>)(request, context)
    if (api === 'Produce') this.#options.onProduced()
    const pending =
      result instanceof DeferredResponse ? new Promise((resolve) => result.whenComplete(resolve)) : result
    const response = (await pending) as ResponseInputOf<N>
    // Fetched records are in pooled memory, so they must be copied.
    const owned = api === 'Fetch' ? copyByteFields(response) : response
    context.release()
    return owned
  }

  close(): void {
    this.#channel.close()
  }
}
