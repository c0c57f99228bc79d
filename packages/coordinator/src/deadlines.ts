/**
 * Schedules when each group is checked. A check comes no later than the group's earliest deadline, but may come
 * earlier: a heartbeat extends a deadline without updating this queue, and the early check then schedules the next one.
 */
const OUTDATED_MAX = 1000

interface Entry {
  readonly groupId: string
  readonly atMonoMs: number
}

export class Deadlines {
  /** A binary heap by time. An entry that differs from `#next` is out of date. */
  #heap: Entry[] = []
  readonly #next = new Map<string, number>()

  /** Number of groups with a scheduled check. */
  get size(): number {
    return this.#next.size
  }

  /** The earliest time; null: none. */
  get earliestMonoMs(): number | null {
    this.#dropOutdated()
    return this.#heap[0]?.atMonoMs ?? null
  }

  /** Schedules a check of the group, unless an earlier one is scheduled already. */
  add(groupId: string, atMonoMs: number): void {
    const next = this.#next.get(groupId)
    if (next !== undefined && next <= atMonoMs) return
    this.#next.set(groupId, atMonoMs)
    this.#push({ groupId, atMonoMs })
    if (this.#heap.length > 2 * this.#next.size + OUTDATED_MAX) this.#rebuild()
  }

  /** Drops outdated entries. Short-lived groups would otherwise leave them in the heap until they are due. */
  #rebuild(): void {
    this.#heap = [...this.#next]
      .map(([groupId, atMonoMs]) => ({ groupId, atMonoMs }))
      .sort((a, b) => a.atMonoMs - b.atMonoMs)
  }

  remove(groupId: string): void {
    this.#next.delete(groupId)
  }

  /** Removes and returns the groups that are due. */
  due(nowMonoMs: number): string[] {
    const groupIds: string[] = []
    for (;;) {
      const earliest = this.earliestMonoMs
      if (earliest === null || earliest > nowMonoMs) return groupIds
      const { groupId } = this.#pop()
      this.#next.delete(groupId)
      groupIds.push(groupId)
    }
  }

  #dropOutdated(): void {
    while (this.#heap.length > 0 && this.#next.get(this.#heap[0]!.groupId) !== this.#heap[0]!.atMonoMs) {
      this.#pop()
    }
  }

  #push(entry: Entry): void {
    const heap = this.#heap
    let at = heap.length
    heap.push(entry)
    while (at > 0) {
      const parent = (at - 1) >> 1
      if (heap[parent]!.atMonoMs <= entry.atMonoMs) break
      heap[at] = heap[parent]!
      at = parent
    }
    heap[at] = entry
  }

  #pop(): Entry {
    const heap = this.#heap
    const first = heap[0]!
    const last = heap.pop()!
    if (heap.length === 0) return first
    let at = 0
    for (;;) {
      let child = 2 * at + 1
      if (child >= heap.length) break
      if (child + 1 < heap.length && heap[child + 1]!.atMonoMs < heap[child]!.atMonoMs) child++
      if (heap[child]!.atMonoMs >= last.atMonoMs) break
      heap[at] = heap[child]!
      at = child
    }
    heap[at] = last
    return first
  }
}
