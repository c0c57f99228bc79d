/**
 * A `MessageChannel` within one thread, driven by `Env`, so that a seed decides when each message arrives.
 *
 * As with Node's ports, a message is cloned and its memory transferred at once, it arrives in a later turn and in order, and
 * closing either end closes both, after the other end has received what was posted before.
 */
import type { Env, TimerId } from '@millrace/base'
import type { Port, Transfer } from './port.ts'

type PortEnv = Pick<Env, 'timers' | 'rng'>

const DELAY_MS_MAX = 0.1
/** One in this many deliveries is late, as when the receiving thread has to wait for a core. */
const LATE_ONE_IN = 32
const LATE_MS_MAX = 4

/** Each end runs its callbacks on the timers of its own `Env`. */
export function memoryChannel(first: PortEnv, second: PortEnv): [MemoryPort, MemoryPort] {
  const ports: [MemoryPort, MemoryPort] = [
    new MemoryPort(first, () => ports[1]),
    new MemoryPort(second, () => ports[0]),
  ]
  return ports
}

export class MemoryPort implements Port {
  readonly #env: PortEnv
  readonly #peer: () => MemoryPort
  #inbox: unknown[] = []
  #listener: { onMessage(message: unknown): void; onClose(): void } | null = null
  #delivery: TimerId | null = null
  /** Either end was closed. */
  #isClosed = false

  constructor(env: PortEnv, peer: () => MemoryPort) {
    this.#env = env
    this.#peer = peer
  }

  post(message: unknown, transfer: readonly Transfer[]): void {
    const clone = structuredClone(message, { transfer: transfer as ArrayBuffer[] })
    if (this.#isClosed) return
    const peer = this.#peer()
    peer.#inbox.push(clone)
    peer.#scheduleDelivery()
  }

  listen(onMessage: (message: unknown) => void, onClose: () => void): void {
    this.#listener = { onMessage, onClose }
    this.#scheduleDelivery()
  }

  close(): void {
    this.#inbox = []
    for (const end of [this, this.#peer()]) {
      end.#isClosed = true
      end.#scheduleDelivery()
    }
  }

  /** Closes the end of a thread that has ended, without touching that thread's `Env`. */
  abandon(): void {
    this.#listener = null
    this.close()
  }

  #scheduleDelivery(): void {
    if (this.#delivery !== null || this.#listener === null) return
    if (this.#inbox.length === 0 && !this.#isClosed) return
    const { timers, rng } = this.#env
    const delayMsMax = rng.below(LATE_ONE_IN) === 0 ? LATE_MS_MAX : DELAY_MS_MAX
    this.#delivery = timers.after((delayMsMax * rng.below(101)) / 100, () => this.#deliver())
  }

  #deliver(): void {
    this.#delivery = null
    const listener = this.#listener
    if (listener === null) return
    if (this.#inbox.length === 0) {
      this.#listener = null
      return listener.onClose()
    }
    const message = this.#inbox.shift()
    // Later messages follow at once, because a thread that has woken up reads its whole queue.
    if (this.#inbox.length > 0 || this.#isClosed)
      this.#delivery = this.#env.timers.after(0, () => this.#deliver())
    listener.onMessage(message)
  }
}
