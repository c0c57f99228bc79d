/**
 * A binary heap by due time. Each entry knows its position, so that it can be removed in logarithmic time.
 *
 * Invariant: `heap[i].position === i`; an entry outside the heap has position −1.
 */
export interface DueEntry {
  readonly dueMs: number
  position: number
}

export class DueHeap<Entry extends DueEntry> {
  readonly #heap: Entry[] = []
  readonly #winsTie: ((one: Entry, other: Entry) => boolean) | undefined

  /** @param winsTie orders entries with the same due time. Without it, their order is arbitrary. */
  constructor(winsTie?: (one: Entry, other: Entry) => boolean) {
    this.#winsTie = winsTie
  }

  get size(): number {
    return this.#heap.length
  }

  get first(): Entry | undefined {
    return this.#heap[0]
  }

  add(entry: Entry): void {
    this.#siftUp(this.#heap.length, entry)
  }

  /** Does nothing if the entry is outside the heap. */
  remove(entry: Entry): void {
    const { position } = entry
    if (position < 0) return
    entry.position = -1
    const last = this.#heap.pop()!
    if (last === entry) return
    this.#siftDown(position, last)
    if (last.position === position) this.#siftUp(position, last)
  }

  clear(): void {
    for (const entry of this.#heap) entry.position = -1
    this.#heap.length = 0
  }

  #siftUp(from: number, entry: Entry): void {
    let position = from
    while (position > 0) {
      const above = (position - 1) >> 1
      const parent = this.#heap[above]!
      if (!this.#isBefore(entry, parent)) break
      this.#setEntry(position, parent)
      position = above
    }
    this.#setEntry(position, entry)
  }

  #siftDown(from: number, entry: Entry): void {
    let position = from
    for (;;) {
      let below = 2 * position + 1
      if (below >= this.#heap.length) break
      if (below + 1 < this.#heap.length && this.#isBefore(this.#heap[below + 1]!, this.#heap[below]!)) below++
      const child = this.#heap[below]!
      if (!this.#isBefore(child, entry)) break
      this.#setEntry(position, child)
      position = below
    }
    this.#setEntry(position, entry)
  }

  #isBefore(one: Entry, other: Entry): boolean {
    return one.dueMs < other.dueMs || (one.dueMs === other.dueMs && this.#winsTie?.(one, other) === true)
  }

  #setEntry(position: number, entry: Entry): void {
    this.#heap[position] = entry
    entry.position = position
  }
}
