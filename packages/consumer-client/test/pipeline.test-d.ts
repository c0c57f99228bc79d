import { expectTypeOf } from 'vitest'
import { Consumer, int32, json, nullable, store, stream, string, topic } from '../src/index.ts'
import type { Stream, StreamRecord, WindowResult } from '../src/index.ts'

interface Usage {
  id: string
  customer: string
  units: number
  at: number
}

const consumer = new Consumer({ bootstrap: '127.0.0.1:9092', group: 'types' })
const usage = topic('usage', { key: int32(), value: json<Usage>() })
const plans = topic('plans', { key: string(), value: nullable(json<{ cents: number; from: number }>()) })
const invoices = topic('invoices', { key: string(), value: json<WindowResult<number>>() })
const texts = topic('texts', { key: string(), value: string() })
const balances = store('balances', json<number>())
const window = { calendar: 'month', timeZone: 'Europe/Berlin' } as const

const byCustomer = stream(usage, { time: ({ value }) => value.at })
  .filter(({ key, value }) => key > 0 && value.units > 0)
  .deduplicate('seen', { id: ({ value }) => value.id, withinMs: 1000 })
  .keyBy('customer', ({ value }) => value.customer)
expectTypeOf(byCustomer).toEqualTypeOf<Stream<string, Usage>>()

const billing = byCustomer
  .joinTable('priced', plans, {
    time: ({ value }) => value.from,
    combine: ({ units }, plan) => units * plan.cents,
  })
  .aggregate('monthly', { window, initial: () => 0, add: (sum, { value }) => sum + value })
  .to(invoices)
expectTypeOf(billing).toEqualTypeOf<Stream<string, WindowResult<number>>>()

const run = consumer.pipeline(billing, {
  onLate: ({ reason }) =>
    expectTypeOf(reason).toEqualTypeOf<'late' | 'future' | 'no-row' | 'failed' | 'removed'>(),
})
const open = await run.queryWindows('acme', { step: 'monthly', time: new Date() })
if (open.isLocal) expectTypeOf(open.value?.[0]?.start).toEqualTypeOf<number | undefined>()

expectTypeOf(stream('raw')).toEqualTypeOf<Stream<Buffer | null, Buffer | null>>()
expectTypeOf(byCustomer.map(({ value }) => Promise.resolve(value.units))).toEqualTypeOf<
  Stream<string, number>
>()
expectTypeOf(byCustomer.flatMap(({ id }) => Promise.resolve([id]))).toEqualTypeOf<Stream<string, string>>()

const merged = byCustomer.merge(stream(texts))
expectTypeOf(merged).toEqualTypeOf<Stream<string, Usage | string>>()
merged.filter((record): record is StreamRecord<string, string> => typeof record.value === 'string').to(texts)

type Bid = { kind: 'bid'; price: number }
type Sale = { kind: 'sale'; item: string }
const market = stream(topic('market', { key: string(), value: nullable(json<Bid | Sale>()) }))
const isBid = (value: { kind: string } | null): value is Bid => value?.kind === 'bid'
const present = market.filterValues((value) => value !== null)
expectTypeOf(present).toEqualTypeOf<Stream<string, Bid | Sale>>()
expectTypeOf(present.filterValues((value) => value.kind === 'bid')).toEqualTypeOf<Stream<string, Bid>>()
expectTypeOf(market.filterValues((value) => value?.kind === 'sale')).toEqualTypeOf<Stream<string, Sale>>()
expectTypeOf(market.filterValues(isBid)).toEqualTypeOf<Stream<string, Bid>>()
expectTypeOf(present.filterValues(({ kind }) => Promise.resolve(kind === 'bid'))).toEqualTypeOf(present)

byCustomer
  .join('noted', stream(texts), { withinMs: 1, combine: ({ units }, text) => text.repeat(units) })
  .to(texts)
expectTypeOf(
  byCustomer.join('noted', stream(texts), { withinMs: 1, kind: 'left', combine: (_usage, text) => text }),
).toEqualTypeOf<Stream<string, string | null>>()

byCustomer
  .process<string>('limits', {
    stores: [balances],
    onRecord({ value }, { state, emit }) {
      state.set(balances, value.units)
      // @ts-expect-error the step emits strings
      emit(value.units)
    },
    onTimer: ({ key }, { emit }) => emit(key),
  })
  .to(texts)

byCustomer.map(({ value }) => (value.units > 0 ? value.id : null)).to(texts)
byCustomer.map(() => null).to(texts)
// @ts-expect-error only null is a tombstone
byCustomer.map(({ value }) => (value.units > 0 ? value.id : undefined)).to(texts)

const numbered = stream(usage).map(({ value }) => value.id)
// @ts-expect-error the topic takes other values
billing.to(texts)
// @ts-expect-error the topic takes only some of the values
merged.to(texts)
// @ts-expect-error the topic takes other keys
numbered.to(texts)
// @ts-expect-error the table has other keys
numbered.joinTable('priced', plans, { combine: () => 1 })
// @ts-expect-error the other stream has other keys
numbered.join('noted', stream(texts), { withinMs: 1, combine: () => 1 })
// @ts-expect-error the other stream has other keys
numbered.merge(stream(texts))
// @ts-expect-error the plan may be null
byCustomer.joinTable('priced', plans, { kind: 'left', combine: (_usage, plan) => plan.cents })
// @ts-expect-error a new key is a string
byCustomer.keyBy('units', ({ value }) => value.units)
const byUnits = byCustomer.keyBy('units', ({ value }) => value.units, { serde: usage.key })
expectTypeOf(byUnits).toEqualTypeOf<Stream<number, Usage>>()
byUnits.joinTable('used', usage, { combine: () => 1 })
// @ts-expect-error the serde takes numbers
byCustomer.keyBy('units', ({ value }) => value.id, { serde: int32() })
// @ts-expect-error an object is no id
byCustomer.deduplicate('seen', { id: ({ value }) => value, withinMs: 1 })
// @ts-expect-error add must return the type of initial
byCustomer.aggregate('monthly', { window, initial: () => 0, add: (_sum, { id }) => id })
// @ts-expect-error a string is no time
stream(usage, { time: ({ value }) => value.id })
// @ts-expect-error each input has its own time
consumer.pipeline(billing, { time: () => 0 })
// @ts-expect-error a topic is no pipeline
consumer.pipeline(usage)
