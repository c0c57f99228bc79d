/**
 * Decides when the due state entries of a partition (timers, windows and buffered records) must run alone, to find one that crashes
 * the process. Offsets and other stores can advance while such an entry blocks its own store, so each store has its own count.
 *
 * Before a store's first entry, each owner commits a count that is one higher. It removes the count once that store has advanced.
 */
import { getOrInsert } from '@millrace/base'
import type { OffsetCounts } from '@millrace/protocol'

interface StoreTries {
  count: number
  phase: 'unused' | 'committing' | 'started' | 'advanced'
  startedAtMs: number
}

export const TRIES_MAX = 3

export class EntrySearch {
  readonly #stores = new Map<number, StoreTries>()

  constructor(counts: OffsetCounts) {
    for (const [store, count] of counts) this.#storeAt(store).count = count
  }

  get counts(): OffsetCounts | undefined {
    const counts = [...this.#stores].flatMap(([store, { count }]) =>
      count > 0 ? [[store, count] as const] : [],
    )
    return counts.length === 0 ? undefined : counts
  }

  get isUsed(): boolean {
    return [...this.#stores.values()].some(({ phase }) => phase !== 'unused')
  }

  get isSearching(): boolean {
    for (const tries of this.#stores.values()) if (isSearched(tries)) return true
    return false
  }

  isSearchingIn(store: number): boolean {
    return isSearched(this.#storeAt(store))
  }

  phaseOf(store: number): StoreTries['phase'] {
    return this.#storeAt(store).phase
  }

  /** The caller commits `counts`, and then calls `onCommitted`. */
  onFirstEntry(store: number): void {
    const tries = this.#storeAt(store)
    tries.count = Math.min(TRIES_MAX, tries.count + 1)
    tries.phase = 'committing'
  }

  onCommitted(store: number, nowMs: number): void {
    Object.assign(this.#storeAt(store), { phase: 'started', startedAtMs: nowMs })
  }

  /** Called when the next commit will include the entry's results. */
  onFinished(store: number): void {
    const tries = this.#storeAt(store)
    if (tries.phase === 'started') tries.phase = 'advanced'
  }

  /** @param usualMs how long an owner must have lived since a store's first entry @param searchMs the same during a search */
  onSurvived(nowMs: number, usualMs: number, searchMs: number): void {
    for (const tries of this.#stores.values())
      if (tries.phase === 'advanced' && nowMs - tries.startedAtMs >= (isSearched(tries) ? searchMs : usualMs))
        tries.count = 0
  }

  /** A store that this owner has not used has proved nothing. */
  onCleanHandover(): void {
    for (const tries of this.#stores.values()) if (tries.phase !== 'unused') tries.count = 0
  }

  clear(): void {
    for (const tries of this.#stores.values()) tries.count = 0
  }

  #storeAt(store: number): StoreTries {
    return getOrInsert(this.#stores, store, newTries)
  }
}

function newTries(): StoreTries {
  return { count: 0, phase: 'unused', startedAtMs: Infinity }
}

function isSearched({ count, phase }: StoreTries): boolean {
  return count >= TRIES_MAX && phase !== 'unused'
}
