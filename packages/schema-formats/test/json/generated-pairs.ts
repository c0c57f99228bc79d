/** Schemas, small changes of them, and values. All come from a few names and numbers, so that they often meet. */
import { type Rng, seededRng } from '@millrace/base'
import { Ajv2020 } from 'ajv/dist/2020.js'
import { backward } from './changes.ts'

type Keywords = Record<string, unknown>

const NAMES = ['a', 'b', 'ab']
const NUMBERS = [-1, 0, 0.5, 1, 1.5, 2, 3, 4]
const SCALARS = [null, true, false, '', 'c', 'abc', '😀', ...NAMES, ...NUMBERS]
const TYPES = ['null', 'boolean', 'integer', 'number', 'string', 'array', 'object']
const PATTERNS = ['^a', 'b$', '^[ac]', '^ab?$', 'a|c', '^a$', '.*']
const LOGIC = ['anyOf', 'oneOf', 'allOf', 'not', 'if', 'type', 'enum', 'const']
const KEYWORDS: Record<string, string[]> = {
  number: ['minimum', 'maximum', 'exclusiveMinimum', 'exclusiveMaximum', 'multipleOf'],
  string: ['minLength', 'maxLength', 'pattern'],
  array: ['items', 'prefixItems', 'minItems', 'maxItems', 'uniqueItems', 'contains'],
  object: [
    'properties',
    'properties',
    'properties',
    'required',
    'required',
    'additionalProperties',
    'patternProperties',
    'propertyNames',
    'minProperties',
    'maxProperties',
    'dependentRequired',
    'dependentSchemas',
    'tagged',
  ],
}

class PairGenerator {
  readonly #rng: Rng
  /** The subschemas of the current schema, each with a function that makes new keywords for it. */
  #places: [Keywords, () => Keywords][] = []

  constructor(seed: number) {
    this.#rng = seededRng(seed)
  }

  pair(): [string, string] {
    this.#places = []
    const root = this.#schema(1 + this.#rng.below(3), this.#theme())
    const before = JSON.stringify(root)
    for (let left = this.#rng.below(3); left >= 0 || JSON.stringify(root) === before; left -= 1) {
      const [place, more] = this.#pick(this.#places)
      const keyword = this.#pick(['', ...Object.keys(place)])
      const value = place[keyword]
      if (this.#rng.below(2) === 0) Object.assign(place, more())
      else if (typeof value === 'number') place[keyword] = value + 1
      else if (Array.isArray(value) && value.length > 1) value.pop()
      else delete place[keyword]
    }
    return [before, JSON.stringify(root)]
  }

  value(depth: number): unknown {
    const choice = depth === 0 ? 0 : this.#rng.below(4)
    if (choice < 2) return this.#pick(SCALARS)
    const items = Array.from({ length: this.#rng.below(4) }, () => this.value(depth - 1))
    return choice === 2 ? items : Object.fromEntries(items.map((item) => [this.#pick([...NAMES, 'c']), item]))
  }

  #schema(depth: number, theme: string): Keywords {
    const leaves = ['type', 'enum', 'required', 'minimum', 'maxLength']
    const more = (): Keywords =>
      this.#keyword(
        this.#pick(depth === 0 ? leaves : this.#pick([LOGIC, KEYWORDS[theme]!, KEYWORDS[theme]!])),
        depth - 1,
        theme,
      )
    const schema: Keywords = Object.assign(this.#rng.below(2) ? { type: theme } : {}, ...this.#some(more))
    this.#places.push([schema, more])
    return schema
  }

  #keyword(keyword: string, depth: number, theme: string): Keywords {
    const operand = (): unknown => this.#schema(depth, theme)
    const inner = (): unknown =>
      this.#rng.below(3)
        ? this.#schema(depth, this.#theme())
        : this.#pick([true, false, false, { $ref: '#' }])
    const several = (list: unknown[]): unknown[] => [...new Set(this.#some(() => this.#pick(list)))]
    const map = (keys: string[], make: () => unknown): unknown =>
      Object.fromEntries(this.#some(() => [this.#pick(keys), make()]))
    const member = (): unknown => ({
      ...this.#pick([{}, { required: ['a'] }]),
      properties: { a: { enum: several(NAMES) }, b: inner() },
    })
    if (keyword === 'tagged') return { [this.#pick(['oneOf', 'anyOf'])]: this.#some(member) }
    if (keyword === 'if') return Object.fromEntries(['if', 'then', 'else'].map((each) => [each, operand()]))
    if (keyword === 'contains')
      return { contains: inner(), minContains: this.#rng.below(3), maxContains: this.#pick([2, 9]) }
    const makers: [RegExp, () => unknown][] = [
      [/imum$/, () => this.#pick(NUMBERS)],
      [/^(min|max)/, () => this.#rng.below(3)],
      [/^multipleOf/, () => this.#pick([0.5, 1, 2, 4])],
      [/Of$/, () => this.#some(operand)],
      [/^not/, operand],
      [/^type/, () => several(TYPES)],
      [/^enum/, () => this.#some(() => this.value(1))],
      [/^const/, () => this.value(1)],
      [/^pattern$/, () => this.#pick(PATTERNS)],
      [/^prefixItems/, () => this.#some(inner)],
      [/^uniqueItems/, () => true],
      [/^required/, () => several(NAMES)],
      [/^properties/, () => map(NAMES, inner)],
      [/^patternProperties/, () => map(PATTERNS, inner)],
      [/^propertyNames/, () => this.#pick([{ enum: several(NAMES) }, this.#schema(1, 'string')])],
      [/^dependentRequired/, () => map(NAMES, () => several(NAMES))],
      [/^dependentSchemas/, () => map(NAMES, operand)],
    ]
    return { [keyword]: (makers.find(([pattern]) => pattern.test(keyword))?.[1] ?? inner)() }
  }

  #theme(): string {
    return this.#pick(['object', ...Object.keys(KEYWORDS)])
  }

  #some<T>(make: () => T): T[] {
    return Array.from({ length: 1 + this.#rng.below(3) }, make)
  }

  #pick<T>(list: readonly T[]): T {
    return list[this.#rng.below(list.length)]!
  }
}

export interface Judgement {
  readonly counts: { yes: number; no: number; noWithCounterexample: number; valuesUnderYes: number }
  readonly faults: string[]
}

/** A generated schema, with ajv's verdict on each value. */
interface Side {
  readonly text: string
  readonly valid: readonly boolean[]
}

export function* validatedPairs(
  seed: number,
  pairs: number,
): Generator<{ sides: Side[]; values: unknown[] }> {
  const generator = new PairGenerator(seed)
  const texts = new Set(
    Array.from({ length: 1500 }, (_, index) => JSON.stringify(generator.value(1 + (index % 3)))),
  )
  const values = [...texts].map((text): unknown => JSON.parse(text))
  // Without `allErrors`, ajv skips some keywords for an array that is shorter than its tuple.
  const ajv = new Ajv2020({
    strict: false,
    meta: false,
    validateSchema: false,
    allErrors: true,
    messages: false,
    code: { optimize: false },
  })
  // These schemas don't need ajv's tracking of evaluated properties.
  ajv.opts.unevaluated = false
  for (let index = 0; index < pairs; index += 1) {
    const sides = generator.pair().map((text) => {
      const validate = ajv.compile(JSON.parse(text) as object)
      return { text, valid: values.map((value) => validate(value)) }
    })
    yield { sides, values }
  }
}

/** Compares each pair in both directions, and lets ajv judge. The schemas have no defaults: see the rules' tests. */
export function judgePairs(seed: number, pairs: number): Judgement {
  const counts = { yes: 0, no: 0, noWithCounterexample: 0, valuesUnderYes: 0 }
  const faults: string[] = []
  for (const { sides, values } of validatedPairs(seed, pairs)) {
    for (const [at, older] of sides.entries()) {
      const newer = sides[1 - at]!
      // Dropping one keyword leaves all others unchanged, unless they refer to the root.
      if (
        !older.text.includes('$ref') &&
        backward({ ...JSON.parse(older.text), format: 'uri' }, older.text).length > 0
      )
        faults.push(`an unchanged part of ${older.text} is refused`)
      const lost = older.valid.findIndex((valid, position) => valid && !newer.valid[position])
      if (backward(older.text, newer.text).length > 0) {
        counts.no += 1
        if (lost >= 0) counts.noWithCounterexample += 1
        continue
      }
      counts.yes += 1
      counts.valuesUnderYes += older.valid.filter(Boolean).length
      const change = `${older.text} to ${newer.text}`
      if (lost >= 0) faults.push(`${change} loses ${JSON.stringify(values[lost])}`)
      if (backward(older.text, newer.text, 'LENIENT').length > 0) faults.push(`only STRICT allows ${change}`)
    }
  }
  return { counts, faults }
}
