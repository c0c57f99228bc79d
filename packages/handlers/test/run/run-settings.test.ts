import { ConfigError } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { readerRig } from '../../../reader/test/reader-rig.ts'

const LONG = 'g'.repeat(246)

it.each([
  [{ concurrency: 0 }, /concurrency must be a whole number/],
  [{ order: 'keys' }, /order must be/],
  [{ onFailure: 'dlq' }, /onFailure must be/],
  [{ onFailure: { deadLetter: 'a b' } }, /not a legal topic name/],
  [{ onFailure: { deadLetter: 'orders' } }, /come back for ever: name another/],
  [{ onFailure: { deadLetter: 'retry.billing.5' } }, /is a retry topic of this group/],
  [{ retry: 5 }, /retry must be an object/],
  [{ retry: { attempts: 0 } }, /retry.attempts/],
  [{ retry: { when: async () => false } }, /must not be async/],
  [{ retry: { backoffMs: 5000, backoffMaxMs: 100 } }, /raise backoffMaxMs/],
  [{ retry: { delaysMs: 1000 } }, /must be a list/],
  [{ retry: { delaysMs: [0] } }, /each of retry.delaysMs/],
  [{ retry: { attempts: Infinity, delaysMs: [1000] } }, /Set a number of attempts/],
  [{ timeoutMs: 400_000 }, /raise maxPollIntervalMs/],
  [{ drainMs: 400_000 }, /raise maxPollIntervalMs/],
  [{ commit: 'manual' }, /use subscribe/],
  [{ batchSize: 100, aheadMax: 10 }, /raise aheadMax/],
  [{ group: LONG, onFailure: 'dead-letter' }, /250 characters.*name the topic yourself/],
  [{ group: LONG, retry: { delaysMs: [1000] } }, /Rename the group, or retry in place/],
  [{ group: 'my billing', onFailure: 'dead-letter' }, /ASCII letters.*name the topic yourself/],
  [{ group: undefined }, /needs a group/],
])('%j is refused with its remedy', async (given, message) => {
  const { group, ...options } = { group: 'billing', ...given }
  const { consumer } = await readerRig({ group })
  const start = () => consumer.runBatches('orders', () => {}, options)
  expect(start).toThrow(ConfigError)
  expect(start).toThrow(message)
})

it('a run needs a handler', async () => {
  const { consumer } = await readerRig({ group: 'billing' })
  expect(() => consumer.run('orders', { concurrency: 4 })).toThrow(/takes topics and then a handler/)
})
