import { expect, it } from 'vitest'
import { Redirections } from '../../src/fetch/redirections.ts'

it('serves a consumer that has not advanced at its follower, although the partition has moved between shards', () => {
  const clock = { nowMs: 0, monoMs: () => clock.nowMs }
  const [source, target] = [new Redirections(clock), new Redirections(clock)]
  const stuck = { fetchOffset: 5, hasRecords: true }
  const keys = ['host 1 id 1', 'host 1 id 11']
  for (const key of keys) source.decide(key, stuck)
  const partition = { topicId: 'id', index: 1 }
  target.adopt(partition, structuredClone(source.release(partition)))
  clock.nowMs = 1000
  expect(keys.map((key) => target.decide(key, stuck))).toEqual(['start-serving', 'redirect'])
  expect(keys.map((key) => source.decide(key, stuck))).toEqual(['redirect', 'start-serving'])
})
