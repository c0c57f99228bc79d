/**
 * A reader's fetch slots, by broker address. A broker gets a further slot only while all of its slots are in flight, and slots
 * outlive their cursors, so that partitions that drop out for a moment return to the same session.
 *
 * Invariant: after `consolidate`, at most one of a broker's idle slots has cursors.
 */
import { getOrInsert } from '@millrace/base'
import type { Endpoint } from '@millrace/base'
import { TimeoutError, withinScope } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import type { FetchLimits } from './fetch-request.ts'
import { FetchSlot } from './fetch-slot.ts'

interface BrokerSlots {
  readonly endpoint: Endpoint
  readonly slots: FetchSlot[]
}

/** Kept short, because it delays the reader's close, and a broker evicts unused sessions anyway. */
const CLOSE_TIMEOUT_MS = 500

export class FetchSlots {
  readonly #limits: FetchLimits
  readonly #brokers = new Map<string, BrokerSlots>()

  constructor(limits: FetchLimits) {
    this.#limits = limits
  }

  /** Releases the cursors that should be sorted again, so that one fetch can cover all of a broker's idle slots. */
  consolidate(nowMs: number): void {
    for (const { slots } of this.#brokers.values()) {
      const next = bestIdleSlot(slots)
      next?.releaseIfExpired(nowMs)
      for (const slot of slots) if (slot !== next && !slot.isInFlight) slot.releaseAll()
    }
  }

  /** Releases the cursors of all slots that are not in flight. */
  releaseIdle(): void {
    for (const { slots } of this.#brokers.values())
      for (const slot of slots) if (!slot.isInFlight) slot.releaseAll()
  }

  /** The brokers that have cursors in an idle slot, by address. */
  listWaiting(): Map<string, Endpoint> {
    const waiting = new Map<string, Endpoint>()
    for (const [key, { endpoint, slots }] of this.#brokers)
      if (slots.some((slot) => !slot.isInFlight && slot.cursorCount > 0)) waiting.set(key, endpoint)
    return waiting
  }

  /** The slot for a broker's next fetch. */
  next(key: string, endpoint: Endpoint): FetchSlot {
    const { slots } = getOrInsert(this.#brokers, key, () => ({ endpoint, slots: [] }))
    return bestIdleSlot(slots) ?? slots[slots.push(new FetchSlot(this.#limits, true)) - 1]!
  }

  /**
   * Frees the sessions at Apache Kafka, which has a limited number of them and keeps them after their connection has closed. The
   * requests use the shared connections, because the reader's own may be waiting for a fetch. Never rejects.
   */
  async closeSessions(cluster: Cluster): Promise<void> {
    const brokers = [...this.#brokers.values()]
    this.#brokers.clear()
    const requests = brokers.flatMap(({ endpoint, slots }) =>
      slots.flatMap(({ closingRequest }) =>
        closingRequest === null ? [] : { endpoint, body: { ...closingRequest, maxWaitMs: 0, minBytes: 0 } },
      ),
    )
    if (requests.length === 0 || cluster.wire !== 'kafka') return
    const scope = cluster.scope({ timeoutMs: CLOSE_TIMEOUT_MS })
    const timedOut = (): Error => new TimeoutError(`no response within ${CLOSE_TIMEOUT_MS} ms`)
    const closing = requests.map(({ endpoint, body }) =>
      withinScope(cluster.env, scope, timedOut, (signal) =>
        cluster.request(endpoint, 'Fetch', body, { signal }),
      ).catch((error: unknown) => cluster.env.log.debug({ error }, 'a fetch session could not be closed')),
    )
    await Promise.all(closing)
  }
}

/** The idle slot with the most cursors, or else with the largest session. */
function bestIdleSlot(slots: readonly FetchSlot[]): FetchSlot | undefined {
  let best: FetchSlot | undefined
  for (const slot of slots) {
    if (slot.isInFlight) continue
    if (
      best === undefined ||
      (slot.cursorCount - best.cursorCount || slot.sessionSize - best.sessionSize) > 0
    )
      best = slot
  }
  return best
}
