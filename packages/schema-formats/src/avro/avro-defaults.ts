/** Checks the defaults of Avro fields. As in Avro 1.12, a union's default may fit any branch, and takes the first that it fits. */
import { ExactNumber, isJsonObject, type JsonValue, ownValue, printJson } from '../json-text.ts'
import type { Misreading } from '../schema-format.ts'
import { WorkBudget } from '../work-budget.ts'
import type { ParsedAvro } from './avro-parser.ts'
import { type AvroField, type AvroType, describeType, formatShortList, isNamed } from './avro-type.ts'
import { decimalOf } from './logical-type-change.ts'
import { doubtAboutTime } from './time-doubt.ts'

type Verdict = Omit<Misreading, 'path'>

const STEPS_MAX = 5_000_000
/** A default nests deeper than its JSON only through the defaults of omitted fields, which can form a cycle. */
const DEPTH_MAX = 1000
const QUOTE_LENGTH_MAX = 100
/** Some converters of Kafka Connect wrote a decimal's default in base64. Only its padding tells it from real bytes. */
const PADDED_BASE64 = /^(?:[A-Za-z\d+/]{4}){0,25}[A-Za-z\d+/]{2}[A-Za-z\d+/=]=$/
const NUMBER_AS_TEXT = /^([+-]?\d{1,100})(?:\.(\d{1,100}))?$/

/** Checks the types that the schema itself defines, and not those of its references. */
export function checkOwnDefaults({ root, imported }: ParsedAvro): Misreading[] {
  const checker = new DefaultChecker()
  const found: Misreading[] = []
  const types = new Set([root])
  for (const type of types) {
    if (isNamed(type) && imported.has(type)) continue
    if (type.kind === 'union') for (const branch of type.branches) types.add(branch)
    else if ('items' in type) types.add(type.items)
    else if (type.kind === 'record')
      for (const field of type.fields) {
        types.add(field.type)
        const verdict = checker.check(field)
        if (verdict !== null) found.push({ ...verdict, path: `${type.name}.${field.name}` })
      }
  }
  return found
}

export class DefaultChecker {
  readonly #budget = new WorkBudget(STEPS_MAX)
  /** The suspicious decimals and times in the default that is being checked. */
  readonly #doubts: Verdict[] = []

  /** @returns null if the field has a good default, or none */
  check({ type, default: value }: AvroField): Verdict | null {
    if (value === undefined) return null
    this.#doubts.length = 0
    if (this.#fits(type, value, 0)) return this.#doubts[0] ?? null
    return {
      rule: 'INVALID_DEFAULT',
      severity: 'unsafe',
      problem: `the default ${quoteDefault(value)} is not a value of ${describeType(type)}`,
      remedy: suggestDefault(type, value),
    }
  }

  #fits(type: AvroType, value: JsonValue | undefined, depth: number): boolean {
    this.#budget.spend(typeof value === 'string' ? 1 + (value.length >> 6) : 1)
    if (value === undefined || depth > DEPTH_MAX) return false
    const known = this.#doubts.length
    const fits = this.#fitsKind(type, value, depth + 1)
    if (!fits) this.#doubts.length = known
    return fits
  }

  #fitsKind(type: AvroType, value: JsonValue, depth: number): boolean {
    switch (type.kind) {
      case 'union':
        return type.branches.some((branch) => this.#fits(branch, value, depth))
      case 'record':
        return (
          isJsonObject(value) &&
          type.fields.every(({ name, type: inner, default: fallback }) => {
            const given = ownValue(value, name)
            return this.#fits(inner, given === undefined ? fallback : given, depth)
          })
        )
      case 'array':
        return Array.isArray(value) && value.every((item) => this.#fits(type.items, item, depth))
      case 'map':
        return (
          isJsonObject(value) && Object.values(value).every((item) => this.#fits(type.items, item, depth))
        )
      case 'enum':
        return typeof value === 'string' && type.symbols.has(value)
      case 'bytes':
      case 'fixed':
        return typeof value === 'string' && this.#fitsBytes(type, value)
      case 'int':
      case 'long':
        return this.#fitsInteger(type, value)
      case 'float':
      case 'double':
        return isNumber(value) || value === 'NaN' || value === 'Infinity' || value === '-Infinity'
      case 'null':
        return value === null
      case 'boolean':
      case 'string':
        return typeof value === type.kind
    }
  }

  #fitsInteger(type: AvroType, value: JsonValue): boolean {
    if (!isInteger(value, type.kind === 'int' ? 32 : 64)) return false
    const doubt = doubtAboutTime(type, Number(printJson(value)))
    if (doubt !== undefined)
      this.#doubts.push({
        rule: 'IMPLAUSIBLE_DEFAULT',
        severity: doubt.isCertain ? 'unsafe' : 'doubtful',
        problem: `the default ${quoteDefault(value)} is implausible: ${doubt.problem}`,
        remedy: "write it as a count of the type's unit",
      })
    return true
  }

  #fitsBytes(type: AvroType, text: string): boolean {
    if (/[\u0100-\uFFFF]/.test(text) || (type.kind === 'fixed' && text.length !== type.size)) return false
    const verdict = checkDecimalDefault(type, text)
    if (verdict !== null) this.#doubts.push(verdict)
    return true
  }
}

export function quoteDefault(value: JsonValue): string {
  const text = printJson(value)
  return text.length > QUOTE_LENGTH_MAX ? `${text.slice(0, QUOTE_LENGTH_MAX)}…` : text
}

/** A decimal's default is its bytes, one per character. So "0.00" is valid, but is 8083333.60. */
export function checkDecimalDefault(type: AvroType, text: string): Verdict | null {
  const decimal = decimalOf(type)
  if (decimal === null || !(NUMBER_AS_TEXT.test(text) || PADDED_BASE64.test(text))) return null
  const unscaled = BigInt(`0x${Buffer.from(text, 'latin1').toString('hex')}`)
  const { scale } = decimal
  const digits = String(unscaled).padStart(Math.min(scale, 200) + 1, '0')
  const amount =
    scale > 0 && scale < 200 ? `${digits.slice(0, -scale)}.${digits.slice(-scale)}` : `${unscaled}e${-scale}`
  return {
    rule: 'DECIMAL_DEFAULT_AS_TEXT',
    // The bytes of a deliberate amount can happen to be digits, as "d" is 1.00 and "2" is 0.50.
    severity: /[.=]|^0+$/.test(text) ? 'unsafe' : 'doubtful',
    problem: `a decimal's default is its bytes, so "${text}" is read as ${scale === 0 ? unscaled : amount}`,
    remedy: suggestDefault(type, text),
  }
}

function suggestDefault(type: AvroType, value: JsonValue): string {
  const branches = type.kind === 'union' ? type.branches : [type]
  if (value === null)
    return type.kind === 'union'
      ? 'add "null" to the union'
      : 'make the type a union with "null", or change the default'
  const decimal = branches.find((branch) => decimalOf(branch) !== null)
  if (decimal && typeof value === 'string' && PADDED_BASE64.test(value))
    return `for the bytes that this base64 stands for, write "default": "${toEscapes(Buffer.from(value, 'base64').toString('hex'))}"`
  const amount = typeof value === 'string' || isNumber(value) ? String(value) : ''
  const spelling = decimal && spellDecimal(decimal, amount)
  if (spelling !== undefined) return `for the amount ${amount}, write "default": "${spelling}"`
  if (value === 'null' && branches.some(({ kind }) => kind === 'null')) return 'write null without quotes'
  if (type.kind === 'enum') return `use one of ${formatShortList(type.symbols)}`
  if (type.kind === 'fixed') return `use a string of ${type.size} characters from \\u0000 to \\u00ff`
  if (type.kind === 'int' || type.kind === 'long')
    return 'use a whole number in its range, without quotes or a fraction'
  return 'change the default, or remove it'
}

/** The JSON escapes for an amount's bytes. Undefined if the type can't hold the amount. */
function spellDecimal(type: AvroType, amount: string): string | undefined {
  const { scale } = decimalOf(type)!
  const [, whole, written = ''] = NUMBER_AS_TEXT.exec(amount) ?? []
  const fraction = written.replace(/0+$/, '')
  if (whole === undefined || fraction.length > scale || scale > 200) return undefined
  const unscaled = BigInt(whole + fraction.padEnd(scale, '0'))
  const neededBytes = ((unscaled < 0n ? ~unscaled : unscaled).toString(2).length >> 3) + 1
  const size = type.kind === 'fixed' ? type.size : neededBytes
  if (size < neededBytes || size > 200) return undefined
  const hex = BigInt.asUintN(8 * size, unscaled).toString(16)
  return toEscapes(hex.padStart(2 * size, '0'))
}

function toEscapes(hex: string): string {
  return hex.replaceAll(/../g, String.raw`\u00$&`)
}

function isNumber(value: JsonValue): value is number | ExactNumber {
  return typeof value === 'number' || value instanceof ExactNumber
}

/** As in Java, `1.0` is not an integer. */
function isInteger(value: JsonValue, bits: number): boolean {
  const text = isNumber(value) ? String(value) : ''
  return /^-?\d+$/.test(text) && BigInt.asIntN(bits, BigInt(text)) === BigInt(text)
}
