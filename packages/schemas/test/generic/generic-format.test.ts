import { topic } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { DecoderCache } from '../../src/batch-decoders.ts'
import { SchemaRegistry } from '../../src/index.ts'
import { encodeIdPrefix } from '../../src/tools.ts'
import { avroRecord, register, withClients } from '../simulated-registry.ts'

const registry = new SchemaRegistry()
const serdes = { key: registry.generic(), value: registry.generic() }
const CONNECT = 'org.apache.kafka.connect.data'
const SCALE = { 'connect.parameters': { scale: '2' } }
const ROW = {
  row_id: 2n ** 60n + 1n,
  price: '-12.30',
  amount: '0.005',
  day: '1970-01-03',
  micros: 1n,
  note: null,
}

const named = (type: string, name: string, more = {}): object => ({ type, 'connect.name': name, ...more })
const typed = (type: string, connect: string, title?: string): object => ({
  type,
  'connect.type': connect,
  title,
})
const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex')

/** One row as each of Connect's converters writes it. */
const TABLES = {
  avro: {
    schema: avroRecord({
      row_id: 'long',
      price: ['null', named('bytes', `${CONNECT}.Decimal`, SCALE)],
      amount: {
        ...avroRecord({ scale: 'int', value: 'bytes' }, {}, 'V'),
        'connect.name': 'io.debezium.data.VariableScaleDecimal',
      },
      day: named('int', 'io.debezium.time.Date'),
      micros: named('long', 'io.debezium.time.MicroTimestamp'),
      note: ['null', 'string'],
    }),
    payload: hex('828080808080808020 02 04fb32 06 0205 04 02 00'),
  },
  json: {
    schema: {
      type: 'object',
      properties: {
        row_id: typed('integer', 'int64'),
        price: { oneOf: [{ type: 'null' }, { ...typed('number', 'bytes', `${CONNECT}.Decimal`), ...SCALE }] },
        amount: { $ref: '#/definitions/v' },
        day: typed('integer', 'int32', 'io.debezium.time.Date'),
        micros: typed('integer', 'int64', 'io.debezium.time.MicroTimestamp'),
      },
      definitions: {
        v: {
          title: 'io.debezium.data.VariableScaleDecimal',
          properties: { scale: typed('integer', 'int32'), value: typed('string', 'bytes') },
        },
      },
    },
    payload: Buffer.from(
      '{"row_id":1152921504606846977,"price":-12.3,"amount":{"scale":3,"value":"BQ=="},"day":2,"micros":1,"note":null}',
    ),
  },
  protobuf: {
    schema: `syntax = "proto3"; import "confluent/type/decimal.proto"; import "google/type/date.proto"; import "google/protobuf/wrappers.proto";
      message Other {}
      message Row {
        int64 row_id = 1; confluent.type.Decimal price = 2; VariableScaleDecimal amount = 3; google.type.Date day = 4;
        int64 micros = 5; google.protobuf.StringValue note = 6;
        message VariableScaleDecimal { int32 scale = 1; bytes value = 2; }
      }`,
    payload: hex('0202 08818080808080808010 1206 0a02fb32 1802 1a05 0803 120105 2207 08b20f 1001 1803 2801'),
  },
}

it('a pattern of tables in all formats is read exactly, by every kind of consumer', () =>
  withClients(async ({ sim, producer, api }) => {
    const names = Object.keys(TABLES).map((format) => `db.${format}`)
    for (const [format, { schema, payload }] of Object.entries(TABLES)) {
      const name = `db.${format}`
      await sim.createTopic(name, { partitions: 1, configs: { 'cleanup.policy': 'compact' } })
      const value = Buffer.concat([encodeIdPrefix(await register(api, `${name}-value`, schema)), payload])
      const prefix = encodeIdPrefix(await register(api, `${name}-key`, avroRecord({ id: 'long' })))
      const [kept, deleted] = [2, 4].map((zigzag) => Buffer.concat([prefix, Buffer.of(zigzag)]))
      await producer.sendMany(name, [
        { key: kept, value },
        { key: deleted, value },
        { key: deleted, value: null },
      ])
    }
    const expected = names.flatMap((name) => [
      [name, { id: 1n }, ROW],
      [name, { id: 2n }, ROW],
      [name, { id: 2n }, null],
    ])
    const tables = topic(/^db\./, serdes)
    const from = 'earliest'
    for (const method of ['run', 'transform', 'subscribe', 'read'] as const) {
      await using consumer = new Consumer({ bootstrap: sim.bootstrap, group: method })
      const seen: [string, unknown, unknown][] = []
      const note = (message: { topic: string; key: unknown; value: unknown }): void =>
        void seen.push([message.topic, message.key, message.value])
      if (method === 'run' || method === 'transform') consumer[method as 'run'](tables, note, { from })
      else {
        const reader =
          method === 'read'
            ? consumer.read(
                names.map((name) => topic(name, serdes)),
                { from },
              )
            : consumer.subscribe(tables, { from })
        for await (const message of reader) {
          note(message)
          if (seen.length === expected.length) break
        }
      }
      await sim.waitFor(() => seen.length === expected.length)
      expect(
        seen.toSorted(([a], [b]) => a.localeCompare(b)),
        method,
      ).toEqual(expected)
    }
    await using consumer = new Consumer({ bootstrap: sim.bootstrap })
    await using table = consumer.table(topic('db.json', serdes))
    await table.caughtUp
    expect([table.size, table.get({ id: 1 }), table.get({ id: 1n })]).toEqual([1, ROW, ROW])
    expect(() => consumer.read(tables as never, { from })).toThrow('takes no pattern')
  }))

it("schemas without Connect's types give what their own serdes give, and nothing can be written", () =>
  withClients(async ({ sim, producer, api }) => {
    const at = { type: 'long', logicalType: 'timestamp-millis' }
    const value = { id: 2n ** 60n + 1n, at: new Date(5) }
    await producer.send(topic('in', { value: registry.avro(avroRecord({ id: 'long', at }) as never) }), {
      value,
    } as never)
    const prefix = encodeIdPrefix(await register(api, 'json', { properties: {} }))
    await producer.send('in', { value: Buffer.concat([prefix, Buffer.from(`{"id":${value.id}}`)]) })
    const records = await sim.records(topic('in', serdes))
    expect(records.map((record) => record.value)).toEqual([value, { id: value.id }])
    await expect(producer.send(topic('in', serdes), { value })).rejects.toThrow('only reads')
  }))

it('the decoders of the oldest schemas are forgotten', () => {
  const cache = new DecoderCache()
  const source = { text: ' '.repeat(1_000_000), imports: [] }
  for (let id = 1; id <= 20; id++) cache.add(id, () => id, source)
  expect([1, 4, 5, 20].map((id) => cache.get(id) !== undefined)).toEqual([false, false, true, true])
})
