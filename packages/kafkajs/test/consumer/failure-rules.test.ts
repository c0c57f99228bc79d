import { expect, test } from 'vitest'
import { asError, mayRestart } from '../../src/consumer/failure-rules.ts'

test.each([null, undefined, 'no stock', 7])('a handler may throw %j', (thrown) =>
  expect(asError(thrown)).toEqual(new Error(String(thrown))),
)

test('the first cause decides about a restart, also if the causes form a circle', () => {
  const circle = Object.assign(new Error('again'), { retriable: true })
  circle.cause = circle
  const crashes = [circle, new Error('plain')].map((cause) => new Error('crash', { cause }))
  expect(crashes.map(mayRestart)).toEqual([true, false])
})
