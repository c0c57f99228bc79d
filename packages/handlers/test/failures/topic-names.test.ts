import { expect, test } from 'vitest'
import { redrivenTopic, requireTopicName, retryDelayMs, retryTopic } from '../../src/failures/topic-names.ts'

test.each([0, 60_000])('the name of a retry topic gives back its delay of %i ms', (delayMs) => {
  expect(retryDelayMs('billing.eu', retryTopic('billing.eu', delayMs))).toBe(delayMs)
})

test.each([
  retryTopic('billing.1', 0),
  redrivenTopic('billing'),
  'retry.billing.',
  'retry.billing.01',
  'orders',
])('%s is no retry topic of the group billing', (topic) => expect(retryDelayMs('billing', topic)).toBeNull())

test('a name that Kafka would refuse is an error with the remedy', () => {
  const check = (name: string) => () => requireTopicName('the topic', name, 'Shorten it')
  expect(check('x'.repeat(249))).not.toThrow()
  expect(check('x'.repeat(250))).toThrow(/^the topic "x{60}…" has 250 characters.*Shorten it$/)
  for (const name of ['', '.', '..', 'dlq.a b', 'dlq.ü', 'a\n'])
    expect(check(name)).toThrow('not a legal topic name')
})
