import { json, nullable, store, stream, string, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledSuites, sampledTests } from '../../../../test/rig/volume.ts'
import { SchemaRegistry } from '../../../schemas/src/index.ts'
import { at, failingAt, listing, passOn, prices, source, time, withPipeline } from '../pipeline-rig.ts'
import { results } from '../state-rig.ts'

const registry = new SchemaRegistry()
const avro = (...more) =>
  registry.avro({ type: 'record', name: 'Usage', fields: [...more, { name: 'at', type: 'int' }] })
const validated = (defaults) =>
  json({
    '~standard': {
      version: 1,
      vendor: 'test',
      validate: async (value) => ({ value: { ...defaults, ...value } }),
    },
  })

it('Set, Map, Date, bigint and bytes survive keyBy, a buffer, a store, a window and a restore', () =>
  withPipeline(async ({ put, drain, advance }) => {
    const rich = { users: new Set(['é']), seen: new Map([[1n, new Date(5)]]), bytes: Buffer.from([255, 10]) }
    const last = store('last', json())
    const found = []
    const pipeline = source()
      .map(() => rich)
      .keyBy('k', () => 'b')
      .process('p', {
        stores: [last],
        graceMs: 0,
        onRecord({ value }, { state, emit }) {
          emit([state.get(last), value])
          state.set(last, value)
        },
      })
      .aggregate('w', listing(undefined, { serde: json() }))
      .process('found', { onRecord: ({ value }) => found.push(...value.value) })
    await put(at(1, 2))
    await drain(pipeline)
    await advance()
    await drain(pipeline)
    expect(found).toEqual([
      [undefined, rich],
      [rich, rich],
    ])
  }))

it('null and empty values stay different, through a buffer and an empty key', () =>
  withPipeline(async ({ put, start, written }) => {
    const texts = topic('orders', { key: string(), value: nullable(string()) })
    await put(
      [
        ['a', null, 1],
        ['a', '', 2],
        ['a', '\né\n', 3],
        ['a', 'waits', 5000],
      ],
      texts,
    )
    start(
      stream(texts)
        .keyBy('k', () => '')
        .process('p', passOn)
        .map(({ value }) => [value])
        .to(results),
    )
    expect(await written(3)).toEqual([
      ['', [null]],
      ['', ['']],
      ['', ['\né\n']],
    ])
  }))

sampledSuites(1, [
  ['a registry', avro(), avro({ name: 'unit', type: 'string', default: 'kWh' })],
  ['an asynchronous Standard Schema', validated({}), validated({ unit: 'kWh' })],
])('with %s', (name, older, newer) => {
  const topicsOf = (value) => ['orders', 'prices'].map((name) => topic(name, { key: string(), value }))
  const combine = (left, right) => [left.unit, right.unit]
  const withSchemas = (test) => withPipeline(test, { schemaRegistry: name === 'a registry' })
  const joining = { withinMs: 10, combine }

  sampledTests(1, [
    [
      'consumer.join',
      ({ consumer }, left, right) => consumer().join(left, right, { ...joining, time, to: results }),
    ],
    ['join', ({ start }, left, right) => start(source(left).join('j', source(right), joining).to(results))],
    [
      'joinTable',
      ({ start }, left, right) => start(source(left).joinTable('t', right, { time, combine }).to(results)),
    ],
  ])('the records that %s has stored get the fields of a newer schema', (_step, deploy) =>
    withSchemas(async (rig) => {
      const [left, right] = topicsOf(older)
      await rig.put(at({ at: 100 }), left)
      await rig.put(at({ at: 1 }), right)
      await (await rig.finished(deploy(rig, left, right))).close()
      await rig.put(at({ at: 101 }), right)
      await rig.advance({ at: 5000 }, [left])
      await rig.advance({ at: 6000 }, [right])
      deploy(rig, ...topicsOf(newer))
      expect(await rig.values(1)).toEqual([['kWh', 'kWh']])
    }),
  )

  it('the records in a repartition topic get the fields of a newer schema', () =>
    withSchemas(async ({ put, start, values }) => {
      const keyed = (serde) => source(topicsOf(serde)[0]).keyBy('k', () => 'b')
      await put(at({ at: 1 }), topicsOf(older)[0])
      await expect(start(keyed(older).map(failingAt(1)).to(results)).done).rejects.toThrow('no tariff')
      start(keyed(newer).to(results))
      expect(await values(1)).toEqual([{ at: 1, unit: 'kWh' }])
    }))

  it('timers and windows have their decoded key after a restart', () =>
    withSchemas(async ({ put, drain, start, values }) => {
      const input = topic('orders', { key: older, value: json() })
      const pipeline = source(input)
        .process('p', {
          order: 'arrival',
          onRecord: ({ value }, { timers }) => timers.set('t', { eventTime: value + 1 }),
          onTimer: ({ key }, { emit }) => emit(key),
        })
        .aggregate('w', listing())
        .map(({ key, value }) => [key, ...value.value])
        .to('results')
      await put([[{ at: 7 }, 1]], input)
      await drain(pipeline)
      await put([[{ at: 8 }, 100]], input)
      start(pipeline)
      expect(await values(1)).toEqual([[{ at: 7 }, { at: 7 }]])
    }))
})

it('a buffered record of an input that a deploy has removed is never passed on undecoded', () =>
  withPipeline(async ({ put, drain, start, advance, late }) => {
    await put(at(1), prices)
    await drain(source().merge(source(prices)).process('p', passOn).to(results))
    await advance()
    const pipeline = source().process('p', passOn).to(results)
    await expect(start(pipeline).done).rejects.toThrow(/a buffered record.*prices/)
    start(pipeline, { onFailure: 'skip' })
    expect(await late(1)).toMatchObject([{ value: '1', reason: 'failed' }])
  }))
