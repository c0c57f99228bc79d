import { int32, json, string, topic } from '@millrace/consumer-client'
import type { Consumer, Message, Reader, StandardSchema } from '@millrace/consumer-client'
import { expectTypeOf, it } from 'vitest'

declare const consumer: Consumer
declare const schema: StandardSchema<{ origin: string }, { origin: string; delay: number }>

it('a message has the types of its topic', async () => {
  const flights = topic('flights', { value: json<{ delay: number }>() })
  expectTypeOf(flights.name).toEqualTypeOf<'flights'>()
  for await (const message of consumer.read(flights, { from: 'earliest' })) {
    expectTypeOf(message.value).toEqualTypeOf<{ delay: number }>()
    expectTypeOf(message.key).toEqualTypeOf<Buffer | null>()
  }
})

it('a reader has the output type of its schema, and needs a start', () => {
  const typed = consumer.read(topic('t', { key: int32(), value: json(schema) }), { from: 'latest' })
  expectTypeOf(typed).toEqualTypeOf<Reader<number, { origin: string; delay: number }>>()
  expectTypeOf(consumer.read('t', { from: 'latest' })).toEqualTypeOf<Reader<Buffer | null, Buffer | null>>()
  expectTypeOf(typed.messages()).toEqualTypeOf<
    AsyncIterableIterator<Message<number, { origin: string; delay: number }>>
  >()
  // @ts-expect-error `from` is missing
  consumer.read('t', {})
})

it('`message.topic` tells topics of different types apart', async () => {
  const reader = consumer.subscribe([
    topic('orders', { value: json<{ price: number }>() }),
    topic('refunds', { value: string() }),
  ])
  for await (const message of reader) {
    if (message.topic === 'orders') expectTypeOf(message.value).toEqualTypeOf<{ price: number }>()
    else expectTypeOf(message.value).toEqualTypeOf<string>()
    expectTypeOf(reader.commit(message)).toEqualTypeOf<Promise<void>>()
  }
})

it('a pattern has the types of its serdes, and is only for groups', () => {
  const tables = topic(/^db\./, { value: json<{ op: string }>() })
  consumer.run(tables, ({ key, value }) => {
    expectTypeOf(value).toEqualTypeOf<{ op: string }>()
    expectTypeOf(key).toEqualTypeOf<Buffer | null>()
  })
  // @ts-expect-error `read` takes topics by name
  consumer.read(tables, { from: 'latest' })
})
