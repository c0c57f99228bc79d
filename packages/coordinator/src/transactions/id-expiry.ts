/**
 * Finds transactional ids that have been idle for `transactional.id.expiration.ms`. It looks at all ids once in each check
 * interval, a slice at a time.
 */
import { FIRST_EXPIRY_CHECK_MS } from '../coordinator-config.ts'
import type { ClockReading } from '../event.ts'
import type { TransactionCoordinatorConfig } from './transaction-config.ts'
import { isOpen } from './transaction-state.ts'
import type { StoredTransaction, TransactionStore } from './transaction-store.ts'

const IDS_PER_SCAN_BATCH = 2000

export class IdExpiry {
  readonly #store: TransactionStore
  readonly #config: TransactionCoordinatorConfig
  #dueMonoMs: number
  /** The transactional ids that the current expiry scan has not reached yet; null between scans. */
  #unscanned: Iterator<StoredTransaction> | null = null

  constructor(store: TransactionStore, config: TransactionCoordinatorConfig, monoMs: number) {
    this.#store = store
    this.#config = config
    const firstMs = store.size === 0 ? Infinity : FIRST_EXPIRY_CHECK_MS
    this.#dueMonoMs = monoMs + Math.min(firstMs, config.expirationCheckIntervalMs)
  }

  get nextMonoMs(): number {
    return this.#store.size === 0 ? Infinity : this.#dueMonoMs
  }

  /** Scans the next batch of ids, if a scan is due, and returns the expired ones. The caller must delete them. */
  takeExpired({ monoMs, wallMs, settledMs = wallMs }: ClockReading): string[] {
    if (monoMs < this.#dueMonoMs) return []
    const rest = (this.#unscanned ??= this.#store.all())
    const expired: string[] = []
    for (let count = 0; count < IDS_PER_SCAN_BATCH; count++) {
      const next = rest.next()
      if (next.done === true) {
        this.#unscanned = null
        this.#dueMonoMs = monoMs + this.#config.expirationCheckIntervalMs
        return expired
      }
      if (this.#isExpired(next.value, settledMs)) expired.push(next.value.transactionalId)
    }
    this.#dueMonoMs = monoMs + 1
    return expired
  }

  #isExpired({ state }: StoredTransaction, wallMs: number): boolean {
    const idleMs = wallMs - state.transactionLastUpdateTimestampMs
    return !isOpen(state) && idleMs >= this.#config.idExpirationMs
  }
}
