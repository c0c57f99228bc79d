/**
 * One shard's link to the other shards of its broker: sends slices of requests to them, and answers theirs.
 *
 * Owns: one pipe to each peer. Must not know: how requests are split into slices.
 * Invariant: memory that crosses to another thread is either a copy or permanently transferred.
 */
import type { BufferPool, Timers } from '@millrace/base'
import type { RequestContext } from '@millrace/net'
import type { StagedWrites } from '@millrace/partition'
import { DeferredResponse } from '@millrace/protocol'
import type {
  ApiName,
  ApiNameOn,
  Handler,
  HandlersOf,
  NoResponse,
  RequestOf,
  ResponseInputOf,
} from '@millrace/protocol'
import type { CoordinatorPeers, ForwardedCoordinatorCall } from '../coordinator/runtime/coordinator-router.ts'
import type { ShardCoordinators } from '../coordinator/shard-coordinators.ts'
import type { UnsentRecords } from '../unsent-records.ts'
import { RpcChannel, nullIfPortClosed } from '../thread/rpc-channel.ts'
import type { Port } from '../thread/port.ts'
import { type ProduceCalls, ProduceLink } from './produce-link.ts'
import { SliceContext } from './slice-context.ts'
import type { SliceOrigin } from './slice-context.ts'
import { wrapFetchForTransfer, recordBytes } from './slice-records.ts'

export type SlicedApi = ApiNameOn<'broker', 'partition-shard' | 'every-shard'>

interface Slice<N extends SlicedApi = SlicedApi> {
  readonly api: N
  readonly id: number
  readonly request: RequestOf<N>
  readonly origin: SliceOrigin
}

interface PeerCalls extends ProduceCalls {
  answer(slice: Slice): ResponseInputOf<SlicedApi>
  /** Makes the forwarded request with this id stop waiting and respond with the data that is available. */
  hurry(id: number): void
  /** Asks the called shard to free memory by disconnecting clients that don't read their fetch responses. */
  signalPressure(nothing: null): void
  /** Tells the called shard that the caller has sent this many bytes of the called shard's records to clients. */
  written(bytes: number): void
  askCoordinator(slice: ForwardedCoordinatorCall): object
  /** The partitions of this topic that have an active coordinator on the callee. */
  coordinatorPartitions(topic: string): readonly number[]
  /**
   * Reports that a client's connection has closed. `connectionId` is the id that the coordinators received with
   * that connection's requests.
   */
  connectionClosed(connectionId: number): void
}

export interface RemoteSlice<N extends SlicedApi> {
  /** The slice's response; null if that shard died. */
  readonly answer: Promise<ResponseInputOf<N> | null>
  hurry(): void
}

/** Counts the record bytes handed to a peer shard. They count as unsent until the peer has written them to clients. */
class TransferredRecords {
  readonly #unsentRecords: UnsentRecords
  #bytes = 0
  #isPeerLost = false

  constructor(unsentRecords: UnsentRecords) {
    this.#unsentRecords = unsentRecords
  }

  add(bytes: number): void {
    if (this.#isPeerLost) this.#unsentRecords.remove(bytes)
    else this.#bytes += bytes
  }

  remove(bytes: number): void {
    this.#bytes -= bytes
    this.#unsentRecords.remove(bytes)
  }

  /** Stops counting the records that were handed to the peer shard, because that shard has died and its memory is freed. */
  onPeerLost(): void {
    this.#isPeerLost = true
    this.remove(this.#bytes)
  }
}

export interface ShardPeersOptions {
  readonly timers: Timers
  readonly pool: BufferPool
  readonly handlers: HandlersOf<SlicedApi, RequestContext>
  readonly unsentRecords: UnsentRecords
  readonly coordinators: ShardCoordinators
  /** Runs a request forwarded by another shard, and charges the time to the client's quota. */
  readonly timed: <Result>(requester: RequestContext['requester'], work: () => Result) => Result
  /** Appends that a forwarded request has staged must be written, or they would wait until this shard next reads from a socket. */
  readonly stagedWrites: StagedWrites
  /** Called when another shard needs the memory that this shard's stalled clients hold. */
  onPressure(): void
}

export class ShardPeers implements CoordinatorPeers {
  readonly #options: ShardPeersOptions
  readonly #peers = new Map<number, RpcChannel<PeerCalls, PeerCalls>>()
  readonly #produceLinks = new Map<number, ProduceLink>()
  #nextSliceId = 0

  constructor(options: ShardPeersOptions) {
    this.#options = options
  }

  /** Connects to a shard. After a restart this replaces the old pipe, and aborts the calls that waited on it. */
  connect(shard: number, port: Port): void {
    this.disconnect(shard)
    const { timers, unsentRecords, coordinators } = this.#options
    const inFlight = new Map<number, SliceContext>()
    const transferred = new TransferredRecords(unsentRecords)
    const produceLink = this.#newProduceLink(() => channel)
    const channel: RpcChannel<PeerCalls, PeerCalls> = new RpcChannel<PeerCalls, PeerCalls>(
      port,
      timers,
      {
        answer: async (slice) => {
          const response = await this.#handleSlice(slice, inFlight)
          if (slice.api !== 'Fetch') return response
          transferred.add(recordBytes(response as ResponseInputOf<'Fetch'>))
          return wrapFetchForTransfer(response as ResponseInputOf<'Fetch'>)
        },
        ...produceLink.calls,
        hurry: (id) => inFlight.get(id)?.hurry(),
        signalPressure: () => this.#options.onPressure(),
        written: (bytes) => transferred.remove(bytes),
        askCoordinator: (slice) => coordinators.handleForwardedCall(slice),
        coordinatorPartitions: (topic) => coordinators.activePartitions(topic),
        connectionClosed: (connectionId) => coordinators.onConnectionClosed(connectionId),
      },
      () => {
        transferred.onPeerLost()
        coordinators.onShardLost(shard)
      },
    )
    this.#peers.set(shard, channel)
    this.#produceLinks.set(shard, produceLink)
  }

  #newProduceLink(channel: () => RpcChannel<PeerCalls, PeerCalls>): ProduceLink {
    const { timers, pool, handlers, timed, stagedWrites } = this.#options
    return new ProduceLink({
      timers,
      pool,
      channel,
      handle: (request, origin) => {
        const result = timed(origin.requester, () =>
          handlers.Produce(request, new SliceContext(origin, null)),
        )
        stagedWrites.scheduleWrite()
        return toResponsePromise<'Produce'>(result)
      },
      writeStaged: () => stagedWrites.writeAll(),
    })
  }

  /** Closes the channel to a shard, which fails all pending calls to it. */
  disconnect(shard: number): void {
    this.#peers.get(shard)?.close()
    this.#peers.delete(shard)
    this.#produceLinks.delete(shard)
  }

  close(): void {
    for (const shard of this.#peers.keys()) this.disconnect(shard)
  }

  /** Asks all other shards to free memory by disconnecting clients that don't read their fetch responses. */
  signalPressure(): void {
    for (const peer of this.#peers.values()) void peer.call('signalPressure', null).catch(nullIfPortClosed)
  }

  shards(): number[] {
    return [...this.#peers.keys()]
  }

  askCoordinator(shard: number, slice: ForwardedCoordinatorCall): Promise<object | null> {
    return (
      this.#peers.get(shard)?.call('askCoordinator', slice).catch(nullIfPortClosed) ?? Promise.resolve(null)
    )
  }

  async coordinatorPartitions(topic: string): Promise<readonly number[]> {
    const asked = [...this.#peers.values()].map((peer) =>
      peer.call('coordinatorPartitions', topic).catch(nullIfPortClosed),
    )
    return (await Promise.all(asked)).flatMap((partitions) => partitions ?? [])
  }

  connectionClosed(connectionId: number): void {
    for (const peer of this.#peers.values())
      void peer.call('connectionClosed', connectionId).catch(nullIfPortClosed)
  }

  /** Forwards part of a request to another shard. The records are copied at once, so the caller may reuse their memory. */
  sendSlice<N extends SlicedApi>(
    shard: number,
    api: N,
    request: RequestOf<N>,
    context: RequestContext,
  ): RemoteSlice<N> {
    const peer = this.#peers.get(shard)
    if (peer === undefined) return { answer: Promise.resolve(null), hurry() {} }
    if (api === 'Produce') {
      const answer = this.#produceLinks.get(shard)!.send(request as RequestOf<'Produce'>, context)
      return { answer: answer as RemoteSlice<N>['answer'], hurry() {} }
    }
    const id = this.#nextSliceId++
    const { requester, receivedAtMs } = context
    const slice = { api, id, request, origin: { requester, receivedAtMs } } as Slice
    const answer = peer.call('answer', slice) as Promise<ResponseInputOf<N>>
    const onResponse = (response: ResponseInputOf<N>): ResponseInputOf<N> => {
      const bytes = api === 'Fetch' ? recordBytes(response as ResponseInputOf<'Fetch'>) : 0
      if (bytes > 0) context.afterWritten(() => void peer.call('written', bytes).catch(nullIfPortClosed))
      return response
    }
    return {
      answer: answer.then(onResponse, nullIfPortClosed),
      hurry: () => void peer.call('hurry', id).catch(nullIfPortClosed),
    }
  }

  async #handleSlice<N extends SlicedApi>(
    { api, id, request, origin }: Slice<N>,
    inFlight: Map<number, SliceContext>,
  ): Promise<ResponseInputOf<N>> {
    const context = new SliceContext(origin, null)
    inFlight.set(id, context)
    try {
      const handler = this.#options.handlers[api] as unknown as Handler<N, RequestContext>
      const result = this.#options.timed(origin.requester, () => handler(request, context))
      this.#options.stagedWrites.scheduleWrite()
      return await toResponsePromise(result)
    } finally {
      inFlight.delete(id)
    }
  }
}

/** Turns a handler's response into a promise. A slice always has a response, because splitting turns acks=0 into acks=1. */
export function toResponsePromise<N extends ApiName>(
  answer: ReturnType<Handler<N, RequestContext>>,
): Promise<ResponseInputOf<N>> {
  type HandlerResponse = ResponseInputOf<N> | NoResponse
  if (answer instanceof DeferredResponse) {
    return new Promise((resolve) =>
      (answer as DeferredResponse<HandlerResponse>).whenComplete((given) =>
        resolve(given as ResponseInputOf<N>),
      ),
    )
  }
  return Promise.resolve(answer as HandlerResponse | Promise<HandlerResponse>) as Promise<ResponseInputOf<N>>
}
