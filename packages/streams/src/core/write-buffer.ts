/** One attempt's view of the stores: its own pending writes, layered over those of the finished attempts. */
import { StateWrite } from './state-table.ts'
import type { StateTable } from './state-table.ts'

export interface StoredEntry {
  /** The table's own copy of the key, which it finds faster than an equal string. */
  readonly key?: string
  /** Null if the key has no entry. */
  readonly value: string | null
  readonly dueMs: number
}

const NO_ENTRY: StoredEntry = { value: null, dueMs: Infinity }
/** Up to this many writes, scanning the array is faster than building a map. */
const LINEAR_SEARCH_MAX = 8

export class WriteBuffer {
  /** The pending writes, at most one per table and key. */
  writes: StateWrite[] = []
  #index: Map<string, StateWrite> | null = null
  readonly #checkEntrySize: (table: StateTable, bytes: number) => void

  /** @param checkEntrySize throws if an entry is too large for its changelog topic */
  constructor(checkEntrySize: (table: StateTable, bytes: number) => void) {
    this.#checkEntrySize = checkEntrySize
  }

  /** Reads a key, including pending writes. The next write may mutate the returned entry. */
  get(table: StateTable, key: string): StoredEntry {
    return this.#findWrite(table, key) ?? table.find(key) ?? NO_ENTRY
  }

  set(table: StateTable, key: string, value: string, dueMs: number): void {
    this.#checkEntrySize(table, key.length + value.length)
    this.#write(table, key, value, dueMs)
  }

  delete(table: StateTable, key: string): void {
    if (this.get(table, key).value !== null) this.#write(table, key, null, Infinity)
  }

  #write(table: StateTable, key: string, value: string | null, dueMs: number): void {
    const earlier = this.#findWrite(table, key)
    if (earlier !== undefined) {
      earlier.value = value
      earlier.dueMs = dueMs
      return
    }
    const write = new StateWrite(table, key, value, dueMs)
    // Saves memory: V8 allocates one element for this literal, but 17 for a `push` to an empty array.
    if (this.writes.length === 0) this.writes = [write]
    else this.writes.push(write)
    if (this.#index !== null) this.#index.set(indexKey(table, key), write)
    else if (this.writes.length > LINEAR_SEARCH_MAX)
      this.#index = new Map(this.writes.map((each) => [indexKey(each.table, each.key), each]))
  }

  #findWrite(table: StateTable, key: string): StateWrite | undefined {
    if (this.#index !== null) return this.#index.get(indexKey(table, key))
    for (const write of this.writes) if (write.table === table && write.key === key) return write
    return undefined
  }
}

function indexKey({ name }: StateTable, key: string): string {
  return `${name} ${key}`
}
