// @module-tag volume
import assert from 'node:assert/strict'
import { runInNewContext } from 'node:vm'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { z } from 'zod'
import { runs } from '../../../../test/rig/volume.ts'
import { json, type JsonOptions, jsonSerde } from '../../src/serde/json.ts'
import { bytes, int64, type Serde, string } from '../../src/serde/serde.ts'
import type { StandardSchema } from '../../src/serde/standard-schema.ts'

const ID = 1_234_567_890_123_456_789n
/** JavaScript writes the number 2 ** 60 with these digits. */
const AMBIGUOUS_ID = 1_152_921_504_606_847_000n
const RUNS = { numRuns: runs(20_000, 300) }

function rig(schema?: StandardSchema, options: JsonOptions = {}) {
  const serde = jsonSerde(schema, options)
  const read = (text: string | Buffer): unknown => serde.decode(Buffer.from(text))
  return { serde, read }
}

function attempt(work: () => unknown): unknown {
  try {
    return work()
  } catch (error) {
    return error
  }
}

function roundTrip<T>(serde: Serde<T>, value: T): T {
  return serde.decode(Buffer.from(serde.encode(value)!))
}

describe('reading', () => {
  it('an integer that a number would change is a bigint, at any depth', () => {
    const { read } = rig()
    expect(read(`{"items":[{"id": -${ID}}],"n":1}`)).toEqual({ items: [{ id: -ID }], n: 1 })
    expect(read(`${ID}`)).toBe(ID)
    expect((read(`${'['.repeat(1001)}${ID}${']'.repeat(1001)}`) as unknown[]).flat(Infinity)).toEqual([ID])
  })

  it('a large id changes neither the strings around it, nor which texts are valid', () => {
    const { read } = rig()
    const others = [`a", ${ID}, "\\`, ['\0', '1'], ['\0\0', '1']]
    expect(read(`[${JSON.stringify(others)},${ID}]`)).toEqual([others, ID])
    for (const text of [`{"a":1,${ID}:1}`, `[0${ID}]`, `[${ID}.]`, `[--${ID}]`, `[${ID},`, `[${ID}e]`])
      expect(() => read(text)).toThrow(SyntaxError)
  })

  it.each([
    '1e21',
    '1e+300',
    '4.9E-324',
    '2.82879384806159008E17',
    '9876543210.1234567',
    String(2 ** 60),
    '0.30000000000000004',
    '0.10000000000000001',
    '0.1000000000000000055511',
    '1.5000000000000000000000',
    '"12345678901234567890"',
    '"3e456"',
  ])('%s is read as JSON.parse reads it', (text) => {
    const { read } = rig()
    expect(read(`{"a":${text}}`)).toEqual({ a: JSON.parse(text) })
  })

  it.each(['-12345678901234567.89', '0.1234567890123456789', '1e-400', `0.${'0'.repeat(400)}1`, '-1.5E+400'])(
    "a number that a double can't hold is rejected, unless an option or the schema says otherwise (%#)",
    (text) => {
      const stored = `{"sum":${text},"n":1}`
      const sums = [z.number(), z.coerce.string(), z.number().catch(0)]
      const moved = z.any().transform(({ sum }) => ({ euros: sum / 100 }))
      for (const schema of [undefined, moved, ...sums.map((sum) => z.object({ sum }))])
        expect(() => rig(schema).read(stored)).toThrow(/^(?:sum|euros): .*bigNumbers: 'string'/)
      expect(rig(undefined, { bigNumbers: 'string' }).read(stored)).toEqual({ sum: text, n: 1 })
      expect(rig(undefined, { bigNumbers: 'round' }).read(stored)).toEqual(JSON.parse(stored))
      expect(rig(z.object({ n: z.int() })).read(stored)).toEqual({ n: 1 })
    },
  )

  it("bigNumbers: 'string' checks every record", () => {
    const { read } = rig(undefined, { bigNumbers: 'string' })
    for (let count = 0; count < 200; count += 1)
      assert.deepEqual(read('[9876543210.1234567,0.5]'), ['9876543210.1234567', 0.5])
  })

  it('invalid UTF-8 is rejected, unless the schema removes it', () => {
    const stored = Buffer.from('{"name":"Zoë","n":1}', 'latin1')
    for (const schema of [undefined, z.object({ name: z.string() })])
      expect(() => rig(schema).read(stored)).toThrow('name: the text is not valid UTF-8')
    expect(rig(z.object({ n: z.int() })).read(stored)).toEqual({ n: 1 })
    expect(rig().read('"\uFFFD"')).toBe('\uFFFD')
  })

  it('a repeated key keeps its last value, and __proto__ is an ordinary key', () => {
    const value = rig().read(`{"a":${ID},"a":2,"__proto__":${ID}}`) as object
    expect(Object.entries(value)).toEqual([
      ['a', 2],
      ['__proto__', ID],
    ])
  })

  it('a schema must not round a large id', () => {
    const { read } = rig(z.object({ id: z.coerce.number() }))
    expect(read(`{"id":${2n ** 60n}}`)).toEqual({ id: 2 ** 60 })
    expect(() => read(`{"id":${ID}}`)).toThrow('id: the schema rounds this integer')
  })

  it('a number in the schema rejects a large id and names the remedies', () => {
    const schema = z.object({ id: z.number() })
    expect(() => rig(schema).read(`{"id":${ID}}`)).toThrow(/^id: .*z\.bigint\(\).*bigNumbers: 'round'/)
    expect(rig(schema, { bigNumbers: 'round' }).read(`{"id":${ID}}`)).toEqual({ id: Number(ID) })
    expect(rig(schema, { bigNumbers: 'bigint' }).read(`{"id":${2 ** 60}}`)).toEqual({ id: 2 ** 60 })
    expect(rig(schema).read(`{"id":${2n ** 60n}}`)).toEqual({ id: 2 ** 60 })
    expect(rig(z.object({ n: z.int() })).read(`{"id":${ID},"n":1}`)).toEqual({ n: 1 })
  })

  it.each([
    ['z.bigint()', z.object({ id: z.bigint() })],
    ['z.coerce.bigint()', z.object({ id: z.coerce.bigint() })],
    ['an asynchronous schema', z.object({ id: z.bigint().refine(() => Promise.resolve(true)) })],
    ['a union', z.union([z.object({ id: z.string() }), z.object({ id: z.bigint() })])],
  ])('%s gets ids of any size exactly', async (_name, schema) => {
    const { validation } = json(schema)
    for (const id of [0n, 5n, ID, AMBIGUOUS_ID, 2n ** 60n, -(2n ** 63n)])
      expect(await validation!.decode(Buffer.from(validation!.encode({ id })!))).toEqual({ id })
  })

  it('an object that is neither a Standard Schema nor options is rejected', () => {
    expect(() => json({ type: 'object' } as never)).toThrow('but got an object with type')
    expect(() => json({ bigNumbers: 'big' } as never)).toThrow('bigNumbers must be')
  })
})

describe('writing', () => {
  class Secret {
    readonly #cents = 5
    total(): number {
      return this.#cents
    }
  }
  class Account extends Secret {
    readonly name = 'a'
  }
  class Point {
    x = 1
    norm(): number {
      return this.x
    }
  }

  it.each([
    new Map([[1, 2]]),
    runInNewContext('new Set([1])'),
    NaN,
    -Infinity,
    new Date(NaN),
    /a/,
    Object.assign(new Error('lost'), { code: 1 }),
    Promise.resolve(),
    new ArrayBuffer(1),
    new URLSearchParams('a=1'),
    [1].values(),
    new Secret(),
    { toJSON: () => NaN },
    5n,
    AMBIGUOUS_ID,
    10n ** 21n,
    new Map(),
    new Uint8Array(1),
    new Int16Array(1),
    new Account(),
    { toJSON: () => new Account() },
  ])('%o is rejected with its field', (part) => {
    expect(() => json().encode({ a: [{ b: part }] })).toThrow(/^a\.0\.b: /)
    expect(() => json().encode(part)).toThrow(/^the value: /)
  })

  it.each([undefined, () => 1, Symbol('a')])('%o is rejected in a list', (part) => {
    expect(() => json().encode({ a: [part] })).toThrow(/^a\.0: /)
  })

  it.each([new Date(0), Buffer.from('a'), -0])('%o is written as JSON.stringify writes it', (part) => {
    const { serde } = rig()
    expect(serde.encode({ a: [part] })).toBe(JSON.stringify({ a: [part] }))
  })

  it('a part is checked at any depth, and after any number of good values', () => {
    const serde = json()
    for (let count = 0; count < 200; count += 1) serde.encode(new Point())
    let value: unknown = new Account()
    for (let depth = 0; depth < 100; depth += 1) value = Object.assign(new Point(), { x: value })
    expect(() => serde.encode(value)).toThrow('private fields of this Secret. Give its class a toJSON method')
  })

  it('private methods and static fields are no content', () => {
    class Color {
      static readonly #white = '#fff'
      readonly code = Color.#white
      #format(): string {
        return this.code
      }
      print(): string {
        return this.#format()
      }
    }
    expect(json().encode(new Color())).toBe('{"code":"#fff"}')
  })

  it('fields of a class, toJSON, undefined properties and lone surrogates are accepted', () => {
    const { serde } = rig()
    const value = { point: new Point(), url: new URL('a:b'), absent: undefined, text: '\uD83D' }
    expect(roundTrip(serde, value)).toEqual({ point: { x: 1 }, url: 'a:b', text: '\uD83D' })
    expect(() => serde.encode(Object.assign(new Point(), { x: NaN }))).toThrow('x: JSON would turn NaN')
  })

  class Priced extends Point {
    get total(): number {
      return 2 * this.x
    }
  }

  it.each([
    ['an inherited property', Object.create({ total: 1 })],
    [
      'a property that is inherited from an instance',
      Object.create(Object.assign(new Point(), { total: 1 }), { x: { value: 1, enumerable: true } }),
    ],
    [
      'an inherited getter',
      Object.assign(
        Object.create({
          get total() {
            return 1
          },
        }),
        { x: 1 },
      ),
    ],
    ["a class's getter", new Priced()],
    ["a base class's getter", new (class extends Priced {})()],
  ])('%s is rejected by its name', (_name, part) => {
    expect(() => json().encode({ a: [part] })).toThrow(/^a\.0: JSON would lose .*total/)
  })

  it('inherited methods and overridden defaults are accepted', () => {
    const { serde } = rig()
    const value: unknown = Object.assign(Object.create({ n: 0, absent: undefined, print: () => '' }), {
      n: 1,
    })
    expect(serde.encode(value)).toBe('{"n":1}')
  })

  it('a value that contains itself is rejected with its field', () => {
    const value: Record<string, unknown> = {}
    value['self'] = [value]
    expect(() => json().encode(value)).toThrow('self.0: it contains itself')
  })

  it('a part that no consumer gets, or NaN with allowNaN, is accepted', () => {
    const typed = rig(z.object({ n: z.int(), extra: z.unknown().optional() }))
    expect(typed.serde.encode({ n: 1, cache: new Set([1]) })).toBe('{"n":1,"cache":{}}')
    expect(() => typed.serde.encode({ n: 1, extra: new Set([1]) })).toThrow('extra: ')
    const lenient = rig(undefined, { allowNaN: true })
    expect(lenient.serde.encode([NaN])).toBe('[null]')
  })
})

describe('round trips', () => {
  const double = fc.double({ noNaN: true, noDefaultInfinity: true }).filter((each) => !Object.is(each, -0))
  const id = fc.oneof(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }), fc.constant(AMBIGUOUS_ID))

  it('every double and text comes back', () => {
    const { serde } = rig()
    const values = fc.array(fc.oneof(double, id.map(Number), fc.string({ unit: 'binary' })))
    fc.assert(
      fc.property(values, (value) => assert.deepEqual(roundTrip(serde, value), value)),
      RUNS,
    )
  })

  it('a number keeps its digits as text, and by default unless it may be a printed double', () => {
    const number = fc.stringMatching(/^-?[1-9]\d{0,24}(\.\d{0,18}[1-9])?$/, { size: 'medium' })
    fc.assert(
      fc.property(number, fc.nat(20), (text, padding) => {
        const stored = `["${'x'.repeat(padding)}",${text}]`
        const print = (sum: unknown): string =>
          typeof sum === 'number' && Math.abs(sum) >= 1e21 ? BigInt(sum).toString() : String(sum)
        assert.equal(print((rig(undefined, { bigNumbers: 'string' }).read(stored) as unknown[])[1]), text)
        const read = attempt(() => (rig().read(stored) as unknown[])[1])
        const digits = text.replaceAll(/\D/g, '').length
        if (!text.includes('.')) assert.ok(String(read) === text || (digits > 21 && read === Number(text)))
        else if (digits <= 17 || Number(text).toPrecision(digits) === text) assert.equal(read, Number(text))
        else assert.ok(read instanceof RangeError)
      }),
      RUNS,
    )
  })

  it('a schema gets its numbers, bigints, unions, dates and bytes back', () => {
    const serde = json(
      z.object({
        amount: z.number(),
        ids: z.array(z.bigint().nullable()),
        owner: z.union([z.string(), z.object({ id: z.bigint() })]),
        at: z.coerce.date(),
        blob: z.base64(),
      }),
    )
    const value = fc.record(
      {
        amount: fc.oneof(double, id.map(Number)),
        ids: fc.array(fc.option(id)),
        owner: fc.oneof(fc.string(), fc.record({ id }, { noNullPrototype: true })),
        at: fc.date({ noInvalidDate: true }),
        blob: fc.base64String(),
      },
      { noNullPrototype: true },
    )
    fc.assert(
      fc.property(value, (each) => assert.deepEqual(roundTrip(serde, each), each)),
      RUNS,
    )
  })

  it('int64, bytes and string give back what they accept, and accept only what they can give back', () => {
    const units = fc.array(fc.oneof(fc.nat(0xffff), fc.integer({ min: 0xd800, max: 0xdfff })), {
      maxLength: 3,
    })
    fc.assert(
      fc.property(id, fc.uint8Array({ maxLength: 3 }), units, (long, blob, codes) => {
        assert.equal(roundTrip(int64({ bigint: true }), long), long)
        const stored = bytes().decode(Buffer.from(bytes().encode(blob)!))
        assert.ok(stored.equals(blob))
        const decoded = attempt(() => string().decode(stored))
        assert.ok(decoded instanceof TypeError || Buffer.from(decoded as string).equals(blob))
        const text = String.fromCharCode(...codes)
        const back = attempt(() => roundTrip(string(), text))
        assert.ok(text.isWellFormed() ? back === text : back instanceof TypeError)
      }),
      RUNS,
    )
    expect(() => int64({ bigint: true }).encode(2n ** 63n)).toThrow('expected a bigint of 64 bits')
  })
})
