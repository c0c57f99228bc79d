/**
 * One shard's link to the other shards of its broker: sends slices of requests to them, and answers theirs.
 *
 * Owns: one pipe to each peer. Must not know: how requests are split into slices.
 * Invariant: memory that crosses to another thread is a copy, transferred, or lent until the other thread releases it.
 */
import type { Disk, Timers } from '@millrace/base'
import type { ConnectedContext, RequestContext } from '@millrace/net'
import type { StagedWrites } from '@millrace/partition'
import { NO_RESPONSE } from '@millrace/protocol'
import type {
  ApiNameOn,
  Handler,
  HandlersOf,
  NoResponse,
  RequestOf,
  ResponseInputOf,
} from '@millrace/protocol'
import { toResponsePromise } from '../context/response-promise.ts'
import type { CoordinatorPeers, ForwardedCoordinatorCall } from '../coordinator/runtime/coordinator-router.ts'
import type { ShardCoordinators } from '../coordinator/shard-coordinators.ts'
import type { FetchSource } from '../fetch/fetch-source.ts'
import type { PartitionWatches } from '../fetch/partition-watches.ts'
import type { ReplicaServing } from '../replica-fetch/replica-serving.ts'
import type { ShareCalls, ShareChannel, ShareLink } from '../share/share-link.ts'
import { RpcChannel, nullIfPortClosed } from '../thread/rpc-channel.ts'
import type { Port } from '../thread/port.ts'
import type { BatchRing } from './batch-ring.ts'
import { FetchLender, type FetchLenderOptions } from './fetch-lender.ts'
import type { OwnerCalls, ReaderCalls } from './fetch-link.ts'
import { type FollowerCalls, FollowerLink } from './follower-link.ts'
import { type ProduceCalls, ProduceLink } from './produce-link.ts'
import { RemoteSource } from './remote-source.ts'
import { SliceContext } from '../context/slice-context.ts'
import type { SliceOrigin } from '../context/slice-context.ts'

export type SlicedApi = ApiNameOn<'broker', 'partition-shard' | 'every-shard'>

interface Slice<N extends SlicedApi = SlicedApi> {
  readonly api: N
  readonly request: RequestOf<N>
  readonly origin: SliceOrigin
}

interface PeerCalls extends ProduceCalls, OwnerCalls, ReaderCalls, FollowerCalls, ShareCalls {
  answer(slice: Slice): ResponseInputOf<SlicedApi>
  /** Asks the called shard to free memory by disconnecting clients that don't read their fetch responses. */
  signalPressure(nothing: null): void
  /** Does nothing. Calls arrive in order, so the response shows that all earlier ones have arrived. */
  ping(nothing: null): void
  askCoordinator(slice: ForwardedCoordinatorCall): object
  /** The partitions of this topic that have an active coordinator on the callee. */
  coordinatorPartitions(topic: string): readonly number[]
  /**
   * Reports that a client's connection has closed. `connectionId` is the id that the coordinators received with
   * that connection's requests.
   */
  connectionClosed(connectionId: number): void
}

export interface ShardPeersOptions {
  readonly timers: Timers
  readonly ring: BatchRing
  readonly handlers: HandlersOf<SlicedApi, RequestContext>
  readonly disk: Disk
  readonly reads: Omit<FetchLenderOptions, 'timed'>
  readonly watches: PartitionWatches
  readonly coordinators: ShardCoordinators
  readonly shareGroups: { link(shard: number, channel: () => ShareChannel): ShareLink }
  readonly replicaServing: ReplicaServing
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
  readonly #followerLinks = new Map<number, FollowerLink>()
  readonly #fetchSources = new Map<number, RemoteSource>()

  constructor(options: ShardPeersOptions) {
    this.#options = options
  }

  /** Connects to a shard. After a restart this replaces the old pipe, and aborts the calls that waited on it. */
  connect(shard: number, port: Port): void {
    this.disconnect(shard)
    const { timers, disk, reads, timed, watches, coordinators, replicaServing } = this.#options
    const notify: RpcChannel<PeerCalls, PeerCalls>['notify'] = (name, argument, transfer) =>
      channel.notify(name, argument, transfer)
    const lender = new FetchLender({ ...reads, timed }, notify)
    const source = new RemoteSource(disk, watches.onChange, notify)
    const produceLink = this.#newProduceLink(() => channel)
    const followerLink = new FollowerLink(replicaServing, () => channel)
    const shareLink = this.#options.shareGroups.link(shard, () => channel)
    const channel: RpcChannel<PeerCalls, PeerCalls> = new RpcChannel<PeerCalls, PeerCalls>(
      port,
      timers,
      {
        ...produceLink.calls,
        ...followerLink.calls,
        ...lender.calls,
        ...source.calls,
        ...shareLink.calls,
        answer: (slice) => this.#handleSlice(slice),
        signalPressure: () => this.#options.onPressure(),
        ping: () => {},
        askCoordinator: (slice) => coordinators.handleForwardedCall(slice),
        coordinatorPartitions: (topic) => coordinators.activePartitions(topic),
        connectionClosed: (connectionId) => coordinators.onConnectionClosed(connectionId),
      },
      () => {
        this.#fetchSources.delete(shard)
        this.#followerLinks.delete(shard)
        produceLink.close()
        followerLink.close()
        lender.close()
        watches.onShardLost(shard)
        source.close()
        coordinators.onShardLost(shard)
        shareLink.close()
      },
    )
    this.#peers.set(shard, channel)
    this.#produceLinks.set(shard, produceLink)
    this.#followerLinks.set(shard, followerLink)
    this.#fetchSources.set(shard, source)
    lender.open()
    shareLink.open()
  }

  /** @returns undefined while that shard is down */
  fetchSource(shard: number): FetchSource | undefined {
    return this.#fetchSources.get(shard)
  }

  /** Closes the connection if that shard does not run. The follower then asks again where its partitions are. */
  forwardFollowerFetch(
    shard: number,
    request: RequestOf<'Fetch'>,
    context: ConnectedContext,
  ): Promise<ResponseInputOf<'Fetch'> | NoResponse> | NoResponse {
    const link = this.#followerLinks.get(shard)
    if (link !== undefined) return link.forward(request, context)
    context.connection.close('a follower has asked for a shard that does not run', 'rerouted')
    return NO_RESPONSE
  }

  #newProduceLink(channel: () => RpcChannel<PeerCalls, PeerCalls>): ProduceLink {
    const { timers, ring, handlers, timed, stagedWrites } = this.#options
    return new ProduceLink({
      timers,
      ring,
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

  /** Resolves when the shard has received everything that was sent to it so far, or has died. */
  async whenDelivered(shard: number): Promise<void> {
    await this.#peers.get(shard)?.call('ping', null).catch(nullIfPortClosed)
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

  /**
   * Forwards part of a request to another shard. The records are copied at once, so the caller may reuse their memory.
   * @returns the slice's response; null if that shard died
   */
  sendSlice<N extends SlicedApi>(
    shard: number,
    api: N,
    request: RequestOf<N>,
    context: RequestContext,
  ): Promise<ResponseInputOf<N> | null> {
    const peer = this.#peers.get(shard)
    if (peer === undefined) return Promise.resolve(null)
    if (api === 'Produce')
      return this.#produceLinks
        .get(shard)!
        .send(request as RequestOf<'Produce'>, context) as Promise<ResponseInputOf<N> | null>
    const { requester, receivedAtMs } = context
    const slice = { api, request, origin: { requester, receivedAtMs } } as Slice
    return (peer.call('answer', slice) as Promise<ResponseInputOf<N>>).catch(nullIfPortClosed)
  }

  #handleSlice<N extends SlicedApi>({ api, request, origin }: Slice<N>): Promise<ResponseInputOf<N>> {
    const handler = this.#options.handlers[api] as unknown as Handler<N, RequestContext>
    const result = this.#options.timed(origin.requester, () =>
      handler(request, new SliceContext(origin, null)),
    )
    this.#options.stagedWrites.scheduleWrite()
    return toResponsePromise(result)
  }
}
