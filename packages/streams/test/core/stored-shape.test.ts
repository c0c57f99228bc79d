import { expect, it } from 'vitest'
import { aggregateShape, joinShape, REPARTITION_SHAPE, TRANSFORM_SHAPE } from '../../src/core/stored-shape.ts'

// Released versions have written these texts into checkpoints. Never change them.
it.each([
  ['a transform', TRANSFORM_SHAPE],
  ['a repartition', REPARTITION_SHAPE],
  ['a join (left) of orders and payments within 5000 ms', joinShape('left', ['orders', 'payments'], 5000)],
  ['windows of 60000 ms', aggregateShape({ sizeMs: 60_000, advanceMs: 60_000 }, false, false)],
  ['windows of 60 ms every 20 ms, with by', aggregateShape({ sizeMs: 60, advanceMs: 20 }, true, false)],
  ['sessions with a gap of 9 ms, with by, with updates', aggregateShape({ gapMs: 9 }, true, true)],
])('the stored shape "%s" never changes', (stored, shape) => {
  expect(shape).toBe(stored)
})
