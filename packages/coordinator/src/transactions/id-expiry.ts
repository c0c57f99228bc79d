/**
 * Finds transactional ids that have been idle for `transactional.id.expiration.ms`. It looks at all ids once in each check
 * interval, a slice at a time.
 *
 * Invariant: an id expires only if it has not changed for a whole interval of monotonic time, because wall clocks jump.
 */
import type { Offset } from '@millrace/base'
import type { ClockReading } from '../event.ts'
import type { TransactionCoordinatorConfig } from './transaction-config.ts'
import { isOpen } from './transaction-state.ts'
import type { StoredTransaction, TransactionStore } from './transaction-store.ts'

const IDS_PER_SCAN_BATCH = 2000

export class IdExpiry {
  readonly #store: TransactionStore
  readonly #config: TransactionCoordinatorConfig
  #dueMonoMs: number
  /** The store's end offset when the previous scan finished. An id that was written since then does not expire. */
  #checkedEndOffset: Offset
  /** The transactional ids that the current expiry scan has not reached yet; null between scans. */
  #unscanned: Iterator<StoredTransaction> | null = null

  constructor(store: TransactionStore, config: TransactionCoordinatorConfig, monoMs: number) {
    this.#store = store
    this.#config = config
    this.#dueMonoMs = monoMs + config.expirationCheckIntervalMs
    this.#checkedEndOffset = store.endOffset
  }

  get nextMonoMs(): number {
    return this.#store.size === 0 ? Infinity : this.#dueMonoMs
  }

  /** Scans the next batch of ids, if a scan is due, and returns the expired ones. The caller must delete them. */
  takeExpired({ monoMs, wallMs, expiryMs = wallMs }: ClockReading): string[] {
    if (monoMs < this.#dueMonoMs) return []
    const rest = (this.#unscanned ??= this.#store.all())
    const expired: string[] = []
    for (let count = 0; count < IDS_PER_SCAN_BATCH; count++) {
      const next = rest.next()
      if (next.done === true) {
        this.#unscanned = null
        this.#dueMonoMs = monoMs + this.#config.expirationCheckIntervalMs
        this.#checkedEndOffset = this.#store.endOffset
        return expired
      }
      if (this.#isExpired(next.value, expiryMs)) expired.push(next.value.transactionalId)
    }
    this.#dueMonoMs = monoMs + 1
    return expired
  }

  #isExpired({ state, endOffset }: StoredTransaction, wallMs: number): boolean {
    const idleMs = wallMs - state.transactionLastUpdateTimestampMs
    return !isOpen(state) && endOffset <= this.#checkedEndOffset && idleMs >= this.#config.idExpirationMs
  }
}
