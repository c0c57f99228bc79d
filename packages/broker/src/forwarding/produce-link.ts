/**
 * Forwards slices of Produce requests between this shard and one other, in both directions.
 *
 * The sender copies a slice's batches into a pooled buffer, and transfers it. The receiver writes them to its logs, and transfers
 * the buffer back. With a new buffer for each slice, V8 would run one full garbage collection after another in both threads.
 *
 * Owns: the other shard's buffers until they go back, and the requesters that both sides know.
 * Must not know: how requests are split, what the handler does.
 * Invariants: slices are handled in the order of `send`. A buffer goes back only after its staged batches are written.
 */
import type { BufferPool, Timers } from '@millrace/base'
import type { RequestContext, Requester } from '@millrace/net'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import { nullIfPortClosed, type RpcChannel } from '../thread/rpc-channel.ts'
import {
  flattenRequest,
  flattenResponse,
  recordBytesOf,
  restoreRequest,
  restoreResponse,
} from './produce-slice.ts'
import type { FlatRequest, FlatResponse } from './produce-slice.ts'
import type { SliceOrigin } from './slice-context.ts'

/** `requester` is null if the receiver has it in that slot already. */
type ProduceSlice = readonly [
  slot: number,
  requester: Requester | null,
  receivedAtMs: number,
  request: FlatRequest,
  memory: ArrayBuffer,
]

export interface ProduceCalls {
  produce(slice: ProduceSlice): Promise<FlatResponse>
  returnBuffers(buffers: ArrayBuffer[]): void
}

export interface ProduceLinkOptions {
  readonly timers: Timers
  readonly pool: BufferPool
  readonly channel: () => Pick<RpcChannel<ProduceCalls, ProduceCalls>, 'call' | 'notify'>
  /** Appends the batches. They may stay staged in the request's memory until `writeStaged`. */
  handle(request: RequestOf<'Produce'>, origin: SliceOrigin): Promise<ResponseInputOf<'Produce'>>
  writeStaged(): void
}

/** A smaller slice gets a buffer of its own size, which is not returned. The smallest pooled buffer would be mostly empty. */
const POOLED_BYTES_MIN = 4096
/** Buffers normally go back with the next response. This many bytes of them are worth a message of their own. */
const HELD_BYTES_MAX = 512 * 1024
/** The number of requesters that both sides remember. A new one replaces the oldest. */
const REQUESTERS_MAX = 256

export class ProduceLink {
  readonly calls: ProduceCalls = {
    produce: (slice) => this.#handleSlice(slice),
    returnBuffers: (buffers) => {
      for (const memory of buffers) this.#options.pool.give(Buffer.from(memory))
    },
  }
  readonly #options: ProduceLinkOptions
  /** The slots of the requesters that this shard has sent, oldest first. */
  readonly #sentRequesters = new Map<Requester, number>()
  readonly #receivedRequesters: Requester[] = []
  /** The other shard's buffers that hold staged batches. */
  #staged: ArrayBuffer[] = []
  /** The other shard's buffers that are ready to go back. */
  #held: ArrayBuffer[] = []
  #heldBytes = 0
  #unansweredSlices = 0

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
    const { pool, channel } = this.#options
    const bytes = recordBytesOf(request)
    const buffer = bytes < POOLED_BYTES_MIN ? Buffer.allocUnsafeSlow(bytes) : pool.take(bytes)
    const memory = buffer.buffer as ArrayBuffer
    const knownSlot = this.#sentRequesters.get(requester)
    const slice: ProduceSlice = [
      knownSlot ?? this.#assignSlot(requester),
      knownSlot === undefined ? requester : null,
      receivedAtMs,
      flattenRequest(request, buffer),
      memory,
    ]
    return channel()
      .call('produce', slice, [memory])
      .then((response) => restoreResponse(response, request), nullIfPortClosed)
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

  async #handleSlice([slot, sent, receivedAtMs, flat, memory]: ProduceSlice): Promise<FlatResponse> {
    if (sent !== null) this.#receivedRequesters[slot] = sent
    const origin = { requester: this.#receivedRequesters[slot]!, receivedAtMs }
    if (memory.byteLength >= POOLED_BYTES_MIN && this.#staged.push(memory) === 1)
      this.#options.timers.endOfTurn(this.#writeStaged)
    this.#unansweredSlices++
    try {
      return flattenResponse(await this.#options.handle(restoreRequest(flat, Buffer.from(memory)), origin))
    } finally {
      this.#unansweredSlices--
      this.#returnBuffers()
    }
  }

  readonly #writeStaged = (): void => {
    this.#options.writeStaged()
    for (const memory of this.#staged) {
      this.#held.push(memory)
      this.#heldBytes += memory.byteLength
    }
    this.#staged = []
    if (this.#unansweredSlices === 0 || this.#heldBytes >= HELD_BYTES_MAX) this.#returnBuffers()
  }

  #returnBuffers(): void {
    const buffers = this.#held
    if (buffers.length === 0) return
    this.#held = []
    this.#heldBytes = 0
    this.#options.channel().notify('returnBuffers', buffers, buffers)
  }
}
