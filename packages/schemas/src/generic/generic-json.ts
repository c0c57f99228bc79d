/** Decodes JSON without validating it. The writer's schema matters only if it has Kafka Connect's types. */
import { isUtf8 } from 'node:buffer'
import {
  getOrInsert,
  isObject,
  isPrintedDouble,
  isSameNumber,
  readJson,
  setOwnValue,
  unsafeIntegerOf,
} from '@millrace/base'
import { jsonSerde } from '@millrace/client'
import type { SchemaSource } from '@millrace/registry'
import { ExactNumber } from '@millrace/schema-formats'
import { SchemaDocuments } from '@millrace/schema-formats/json'
import { parseScaledInteger } from '../avro/decimal.ts'
import type { PayloadDecoder } from '../payload-codec.ts'
import { connectConverterOf } from './connect-types.ts'

type Schema = Readonly<Record<string, unknown>>

const DECIMAL = 'org.apache.kafka.connect.data.Decimal'
const BASE64 = /^[A-Za-z\d+/]*={0,2}$/

export function genericJsonDecoder(writer: SchemaSource): PayloadDecoder<unknown> {
  if (
    ![writer, ...writer.imports].some(({ text }) =>
      /"connect\.\w+"|"(?:org\.apache\.kafka\.connect|io\.debezium)\./.test(text),
    )
  ) {
    const plain = jsonSerde(undefined, { bigNumbers: 'bigint' })
    return (bytes, start) => {
      const payload = utf8Of(bytes, start)
      try {
        return plain.decode(payload)
      } catch (error) {
        // This serde has no options, so a number that a double can't hold stays text.
        if (!(error instanceof RangeError)) throw error
        return readJson(payload.toString(), {
          number: (text) => unsafeIntegerOf(text) ?? (isPrintedDouble(text) ? Number(text) : text),
        })
      }
    }
  }
  const documents = new SchemaDocuments(writer)
  const converter = new ConnectJson(documents)
  return (bytes, start) => {
    const value = readJson(utf8Of(bytes, start).toString(), { number: (text) => new ExactNumber(text) })
    return converter.convert(value, documents.root)
  }
}

function utf8Of(bytes: Buffer, start: number): Buffer {
  const payload = bytes.subarray(start)
  if (!isUtf8(payload)) throw new TypeError('the JSON is not UTF-8')
  return payload
}

class ConnectJson {
  readonly #documents: SchemaDocuments
  readonly #describing = new Map<unknown, Schema>()

  constructor(documents: SchemaDocuments) {
    this.#documents = documents
  }

  convert(value: unknown, given: unknown): unknown {
    if (value === null) return null
    const schema = getOrInsert(this.#describing, given, () => this.#merge(given, new Set()))
    const name = schema['connect.name'] ?? schema['title']
    const parameters = schema['connect.parameters']
    if (name === DECIMAL && value instanceof ExactNumber) return decimalTextOf(value.text, parameters)
    const plain = this.#convertPlain(value, schema, name === DECIMAL ? 'bytes' : schema['connect.type'])
    return connectConverterOf(name, parameters)?.(plain) ?? plain
  }

  #convertPlain(value: unknown, schema: Schema, type: unknown): unknown {
    if (value instanceof ExactNumber) {
      const isFloat = type === 'float32' || type === 'float64'
      const integer =
        type === 'int64'
          ? parseScaledInteger(value.text, 0)
          : isFloat
            ? undefined
            : unsafeIntegerOf(value.text)
      if (integer !== undefined) return integer
      const nearest = Number(value.text)
      // A number with more digits than a double holds stays text, unless the schema says that it is a float.
      return isFloat || isSameNumber(String(nearest), value.text) ? nearest : value.text
    }
    if (typeof value === 'string') {
      if (type !== 'bytes') return value
      if (BASE64.test(value)) return Buffer.from(value, 'base64')
      throw new TypeError(`expected bytes in base64, got ${JSON.stringify(value.slice(0, 40))}`)
    }
    if (Array.isArray(value)) return value.map((item) => this.convert(item, schema['items']))
    if (!isObject(value)) return value
    const { properties, additionalProperties } = schema
    const result: Record<string, unknown> = {}
    for (const [key, member] of Object.entries(value)) {
      const own =
        isObject(properties) && Object.hasOwn(properties, key) ? properties[key] : additionalProperties
      try {
        setOwnValue(result, key, this.convert(member, own))
      } catch (error) {
        throw new TypeError(`${key}: ${(error as Error).message}`)
      }
    }
    return result
  }

  /** Follows `$ref`, and the union with null that Connect writes for an optional field. Values of other unions stay as they are. */
  #merge(schema: unknown, visited: Set<unknown>): Schema {
    if (!isObject(schema) || visited.has(schema)) return {}
    visited.add(schema)
    const { $ref, oneOf, anyOf, allOf } = schema
    const branches = [oneOf ?? anyOf ?? allOf ?? []]
      .flat()
      .filter((branch) => !isObject(branch) || branch['type'] !== 'null')
    const inner =
      typeof $ref === 'string' ? this.#documents.resolve($ref, schema) : branches.length === 1 && branches[0]
    return { ...schema, ...this.#merge(inner, visited) }
  }
}

/** Prints the number with the schema's scale, as other formats give it, unless that would drop digits. */
function decimalTextOf(text: string, parameters: unknown): string {
  const scale = Number((Object(parameters) as { scale?: unknown }).scale)
  const unscaled =
    Number.isInteger(scale) && scale >= 0 && scale <= 1000 ? parseScaledInteger(text, scale) : undefined
  if (unscaled === undefined) return text
  const digits = String(unscaled < 0n ? -unscaled : unscaled).padStart(scale + 1, '0')
  const point = digits.length - scale
  return `${unscaled < 0n ? '-' : ''}${digits.slice(0, point)}${scale > 0 ? '.' : ''}${digits.slice(point)}`
}
