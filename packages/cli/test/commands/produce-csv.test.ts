import { beforeAll, expect, test } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { runCli } from '../run-cli.ts'
import { schemaRig } from '../schema-rig.ts'

const { bootstrap, succeeds, fails, file } = await schemaRig()

const logical = (type: string, logicalType: string): object => ({ type, logicalType })
const ADDRESS = {
  type: 'record',
  name: 'Address',
  fields: [{ name: 'city', type: ['null', 'string'], default: null }],
}
const FIELDS = [
  { name: 'orderId', type: 'long' },
  { name: 'zip', type: 'string' },
  { name: 'price', type: { ...logical('bytes', 'decimal'), precision: 12, scale: 2 } },
  { name: 'day', type: logical('int', 'date') },
  { name: 'at', type: ['null', logical('long', 'timestamp-millis')], default: null },
  { name: 'paid', type: 'boolean', default: false },
  { name: 'state', type: { type: 'enum', name: 'State', symbols: ['NEW', 'SENT'] }, default: 'NEW' },
  { name: 'tags', type: { type: 'array', items: 'string' }, default: [] },
  { name: 'address', type: ['null', ADDRESS], default: null },
  { name: 'ref', type: ['null', 'long', 'string'], default: null },
]
const SCHEMAS = {
  avsc: JSON.stringify({ type: 'record', name: 'Order', fields: FIELDS }),
  proto:
    'syntax = "proto3"; message M { int64 order_id = 1; optional string note = 2; A a = 3; double x = 4; bytes b = 5; } message A { string city = 1; A next = 2; }',
  json: JSON.stringify({
    type: 'object',
    properties: {
      orderId: { type: 'integer' },
      note: { type: ['string', 'null'] },
      at: { type: 'string', format: 'date-time' },
      a: { type: 'object', properties: { city: { type: 'string' } } },
    },
  }),
}
const HEADER = 'orderId,zip,price,day'
let topics = 0

async function createTopic(format: keyof typeof SCHEMAS): Promise<string> {
  const topic = `t${topics++}`
  await succeeds(`topic create ${topic} --partitions 1`)
  await succeeds(
    `schema register ${file(`${topic}-key.avsc`, '"long"')} ${file(`${topic}-value.${format}`, SCHEMAS[format])}`,
  )
  return topic
}

const recordsOf = (topic: string): Promise<string> =>
  succeeds(`consume ${topic} --exit-at-end --format key-value --decode`)

let untouched: string
beforeAll(async () => {
  untouched = await createTopic('avsc')
})

test("a spreadsheet's file gets the types of the topic's schemas", async () => {
  const topic = await createTopic('avsc')
  const csv = [
    'Orders;;;;;;;;;',
    'Order ID ;ZIP;Price;Day;At;Paid;State;Tags;Address.City;Ref',
    '1234567890123456789;00123;1.234,50;01/02/2024;01/02/2024 5:30 PM;yes;sent;"[""a""]";Köln;007',
    '2,0;;(0,99);31/12/2024;;;;;;12',
  ]
  await succeeds(`produce ${topic} --csv --key-column orderId --file ${file('in', csv.join('\r\n'))}`)
  const [first, second] = (await recordsOf(topic)).split('\n')
  expect(first).toMatch(
    /^1234567890123456789\t\{"orderId":1234567890123456789,"zip":"00123","price":"1234.50","day":"2024-02-01","at":"2024-02-01T17:30:00(.000)?Z","paid":true,"state":"SENT","tags":\["a"\],"address":\{"city":"Köln"\},"ref":"007"\}$/,
  )
  expect(second).toBe(
    '2\t{"orderId":2,"zip":"","price":"-0.99","day":"2024-12-31","at":null,"paid":false,"state":"NEW","tags":[],"address":null,"ref":12}',
  )
})

test.each([
  ['20241231', ''],
  ['31.12.2024', ''],
  ['12/31/2024 0:00', ''],
  ['2024/12/31', ''],
  ['31 Dec 2024', ''],
  ['"December 31, 2024"', ''],
  ['31-Dec-24', ' --two-digit-year-start 1950'],
])('%s is a date', async (cell, flags) => {
  const topic = await createTopic('avsc')
  await succeeds(`produce ${topic} --csv --file ${file('in', `${HEADER}\n1,a,1,${cell}`)}${flags}`)
  expect(await recordsOf(topic)).toContain('"day":"2024-12-31"')
})

test.each([
  ['1,a,1,01/02/2024', /line 3 has "01\/02\/2024" in column "day".*nothing was stored\n.*--date-order/],
  ['1,a,1,45322', /day count/],
  ['1,a,1,2024-02-30', /not a day of the calendar/],
  ['1,a,1,2024-02-01 08:00', /time of day/],
  ['1,a,1,1/31/24', /--two-digit-year-start/],
  ['1.23457E+18,a,1,2024-02-01', /column "orderId".*rounded/],
  ['1.5,a,1,2024-02-01', /not a whole number/],
  [',a,1,2024-02-01', /column "orderId".*requires/],
  ['1,a,12 EUR,2024-02-01', /column "price".*not a number/],
  ['1,a,1.005,2024-02-01', /line 3 .*price/],
])('the row %s is rejected, and the rows before it are not stored', async (row, message) => {
  expect(
    await fails(
      1,
      `produce ${untouched} --csv --file ${file('in', `${HEADER}\n1,a,1,2024-01-01\n${row}\n`)}`,
    ),
  ).toMatch(message)
  expect(await recordsOf(untouched)).toBe('')
})

test('times, local timestamps and maps are read, and survive an export', async () => {
  const fields = [
    { name: 'time', type: logical('int', 'time-millis') },
    { name: 'local', type: logical('long', 'local-timestamp-millis') },
    { name: 'epoch', type: logical('long', 'timestamp-micros') },
    { name: 'map', type: { type: 'map', values: 'long' } },
  ]
  await succeeds('topic create times --partitions 1')
  await succeeds(
    `schema register ${file('times-value.avsc', JSON.stringify({ type: 'record', name: 'T', fields }))}`,
  )
  const csv = 'time,local,epoch,map\n5:30 PM,31.12.2024 08:00,1735632000123,"{""a"":9007199254740993}"\n'
  await succeeds(`produce times --csv --file ${file('in', csv)}`)
  await succeeds(
    `produce times --csv --file ${file('in', await succeeds('consume times --exit-at-end --output csv'))}`,
  )
  const [first, second] = (await recordsOf('times')).split('\n')
  expect(first).toMatch(
    /63000000.*"2024-12-31T08:00:00[.0]*".*"2024-12-31T08:00:00.1230*Z".*9007199254740993/,
  )
  expect(second).toBe(first)
})

test.each([
  ['no key schema', null, 'orderId', '1001'],
  ['a key schema of text', '"string"', 'orderId', '"1001"'],
  ['several columns', null, 'orderId --key-column day', '{"orderId":1001,"day":"2024-12-31"}'],
])('with %s, a key has the typed value of its column', async (_form, keySchema, columns, key) => {
  const topic = `t${topics++}`
  await succeeds(`topic create ${topic} --partitions 1`)
  await succeeds(`schema register ${file(`${topic}-value.avsc`, SCHEMAS.avsc)}`)
  if (keySchema !== null) await succeeds(`schema register ${file(`${topic}-key.avsc`, keySchema)}`)
  await succeeds(
    `produce ${topic} --csv --key-column ${columns} --file ${file('in', `${HEADER}\n1001.0,a,1,12/31/2024`)}`,
  )
  expect((await recordsOf(topic)).split('\t')[0]).toBe(key)
})

test('a header that does not fit the schema is rejected', async () => {
  const produce = (header: string): Promise<string> =>
    fails(1, `produce ${untouched} --csv --file ${file('in', header)}`)
  expect(await produce(`${HEADER},stat`)).toMatch(/"stat".*\nIs it "state"\?.*--ignore-column stat/)
  expect(await produce('orderId,zip')).toContain('no column for "price", "day"')
  expect(await fails(2, `produce ${untouched} --key-column id`)).toContain('Add --csv')
})

test("an export shows Protobuf's default values, and other commands reject --output csv", async () => {
  const topic = await createTopic('proto')
  await succeeds(`produce ${topic} --csv --file ${file('in', 'order_id,note\n0,a\n')}`)
  expect(await succeeds(`consume ${topic} --exit-at-end --output csv`)).toContain('\n,0,a,,,0,,,,')
  expect(await fails(2, 'topic list --output csv')).toContain("can't print CSV")
})

volumeTest('an error in standard input says how many records were stored', async () => {
  const args = ['produce', await createTopic('avsc'), '--csv', '--bootstrap', bootstrap]
  const { code, stderr } = await runCli(args, { input: `${HEADER}\n1,a,1,2024-01-01\nx,a,1,2024-01-01\n` })
  expect([code, stderr]).toEqual([1, expect.stringMatching(/line 3 has "x".*1 record was stored/)])
})

sampledTests(1, [
  [
    'avsc',
    [
      '"zip":"=1","price":"-1.50","day":"2024-01-01","address":{"city":null},"ref":"12"',
      '"zip":"","price":"1","day":"2024-01-01","address":{"city":""},"ref":-3,"at":"2024-01-01T00:00:00.001Z"',
    ],
  ],
  [
    'proto',
    ['"note":"","a":{},"x":"-Infinity"', '"a":{"city":"null","next":{"city":"x"}},"x":-1.234,"b":"+/8="'],
  ],
  ['json', ['"note":null,"a":{"zip":"1"},"other":"2"', '"note":"","a":{"city":"-x"}', '"a":{}']],
  ['json', ['"at":"yesterday"', '"at":"2024-12-31T10:00:00"', '"at":"2024-12-31T10:00:00.50+01:00"']],
] as const)('an export with a schema (%s) is imported as the same records', async (format, fields) => {
  const [from, to] = [await createTopic(format), await createTopic(format)]
  const lines = fields.map((rest) => `{"key":-1,"value":{"orderId":-9007199254740993,${rest}}}`)
  await succeeds(
    `produce ${from} --json --file ${file('in', [...lines, '{"key":5,"value":null}'].join('\n'))}`,
  )
  const csv = await succeeds(`consume ${from} --exit-at-end --output csv`)
  expect(csv).toMatch(/^__key,orderId,.*\.city,.*__offset\n-1,-9007199254740993,/)
  await succeeds(`produce ${to} --csv --file ${file('in', csv)}`)
  expect(await recordsOf(to)).toBe(await recordsOf(from))
  expect(await succeeds(`find ${from} key:-1 --from earliest --output csv`)).toBe(csv.replace(/^5,.*\n/m, ''))
})
