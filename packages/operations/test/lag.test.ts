import { parseRetryTopic } from '@millrace/base'
import { redrivenTopic, retryTopic } from '@millrace/consumer-client'
import { expect, test } from 'vitest'
import { updateStall, notDueTimestamp, partitionLag } from '../src/lag.ts'

const at = (offset: number, skipped = 0) => ({ offset, skipped })

test.each([
  ['markers', 2, 0, at(10, 3), undefined, 5, 0],
  ['deleted records', 2, 8, at(10), undefined, 2, 0],
  ['a commit past the end', 12, 0, at(10), undefined, 0, 0],
  ['some due retries', 2, 0, at(10, 3), at(5, 1), 2, 3],
  ['only due retries', 2, 0, at(10, 3), at(-1, 3), 5, 0],
  ['a retry that was read early', 6, 0, at(10), at(5), 0, 4],
  ['retries written between the queries', 2, 0, at(10), at(12), 8, 0],
])('the lag with %s', (_, committed, start, end, dueEnd, lag, delayed) => {
  expect(partitionLag(committed, start, end, dueEnd)).toEqual({ lag, delayed })
})

test('a retry is due exactly after its delay, and no timestamp is one of the special negative ones', () => {
  expect([notDueTimestamp(5000, 1000), notDueTimestamp(5000, 5002)]).toEqual([4001, 0])
})

test('only the names that a run gives its retry topics are parsed', () => {
  expect(parseRetryTopic(retryTopic('eu.7', 500))).toEqual({ group: 'eu.7', delayMs: 500 })
  for (const name of [redrivenTopic('a'), 'retry.a.05', 'retry.5', 'my.retry.a.5'])
    expect(parseRetryTopic(name)).toBeNull()
})

test("a leader's outage neither starts nor ends a stall, but a commit during it ends one", () => {
  const stall = updateStall(undefined, 7, 3, 100)
  expect(updateStall(stall, 7, null, 200)).toEqual({ offset: 7, sinceMs: 100 })
  expect(updateStall(stall, 8, null, 200)).toBeUndefined()
  expect(updateStall(undefined, 7, null, 200)).toBeUndefined()
})
