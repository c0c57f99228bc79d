import { stream } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { at, describeRecord, prices, source, withPipeline } from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

const options = { withinMs: 10, graceMs: 5, combine: (left, right) => `${left} and ${right}` }
const joined = (more) =>
  source().join(
    'j',
    source(prices).map(({ value }) => -Number(value)),
    { ...options, ...more },
  )

it('a pair has the later time and both ids, and an unmatched left record its own', () =>
  withPipeline(async ({ put, start, advance, values }) => {
    await put(at(10, 50))
    await put(at(5, 20, 21), prices)
    await advance()
    start(joined({ kind: 'left' }).map(describeRecord).to(results))
    expect(await values(3)).toEqual([
      ['10 and -5', 10, '(orders/0/0+prices/0/0)@10'],
      ['10 and -20', 20, '(orders/0/0+prices/0/1)@20'],
      ['50 and null', 50, '(orders/0/1+)@50'],
    ])
  }))

it('joins an out-of-order record while its window is open, and reports it afterwards', () =>
  withPipeline(async ({ put, start, advance, finished, values, late }) => {
    await put(at(80))
    await advance(100)
    await finished(start(joined().to(results)))
    await put(at(85, 84), prices)
    expect(await values(1)).toEqual(['80 and -85'])
    expect(await late()).toMatchObject([{ value: '-84', time: 84, step: 'j', reason: 'late' }])
  }))

it('reports a record whose partner is gone, after graceMs was raised', () =>
  withPipeline(async ({ put, start, drain, advance, late }) => {
    await put(at(10))
    await advance(100)
    await drain(joined().to(results))
    await put(at(11), prices)
    start(joined({ graceMs: 1000 }).to(results))
    expect(await late(1)).toMatchObject([{ time: 11 }])
  }))

it('an invalid value fails its own record, not its partner', () =>
  withPipeline(async ({ producer, put, start, values, failures }) => {
    await producer.send('orders', { key: 'a', value: '{', timestamp: 1 })
    await put([['a', 'order', 2]])
    await put([['a', 'price', 3]], prices)
    start(stream(events).join('j', stream(prices), options).to(results), { onFailure: 'dead-letter' })
    expect(await values(1)).toEqual(['order and price'])
    expect(await failures()).toMatchObject([{ origin: { topic: 'orders', offset: 0 } }])
  }))
