import { expect, test } from 'vitest'
import { z } from 'zod'
import { createKeyStripper } from '../../src/json/zod-stripping.ts'

const user = z.object({ a: z.int() })
const row = Object.freeze({ a: 1, secret: 2 })
const tree: z.ZodType = z.lazy(() => z.object({ next: tree.optional() }))

test.each<[string, z.ZodType, unknown, unknown]>([
  ['an object', user, row, { a: 1 }],
  ['a model with toJSON', z.array(user), [{ a: 1, toJSON: () => row }], [{ a: 1 }]],
  ['data named toJSON', user, { ...row, toJSON: 1 }, { a: 1 }],
  ['a date', z.object({ at: z.coerce.date() }), { at: new Date(0) }, { at: new Date(0).toJSON() }],
  ['wrappers', user.refine(Boolean).nullable().default(null).readonly(), row, { a: 1 }],
  ['a transform', user.transform(({ a }) => ({ b: a })), row, { a: 1 }],
  [
    'containers',
    z.record(z.string(), z.tuple([z.array(user)], user)),
    { k: [[row], row] },
    { k: [[{ a: 1 }], { a: 1 }] },
  ],
  ['recursion', tree, { next: { next: row } }, { next: { next: {} } }],
  ['a union', z.union([z.string(), z.object({ b: z.int() }), user]), row, { a: 1 }],
  ['an intersection', user.and(z.object({ b: z.int() })), { ...row, b: 3 }, { a: 1, b: 3 }],
  ['a loose object', z.looseObject({}), { row }, { row }],
  ['a strict object', z.strictObject({}), row, row],
  ['any JSON', z.json(), [row], [row]],
  ['preprocessing', z.preprocess((old: typeof row) => ({ a: old.secret }), user), row, row],
])('only what zod would strip is left out: %s', (_, schema, value, expected) => {
  const stored: unknown = JSON.parse(JSON.stringify(createKeyStripper(schema)(value)))
  expect(stored).toEqual(expected)
  expect(schema.safeParse(stored).data).toEqual(schema.safeParse(value).data)
})

test('a getter that the schema declares is rejected, because the stripped copy lacks it', () => {
  class Order {
    readonly lines = [1]
    get total(): number {
      return this.lines.length
    }
    get undeclared(): number {
      return this.total
    }
  }
  const order = z.object({ lines: z.array(z.int()), total: z.int().optional(), note: z.string().optional() })
  expect(() => createKeyStripper(z.object({ order }))({ order: new Order() })).toThrow(
    /^order\.total: it is a getter/,
  )
})
