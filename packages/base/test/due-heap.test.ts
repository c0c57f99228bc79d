import assert from 'node:assert/strict'
import { it } from 'vitest'
import { DueHeap } from '../src/due-heap.ts'
import { seededRng } from '../src/seeded-rng.ts'

it.each([
  ['due time', undefined, 'dueMs'],
  ['due time, and then by the tie-break', (one, other) => one.id < other.id, 'id'],
])('orders its entries by %s, through additions and removals', (_, winsTie, field) => {
  const [rng, heap, added] = [seededRng(1), new DueHeap(winsTie), new Set()]
  const entries = Array.from({ length: 40 }, (__, id) => ({ id, dueMs: 0, position: -1 }))
  for (let step = 0; step < 1000; step++) {
    const entry = heap.size > 0 && rng.below(4) === 0 ? heap.first : entries[rng.below(entries.length)]
    heap.remove(entry)
    if (!added.delete(entry)) {
      entry.dueMs = rng.below(3)
      heap.add(entry)
      added.add(entry)
    }
    const [first] = [...added].toSorted((one, other) => one.dueMs - other.dueMs || one.id - other.id)
    assert.equal(heap.first?.[field], first?.[field])
    assert.equal(heap.size, added.size)
  }
})
