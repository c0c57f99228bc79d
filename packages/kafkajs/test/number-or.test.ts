import { expect, test } from 'vitest'
import { memberSettings, runSettings } from '../src/consumer/run-settings.ts'
import { limitMs } from '../src/context.ts'
import { resolveRetry } from '../src/retry.ts'

test.each([NaN, null])('a numeric option that is %s has its default', (unset) => {
  expect(limitMs(unset, 30_000)).toBe(30_000)
  for (const name of Object.keys(resolveRetry()))
    expect(resolveRetry({ [name]: 7 }, { [name]: unset })).toEqual(resolveRetry({ [name]: 7 }))
  const times = ['sessionTimeout', 'rebalanceTimeout', 'heartbeatInterval', 'maxWaitTimeInMs']
  for (const name of [...times, 'minBytes', 'maxBytes', 'maxBytesPerPartition'])
    expect(memberSettings({ groupId: 'g', [name]: unset })).toEqual(memberSettings({ groupId: 'g' }))
  for (const name of ['autoCommitInterval', 'autoCommitThreshold'])
    expect(runSettings({}, new Map(), { [name]: unset })).toEqual(runSettings({}, new Map(), {}))
})

test('retry options may be text, and are never negative', () => {
  expect(resolveRetry({ retries: '3', initialRetryTime: -1 })).toMatchObject({
    retries: 3,
    initialRetryTime: 0,
  })
})
