import { expect, it } from 'vitest'
import {
  aggregateShape,
  DEDUPLICATION_SHAPE,
  joinShape,
  PIPELINE_SHAPE,
  REPARTITION_SHAPE,
  SORT_SHAPE,
  TABLE_JOIN_SHAPE,
  TRANSFORM_SHAPE,
} from '../../src/core/stored-shape.ts'

// Released versions have written these texts into checkpoints. Never change them.
it.each([
  ['a transform', TRANSFORM_SHAPE],
  ['a repartition', REPARTITION_SHAPE],
  ['a join (left) of orders and payments within 5000 ms', joinShape('left', ['orders', 'payments'], 5000)],
  ['windows of 60000 ms', aggregateShape({ sizeMs: 60_000, advanceMs: 60_000 }, false, false)],
  ['windows of 60 ms every 20 ms, with by', aggregateShape({ sizeMs: 60, advanceMs: 20 }, true, false)],
  ['sessions with a gap of 9 ms, with by, with updates', aggregateShape({ gapMs: 9 }, true, true)],
  [
    'calendar windows (month) in Asia/Tokyo',
    aggregateShape({ calendar: 'month', timeZone: 'Asia/Tokyo' }, false, false),
  ],
  ['a pipeline', PIPELINE_SHAPE],
  ['a deduplication', DEDUPLICATION_SHAPE],
  ['a table join', TABLE_JOIN_SHAPE],
  ['a sort', SORT_SHAPE],
])('the stored shape "%s" never changes', (stored, shape) => {
  expect(shape).toBe(stored)
})
