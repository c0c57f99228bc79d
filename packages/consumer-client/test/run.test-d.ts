import { int32, json, string, topic } from '@millrace/consumer-client'
import type { Attempt, BatchAttempt, Consumer, Message, Run, StandardSchema } from '@millrace/consumer-client'
import { expectTypeOf, it } from 'vitest'

interface Order {
  customer: string
  price: number
}
type RawMessage = Message<Buffer | null, Buffer | null>

declare const consumer: Consumer
declare const schema: StandardSchema<{ customer: string }, Order>
const orders = topic('orders', { key: int32(), value: json(schema) })
const refunds = topic('refunds', { value: string() })

it('a handler and the `order` function get the types of their topic', () => {
  const run = consumer.run(
    orders,
    (message, attempt) => {
      expectTypeOf(message).toEqualTypeOf<Message<number, Order>>()
      expectTypeOf(attempt).toEqualTypeOf<Attempt>()
    },
    {
      order(message) {
        expectTypeOf(message).toEqualTypeOf<Message<number, Order>>()
        return message.value.customer
      },
    },
  )
  expectTypeOf(run).toEqualTypeOf<Run>()
  consumer.runBatches(
    orders,
    (messages, attempt) => {
      expectTypeOf(messages).toEqualTypeOf<Message<number, Order>[]>()
      expectTypeOf(attempt).toEqualTypeOf<BatchAttempt>()
    },
    { batchSize: 10, order: ({ value }) => value.price },
  )
})

it('`message.topic` tells topics of different types apart', () => {
  consumer.run(
    [orders, refunds],
    (message) => {
      if (message.topic === 'orders') expectTypeOf(message.value).toEqualTypeOf<Order>()
      else expectTypeOf(message.value).toEqualTypeOf<string>()
    },
    { order: (message) => (message.topic === 'orders' ? message.value.customer : message.value) },
  )
  consumer.runBatches(
    [orders, refunds],
    (messages) => {
      for (const message of messages) {
        if (message.topic === 'orders') expectTypeOf(message.key).toEqualTypeOf<number>()
        else expectTypeOf(message.value).toEqualTypeOf<string>()
      }
    },
    { order: (message) => (message.topic === 'orders' ? message.key : null) },
  )
})

it('names and patterns give bytes', () => {
  consumer.run('orders', (message) => expectTypeOf(message).toEqualTypeOf<RawMessage>())
  consumer.run(['orders', /^refunds/], (message) => expectTypeOf(message).toEqualTypeOf<RawMessage>())
  consumer.runBatches(/^orders/, (messages) => expectTypeOf(messages).toEqualTypeOf<RawMessage[]>(), {
    order: ({ key }) => key?.toString() ?? null,
  })
})

it('a handler for another type, and options of another method, are refused', () => {
  const forText = (message: Message<number, string>): string => message.value
  // @ts-expect-error the topic's values are orders
  consumer.run(orders, forText)
  // @ts-expect-error a batch is a list
  consumer.runBatches(orders, (message: Message<number, Order>) => message)
  // @ts-expect-error objects are no order keys
  consumer.run(orders, () => {}, { order: ({ value }) => value })
  // @ts-expect-error only runBatches has batches
  consumer.run(orders, () => {}, { batchSize: 10 })
  // @ts-expect-error a run commits by itself
  consumer.run(orders, () => {}, { commit: 'manual' })
})

it('a worker gets the types of its topic, and has no order', () => {
  const run = consumer.work(orders, (message) => {
    expectTypeOf(message).toEqualTypeOf<Message<number, Order>>()
  })
  expectTypeOf(run).toEqualTypeOf<Run>()
  // @ts-expect-error A share group has no order.
  consumer.work(orders, () => undefined, { order: 'key' })
})
