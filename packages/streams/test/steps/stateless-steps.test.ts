import { inspect } from 'node:util'
import { stream } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { at, describeRecord, listing, passOn, prices, source, withPipeline } from '../pipeline-rig.ts'
import { events, results } from '../state-rig.ts'

it.each(['synchronous', 'asynchronous'])('%s steps keep the order, key and time of records', (kind) =>
  withPipeline(async ({ sim, admin, put, start, written }) => {
    let delayMs = 50
    const step = (call) =>
      kind === 'synchronous' ? call : (record) => sim.sleep((delayMs -= 5)).then(() => call(record))
    await put([...at(1, 2, 3), ['é', 4]])
    start(
      source()
        .filter(step(({ value }) => value !== 2))
        .flatMap(step(({ value }) => ({ 1: [0, null], 3: [], 4: ['x'] })[value]))
        .map(step(describeRecord))
        .to('results'),
    )
    expect(await written(3)).toEqual([
      ['a', [0, 1, 'orders/0/0#0']],
      ['a', [null, 1, 'orders/0/0#1']],
      ['é', ['x', 4, 'orders/0/3#0']],
    ])
    const names = (await admin.listTopics()).map(({ name }) => name)
    expect(names.filter((name) => name.startsWith('store.'))).toEqual(['store.billing._checkpoint'])
  }),
)

it('merge takes its inputs in order of time', () =>
  withPipeline(async ({ put, start, values }) => {
    await put(at(1, 3, 4))
    await put(at(2, 3, 5), prices)
    start(
      source()
        .merge(source(prices).map(({ value }) => -Number(value)))
        .to(results),
    )
    expect(await values(6)).toEqual([1, -2, 3, -3, 4, -5])
  }))

it('to passes records on, also without a key', () =>
  withPipeline(async ({ sim, producer, start }) => {
    await producer.send('orders', { value: '1' })
    start(
      stream(events)
        .to('prices')
        .map(({ value }) => value + 1)
        .to('results'),
    )
    expect(await sim.waitForRecords('results', 1)).toMatchObject([{ key: null, value: '2' }])
    expect(await sim.records('prices')).toMatchObject([{ key: null, value: '1' }])
  }))

it('headers survive buffers and changes of key, but not a window', () =>
  withPipeline(async ({ producer, consumer, start, advance, values }) => {
    const headers = [
      { key: 'trace', value: Buffer.from('é\n') },
      { key: 'trace', value: Buffer.from([255]) },
      { key: 'nö', value: null },
    ]
    await producer.send(events, {
      key: 'a',
      value: 1,
      headers: [...headers, { key: '__value_schema_id', value: 'x' }],
    })
    await advance()
    const trace = (record) => record.header('trace') ?? 'none'
    start(
      source()
        .keyBy('k', () => 'b')
        .process('p', passOn)
        .keyBy('l', () => 'c')
        .map(trace)
        .to(results)
        .aggregate('w', listing())
        .map(trace)
        .to(results),
    )
    expect(await values(2)).toEqual(['é\n', 'none'])
    const found = await Array.fromAsync(consumer().read(results, { from: 'earliest', until: 'end' }))
    const timeHeader = { key: 'millrace.time' }
    expect(found.map((message) => message.headers)).toMatchObject([[...headers, timeHeader], [timeHeader]])
  }))

it('a record is logged and serialized with its public fields', () =>
  withPipeline(async ({ put, start, values }) => {
    const fields = { key: 'a', value: 1, time: 1, id: 'orders/0/0/723a9113fc27d17dffb4d457f2a7b629' }
    await put(at(1))
    start(
      source()
        .map((record) => [record, inspect(record)])
        .to(results),
    )
    expect(await values(1)).toEqual([[fields, inspect(fields)]])
  }))

sampledTests(3, [
  ['map has returned nothing', source().map(() => undefined)],
  ['flatMap must return an array', source().flatMap(() => 'ab')],
  ['no tariff', source().filter(() => Promise.reject(new Error('no tariff')))],
  ['users: JSON would lose the content of this Set', source().map(() => ({ users: new Set([1]) }))],
  ['cents: JSON would turn NaN into null', source().map(() => ({ cents: NaN }))],
  ['keyBy has returned null', source().keyBy('k', () => null)],
  ['keyBy must not be async', source().keyBy('k', async () => 'b')],
  [
    'value that reaches the step k',
    source()
      .map(() => NaN)
      .keyBy('k', () => 'b'),
  ],
])('stops at the record, if %s', (text, steps) =>
  withPipeline(async ({ put, start }) => {
    await put(at(1))
    await expect(start(steps.to(results)).done).rejects.toMatchObject({
      topic: 'orders',
      offset: 0,
      message: expect.stringContaining(text),
    })
  }),
)

it('a slow step between stateful steps changes no result, with concurrency', () =>
  withPipeline(async ({ sim, put, start, advance, values, late }) => {
    const slowly = ({ value }) => sim.sleep(20).then(() => value.value ?? value)
    await put(at(12, 1, 25, 2, 31))
    await advance()
    const pipeline = source()
      .process('p', passOn)
      .map(slowly)
      .aggregate('short', listing())
      .map(slowly)
      .aggregate('long', listing({ sizeMs: 20 }))
      .map(slowly)
    start(pipeline.to(results), { concurrency: 4 })
    expect(await values(2)).toEqual([
      [[1, 2], [12]],
      [[25], [31]],
    ])
    expect(await late()).toEqual([])
  }))

it('filterValues passes the value alone, and awaits the result', () =>
  withPipeline(async ({ put, start, values }) => {
    await put(at(1, 2, 3))
    start(
      source()
        .filterValues((value) => Promise.resolve(value !== 2))
        .to(results),
    )
    expect(await values(2)).toEqual([1, 3])
  }))

it('copies undecoded bytes and tombstones, and drops the schema header of a replaced key', () =>
  withPipeline(async ({ sim, producer, consumer, start }) => {
    const headers = { __key_schema_id: 'k', __value_schema_id: 'v' }
    await producer.sendMany(
      'orders',
      ['{é', null].map((value) => ({ key: 'a', value, headers })),
    )
    start(
      stream('orders')
        .to('results')
        .keyBy('k', ({ header }) => header('__key_schema_id'))
        .to('results'),
    )
    await sim.waitForRecords('results', 4)
    const found = await Array.fromAsync(consumer().read('results', { from: 'earliest', until: 'end' }))
    expect(
      found.map((message) => [
        message.value?.toString(),
        ...Object.keys(headers).map((name) => message.header(name)),
      ]),
    ).toEqual([
      ['{é', 'k', 'v'],
      [undefined, 'k', 'v'],
      ['{é', undefined, 'v'],
      [undefined, undefined, 'v'],
    ])
  }))
