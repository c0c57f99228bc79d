import { expect, it } from 'vitest'
import { Redirections } from '../../src/fetch/redirections.ts'

it('serves a consumer that has not advanced at its follower', () => {
  const clock = { nowMs: 0, monoMs: () => clock.nowMs }
  const redirections = new Redirections(clock)
  const stuck = { fetchOffset: 5, hasRecords: true }
  redirections.decide('returned', stuck, 'User:a')
  clock.nowMs = 1000
  const decisions = ['returned', 'new'].map((key) => redirections.decide(key, stuck, 'User:a'))
  expect(decisions).toEqual(['start-serving', 'redirect'])
})

it("a principal with very many redirections displaces its own, and not another's", () => {
  const clock = { nowMs: 0, monoMs: () => clock.nowMs }
  const redirections = new Redirections(clock)
  const stuck = { fetchOffset: 5, hasRecords: true }
  redirections.decide('other', stuck, 'User:b')
  for (let at = 0; at <= 20_000; at++) redirections.decide(`${at}`, stuck, 'User:a')
  clock.nowMs = 1000
  expect(redirections.decide('other', stuck, 'User:b')).toBe('start-serving')
  expect(redirections.decide('0', stuck, 'User:a')).toBe('redirect')
})
