import { expect, test } from 'vitest'
import { findGroupOwners, findTopicOwners } from '../../src/applications/owners.ts'

const GROUPS = [
  { group: 'pay', type: 'classic' },
  { group: 'mail', type: 'share' },
]

test.each([
  ['dlq.pay', [], 'pay'],
  ['dlq.gone', [], undefined],
  ['store.pay.sums', ['store.pay._checkpoint'], 'pay'],
  ['store.pay.sums', [], undefined],
  ['store.gone.sums', ['store.gone._checkpoint'], undefined],
  ['retry.pay.jobs.in', [], undefined],
  ['millrace-schedule.in', ['in'], 'millrace-schedule.in'],
  ['store.millrace-schedule.in._checkpoint', ['in'], 'millrace-schedule.in'],
  ['millrace-schedule.in', [], undefined],
  ['millrace-schedule.retry.mail.jobs.in', ['retry.mail.jobs.in'], 'mail'],
  ['millrace-schedule.retry.gone.jobs.in', ['retry.gone.jobs.in'], undefined],
])('%s, beside %j, belongs to %s', (topic, others, application) => {
  expect(findTopicOwners([topic, ...others], GROUPS).get(topic)?.application).toBe(application)
})

test('only an existing queue has groups of its own', () => {
  const others = ['pay.retry', 'mail.retry', 'millrace-schedule.retry.gone.jobs.in', 'millrace-schedule.in']
  const owners = findGroupOwners([...GROUPS, ...others.map((group) => ({ group, type: 'classic' }))])
  expect([...owners]).toEqual([['mail.retry', { application: 'mail', kind: 'retry' }]])
})
