import { registrationOf } from '@millrace/client'
import { int32, json, store, stream, topic } from '@millrace/consumer-client'
import { expect } from 'vitest'
import { z } from 'zod'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { range, sorted } from '../../../handlers/test/run/run-rig.ts'
import { SchemaRegistry } from '../../../schemas/src/index.ts'
import { messageOf, proto3 } from '../../../schemas/test/protobuf/sample-messages.ts'
import { at, listing, source, withPipeline } from '../pipeline-rig.ts'
import { events } from '../state-rig.ts'

const registry = new SchemaRegistry()
const AVRO_KEY = { type: 'record', name: 'Key', fields: [{ name: 'id', type: 'int' }] }
const withId = (id) => ({ id })
const options = { partitions: 3, schemaRegistry: true }

sampledTests(2, [
  ['int32', int32(), (id) => id],
  ['JSON with unsorted properties', json(), (id) => ({ zone: 'é', id })],
  ['an asynchronous validator', json(z.number().refine(() => Promise.resolve(true))), (id) => id],
  ['Avro', registry.avro(AVRO_KEY), withId],
  [
    'Avro without registration',
    registry.avro(AVRO_KEY, { autoRegister: false }),
    withId,
    registry.avro(AVRO_KEY),
  ],
  [
    'the latest Avro version',
    registry.avro(AVRO_KEY, { useLatestVersion: true }),
    withId,
    registry.avro(AVRO_KEY),
  ],
  ['Protobuf', registry.protobuf(messageOf(proto3('message Key { int32 id = 1; }'), 'Key')), withId],
  ['JSON Schema', registry.json(z.object({ id: z.number() })), withId],
])('meets a table whose keys are %s, and registers nothing', (_name, serde, keyOf, written = serde) =>
  withPipeline(async ({ sim, put, producer, start }) => {
    await sim.createTopic('rows', { partitions: 2 })
    await producer.sendMany(
      topic('rows', { key: written, value: json() }),
      range(8).map((id) => ({ key: keyOf(id), value: id, timestamp: 1 })),
    )
    const countSchemas = async () => (registrationOf(serde) ? (await sim.records('_schemas')).length : 0)
    const schemaCount = await countSchemas()
    await put(range(8).map((id) => [`k${id}`, id]))
    const rows = topic('rows', { key: serde, value: json() })
    const pipeline = stream(events)
      .keyBy('k', ({ value }) => keyOf(value), { serde })
      .joinTable('t', rows, { kind: 'left', combine: (_value, row) => row })
      .filter(({ key, value }) => (key.id ?? key) === value)
    start(pipeline.to('results'), { idleMs: 1000 })
    await sim.waitForRecords('results', 8, { timeoutMs: 60_000 })
    expect(sorted((await sim.records('results')).map(({ value }) => Number(value)))).toEqual(range(8))
    expect(await countSchemas()).toBe(schemaCount)
  }, options),
)

sampledTests(1, [
  ['JSON', json()],
  ['Avro', registry.avro({ type: 'map', values: 'int' })],
])('gives timers, queries and sinks one %s key, whatever the order of its properties', (_name, serde) =>
  withPipeline(async ({ sim, put, start, finished, advance }) => {
    const key = { b: 1, a: 2 }
    const [counts, keyed] = [store('counts', json()), topic('results', { key: serde, value: json() })]
    const pipeline = source()
      .keyBy('k', ({ value }) => (value === 1 ? key : { a: 2, b: 1 }), { serde })
      .process('p', {
        stores: [counts],
        order: 'arrival',
        onRecord(_record, { state, timers }) {
          state.set(counts, (state.get(counts) ?? 0) + 1)
          timers.set('t', { eventTime: 5 })
        },
        onTimer: (timer, { emit }) => emit(timer.key),
      })
      .to(keyed)
      .aggregate('w', listing({ sizeMs: 1_000_000 }))
    await put(at(1, 2))
    const run = await finished(start(pipeline.to(keyed)))
    await advance(100, [events])
    expect(await sim.waitForRecords(keyed, 1)).toMatchObject([{ key, value: key }])
    expect(await run.query(counts, key)).toEqual({ isLocal: true, value: 2 })
    expect((await run.queryWindows(key, { time: 5 })).value).toMatchObject([{ value: [key] }])
  }, options),
)

sampledTests(1, [
  [null, 'keyBy has returned null'],
  ['7', 'key of keyBy k'],
])('fails a record whose key is %j', (key, text) =>
  withPipeline(async ({ put, start }) => {
    await put(at(1))
    const pipeline = source().keyBy('k', () => key, { serde: int32() })
    await expect(start(pipeline.to('results')).done).rejects.toThrow(text)
  }),
)
