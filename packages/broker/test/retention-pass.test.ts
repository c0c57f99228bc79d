import { expect, test } from 'vitest'
import { RetentionPass } from '../src/shard/retention-pass.ts'

/** Each partition's retention takes the given time. */
function shardWith(costsMs) {
  let nowMs = 0
  const pauses = []
  const applied = []
  const context = {
    env: { clock: { monoMs: () => nowMs } },
    deadlines: { after: (_, resume) => pauses.push(resume) },
    isDraining: false,
  }
  const partitions = costsMs.map((costMs, index) => ({
    applyRetention() {
      nowMs += costMs
      applied.push(index)
    },
  }))
  const pass = new RetentionPass(context)
  return { context, pauses, applied, begin: () => pass.begin(partitions.values()) }
}

test('a quick pass does not pause', () => {
  const { begin, applied, pauses } = shardWith([1, 0, 1])
  begin()
  expect([applied, pauses]).toEqual([[0, 1, 2], []])
})

test('a slow pass pauses, and reaches every partition before the next pass begins', () => {
  const { begin, applied, pauses } = shardWith([6, 6, 500, 0])
  begin()
  begin()
  expect(applied).toEqual([0, 1])
  pauses.shift()()
  expect(applied).toEqual([0, 1, 2])
  pauses.shift()()
  begin()
  expect(applied).toEqual([0, 1, 2, 3, 0, 1])
})

test('a pass ends when its shard stops', () => {
  const { begin, applied, pauses, context } = shardWith([500, 0])
  begin()
  context.isDraining = true
  pauses.shift()()
  expect([applied, pauses]).toEqual([[0], []])
})
