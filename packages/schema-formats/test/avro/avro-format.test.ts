import type { Direction, SchemaSource } from '@millrace/registry'
import { expect, test } from 'vitest'
import { avroFormat } from '../../src/avro/avro-format.ts'
import type { Incompatibility } from '../../src/schema-format.ts'
import { generatedPair } from './generated-pairs.ts'
import { ACCEPTED, REFUSED } from './unusual-schemas.ts'

const record = (name: string, fields: Record<string, unknown>): object => ({
  type: 'record',
  name,
  fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
})
const source = (schema: unknown, ...imports: unknown[]): SchemaSource => ({
  text: JSON.stringify(schema),
  imports: imports.map((each, index) => ({ name: `i${index}`, text: JSON.stringify(each) })),
})
const canonical = (text: string, normalize = false): string =>
  avroFormat.canonical({ text, imports: [] }, normalize)
const compare = (older: unknown, newer: unknown, direction: Direction = 'BACKWARD'): Incompatibility[] =>
  avroFormat.compare({ older: source(older), newer: source(newer), direction, policy: 'STRICT' })

test('printing a canonical text again changes nothing', () => {
  for (const text of [...ACCEPTED, ...Array.from({ length: 200 }, (_, seed) => generatedPair(seed).reader)])
    for (const normalize of [false, true])
      expect(canonical(canonical(text, normalize), normalize)).toBe(canonical(text, normalize))
})

test.each(REFUSED)('%s is refused', (text, message) => {
  expect(() => canonical(text)).toThrow(message)
})

test('only normalizing sorts properties and aliases', () => {
  const text = '{"aliases":["Z",".A"],"z":1,"a":2,"size":1,"name":"my-db.F","type":"fixed"}'
  const head = '{"type":"fixed","name":"F","namespace":"my-db","size":1'
  expect(canonical(text)).toBe(`${head},"z":1,"a":2,"aliases":["Z",".A"]}`)
  expect(canonical(text, true)).toBe(`${head},"a":2,"z":1,"aliases":[".A","Z"]}`)
})

test('referenced types stay names, and two references may contain the same definition', () => {
  const a = record('n.A', { id: record('Id', { x: 'int' }) })
  const union = (x: string): SchemaSource =>
    source(['n.A', 'n.B'], a, record('n.B', { id: record('n.Id', { x }) }))
  expect(avroFormat.canonical(union('int'), false)).toBe('["n.A","n.B"]')
  expect(() => avroFormat.canonical(union('long'), false)).toThrow('defines n.Id in another way')
  expect(avroFormat.importsOf(source(record('n.R', { a: 'A', b: ['m.B', 'n.A', 'R'] })).text)).toEqual([
    'n.A',
    'm.B',
  ])
})

test('a refusal names the field, the rule and a remedy for its direction', () => {
  const order = (fields: Record<string, unknown>): object =>
    record('Order', { customer: ['null', record('C', fields)] })
  expect(compare(order({}), order({ email: 'string' }))).toEqual([
    {
      rule: 'READER_FIELD_MISSING_DEFAULT_VALUE',
      path: 'Order.customer.email',
      problem: 'the old schema lacks the field email, and the new schema has no default for it',
      remedy: 'give the field a default, or its old name as an alias',
    },
  ])
  expect(compare(order({}), order({ email: 'string' }), 'FORWARD')).toEqual([])
  expect(compare('int', 'long', 'FORWARD')).toMatchObject([
    { problem: 'the new schema writes long, which the old schema cannot read as int' },
  ])
})

test('a chain of 3,000 types, each used twice, is compared to its end', () => {
  const chain = (x: string): object[] =>
    Array.from({ length: 3000 }, (_, i) =>
      record(`R${i}`, i === 0 ? { x } : { a: `R${i - 1}`, b: `R${i - 1}` }),
    )
  expect(compare(chain('long').toReversed(), chain('int'))).toMatchObject([{ path: 'R0.x' }])
  expect(() => canonical(JSON.stringify(chain('int').toReversed()))).toThrow('more than 100 levels')
})

test('huge and deep schemas are refused', () => {
  const nested = (depth: number): string =>
    `${'{"type":"array","items":'.repeat(depth)}"int"${'}'.repeat(depth)}`
  expect(canonical(nested(100))).toBe(nested(100))
  expect(() => canonical(nested(101))).toThrow('more than 100 levels')
  expect(() => canonical(`"int"${' '.repeat(1e6)}`)).toThrow('larger than')
  const namesakes = Array.from({ length: 1000 }, (_, i) => record(`n${i}.R`, {}))
  expect(() => compare(namesakes, namesakes)).toThrow('too complex')
})
