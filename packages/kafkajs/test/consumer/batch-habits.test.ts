import { inspect } from 'node:util'
import { expect, test } from 'vitest'
import { BatchHabits } from '../../src/consumer/batch-habits.ts'

const messagesOf = (count) =>
  Array.from({ length: count }, (_, i) => ({ value: Buffer.from([i]), key: null }))

test.each([
  [[0], false],
  [[1], true],
  [[3], false],
  [[3, 0], true],
  [[3, 2], true],
  [[1, 3], false],
])('a handler that has read %j values of its batches of 3 seems to have left the last: %s', (counts, is) => {
  const habits = new BatchHabits()
  const verdicts = counts.map((count) => {
    const messages = messagesOf(3)
    const seemsLeft = habits.watch(messages)
    for (const { value } of messages.slice(0, count)) expect(value).toHaveLength(1)
    return seemsLeft()
  })
  expect(verdicts.at(-1)).toBe(is)
})

test('a watched message prints, clones, compares and changes like any other', () => {
  const [watched, plain] = [messagesOf(2), messagesOf(2)]
  new BatchHabits().watch(watched)
  for (const messages of [watched, plain]) messages[1].value = Buffer.from('decoded')
  for (const view of [inspect, structuredClone, JSON.stringify, (same) => same])
    expect(view(watched)).toStrictEqual(view(plain))
})
