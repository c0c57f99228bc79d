/** Applications replace a producer with mocks, and describe it with interfaces of their own. */
import type { Producer, ProducerRecord, RecordResult, SendManyResult } from '@millrace/producer-client'
import type { Topic, Transaction } from '@millrace/producer-client'
import { expectTypeOf, it, vi } from 'vitest'

declare const producer: Producer
declare const result: RecordResult
declare const results: SendManyResult

it('a producer fits an interface that takes names', () => {
  producer satisfies {
    send: (topic: string, record: { value: string }) => Promise<RecordResult>
    sendMany: (topic: string, records: { value: string }[]) => Promise<SendManyResult>
  }
})

it('a mock can take a name or anything that has one', () => {
  type Records = Iterable<{ value: unknown }> | AsyncIterable<{ value: unknown }>
  const mock = {
    send: async (_topic: string | { name: string }, _record: { value: unknown }) => result,
    sendMany: async (_topic: string | { name: string }, _records: Records) => results,
  }
  mock satisfies Pick<Producer, 'send' | 'sendMany'>
  mock satisfies Pick<Transaction, 'send' | 'sendMany'>
})

it('a mock can be generic', () => {
  const send = async <Key, Value>(_topic: string | Topic<Key, Value>, _record: ProducerRecord<Key, Value>) =>
    result
  send satisfies Producer['send']
})

it('a spy sees a typed topic', () => {
  vi.spyOn(producer, 'send').mockImplementation(async (topic, record) => {
    expectTypeOf(topic.name).toBeString()
    expectTypeOf(record.value).toBeUnknown()
    return result
  })
})
