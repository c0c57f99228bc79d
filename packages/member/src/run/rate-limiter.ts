/**
 * A sliding-window limit on how many messages start to be processed.
 *
 * Invariant: if the caller respects `earliestStartMs`, no span of `perMs` has more than `max` starts.
 */

export interface RateLimit {
  readonly max: number
  readonly perMs: number
}

/**
 * Each window is divided into this many time slots, and started messages are counted per slot, which bounds the memory. Rounding
 * to slots lowers the achieved rate by up to 0.1 %.
 */
const SLOTS = 1000

export class RateLimiter {
  readonly #limit: RateLimit
  /** The window's time slots, oldest first. Each slot's `count` applies to the limit until its `endMs`. */
  readonly #slots: { readonly endMs: number; count: number }[] = []
  #count = 0

  constructor(limit: RateLimit) {
    this.#limit = limit
  }

  /** The earliest time at which this many messages may start; `nowMs` if they may now. @param count at most `max` */
  earliestStartMs(count: number, nowMs: number): number {
    const slots = this.#slots
    while (slots.length > 0 && slots[0]!.endMs <= nowMs) this.#count -= slots.shift()!.count
    let [excess, atMs] = [this.#count + count - this.#limit.max, nowMs]
    for (let index = 0; excess > 0; index++) {
      excess -= slots[index]!.count
      atMs = slots[index]!.endMs
    }
    return atMs
  }

  /** How many messages may start now, and when the next one leaves the window. */
  allowance(nowMs: number): { readonly count: number; readonly changesAtMs: number } {
    this.earliestStartMs(0, nowMs)
    return { count: this.#limit.max - this.#count, changesAtMs: this.#slots[0]?.endMs ?? Infinity }
  }

  recordStarts(count: number, nowMs: number): void {
    const { perMs } = this.#limit
    const last = this.#slots.at(-1)
    this.#count += count
    if (last !== undefined && last.endMs >= nowMs + perMs) last.count += count
    else this.#slots.push({ endMs: nowMs + perMs + perMs / SLOTS, count })
  }
}
