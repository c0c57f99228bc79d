/**
 * Remembers which consumers a leader has redirected to a follower. Clients come back to the leader for two reasons. Some do so
 * routinely: @platformatic/kafka every five seconds, and kafka-python after each fetch. They have read from the follower
 * meanwhile, or had nothing to read, and are redirected again. A consumer that has not advanced although there are records
 * probably can't reach the follower, so the leader serves it for a while. Redirecting it every time would starve it.
 */
import { type Clock, type Offset, PrincipalMap } from '@millrace/base'

/** A client may repeat a fetch before it acts on a redirect. So a fetch within this time is simply redirected again. */
const REPEAT_GRACE_MS = 1000
/** A consumer without records to read that is back sooner than this has not waited at the follower. */
const FOLLOWER_WAIT_MIN_MS = 50
const SERVE_MS = 30_000
/** A consumer that has read from the follower before may only have missed a new record there, so it is soon redirected again. */
const SERVE_BRIEFLY_MS = 2000
const ENTRIES_MAX = 20_000
/** An entry of this age is evicted before those of the principal that has most. */
const STALE_AFTER_MS = 2 * SERVE_MS

export interface ConsumerPosition {
  readonly fetchOffset: Offset
  /** Whether the leader has records for the consumer at this offset. */
  readonly hasRecords: boolean
}

export type RedirectDecision = 'redirect' | 'start-serving' | 'serve'

interface Redirection {
  readonly principal: string
  readonly fetchOffset: Offset
  /** Whether the consumer has advanced since the leader last served it. */
  readonly hasAdvanced: boolean
  readonly firstMs: number
  lastMs: number
  /** When the leader stops serving the consumer itself. Null unless the consumer has failed to read from the follower. */
  serveEndMs: number | null
}

export class Redirections {
  readonly #clock: Pick<Clock, 'monoMs'>
  readonly #entries = new PrincipalMap<Redirection>()

  constructor(clock: Pick<Clock, 'monoMs'>) {
    this.#clock = clock
  }

  /** @param key identifies a connection and a partition */
  decide(key: string, { fetchOffset, hasRecords }: ConsumerPosition, principal: string): RedirectDecision {
    const nowMs = this.#clock.monoMs()
    const last = this.#entries.get(key)
    if (nowMs < (last?.serveEndMs ?? -Infinity)) return 'serve'
    const isAtSameOffset = last?.serveEndMs === null && last.fetchOffset === fetchOffset
    if (isAtSameOffset && (hasRecords || nowMs - last.lastMs < FOLLOWER_WAIT_MIN_MS)) {
      last.lastMs = nowMs
      if (nowMs - last.firstMs < REPEAT_GRACE_MS) return 'redirect'
      last.serveEndMs = nowMs + (last.hasAdvanced ? SERVE_BRIEFLY_MS : SERVE_MS)
      return 'start-serving'
    }
    const hasAdvanced = last?.serveEndMs === null && (last.hasAdvanced || !isAtSameOffset)
    this.#remember(key, {
      principal,
      fetchOffset,
      hasAdvanced,
      firstMs: nowMs,
      lastMs: nowMs,
      serveEndMs: null,
    })
    return 'redirect'
  }

  #remember(key: string, redirection: Redirection): void {
    this.#entries.set(key, redirection)
    if (this.#entries.size <= ENTRIES_MAX) return
    const [evicted] = this.#entries.evictionCandidate(
      ({ lastMs }) => redirection.lastMs - lastMs >= STALE_AFTER_MS,
    )
    this.#entries.delete(evicted)
  }
}
