import { expect, it } from 'vitest'
import { DeadLetterWriter } from '../../src/share/dead-letter-writer.ts'

const KEY = 'errors.deadletterqueue.topic.name'

it("one principal's writes that hang leave room for another's, and all of them together are limited", async () => {
  const started = []
  const configOf = (group) => [
    [KEY, 'dlq.a'],
    [`millrace.setter.${KEY}`, `host User:${group.split('-')[0]}`],
  ]
  const writer = new DeadLetterWriter({
    config: {
      nodeId: 1,
      staticEntries: new Map(),
    },
    permissions: { authorizerFor: () => ({ allows: () => true }) },
    image: () => ({
      topics: { byName: () => undefined },
      configs: {
        forResource: (_, name) => new Map(name.includes('-') ? configOf(name) : []),
        forBroker: () => new Map(),
        forAllBrokers: () => new Map(),
      },
    }),
    createTopic: (_, { principal }) => new Promise(() => started.push(principal)),
  })
  for (const user of ['blog', 'shop'])
    for (let index = 0; index < 20; index++)
      void writer.write({ groupId: `${user}-${index}`, partition: { topic: 'jobs' } }, [])
  await new Promise(setImmediate)
  expect(started).toEqual([...Array(6).fill('User:blog'), ...Array(2).fill('User:shop')])
})
