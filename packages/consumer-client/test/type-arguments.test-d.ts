/** The ways in which programs give or infer the type arguments of calls that take topics. */
import { int32, json, string, topic } from '@millrace/consumer-client'
import type { Consumer, Handler, Message, MessageOf, Reader, RunOptions } from '@millrace/consumer-client'
import type { Topic, TypedPattern } from '@millrace/consumer-client'
import type { Producer, ProducerRecord } from '@millrace/producer-client'
import { expectTypeOf, it } from 'vitest'

interface Order {
  price: number
}
type Bytes = Buffer | null
type AnyTopic = Topic<unknown, unknown, never, never>

declare const consumer: Consumer
declare const producer: Producer
const orders = topic('orders', { key: int32(), value: json<Order>() })
const refunds = topic('refunds', { value: string() })
const START = { from: 'latest' } as const

it('the key and the value can be explicit', () => {
  consumer.run<number, Order>(orders, (message) =>
    expectTypeOf(message).toEqualTypeOf<Message<number, Order>>(),
  )
  consumer.work<number, Order>([orders, orders], ({ value }) => value.price)
  consumer.runBatches<number, Order>(orders, (messages) => messages[0]!.value.price)
  consumer.transform<number, Order>(orders, (message, output) => output.send<number, Order>(orders, message))
  expectTypeOf(consumer.read<number, Order>(orders, START)).toEqualTypeOf<Reader<number, Order>>()
  expectTypeOf(topic<Bytes, Order>(/^o/, { value: json<Order>() })).toEqualTypeOf<
    TypedPattern<Bytes, Order>
  >()
  void producer.send<number, Order>(orders, { key: 1, value: { price: 1 } })
  // @ts-expect-error refunds are no orders
  consumer.run<number, Order>([orders, refunds], () => {})
})

it('a tuple of topics can be explicit', async () => {
  type Both = [typeof orders, typeof refunds]
  consumer.run<Both>([orders, refunds], (message) => message.topic === 'orders' && message.value.price)
  for await (const message of consumer.subscribe<Both>([orders, refunds]))
    expectTypeOf(message).toEqualTypeOf<MessageOf<Both[number]>>()
})

it('generic functions can pass their topics on', () => {
  const run = <Key, Value>(
    one: Topic<Key, Value>,
    handler: Handler<Key, Value>,
    options: RunOptions<Key, Value>,
  ) => {
    consumer.run(one, handler, options)
    consumer.run<Key, Value>([one], handler, options)
    consumer.run([one, one], handler)
    return consumer.read(one, START) satisfies Reader<Key, Value>
  }
  const runTuple = <const All extends readonly [AnyTopic, AnyTopic, ...AnyTopic[]]>(
    all: All,
    handler: (message: MessageOf<All[number]>) => void,
  ) => consumer.run(all, handler)
  const runPair = <One extends AnyTopic, Other extends AnyTopic>(
    one: One,
    other: Other,
    handler: (message: MessageOf<One | Other>) => void,
  ) => consumer.run([one, other], handler)
  const runAny = <One extends AnyTopic>(one: One, handler: Handler<unknown, unknown>) => [
    one,
    consumer.run(one, handler),
  ]
  const send = <Key, Value>(to: Topic<Key, Value>, record: ProducerRecord<Key, Value>) =>
    producer.send(to, record)
  const declare = <Name extends string>(name: Name) => topic(name)
  expectTypeOf(declare('a').name).toEqualTypeOf<'a'>()
  void [run, runTuple, runPair, runAny, send]
})

it('lists have the types of their topics', () => {
  const names: string[] = []
  const same = [orders, orders]
  const pattern = topic(/^o/, { key: int32(), value: json<Order>() })
  expectTypeOf(consumer.read(names, START)).toEqualTypeOf<Reader<Bytes, Bytes>>()
  expectTypeOf(consumer.read(['a', 'b'], START)).toEqualTypeOf<Reader<Bytes, Bytes>>()
  expectTypeOf(consumer.read(same, START)).toEqualTypeOf<Reader<number, Order>>()
  expectTypeOf(consumer.read([orders], START)).toEqualTypeOf<Reader<number, Order>>()
  consumer.run([orders, pattern], (message) => expectTypeOf(message).toEqualTypeOf<Message<number, Order>>())
  // @ts-expect-error a name has other types than a typed topic
  consumer.run(['trips', orders], () => {})
})

it('a name gives bytes, whatever the program expects', () => {
  // @ts-expect-error bytes are no orders
  consumer.run('orders', (message: Message<number, Order>) => message)
  // @ts-expect-error bytes are no orders
  consumer.read('orders', START) satisfies Reader<number, Order>
})

it('a generic call among the arguments sees the types of a name or a pattern', () => {
  const logged = <Item>(handler: (message: Item) => void) => handler
  const load = <Value>(): Value => null as Value
  consumer.run(
    'orders',
    logged((message) => expectTypeOf(message).toEqualTypeOf<Message<Bytes, Bytes>>()),
  )
  consumer.run(
    [/^o/],
    logged((message) => expectTypeOf(message).toEqualTypeOf<Message<Bytes, Bytes>>()),
  )
  consumer.run(
    orders,
    logged((message) => expectTypeOf(message).toEqualTypeOf<Message<number, Order>>()),
  )
  consumer.run(
    [orders, refunds],
    logged((message) => message.topic === 'orders' && message.value.price),
  )
  void producer.send('orders', { value: load() })
  void producer.send(orders, { key: 1, value: load() })
  void producer.sendMany('orders', load())
})

it('a name can be generic, a union or untyped', () => {
  const use = <Name extends string>(
    name: Name,
    either: 'a' | 'b',
    mixed: string | RegExp,
    untyped: ReturnType<typeof JSON.parse>,
  ) => {
    expectTypeOf(consumer.read(name, START)).toEqualTypeOf<Reader<Bytes, Bytes>>()
    expectTypeOf(consumer.read(either, START)).toEqualTypeOf<Reader<Bytes, Bytes>>()
    consumer.run(mixed, (message) => expectTypeOf(message).toEqualTypeOf<Message<Bytes, Bytes>>())
    consumer.run(untyped, (message: Message<unknown, unknown>) => message)
    return [
      producer.send(name, { value: 'a' }),
      producer.send(`${name}.dlq`, { value: null }),
      producer.send(untyped, { value: { price: 1 } }),
    ]
  }
  void use
})

it('utility types see the most general signature', () => {
  expectTypeOf<ReturnType<Consumer['read']>>().toEqualTypeOf<Reader<unknown, unknown>>()
  expectTypeOf<Parameters<Consumer['run']>[1]>().toExtend<Handler<unknown, unknown>>()
  expectTypeOf<ReturnType<typeof consumer.read<number, Order>>>().toEqualTypeOf<Reader<number, Order>>()
})
