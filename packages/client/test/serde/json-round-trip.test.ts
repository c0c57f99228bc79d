import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { json } from '../../src/serde/json.ts'
import type { StandardSchema } from '../../src/serde/standard-schema.ts'

const AT = new Date('2026-01-02T03:04:05.000Z')
const euros = z.codec(z.int(), z.number(), {
  decode: (cents) => cents / 100,
  encode: (sum) => Math.round(sum * 100),
})
const escaped = z.codec(z.string(), z.string(), { decode: decodeURIComponent, encode: encodeURIComponent })
const toDate = z.iso.datetime().transform((text) => new Date(text))
const tree: z.ZodType = z.lazy(() => z.object({ sum: euros, next: tree.optional() }))

/** Hides that the schema is zod's, so that only the Standard Schema interface is left. */
const opaque = (schema: z.ZodType): StandardSchema => ({
  '~standard': { ...schema['~standard'], vendor: 'other' },
})

describe.each([
  ['zod', (schema: z.ZodType): StandardSchema => schema],
  ['another library', opaque],
])('with %s', (_library, wrap) => {
  it.each<[string, z.ZodType, unknown, unknown]>([
    ['a default', z.object({ n: z.int().default(1) }), {}, { n: 1 }],
    ['a stripped property', z.object({}), { constructor: 1, secret: 1 }, {}],
    ['normalized text', z.string().trim().toLowerCase(), ' Ada', 'ada'],
    ['a coerced number', z.coerce.number(), '1.50', 1.5],
    ['a coerced date', z.coerce.date(), AT, AT],
    ['a transform to a date', toDate, AT.toISOString(), AT],
  ])('%s is read as the schema says, and forwarding it changes nothing', (_name, field, sent, expected) => {
    const serde = json(wrap(z.object({ field })))
    const pass = (value: unknown): unknown => serde.decode(Buffer.from(serde.encode(value)!))
    expect(pass({ field: sent })).toEqual({ field: expected })
    expect(pass({ field: expected })).toEqual({ field: expected })
  })

  it.each<[string, z.ZodType, unknown]>([
    ['a transform', z.number().transform((cents) => cents / 100), 12],
    ['a transform that ends at 0', z.number().transform((cents) => Math.floor(cents / 100)), 12],
    ['a renamed property', z.object({ a: z.int().optional() }).transform(({ a }) => ({ b: a })), { b: 1 }],
    ['a shortened list', z.array(z.int()).transform((items) => items.slice(1)), [1, 1]],
    ['an overwrite', z.number().overwrite((n) => n + 1), 1],
    ['a fallback', z.int().catch(0), 1.5],
    ['a rounded id', z.coerce.number(), '1234567890123456789'],
    ['a date', z.date().optional(), AT],
    ['a date for text', z.string(), AT],
    ['a date for an object', z.object({}), AT],
    ['undefined in a list', z.array(z.int().optional()), [undefined]],
  ])("%s that wouldn't come back is rejected with its field", (_name, field, value) => {
    expect(() => json(wrap(z.object({ field }))).encode({ field: value })).toThrow(/^field/)
  })
})

describe('a codec', () => {
  const counts = z.codec(z.array(z.tuple([z.string(), z.int()])), z.map(z.string(), z.int()), {
    decode: (entries) => new Map(entries),
    encode: (map) => [...map],
  })

  it.each<[z.ZodType, unknown, string]>([
    [euros, 1200, '120000'],
    [escaped, '100%', '"100%25"'],
    [z.stringbool(), true, '"true"'],
    [counts, new Map([['a', 1]]), '[["a",1]]'],
    [tree, { sum: 1, next: { sum: 2 } }, '{"sum":100,"next":{"sum":200}}'],
  ])('stores the inverse of what consumers get (%#)', (schema, value, text) => {
    expect(json(schema).encode(value)).toBe(text)
    expect(json(schema).decode(Buffer.from(text))).toEqual(value)
  })

  it('works with an asynchronous refinement', async () => {
    const validation = json(euros.refine((sum) => Promise.resolve(sum > 0))).validation!
    await validation.check(12)
    expect(validation.encode(12)).toBe('1200')
    await expect(validation.check(-12)).rejects.toThrow('Invalid input')
  })

  it("rejects a value that its inverse changes, or that it can't invert", () => {
    expect(() => json(euros).encode(0.001)).toThrow('the schema converts this value')
    expect(() => json(z.tuple([euros, toDate])).encode([12, AT])).toThrow(/^1: /)
    const slow = z.codec(z.int(), z.int(), { decode: (n) => n, encode: (n) => Promise.resolve(n) })
    expect(() => json(slow).encode(1)).toThrow('must be synchronous')
  })
})
