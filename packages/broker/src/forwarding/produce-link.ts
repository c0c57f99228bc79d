/**
 * Forwards slices of Produce requests between this shard and one other, in both directions.
 *
 * The sender copies a slice's batches into its shared ring, and the receiver writes them from there to its logs. If the ring is
 * full, because some shard is far behind, a slice gets a buffer of its own. The connections' Produce windows limit both.
 *
 * Owns: the borrowed regions until they are released, and the requesters that both sides know.
 * Must not know: how requests are split, what the handler does.
 * Invariants: slices are handled in the order of `send`. A region is released only after its staged batches are written.
 */
import type { Timers } from '@millrace/base'
import type { RequestContext, Requester } from '@millrace/net'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import { nullIfPortClosed, type RpcChannel } from '../thread/rpc-channel.ts'
import { type BatchRing, RingMemory } from './batch-ring.ts'
import {
  flattenRequest,
  flattenResponse,
  recordBytesOf,
  restoreRequest,
  restoreResponse,
} from './produce-slice.ts'
import type { FlatRequest, FlatResponse } from './produce-slice.ts'
import type { SliceOrigin } from '../context/slice-context.ts'

/** `requester` is null if the receiver has it in that slot already. `batches` is a region of the sender's ring, or a buffer. */
type ProduceSlice = readonly [
  slot: number,
  requester: Requester | null,
  receivedAtMs: number,
  request: FlatRequest,
  batches: number | ArrayBuffer,
]

export interface ProduceCalls {
  produce(slice: ProduceSlice): Promise<FlatResponse>
  /** The regions of later slices are in this memory. */
  useRing(shared: SharedArrayBuffer): void
}

export interface ProduceLinkOptions {
  readonly timers: Timers
  /** This shard's ring, which all its links use. */
  readonly ring: BatchRing
  readonly channel: () => Pick<RpcChannel<ProduceCalls, ProduceCalls>, 'call' | 'notify'>
  /** Appends the batches. They may stay staged in the request's memory until `writeStaged`. */
  handle(request: RequestOf<'Produce'>, origin: SliceOrigin): Promise<ResponseInputOf<'Produce'>>
  writeStaged(): void
}

/** The number of requesters that both sides remember. A new one replaces the oldest. */
const REQUESTERS_MAX = 256

export class ProduceLink {
  readonly calls: ProduceCalls = {
    produce: (slice) => this.#handleSlice(slice),
    useRing: (shared) => {
      this.#releaseRegions()
      this.#receivedRing = new RingMemory(shared)
    },
  }
  readonly #options: ProduceLinkOptions
  /** The slots of the requesters that this shard has sent, oldest first. */
  readonly #sentRequesters = new Map<Requester, number>()
  readonly #receivedRequesters: Requester[] = []
  #sentRing: RingMemory | null = null
  #receivedRing: RingMemory | null = null
  /** The regions of `#receivedRing` that hold staged batches. */
  readonly #borrowed: number[] = []
  #isClosed = false

  constructor(options: ProduceLinkOptions) {
    this.#options = options
  }

  /**
   * The records are copied at once, so the caller may reuse their memory.
   * @returns null if the other shard died
   */
  send(
    request: RequestOf<'Produce'>,
    { requester, receivedAtMs }: RequestContext,
  ): Promise<ResponseInputOf<'Produce'> | null> {
    if (this.#isClosed) return Promise.resolve(null)
    const bytes = recordBytesOf(request)
    const region = this.#reserveRegion(bytes)
    const buffer = region === null ? Buffer.allocUnsafeSlow(bytes) : this.#options.ring.memory.bytes
    const transfer = region === null ? [buffer.buffer as ArrayBuffer] : []
    const knownSlot = this.#sentRequesters.get(requester)
    const slice: ProduceSlice = [
      knownSlot ?? this.#assignSlot(requester),
      knownSlot === undefined ? requester : null,
      receivedAtMs,
      flattenRequest(request, buffer, region ?? 0),
      region ?? transfer[0]!,
    ]
    return this.#options
      .channel()
      .call('produce', slice, transfer)
      .then((response) => restoreResponse(response, request), nullIfPortClosed)
  }

  /** Call this when the channel has closed. */
  close(): void {
    this.#isClosed = true
    if (this.#sentRing !== null) this.#options.ring.onBorrowerLost()
  }

  #reserveRegion(bytes: number): number | null {
    const { ring, channel } = this.#options
    const region = ring.tryReserve(bytes)
    if (ring.memory !== this.#sentRing) channel().notify('useRing', ring.memory.shared)
    this.#sentRing = ring.memory
    return region
  }

  #assignSlot(requester: Requester): number {
    const slots = this.#sentRequesters
    let slot = slots.size
    if (slot === REQUESTERS_MAX) {
      const [oldest, oldestSlot] = slots.entries().next().value!
      slots.delete(oldest)
      slot = oldestSlot
    }
    slots.set(requester, slot)
    return slot
  }

  async #handleSlice([slot, sent, receivedAtMs, flat, batches]: ProduceSlice): Promise<FlatResponse> {
    if (sent !== null) this.#receivedRequesters[slot] = sent
    const origin = { requester: this.#receivedRequesters[slot]!, receivedAtMs }
    const isInRing = typeof batches === 'number'
    if (isInRing && this.#borrowed.push(batches) === 1) this.#options.timers.endOfTurn(this.#releaseRegions)
    const request = isInRing
      ? restoreRequest(flat, this.#receivedRing!.bytes, batches)
      : restoreRequest(flat, Buffer.from(batches), 0)
    return flattenResponse(await this.#options.handle(request, origin))
  }

  readonly #releaseRegions = (): void => {
    if (this.#borrowed.length === 0) return
    this.#options.writeStaged()
    for (const region of this.#borrowed) this.#receivedRing!.release(region)
    this.#borrowed.length = 0
  }
}
