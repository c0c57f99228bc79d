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

/** A serde that is past its first records, which get a full check anyway. */
function rig(schema?: StandardSchema, options: JsonOptions = {}) {
  const warnings: string[] = []
  const serde = jsonSerde(schema, options, (warning) => warnings.push(warning))
  for (let count = 0; count < 100; count += 1) assert.ok(attempt(() => serde.decode(Buffer.from('{}'))))
  const read = (text: string | Buffer): unknown => serde.decode(Buffer.from(text))
  return { serde, warnings, read }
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
  it("a state store's wrapped value stays as it is, with a warning that says how to read it", () => {
    const text = '{"$millrace.value":"1970-01-01T00:00:01.000Z","$millrace.types":[["Date",[]]]}'
    const warnings: string[] = []
    const serde = jsonSerde(undefined, {}, (warning) => warnings.push(warning))
    expect(serde.decode(Buffer.from(text))).toEqual(JSON.parse(text))
    expect(warnings).toEqual([expect.stringContaining("Read value['$millrace.value']")])
  })

  it('a record that is too deep to check only fails if the serde has asked for exact numbers', () => {
    const text = `${'['.repeat(1001)}${ID}${']'.repeat(1001)}`
    const { read, warnings } = rig()
    expect(JSON.stringify(read(text))).toBe(JSON.stringify(JSON.parse(text)))
    expect(warnings).toEqual([expect.stringContaining('may be rounded')])
    expect(() => rig(undefined, { bigNumbers: 'bigint' }).read(text)).toThrow("can't be checked")
  })

  it('an integer that a number would change is a bigint, with a warning that names its field', () => {
    const { read, warnings } = rig()
    expect(read(`{"items":[{"id": -${ID}}],"n":1}`)).toEqual({ items: [{ id: -ID }], n: 1 })
    expect(read(`${ID}`)).toBe(ID)
    expect(warnings[0]).toMatch(/^items\.\*\.id .* bigint/)
  })

  it.each([
    '1e21',
    '1e+300',
    String(2 ** 60),
    '0.30000000000000004',
    '0.10000000000000001',
    '0.1000000000000000055511',
    '1.5000000000000000000000',
    '"12345678901234567890"',
    '"3e456"',
  ])('%s is read as JSON.parse reads it, without a warning', (text) => {
    const { read, warnings } = rig()
    expect([read(`{"a":${text}}`), warnings]).toEqual([{ a: JSON.parse(text) }, []])
  })

  it.each(['99999999999999.99', '-12345678901234567.89', '0.1234567890123456789', '1e-400'])(
    '%s is rounded with a warning, or read as text',
    (text) => {
      const { read, warnings } = rig()
      expect(read(`{"sum":${text}}`)).toEqual({ sum: Number(text) })
      expect(warnings).toEqual([expect.stringMatching(/^sum .* rounded.*bigNumbers: 'string'/)])
      expect(rig(undefined, { bigNumbers: 'string' }).read(`[${text}]`)).toEqual([text])
    },
  )

  it('a number beyond the doubles is rejected, unless the schema removes it', () => {
    for (const text of ['1e400', '-1.5E+400'])
      expect(() => rig().read(`{"a":[${text}]}`)).toThrow('a.0: the number is too large')
    expect(rig(z.object({ b: z.int() })).read('{"a":1e400,"b":1}')).toEqual({ b: 1 })
  })

  it('invalid UTF-8 is rejected in a declared field, and otherwise warned of', () => {
    const stored = Buffer.from('{"name":"Zoë","n":1}', 'latin1')
    expect(() => rig(z.object({ name: z.string() })).read(stored)).toThrow(
      'name: the text is not valid UTF-8',
    )
    expect(rig(z.object({ n: z.int() })).read(stored)).toEqual({ n: 1 })
    const { read, warnings } = rig()
    read('{"name":"\uFFFD"}')
    read(stored)
    expect(warnings).toEqual([expect.stringMatching(/^name .* not valid UTF-8/)])
  })

  it('a duplicate key is warned of, and __proto__ is an ordinary key', () => {
    const warnings: string[] = []
    const text = '{"a":{"b":1,"b":2},"__proto__":{"c":3}}'
    const value = jsonSerde(undefined, {}, (warning) => warnings.push(warning)).decode(Buffer.from(text))
    assert.deepEqual(value, JSON.parse(text))
    expect(warnings).toEqual([expect.stringContaining('the key a.b twice')])
  })

  it('warns if the schema itself turns a large id into a number', () => {
    const { read, warnings } = rig(z.object({ id: z.coerce.number() }))
    read(`{"id":${2n ** 60n}}`)
    expect(warnings).toEqual([])
    read(`{"id":${ID}}`)
    expect(warnings).toEqual([expect.stringMatching(/^id .*changes it to a number/)])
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
    const { serde, warnings } = rig()
    expect([serde.encode({ a: [part] }), warnings]).toEqual([JSON.stringify({ a: [part] }), []])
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

  it('fields of a class, toJSON, undefined properties and lone surrogates need no warning', () => {
    const { serde, warnings } = rig()
    const value = { point: new Point(), url: new URL('a:b'), absent: undefined, text: '\uD83D' }
    expect(roundTrip(serde, value)).toEqual({ point: { x: 1 }, url: 'a:b', text: '\uD83D' })
    expect(warnings).toEqual([])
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

  it('inherited methods and overridden defaults need no warning', () => {
    const { serde, warnings } = rig()
    const value: unknown = Object.assign(Object.create({ n: 0, absent: undefined, print: () => '' }), {
      n: 1,
    })
    expect([serde.encode(value), warnings]).toEqual(['{"n":1}', []])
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
    expect([typed.warnings, lenient.warnings]).toEqual([[], []])
  })
})

describe('round trips', () => {
  const double = fc.double({ noNaN: true, noDefaultInfinity: true }).filter((each) => !Object.is(each, -0))
  const id = fc.oneof(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }), fc.constant(AMBIGUOUS_ID))

  it('every double and text comes back, without a warning', () => {
    const { serde, warnings } = rig()
    const values = fc.array(fc.oneof(double, id.map(Number), fc.string({ unit: 'binary' })))
    fc.assert(
      fc.property(values, (value) => assert.deepEqual(roundTrip(serde, value), value)),
      RUNS,
    )
    expect(warnings).toEqual([])
  })

  it('the digits of any number are kept, or its field is named', () => {
    const number = fc.stringMatching(/^-?[1-9]\d{10,24}(\.\d{0,8}[1-9])?$/)
    fc.assert(
      fc.property(number, fc.nat(20), (text, padding) => {
        const { read, warnings } = rig()
        const { sum } = read(`{"pad":"${'x'.repeat(padding)}","sum":${text}}`) as { sum: number | bigint }
        const digits = text.replaceAll(/\D/g, '').length
        const forms = [String(sum), sum.toLocaleString('en', { useGrouping: false })]
        if (digits >= 17 && typeof sum === 'number') forms.push(sum.toPrecision(digits))
        assert.ok(forms.includes(text) || warnings[0]?.startsWith('sum '))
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
