import { int32, json, nullable, stream, string, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { z } from 'zod'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { SchemaRegistry } from '../../../schemas/src/index.ts'
import { at, passOn, prices, source, time, withPipeline } from '../pipeline-rig.ts'
import { results } from '../state-rig.ts'

const registry = new SchemaRegistry()
const REJECTED = 'wrap the serde in nullable'
const nulls = source().map(() => null)

sampledTests(2, [
  ['flatMap', source().flatMap(() => [null])],
  ['emit', source().process('p', { onRecord: (_record, { emit }) => emit(null) })],
  ['a table join', source().joinTable('t', prices, { time, kind: 'left', combine: (_value, row) => row })],
  [
    'a join',
    source().join('j', source(prices), { withinMs: 1, kind: 'left', combine: (_left, right) => right }),
  ],
  ['map, before a keyBy and a buffer', nulls.keyBy('k', ({ key }) => key).process('p', passOn)],
])('writes null from %s as a tombstone', (_name, steps) =>
  withPipeline(async ({ sim, put, advance, start }) => {
    await put(at(1))
    await advance()
    start(steps.to(results), { idleMs: 1000 })
    expect(await sim.waitForRecords('results', 1)).toMatchObject([{ key: 'a', value: null }])
  }),
)

sampledTests(3, [
  ['json()', json(), null],
  ['json() and read as text', json(), 'null', string()],
  ['a schema with null', json(z.null()), null],
  ['an asynchronous schema with null', json(z.null().refine(() => Promise.resolve(true))), null],
  ['an Avro union', registry.avro(['null', 'int']), null],
  ['a JSON Schema with null', registry.json(z.number().nullable()), null],
  ['nullable()', nullable(int32()), null],
  ['a schema without null', json(z.number()), 'expected number'],
  ['a JSON Schema without null', registry.json(z.number()), REJECTED],
  ['Avro without null', registry.avro('int'), REJECTED],
  ['string()', string(), REJECTED],
])(
  'a tombstone written with %s is read as that serde would read its own null',
  (_name, value, read, reader = value) =>
    withPipeline(
      async ({ sim, put, consumer, start }) => {
        await put(at(1))
        start(nulls.to(topic('results', { key: string(), value })))
        expect(await sim.waitForRecords('results', 1)).toMatchObject([{ key: 'a', value: null }])
        const [message] = await Array.fromAsync(
          consumer().read(topic('results', { value: reader }), { from: 'earliest', until: 'end' }),
        )
        if (read === null || read === 'null') expect(message.value).toBe(read)
        else expect(() => message.value).toThrow(read)
      },
      { schemaRegistry: true },
    ),
)

it("keeps an input's JSON null, and json() still rejects a producer's tombstone", () =>
  withPipeline(async ({ sim, producer, start }) => {
    await producer.sendMany(
      'orders',
      ['null', null].map((value) => ({ key: 'a', value })),
    )
    start(stream(topic('orders', { value: json() })).to('results'))
    expect(await sim.waitForRecords('results', 2)).toMatchObject([{ value: 'null' }, { value: null }])
    await expect(sim.records(results)).rejects.toThrow(REJECTED)
  }))

it('a null result is still null after it has waited in `consumer.join`', () =>
  withPipeline(async ({ sim, put, producer, consumer, drain }) => {
    await put(at(1))
    await drain(nulls.to(results))
    const pairs = topic('pairs', { key: string(), value: json() })
    await sim.createTopic('pairs')
    consumer({ group: 'pairs' }).join(results, prices, {
      withinMs: 10,
      combine: (left, right) => [left, right],
      to: pairs,
    })
    await producer.send(prices, { key: 'a', value: 2, timestamp: 2 })
    expect(await sim.waitForRecords(pairs, 1)).toMatchObject([{ value: [null, 2] }])
  }))
