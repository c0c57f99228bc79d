/** Converts JSON to raw Avro values, for user input and for the defaults in schemas. */
import type { Warn } from '@millrace/client'
import {
  ExactNumber,
  isJsonObject,
  type JsonObject,
  type JsonValue,
  ownValue,
  setOwnValue,
} from '@millrace/schema-formats'
import {
  type AvroField,
  type AvroRecord,
  type AvroType,
  type AvroUnion,
  branchName,
  checkDecimalDefault,
  describeType,
  doubtAboutTime,
  formatShortList,
} from '@millrace/schema-formats/avro'
import { describeFloat, type FloatKind, isPlainInteger, roundingOfText } from '../float-rounding.ts'
import { parseJsonInput } from '../json-input-text.ts'
import { parseScaledInteger } from './decimal.ts'
import {
  candidateBranches,
  isNonFinite,
  isPoorFit,
  resemblesRecord,
  timeOfDayBranches,
  unwrapNamedBranch,
} from './json-branches.ts'
import { logicalTypeOf } from './logical-type.ts'
import { isLong } from './long.ts'
import { DEPTH_MAX, RecordLimits } from './record-limits.ts'
import { ValueError } from './value-error.ts'
import { TOP_LEVEL_FIELD, type RawBranch } from './value-style.ts'

/** The base work budget. Without a budget, nested unions and nested defaults could take exponential time. */
const BASE_STEPS = 1_000_000
const STEPS_PER_CHARACTER = 2
const STEPS_PER_FAILED_BRANCH = 50
const CHARACTERS_PER_STEP = 16

export function jsonToRaw(type: AvroType, text: string, warn: Warn): unknown {
  const converter = new JsonToAvro(text.length)
  // Allow twice the depth, because JSON may wrap each level of the record in an object that names a union's branch.
  const raw = converter.convert(type, parseJsonInput(text, { depthMax: 2 * DEPTH_MAX + 1 }), TOP_LEVEL_FIELD)
  for (const warning of converter.warnings) warn(warning)
  return raw
}

/** @throws if the default does not fit the field's type; registries accept such schemas */
export function rawDefaultValueOf(field: AvroField): unknown {
  return new JsonToAvro(0).convertDefault(field)
}

/** In the methods, `at` names the enclosing field, for warnings. */
class JsonToAvro {
  readonly warnings: string[] = []
  readonly #limits = new RecordLimits()
  #stepsLeft: number
  /**
   * True while converting a field's default. Defaults have no union wrappers or logical types, and unknown fields in them are
   * ignored, as in Java.
   */
  #isInDefault = false
  /** Grows when the conversion rounds an integer. Discarding a union's branch takes that back. */
  #roundedIntegers = 0
  /** Likewise, for any number. */
  #roundedNumbers = 0

  constructor(textLength: number) {
    this.#stepsLeft = BASE_STEPS + STEPS_PER_CHARACTER * textLength
  }

  convert(type: AvroType, json: JsonValue, at: string): unknown {
    this.#spendSteps(typeof json === 'string' ? 1 + json.length / CHARACTERS_PER_STEP : 1)
    if (type.kind === 'union') return this.#convertUnion(type, json, at)
    if (type.kind !== 'record' && !('items' in type)) return this.#convertScalar(type, json, at)
    this.#limits.enter(0)
    try {
      if (type.kind === 'record' && isJsonObject(json)) return this.#convertRecord(type, json)
      if (type.kind === 'array' && Array.isArray(json))
        return json.map((item, index) => this.#convertElement(index, type.items, item, at))
      if (type.kind === 'map' && isJsonObject(json))
        return Object.fromEntries(
          this.#keysOf(json).map((key) => [key, this.#convertElement(key, type.items, json[key]!, at)]),
        )
      throw ValueError.mismatch(describeType(type), json)
    } finally {
      this.#limits.leave()
    }
  }

  convertDefault(field: AvroField): unknown {
    if (field.default === undefined) throw ValueError.mismatch(describeType(field.type), undefined)
    const wasInDefault = this.#isInDefault
    this.#isInDefault = true
    try {
      return this.convert(field.type, field.default, field.name)
    } catch (error) {
      throw error instanceof ValueError && !wasInDefault
        ? new ValueError(`the value is missing, and the schema's default is invalid: ${error.message}`)
        : error
    } finally {
      this.#isInDefault = wasInDefault
    }
  }

  #convertElement(step: string | number, type: AvroType, json: JsonValue, at: string): unknown {
    try {
      return this.convert(type, json, at)
    } catch (error) {
      throw ValueError.prependPath(step, error)
    }
  }

  #convertRecord({ name, fields }: AvroRecord, json: JsonObject): unknown {
    const record: Record<string, unknown> = {}
    for (const field of fields) {
      const given = ownValue(json, field.name)
      try {
        setOwnValue(
          record,
          field.name,
          given === undefined
            ? this.convertDefault(field)
            : this.convert(field.type, given, `${name}.${field.name}`),
        )
      } catch (error) {
        throw ValueError.prependPath(field.name, error)
      }
    }
    const unknown = this.#keysOf(json).find((key) => !Object.hasOwn(record, key))
    if (unknown === undefined || this.#isInDefault) return record
    throw ValueError.prependPath(unknown, new ValueError(`${name} has no such field`))
  }

  /**
   * Takes the branch that the JSON names, or else the first one that fits well, or else the first one that fits. A branch that
   * rounds an integer is the last choice.
   */
  #convertUnion(union: AvroUnion, json: JsonValue, at: string): RawBranch {
    const { warnings } = this
    const warningCount = warnings.length
    const [roundedIntegers, roundedNumbers] = [this.#roundedIntegers, this.#roundedNumbers]
    const errors: ValueError[] = []
    const discard = (): void => {
      warnings.length = warningCount
      this.#roundedIntegers = roundedIntegers
      this.#roundedNumbers = roundedNumbers
    }
    const attempt = (index: number, value: JsonValue): RawBranch | undefined => {
      try {
        return { index, value: this.convert(union.branches[index]!, value, at) }
      } catch (error) {
        if (!(error instanceof ValueError)) throw error
        this.#spendSteps(STEPS_PER_FAILED_BRANCH)
        discard()
        errors.push(error)
        return undefined
      }
    }
    const named =
      isJsonObject(json) && !this.#isInDefault && this.#keysOf(json).length === 1
        ? unwrapNamedBranch(union, json)
        : undefined
    let branch = named && attempt(...named)
    if (branch) return branch
    const candidates = candidateBranches(union, json)
    let poorFit: number | undefined
    let rounding: { branch: RawBranch; warnings: string[] } | undefined
    for (const index of candidates) {
      if (!(branch = attempt(index, json))) continue
      if (this.#isInDefault || candidates.length === 1) return branch
      if (this.#roundedIntegers > roundedIntegers) {
        // The result is kept, because converting it again would double the work at each level of nested unions.
        rounding ??= { branch, warnings: warnings.slice(warningCount) }
        discard()
        continue
      }
      if (isJsonObject(json)) return this.#rejectRivalRecord(union, branch, json, at)
      const isExact = warnings.length === warningCount && this.#roundedNumbers === roundedNumbers
      if (isExact && !isPoorFit(union.branches[index]!, json)) return branch
      discard()
      poorFit ??= index
    }
    if (poorFit !== undefined) return attempt(poorFit, json)!
    if (rounding !== undefined) {
      for (const warning of rounding.warnings) warnings.push(warning)
      this.#roundedIntegers++
      return isJsonObject(json) ? this.#rejectRivalRecord(union, rounding.branch, json, at) : rounding.branch
    }
    if (typeof json === 'string')
      for (const index of timeOfDayBranches(union)) branch ??= attempt(index, json)
    if (branch) return branch
    if (errors.length === 0) throw ValueError.mismatch(`one of ${describeType(union)}`, json)
    if (errors.length === 1 || named) throw errors[0]!
    throw new ValueError(
      `no branch of ${describeType(union)} fits; the first that was tried: ${errors[0]!.message}`,
    )
  }

  #rejectRivalRecord({ branches }: AvroUnion, chosen: RawBranch, json: JsonObject, at: string): RawBranch {
    const keyCount = this.#keysOf(json).length
    const rival = branches.find(
      (each, index) => index > chosen.index && resemblesRecord(each, json, keyCount),
    )
    if (rival === undefined) return chosen
    const [first, second] = [branchName(branches[chosen.index]!), branchName(rival)]
    // A `ValueError` would make an enclosing union try its next branch.
    throw new TypeError(`${at} fits both ${first} and ${second}: name the branch, as in {"${second}": {…}}`)
  }

  #convertScalar(type: AvroType, json: JsonValue, at: string): unknown {
    const { text, parseTime, isDecimal, doubtAbout } = logicalTypeOf(type)
    const parse = this.#isInDefault ? undefined : (text?.parse ?? parseTime)
    if (parse && (typeof json === 'string' || (isDecimal && isNumber(json)))) return parse(String(json))
    const value = toRawScalar(type, json)
    if (value === undefined)
      throw ValueError.mismatch(
        type.kind === 'enum' ? `one of ${formatShortList(type.symbols)}` : describeType(type),
        json,
      )
    const misreading = isDecimal ? checkDecimalDefault(type, json as string) : null
    if (misreading?.severity === 'unsafe') throw new ValueError(`${misreading.problem}; ${misreading.remedy}`)
    if (text === undefined && !this.#isInDefault) this.#checkConnectType(type, json, at)
    const doubt = doubtAbout?.(Number(value))
    if (doubt) {
      const remedy = `write it as text, such as "${text!.print(type.kind === 'int' ? 0 : 0n)}"`
      if (doubt.isCertain)
        throw new ValueError(`${Number(value)} is implausible: ${doubt.problem}; ${remedy}`)
      if (!this.#isInDefault) this.warnings.push(`${at}: ${doubt.problem}; ${remedy}`)
    }
    if ((type.kind === 'float' || type.kind === 'double') && !this.#isInDefault)
      this.#checkRounding(type.kind, json)
    return value
  }

  /** Kafka Connect and Debezium may name a type only in `connect.name`. Its JSON is then that of the underlying type. */
  #checkConnectType(type: AvroType, json: JsonValue, at: string): void {
    if (type.kind === 'union' || type.properties['connect.name'] === undefined) return
    // A real amount's bytes can happen to be such text, so it is not rejected.
    if (typeof json === 'string' && checkDecimalDefault(type, json)?.severity === 'unsafe')
      this.warnings.push(
        `${at} is a decimal without a logicalType, so its text is taken for its bytes, not for an amount`,
      )
    if (!isNumber(json)) return
    const text = String(json)
    const doubt = doubtAboutTime(type, Number(text))
    if (doubt?.isCertain === true) throw new ValueError(`${text} is implausible: ${doubt.problem}`)
    if (doubt) this.warnings.push(`${at}: ${doubt.problem}`)
  }

  #checkRounding(kind: FloatKind, json: JsonValue): void {
    if (!isNumber(json) || (kind === 'double' && typeof json === 'number')) return
    const rounding = roundingOfText(String(json), kind)
    if (rounding === 'rejected') throw ValueError.mismatch(describeFloat(kind), json)
    if (rounding !== 'rounded') return
    this.#roundedNumbers++
    if (isPlainInteger(String(json))) this.#roundedIntegers++
  }

  #keysOf(json: JsonObject): string[] {
    const keys = Object.keys(json)
    this.#spendSteps(keys.length)
    return keys
  }

  #spendSteps(steps: number): void {
    this.#stepsLeft -= steps
    if (this.#stepsLeft < 0)
      throw new RangeError(
        'the value is too complex: name the branches of its unions, and rely less on defaults',
      )
  }
}

/** Returns undefined if the JSON value does not match the type. */
function toRawScalar(type: AvroType, json: JsonValue): unknown {
  const { kind } = type
  if (kind === 'int' || kind === 'long') {
    const value = json instanceof ExactNumber ? parseScaledInteger(json.text, 0) : json
    if (!isLong(value)) return undefined
    if (kind === 'long') return value
    return (Number(value) | 0) === Number(value) ? Number(value) : undefined
  }
  if (kind === 'float' || kind === 'double')
    return isNonFinite(json) || (isNumber(json) && Number.isFinite(Number(json))) ? Number(json) : undefined
  if (kind === 'enum') return typeof json === 'string' && type.symbols.has(json) ? json : undefined
  if (kind === 'bytes' || kind === 'fixed') {
    const fits =
      typeof json === 'string' &&
      !/[\u0100-\uFFFF]/.test(json) &&
      (kind !== 'fixed' || json.length === type.size)
    return fits ? Buffer.from(json, 'latin1') : undefined
  }
  return kind === (json === null ? 'null' : typeof json) ? json : undefined
}

function isNumber(json: JsonValue): json is number | ExactNumber {
  return typeof json === 'number' || json instanceof ExactNumber
}
