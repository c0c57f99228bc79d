import { aggregateShape, TRANSFORM_SHAPE } from '../../src/core/stored-shape.ts'
import { expect, it } from 'vitest'
import { createRestoreError } from '../../src/task/state-errors.ts'

it.each([
  ['tumbling windows of 60 ms', { sizeMs: 60, advanceMs: 60 }],
  ['hopping windows of 60 ms every 20 ms', { sizeMs: 60, advanceMs: 20 }],
  ['session windows with a gap of 9 ms', { gapMs: 9 }],
])('a mismatch names %s', (text, window) => {
  const stored = aggregateShape(window, false, false)
  const { message } = createRestoreError('sums', { stores: [] }, 0, {
    kind: 'shape',
    stored,
    wanted: TRANSFORM_SHAPE,
  })
  expect(message).toContain(`its state is that of ${text}, not of a transform.`)
})
