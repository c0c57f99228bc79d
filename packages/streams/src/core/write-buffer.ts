/** One attempt's view of the stores: its own pending writes, layered over those of the finished attempts. */
import { StateWrite } from './state-table.ts'
import type { StateTable, ValueTail } from './state-table.ts'

export interface StoredEntry {
  /** The table's own copy of the key, which it finds faster than an equal string. */
  readonly key?: string
  /** Null if the key has no entry. */
  readonly value: string | null
  readonly dueMs: number
}

/** Also has the two parts of the value. Unlike `value`, they serialize nothing. */
type DraftEntry = StoredEntry & Pick<StateWrite, 'head' | 'tail'>

const NO_ENTRY: DraftEntry = { value: null, head: null, tail: null, dueMs: Infinity }
/** Up to this many writes, scanning the array is faster than building a map. */
const LINEAR_SEARCH_MAX = 8

export class WriteBuffer {
  /** The pending writes, at most one per table and key. */
  writes: StateWrite[] = []
  #index: Map<string, StateWrite> | null = null
  /** Throws if an entry is too large for its changelog topic. */
  readonly checkEntrySize: (table: StateTable, bytes: number) => void

  constructor(checkEntrySize: (table: StateTable, bytes: number) => void) {
    this.checkEntrySize = checkEntrySize
  }

  /** Reads a key, including pending writes. The next write may mutate the returned entry. */
  get(table: StateTable, key: string): DraftEntry {
    return this.#findWrite(table, key) ?? table.find(key) ?? NO_ENTRY
  }

  /** @param tail must check the entry's size itself, when it is serialized */
  set(table: StateTable, key: string, head: string, dueMs: number, tail: ValueTail | null = null): void {
    this.checkEntrySize(table, key.length + head.length)
    this.#write(table, key, head, dueMs, tail)
  }

  delete(table: StateTable, key: string): void {
    if (this.get(table, key).head !== null) this.#write(table, key, null, Infinity, null)
  }

  #write(table: StateTable, key: string, head: string | null, dueMs: number, tail: ValueTail | null): void {
    const earlier = this.#findWrite(table, key)
    if (earlier !== undefined) {
      earlier.head = head
      earlier.tail = tail
      earlier.dueMs = dueMs
      return
    }
    const write = new StateWrite(table, key, head, dueMs, tail)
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
