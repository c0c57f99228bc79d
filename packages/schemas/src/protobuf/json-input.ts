/**
 * Prepares JSON for protobuf-es, which rounds long integers, takes February 30 for March 1 and "0x10" for 16, and ignores what
 * follows a duration. What this file passes on unchanged, protobuf-es checks with an error that names the field.
 */
import {
  type DescExtension,
  type DescField,
  type DescMessage,
  fromJson,
  type JsonValue,
  type Registry,
  ScalarType,
  toBinary,
} from '@bufbuild/protobuf'
import { hasCustomJsonRepresentation, isWrapperDesc } from '@bufbuild/protobuf/wkt'
import { messageOf } from '@millrace/base'
import {
  ExactNumber,
  isJsonObject,
  type JsonObject,
  type JsonValue as ExactJson,
} from '@millrace/schema-formats'
import { parseScaledInteger } from '../avro/decimal.ts'
import { parseTimestamp, formatTimestamp } from '../avro/iso-time.ts'
import { describeFloat, type FloatKind, isPlainInteger, roundingOfText } from '../float-rounding.ts'
import { integerTypeOf } from './message-shape.ts'
import { wrongTypeError } from './scalar-check.ts'

type Field = DescField | DescExtension
type Location = Field | DescMessage

export const ANY_TYPE_NAME = 'google.protobuf.Any'
/** protobuf-es writes this prefix, whichever the JSON has. */
const STANDARD_TYPE_URL = /^type\.googleapis\.com\/[^/]+$/
const FREE_FORM_TYPES = /^google\.protobuf\.(?:Struct|Value|ListValue)$/
const TEXT_TYPES = /^google\.protobuf\.(?:Timestamp|Duration|FieldMask)$/
const DECIMAL = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i
const NON_FINITE = /^(?:NaN|-?Infinity)$/

const fieldsByKey = new WeakMap<DescMessage, Map<string, DescField>>()

export class JsonToProtobuf {
  /** Whether the JSON has an `Any` that protobuf-es can't keep in the standard mapping. Then it must be converted again. */
  needsOpaqueAny = false
  readonly #registry: Registry
  readonly #opaque: Registry | undefined

  /** @param opaque the registry in which `Any` is `{ typeUrl, value }`. If it is given, every `Any` gets that form. */
  constructor(registry: Registry, opaque?: Registry) {
    this.#registry = registry
    this.#opaque = opaque
  }

  convertMessage(type: DescMessage, json: ExactJson, at: Location): JsonValue {
    if (FREE_FORM_TYPES.test(type.typeName)) {
      const fits =
        type.name === 'Value' || (type.name === 'Struct' ? isJsonObject(json) : Array.isArray(json))
      if (!fits) throw wrongTypeError(at, type.name === 'Struct' ? 'an object' : 'an array')
      return this.#convertFreeForm(json, at)
    }
    if (TEXT_TYPES.test(type.typeName)) return convertText(type, json, at)
    if (isWrapperDesc(type)) return this.#convertScalar(type.fields[0].scalar, json, at)
    if (!isJsonObject(json)) throw wrongTypeError(at, 'an object')
    if (type.typeName === ANY_TYPE_NAME) {
      if (typeof json['@type'] === 'string') return this.#convertAny(json['@type'], json, at)
      this.needsOpaqueAny ||= Object.keys(json).length > 0
    }
    return Object.fromEntries(
      Object.entries(json).map(([key, item]) => {
        const field = fieldsOf(type).get(key) ?? this.#findExtension(type, key)
        if (field !== undefined) return [key, this.#convertField(field, item)]
        throw new Error(`cannot decode ${type.toString()} from JSON: key ${JSON.stringify(key)} is unknown`)
      }),
    )
  }

  #findExtension({ typeName }: DescMessage, key: string): DescExtension | undefined {
    const extension = /^\[.*\]$/.test(key) ? this.#registry.getExtension(key.slice(1, -1)) : undefined
    return extension?.extendee.typeName === typeName ? extension : undefined
  }

  #convertField(field: Field, json: ExactJson): JsonValue {
    if (json === null) return null
    if (field.fieldKind === 'list') {
      if (!Array.isArray(json)) throw wrongTypeError(field, 'an array')
      return json.map((item) => this.#convertValue(field, item))
    }
    if (field.fieldKind !== 'map') return this.#convertValue(field, json)
    if (!isJsonObject(json)) throw wrongTypeError(field, 'an object')
    const hasIntegerKeys = field.mapKey !== ScalarType.STRING && field.mapKey !== ScalarType.BOOL
    return Object.fromEntries(
      Object.entries(json).map(([key, item]) => {
        if (hasIntegerKeys && !/^-?\d+$/.test(key))
          throw wrongTypeError(field, 'a map whose keys are integers')
        return [key, this.#convertValue(field, item)]
      }),
    )
  }

  #convertValue(field: Field, json: ExactJson): JsonValue {
    if (json === null) return null
    if (field.message !== undefined) return this.convertMessage(field.message, json, field)
    if (field.scalar !== undefined) return this.#convertScalar(field.scalar, json, field)
    const { values, typeName } = field.enum
    if (Number.isInteger(json) || values.some(({ name, jsonName }) => json === name || json === jsonName))
      return json as JsonValue
    const names = values.slice(0, 10).map(({ name }) => name)
    throw wrongTypeError(
      field,
      `a value of ${typeName}: ${names.join(', ')}${values.length > 10 ? ', …' : ''}`,
    )
  }

  #convertScalar(scalar: ScalarType, json: ExactJson, at: Location): JsonValue {
    if (scalar === ScalarType.FLOAT) return this.#convertFloat('float', json, at)
    if (scalar === ScalarType.DOUBLE) return this.#convertFloat('double', json, at)
    if (scalar === ScalarType.BOOL) return typeof json === 'boolean' ? json : fail(at, 'true or false')
    if (scalar === ScalarType.STRING) return convertString(json, at)
    if (scalar === ScalarType.BYTES) return isBase64(json) ? json : fail(at, 'bytes in base64')
    const { min, max, bits } = integerTypeOf(scalar)!
    const value = Number.isSafeInteger(json) ? (json as number) : parseScaledInteger(numberText(json), 0)
    if (value === undefined || value < min || value > max) fail(at, `an integer from ${min} to ${max}`)
    return bits === 64 ? String(value) : Number(value)
  }

  #convertFloat(kind: FloatKind, json: ExactJson, at: Location): JsonValue {
    if (typeof json === 'string' ? NON_FINITE.test(json) : typeof json === 'number' && kind === 'double')
      return json as JsonValue
    const text = numberText(json)
    const rounding = DECIMAL.test(text) ? roundingOfText(text, kind) : fail(at, 'a number')
    if (rounding === 'rejected') fail(at, describeFloat(kind))
    return Number(json)
  }

  /** Free-form numbers are doubles. No field's type asks for that, so an id must not be rounded. */
  #convertFreeForm(json: ExactJson, at: Location): JsonValue {
    if (json instanceof ExactNumber) {
      if (isPlainInteger(json.text) && roundingOfText(json.text, 'double') === 'rounded')
        fail(at, 'JSON whose integers fit a double: put a larger one in quotes')
      return this.#convertFloat('double', json, at)
    }
    if (typeof json === 'string') return convertString(json, at)
    if (Array.isArray(json)) return json.map((item) => this.#convertFreeForm(item, at))
    if (!isJsonObject(json)) return json
    return Object.fromEntries(
      Object.entries(json).map(([key, item]) => [convertString(key, at), this.#convertFreeForm(item, at)]),
    )
  }

  #convertAny(typeUrl: string, { '@type': _, ...rest }: JsonObject, at: Location): JsonValue {
    const type = this.#registry.getMessage(typeUrl.slice(typeUrl.lastIndexOf('/') + 1))
    if (type === undefined) fail(at, 'an Any whose @type is in the schema, or else { typeUrl, value }')
    const isWrapped = hasCustomJsonRepresentation(type)
    if (isWrapped && Object.keys(rest).join() !== 'value')
      fail(at, `{ "@type", "value" } for a ${type.typeName}`)
    const content = this.convertMessage(type, isWrapped ? rest['value']! : rest, at)
    // A URL without a slash is invalid, so protobuf-es may complete it.
    const keepsUrl = typeUrl.includes('/') && !STANDARD_TYPE_URL.test(typeUrl)
    this.needsOpaqueAny ||= keepsUrl
    if (this.#opaque === undefined)
      return Object.assign({ '@type': typeUrl }, isWrapped ? { value: content } : content)
    const opaqueType = this.#opaque.getMessage(type.typeName)!
    const bytes = toBinary(opaqueType, fromJson(opaqueType, content, { registry: this.#opaque }))
    return {
      typeUrl: keepsUrl ? typeUrl : `type.googleapis.com/${type.typeName}`,
      value: Buffer.from(bytes).toString('base64'),
    }
  }
}

/** Checks a Timestamp, a Duration or a FieldMask. The errors of protobuf-es for these name no field. */
function convertText(type: DescMessage, json: ExactJson, at: Location): string {
  let text = convertString(json, at)
  if (type.name === 'Duration' && !/^-?\d+(?:\.\d{1,9})?s$/.test(text)) fail(at, 'a duration such as "1.5s"')
  try {
    if (type.name === 'Timestamp') text = formatTimestamp(parseTimestamp(text, 9, false), 9, false)
    fromJson(type, text)
  } catch (error) {
    throw new TypeError(`${at.toString()}: ${messageOf(error)}`, { cause: error })
  }
  return text
}

function convertString(json: ExactJson, at: Location): string {
  if (typeof json !== 'string') fail(at, 'a string')
  return json.isWellFormed() ? json : fail(at, 'a string without a lone surrogate, which UTF-8 lacks')
}

/** Accepts both alphabets, with or without padding and line breaks. Ordinary text fails, because decoding would drop bits of it. */
function isBase64(json: ExactJson): json is string {
  if (typeof json !== 'string') return false
  const digits = json
    .replaceAll(/[\r\n]/g, '')
    .replace(/={1,2}$/, '')
    .replaceAll('+', '-')
    .replaceAll('/', '_')
  return Buffer.from(digits, 'base64url').toString('base64url') === digits
}

/** The standard mapping also allows a number in quotes. */
function numberText(json: ExactJson): string {
  return typeof json === 'string' || typeof json === 'number' || json instanceof ExactNumber
    ? String(json)
    : ''
}

function fieldsOf(type: DescMessage): Map<string, DescField> {
  const fields =
    fieldsByKey.get(type) ??
    new Map(type.fields.flatMap((field) => [field.name, field.jsonName].map((key) => [key, field] as const)))
  fieldsByKey.set(type, fields)
  return fields
}

function fail(at: Location, expected: string): never {
  throw wrongTypeError(at, expected)
}
