import { ConfigError } from '@millrace/client'
import { jsonFormat } from '@millrace/schema-formats/json'
import { expect, test } from 'vitest'
import { z } from 'zod'
import { z as z3 } from 'zod/v3'
import { jsonSchemaOf } from '../../src/json/json-schema-of.ts'

test('the schema is the input form, in draft 7', () => {
  const order = z.object({ at: z.string().transform((text) => new Date(text)), note: z.string().default('') })
  expect(JSON.parse(jsonSchemaOf(order, { title: 'Order' }).schema.text)).toEqual({
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'Order',
    type: 'object',
    properties: { at: { type: 'string' }, note: { type: 'string', default: '' } },
    required: ['at'],
  })
  expect(jsonSchemaOf(order).recordName).toBeNull()
  expect(jsonSchemaOf(order.meta({ id: 'titled-order', title: 'Order' })).recordName).toBe('Order')
})

test("a type that JSON can't hold is refused with its field", () => {
  const dated = z.object({ order: z.object({ at: z.date() }) })
  expect(() => jsonSchemaOf(dated)).toThrow(ConfigError)
  expect(() => jsonSchemaOf(dated)).toThrow(/for order\.at: Date.*z\.codec/)
  expect(jsonSchemaOf(dated, { libraryOptions: { unrepresentable: 'any' } }).schema.text).toContain('"at":{}')
})

test('a computed default is left out, so that each start registers the same schema', () => {
  const schema = z.object({
    default: z.object({ id: z.string().default(() => crypto.randomUUID()) }),
    at: z.number().default(Date.now),
    tags: z.array(z.string()).default(() => []),
  })
  expect(JSON.parse(jsonSchemaOf(schema).schema.text).properties).toEqual({
    default: { type: 'object', properties: { id: { type: 'string' } } },
    at: { type: 'number' },
    tags: { type: 'array', items: { type: 'string' }, default: [] },
  })
})

test('a pattern that needs a flag is left out', () => {
  const patternsOf = (schema: z.ZodType): unknown =>
    jsonSchemaOf(schema).schema.text.match(/(?<="pattern":")[^"]*/g)
  expect(patternsOf(z.string().regex(/a/i).describe('a').optional())).toBeNull()
  expect(patternsOf(z.string().regex(/a/i).regex(/b/u))).toEqual(['b'])
  expect(patternsOf(z.email({ pattern: /a/i }))).toBeNull()
  expect(patternsOf(z.stringFormat('code', /a/i))).toBeNull()
})

test('a library without a converter is refused with a remedy', () => {
  expect(() => jsonSchemaOf(z3.string())).toThrow(/~standard\.jsonSchema.*zod 4/)
})

const member = <Kind extends string>(kind: Kind, more = {}) => z.object({ kind: z.literal(kind), ...more })
const union = z.discriminatedUnion('kind', [member('a'), member('b')])

function tree(leaf: z.ZodType): z.ZodType {
  const node: z.ZodType = z.object({ leaf, children: z.array(z.lazy(() => node)) })
  return node
}

test.each<[string, z.ZodType, z.ZodType, boolean, boolean]>([
  ['an optional field', z.object({}), z.object({ a: z.uuid().optional() }), true, true],
  ['a field with a default', z.looseObject({}), z.looseObject({ a: z.int().default(1) }), true, true],
  ['a required field', z.object({}), z.object({ a: z.int() }), false, true],
  ['nullable', union, union.nullable(), true, false],
  ['a wider enum', z.enum(['a']).nullable(), z.enum(['a', 'b']).nullable(), true, false],
  ['a new member', union, z.discriminatedUnion('kind', [member('c'), ...union.options]), true, false],
  [
    'a field in a member',
    union,
    z.discriminatedUnion('kind', [member('a', { x: z.int().optional() }), member('b')]),
    true,
    true,
  ],
  ['recursion', tree(z.int()), tree(z.number()), true, false],
  ['a record', z.record(z.string(), z.url()), z.record(z.string(), z.string()), true, false],
  [
    'more keys',
    z.partialRecord(z.enum(['a']), z.int()),
    z.partialRecord(z.enum(['a', 'b']), z.int()),
    true,
    false,
  ],
  ['a longer tuple', z.tuple([z.int()]), z.tuple([z.int(), z.string().optional()]), true, false],
  ['any JSON', z.array(z.int()), z.json(), true, false],
])('everyday changes in zod: %s', (_, before, after, backward, forward) => {
  const sourceOf = (field: z.ZodType) => ({
    text: jsonSchemaOf(z.object({ email: z.email(), field })).schema.text,
    imports: [],
  })
  const change = { older: sourceOf(before), newer: sourceOf(after), policy: 'LENIENT' } as const
  const verdicts = (['BACKWARD', 'FORWARD'] as const).map(
    (direction) => jsonFormat.compare({ ...change, direction }).length === 0,
  )
  expect(verdicts).toEqual([backward, forward])
})
