/**
 * Keeps a shard from serving with users and ACLs that are older than its supervisor's. The supervisor stores the offset of each
 * security change in shared memory, and then sends the change past the shard's queue. A shard that has not applied that offset
 * takes nothing from its clients or from other shards. So it holds them only until it has read one message.
 *
 * Must not know: what a change contains.
 * Invariant: the messages of a port keep their order.
 */
import type { Offset } from '@millrace/base'
import type { Port } from '../thread/port.ts'

export function newSecurityMemory(): SharedArrayBuffer {
  return new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT)
}

/** Stores only the offset's low 32 bits, which suffice to tell it from a shard's and need no `bigint`. */
export function storeSecurityOffset(memory: SharedArrayBuffer, offset: Offset): void {
  Atomics.store(new Int32Array(memory), 0, offset)
}

export class SecurityBarrier {
  readonly #newest: Int32Array
  #applied = 0
  readonly #heldDeliveries: (() => void)[] = []

  constructor(memory: SharedArrayBuffer) {
    this.#newest = new Int32Array(memory)
  }

  get isBehind(): boolean {
    return Atomics.load(this.#newest, 0) !== this.#applied
  }

  onApplied(offset: Offset): void {
    this.#applied = offset | 0
    if (!this.isBehind) for (const deliver of this.#heldDeliveries.splice(0)) deliver()
  }

  /**
   * Holds another shard's messages while this shard is behind. They bring forwarded requests, and the records for which this
   * shard's fetches wait.
   */
  guard(port: Port): Port {
    let isClosed = false
    const pass = (deliver: (message: unknown) => void, message?: unknown): void => {
      if (this.isBehind) this.#heldDeliveries.push(() => isClosed || deliver(message))
      else deliver(message)
    }
    return {
      post: (message, transfer) => port.post(message, transfer),
      listen: (onMessage, onClose) =>
        port.listen(
          (message) => pass(onMessage, message),
          () => pass(onClose),
        ),
      close() {
        isClosed = true
        port.close()
      },
    }
  }
}
