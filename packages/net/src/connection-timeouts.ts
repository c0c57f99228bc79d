/** Tracks a connection's timeouts: for its first request, for the rest of a frame, and for being idle. */
import type { CloseCause } from './close-cause.ts'
import { FRAME_BYTES_PER_MS_MIN, type ServerLimits } from './server-limits.ts'

type Limits = Pick<ServerLimits, 'handshakeTimeoutMs' | 'frameTimeoutMs' | 'idleTimeoutMs'>

interface ExpiredTimeout {
  readonly cause: CloseCause
  readonly reason: string
}

export class ConnectionTimeouts {
  requestSeen = false
  lastActivityMs: number
  readonly #limits: Limits
  /** The time at which the first byte arrived. A peer may connect long before its first request. */
  #firstByteAtMs: number | null = null
  /** The time at which the arriving frame began; null between frames and while reading is paused. */
  #frameStartedAtMs: number | null = null
  /** Deadline for the next bytes of the arriving frame: at most `frameTimeoutMs` after its last chunk. */
  #frameDueMs = 0
  #lastPendingBytes = 0

  constructor(limits: Limits, nowMs: number) {
    this.#limits = limits
    this.lastActivityMs = nowMs
  }

  onData(nowMs: number, bytes: number): void {
    this.lastActivityMs = nowMs
    this.#firstByteAtMs ??= nowMs
    const dueMs = this.#frameDueMs + bytes / FRAME_BYTES_PER_MS_MIN
    this.#frameDueMs = Math.min(dueMs, nowMs + this.#limits.frameTimeoutMs)
  }

  /**
   * @param isArriving whether part of a frame has arrived, and reading is not paused
   * @param served whether a frame has ended since the last call
   */
  onProcessed(nowMs: number, isArriving: boolean, served: boolean): void {
    if (!isArriving) this.#frameStartedAtMs = null
    else if (served || this.#frameStartedAtMs === null) {
      this.#frameStartedAtMs = nowMs
      this.#frameDueMs = nowMs + this.#limits.frameTimeoutMs
    }
  }

  /** @param pendingBytes responses that the peer has not read. @returns which deadline has passed, or null */
  findExpiredTimeout(nowMs: number, pendingBytes: number, isIdle: boolean): ExpiredTimeout | null {
    const { handshakeTimeoutMs, frameTimeoutMs, idleTimeoutMs } = this.#limits
    if (!this.requestSeen && this.#firstByteAtMs !== null && nowMs - this.#firstByteAtMs > handshakeTimeoutMs)
      return { cause: 'fault', reason: `no whole request within ${handshakeTimeoutMs} ms` }
    if (this.#frameStartedAtMs !== null && nowMs > this.#frameDueMs)
      return {
        cause: 'fault',
        reason: `a request did not arrive whole within ${frameTimeoutMs} ms, and too slowly to get more time`,
      }
    if (pendingBytes !== this.#lastPendingBytes) this.lastActivityMs = nowMs
    this.#lastPendingBytes = pendingBytes
    if (!isIdle || nowMs - this.lastActivityMs <= idleTimeoutMs) return null
    return pendingBytes === 0
      ? { cause: 'idle', reason: `idle for ${idleTimeoutMs} ms` }
      : { cause: 'fault', reason: `the peer read no response for ${idleTimeoutMs} ms` }
  }

  stalledMs(nowMs: number, pendingBytes: number): number {
    // If the pending bytes changed since the last sweep, the peer is not stalled. Either it has read some, or a late
    // response was just added.
    return pendingBytes === 0 || pendingBytes !== this.#lastPendingBytes ? 0 : nowMs - this.lastActivityMs
  }
}
