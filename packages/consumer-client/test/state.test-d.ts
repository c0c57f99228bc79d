import { expectTypeOf } from 'vitest'
import { Consumer, json, store, string, topic } from '../src/index.ts'
import type { Store, TransformHandler, WindowResult } from '../src/index.ts'

const consumer = new Consumer({ bootstrap: '127.0.0.1:9092', group: 'types' })
const orders = topic('orders', { key: string(), value: json<{ cents: number }>() })
const payments = topic('payments', { key: string(), value: json<{ card: string }>() })
const sums = topic('sums', { key: string(), value: json<WindowResult<number>>() })
const texts = topic('texts', { key: string(), value: string() })
const balances = store('balances', json<number>())

const run = consumer.transform(
  orders,
  ({ value }, _output, { state }) => {
    expectTypeOf(state.get(balances)).toEqualTypeOf<number | undefined>()
    state.set(balances, value.cents)
    // @ts-expect-error the store holds numbers
    state.set(balances, 'text')
  },
  { stores: [balances], onTimer: ({ key }) => expectTypeOf(key).toEqualTypeOf<string>() },
)
const found = await run.query(balances, 'ada')
if (found.isLocal) expectTypeOf(found.value).toEqualTypeOf<number | undefined>()

type Json = string | number | null | Json[] | { [name: string]: Json }
interface Visit {
  readonly at: Date
  readonly price?: { toJSON(): number }
  readonly stops: readonly Date[]
  readonly span: [Date, number]
}
interface VisitJson {
  readonly at: string
  readonly price?: number
  readonly stops: readonly string[]
  readonly span: [string, number]
}
const visits = json<Visit>()
expectTypeOf(visits.decode(null)).toEqualTypeOf<VisitJson>()
visits.encode(visits.decode(null))
expectTypeOf(json<Json>().decode(null)).toEqualTypeOf<Json>()
expectTypeOf(json<Date | null>().decode(null)).toEqualTypeOf<string | null>()
expectTypeOf(json<unknown>().decode(null)).toEqualTypeOf<unknown>()
expectTypeOf(store('visits', visits)).toEqualTypeOf<Store<Visit>>()
expectTypeOf(store('ids', json<Set<Date>>())).toEqualTypeOf<Store<Set<Date>>>()

declare const stateless: TransformHandler<string, { cents: number }>
consumer.transform(orders, stateless)

const window = { sizeMs: 1000 }
consumer.aggregate(orders, { window, initial: () => 0, add: (sum, { value }) => sum + value.cents, to: sums })
consumer.aggregate(orders, {
  window,
  initial: () => new Date(),
  add: (at) => at,
  serde: json<Date>(),
  to: 'x',
})
// @ts-expect-error the topic does not take windows
consumer.aggregate(orders, { window, initial: () => 0, add: (sum) => sum, to: texts })

consumer.join(orders, payments, {
  withinMs: 1,
  combine: (order, payment) => payment.card + order.cents,
  to: texts,
})
consumer.join(orders, payments, {
  withinMs: 1,
  kind: 'left',
  time: (message) => (message.topic === 'orders' ? message.value.cents : 0),
  // @ts-expect-error the payment may be null
  combine: (_order, payment) => payment.card,
  to: texts,
})
