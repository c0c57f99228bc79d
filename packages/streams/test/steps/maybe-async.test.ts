import { expect, it } from 'vitest'
import { andThen, eachInOrder } from '../../src/steps/maybe-async.ts'

it.each([undefined, null, 0, {}])(
  'continues at once after %j, and later after a promise of it',
  async (value) => {
    expect(andThen(value, (each) => [each])).toEqual([value])
    await expect(andThen(Promise.resolve(value), (each) => [each])).resolves.toEqual([value])
  },
)

it('handles synchronous items without a promise', () => {
  const seen = []
  expect(eachInOrder(['a', 'b'], (item, index) => seen.push(item + index))).toBeUndefined()
  expect(seen).toEqual(['a0', 'b1'])
})

it.each([
  ['resolve', 'fulfilled', [0, 1, 2, 3]],
  ['reject', 'rejected', [0, 1]],
])('waits for an item to %s, and continues only after a success', async (settle, status, expected) => {
  const [seen, gate] = [[], Promise.withResolvers()]
  const done = eachInOrder([null, gate.promise, Promise.resolve(), null], (item, index) => {
    seen.push(index)
    return item
  })
  await Promise.resolve()
  expect(seen).toEqual([0, 1])
  gate[settle]()
  expect(await Promise.allSettled([done])).toMatchObject([{ status }])
  expect(seen).toEqual(expected)
})
