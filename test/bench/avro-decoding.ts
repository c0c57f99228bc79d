/**
 * Our Avro decoder against bare avsc, on the same bytes. avsc gives longs as numbers; ours are bigints.
 *
 *   node --conditions=source test/bench/avro-decoding.ts
 */
import avsc from 'avsc'
import { avroCodec } from '../../packages/schemas/src/avro/avro-codec.ts'
import { record, source } from '../../packages/schemas/test/avro/schemas.ts'
import { Samples } from './samples.ts'

const ROUNDS = 15
const RECORDS = 100_000
const PREFIX = Buffer.alloc(5)

const lines = { type: 'array', items: record({ sku: 'string', count: 'int', price: 'double' }, 'Line') }
const state = { type: 'enum', name: 'State', symbols: ['NEW', 'PAID'] }
const ORDER = record({ id: 'long', customer: 'string', atMs: 'long', note: ['null', 'string'], state, lines })
const LONGS = record({ a: 'long', b: 'long', c: 'long', d: ['null', 'long'] })
const line = { sku: 'sku-12345', count: 2, price: 9.5 }
const order = {
  id: 123_456_789,
  customer: 'ada@example.com',
  atMs: 1.7e12,
  note: null,
  state: 'PAID',
  lines: [line, line],
}
const newer = {
  ...ORDER,
  fields: [...ORDER.fields.toSpliced(1, 1), { name: 'rank', type: 'int', default: 0 }],
}

const CASES = [
  ['an order', ORDER, ORDER, order],
  ['an older order', newer, ORDER, order],
  ['only longs', LONGS, LONGS, { a: 7, b: 123_456_789, c: 1.7e12, d: 1.7e15 }],
] as const

const kept: unknown[] = []

/** CPU time, because other work on the machine disturbs it less than it does the clock. */
function nsPerRecord(decode: () => unknown): number {
  const before = process.cpuUsage()
  for (let index = 0; index < RECORDS; index++) kept[index & 255] = decode()
  const { user, system } = process.cpuUsage(before)
  return (1000 * (user + system)) / RECORDS
}

const samples = new Samples()
for (const [name, reader, writer, value] of CASES) {
  const bytes = Buffer.from(avroCodec(writer).encode(value, PREFIX))
  const decode = avroCodec(reader).decoderFor(source(writer))
  const bare = avsc.Type.forSchema(reader as avsc.Schema)
  const resolver =
    reader === writer ? undefined : bare.createResolver(avsc.Type.forSchema(writer as avsc.Schema))
  for (let round = 0; round < ROUNDS; round++) {
    samples.add(name, {
      ours: nsPerRecord(() => decode(bytes, PREFIX.length)),
      avsc: nsPerRecord(() => bare.decode(bytes, PREFIX.length, resolver).value),
    })
  }
  const [oursNs, avscNs] = [samples.median(name, 'ours'), samples.median(name, 'avsc')]
  console.log(
    `${name}, ${bytes.length} bytes: ${oursNs.toFixed(0)} ns, avsc ${avscNs.toFixed(0)} ns, ratio ${(oursNs / avscNs).toFixed(2)}`,
  )
}
