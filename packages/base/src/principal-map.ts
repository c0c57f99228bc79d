/** A map in order of insertion that knows whose entries are whose, so that a principal who fills it displaces its own first. */
import { getOrInsert } from './collections.ts'

export class PrincipalMap<Value extends { readonly principal: string }> {
  readonly #entries = new Map<string, Value>()
  readonly #keysByPrincipal = new Map<string, Set<string>>()

  get size(): number {
    return this.#entries.size
  }

  heldBy(principal: string): number {
    return this.#keysByPrincipal.get(principal)?.size ?? 0
  }

  get(key: string): Value | undefined {
    return this.#entries.get(key)
  }

  /** The entry becomes the newest. */
  set(key: string, value: Value): void {
    this.delete(key)
    this.#entries.set(key, value)
    getOrInsert(this.#keysByPrincipal, value.principal, () => new Set<string>()).add(key)
  }

  delete(key: string): void {
    const value = this.#entries.get(key)
    if (value === undefined) return
    const keys = this.#keysByPrincipal.get(value.principal)!
    this.#entries.delete(key)
    keys.delete(key)
    if (keys.size === 0) this.#keysByPrincipal.delete(value.principal)
  }

  /** The oldest entry if it has expired, and otherwise the oldest of the principal that holds the most. The map must not be empty. */
  evictionCandidate(isExpired: (value: Value) => boolean): [string, Value] {
    const oldest = this.#entries.entries().next().value!
    if (isExpired(oldest[1])) return oldest
    let most = new Set<string>()
    for (const keys of this.#keysByPrincipal.values()) if (keys.size > most.size) most = keys
    const key = most.values().next().value!
    return [key, this.#entries.get(key)!]
  }
}
