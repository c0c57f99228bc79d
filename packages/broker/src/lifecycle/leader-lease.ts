/**
 * The leader lease: the time until which no controller can have fenced this broker without the broker knowing.
 *
 * A controller fences a broker no sooner than one session timeout after its last heartbeat. So each accepted heartbeat grants a
 * lease of that length, counted from when it was *sent*. The lease takes effect once the shards have applied all metadata that
 * the controller had written by then, because that metadata may fence this broker. The lease's end is a timestamp, not a timer,
 * so a process that resumes after a pause sees at once that the lease has expired.
 *
 * Must not know: the clock, connections, partitions. Invariant: the lease's end never moves back.
 */
import { NO_OFFSET, type Offset } from '@millrace/base'
import type { ResponseInputOf } from '@millrace/protocol'
import type { BrokerConfig } from '../config.ts'

interface LeaseGrant {
  readonly endMs: number
  /** The controller's latest metadata offset at the heartbeat. The lease starts once the shards have applied it. */
  readonly decidedOffset: Offset
}

type LeaseConfig = Pick<BrokerConfig, 'sessionTimeoutMs' | 'heartbeatIntervalMs'>

export class LeaderLease {
  readonly #config: LeaseConfig
  readonly #onExtended: (endMs: number) => void
  /** Lease grants whose `decidedOffset` is not applied yet, oldest first. None is older than a session timeout. */
  #pendingGrants: LeaseGrant[] = []
  #appliedOffset = -1
  #lastSentAtMs: number | null = null
  /** Heartbeats that were sent before this time give no lease. */
  #trustedFromMs = -Infinity

  constructor(config: LeaseConfig, onExtended: (endMs: number) => void) {
    this.#config = config
    this.#onExtended = onExtended
  }

  /** Call when the controller has accepted a heartbeat. */
  onHeartbeat(sentAtMs: number, nowMs: number, response: ResponseInputOf<'BrokerHeartbeat'>): void {
    const { sessionTimeoutMs: ownMs, heartbeatIntervalMs } = this.#config
    const { decidedOffset = NO_OFFSET, sessionTimeoutMs: controllersMs = ownMs } = response
    const sessionTimeoutMs = Math.min(ownMs, controllersMs)
    // After a process pause, take no lease until the next regular heartbeat. A co-located controller was paused too, and may
    // respond before it learns that it has been replaced.
    if (nowMs - (this.#lastSentAtMs ?? nowMs) > sessionTimeoutMs)
      this.#trustedFromMs = nowMs + heartbeatIntervalMs / 2
    this.#lastSentAtMs = sentAtMs
    if (sentAtMs < this.#trustedFromMs) return
    this.#pendingGrants = this.#pendingGrants.filter(({ endMs }) => endMs > nowMs)
    this.#pendingGrants.push({ endMs: sentAtMs + sessionTimeoutMs, decidedOffset })
    this.#maybeExtend()
  }

  /** Called once every shard has applied the metadata up to `lastOffset`. */
  onApplied(lastOffset: Offset): void {
    this.#appliedOffset = lastOffset
    this.#maybeExtend()
  }

  #maybeExtend(): void {
    const at = this.#pendingGrants.findLastIndex(({ decidedOffset }) => decidedOffset <= this.#appliedOffset)
    if (at < 0) return
    const { endMs } = this.#pendingGrants[at]!
    this.#pendingGrants = this.#pendingGrants.slice(at + 1)
    this.#onExtended(endMs)
  }
}
