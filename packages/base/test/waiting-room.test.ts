import { expect, test } from 'vitest'
import { WaitingRoom } from '../src/waiting-room.ts'

test('a flood from one address displaces only itself, oldest first', () => {
  const room = new WaitingRoom<string>(3)
  room.enter('honest', 'a')
  const evicted = ['f1', 'f2', 'f3', 'f4'].map((peer) => room.enter(peer, 'b'))
  expect(evicted).toEqual([null, null, 'f1', 'f2'])
  expect(room.enter('newcomer', 'c')).toBe('f3')
  expect([room.leave('honest'), room.leave('f1')]).toEqual([true, false])
  expect(room.enter('f5', 'b')).toBe(null)
})
