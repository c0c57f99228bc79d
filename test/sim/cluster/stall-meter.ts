/** Measures for how long faults have kept a node's shutdown from making progress. Only such faults excuse a step that is given up. */
import type { SimNode } from '@millrace/sim'

/** A step that waits by design, such as a drain, is given up if it is late by this share of the timeout. */
const TIMEOUT_SHARE_MIN = 1 / 5

export class StallMeter {
  readonly #machine: SimNode
  readonly #timeoutMs: number
  #sampledAtMs: number
  #stalledMs = 0

  /** @param timeoutMs the node's `shutdown.stall.timeout.ms` */
  constructor(machine: SimNode, timeoutMs: number, nowMs: number) {
    this.#machine = machine
    this.#timeoutMs = timeoutMs
    this.#sampledAtMs = nowMs
  }

  get explainsHang(): boolean {
    return this.#stalledMs >= TIMEOUT_SHARE_MIN * this.#timeoutMs
  }

  /** Call periodically. A pause of the whole process is no stall, because it also pauses the shutdown's timeout. */
  sample(nowMs: number): void {
    const { state, threads, disk } = this.#machine
    const isStalled =
      disk.extraLatencyMsMax >= this.#timeoutMs || threads.some(({ incarnation }) => incarnation.paused)
    if (state === 'running' && isStalled) this.#stalledMs += nowMs - this.#sampledAtMs
    this.#sampledAtMs = nowMs
  }
}
