import { describe, expect, it } from 'vitest'
import { ResponseMemory } from '../../src/fetch/response-memory.ts'
import { PartitionCursor } from '../../src/fetch/partition-cursor.ts'
import { PrefetchQueue } from '../../src/fetch/prefetch-queue.ts'

function rig() {
  const queue = new PrefetchQueue()
  const cursors = [0, 1].map(
    (partition) => new PartitionCursor('flights', partition, { offset: 0 }, undefined),
  )
  let recycled = 0
  const push = (partition: number, bytes: number): void => {
    const cursor = cursors[partition]!
    const memory = new ResponseMemory()
    memory.onPooled(() => recycled++)
    queue.push({
      kind: 'chunk',
      cursor,
      generation: cursor.generation,
      records: Buffer.alloc(bytes),
      at: 0,
      end: bytes,
      bytes,
      memory,
      aborted: null,
    })
  }
  return { queue, cursors, push, recycled: () => recycled }
}

describe('prefetch queue', () => {
  it('keeps the order of arrival and counts what it holds', () => {
    const { queue, push } = rig()
    push(0, 10)
    push(1, 20)
    push(0, 30)
    const sizes: number[] = []
    for (let entry = queue.peek(); entry !== null; entry = queue.peek()) {
      sizes.push(queue.bytes)
      queue.shift()
    }
    expect(sizes).toEqual([60, 50, 30])
    expect(queue.bytes).toBe(0)
  })

  it('lets go of what was taken, although it never becomes empty', async () => {
    const { queue, push } = rig()
    push(0, 10)
    const taken = Array.from({ length: 100 }, () => {
      push(0, 10)
      const entry = new WeakRef(queue.peek()!)
      queue.shift()
      return entry
    })
    // What a WeakRef was made for lives until the end of the turn.
    await new Promise((resolve) => setImmediate(resolve))
    globalThis.gc!()
    expect(taken.filter((entry) => entry.deref() !== undefined)).toEqual([])
    expect(queue.bytes).toBe(10)
  })

  it('gives the memory of a chunk back once, whichever way the chunk leaves', () => {
    const { queue, cursors, push, recycled } = rig()
    for (const partition of [0, 1, 1, 0, 0]) push(partition, 10)
    queue.shift()
    expect(recycled()).toBe(1)
    cursors[1]!.pause()
    queue.prune()
    expect([recycled(), queue.bytes]).toEqual([3, 20])
    queue.clear()
    queue.clear()
    expect([recycled(), queue.bytes]).toEqual([5, 0])
  })

  it('drops what was fetched for a position that nobody wants any more', () => {
    const { queue, cursors, push } = rig()
    push(0, 10)
    push(1, 20)
    push(0, 30)
    cursors[0]!.seek('latest')
    queue.prune()
    expect(queue.bytes).toBe(20)
    expect(queue.peek()!.cursor).toBe(cursors[1])
    queue.shift()
    expect(queue.peek()).toBeNull()
  })

  it('drops it on the way, too', () => {
    const { queue, cursors, push } = rig()
    push(0, 10)
    push(1, 20)
    cursors[0]!.pause()
    expect(queue.peek()!.cursor).toBe(cursors[1])
    expect(queue.bytes).toBe(20)
  })
})
