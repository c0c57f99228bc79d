/** Converts Protobuf payloads to and from Protobuf's standard JSON mapping. */
import {
  type DescField,
  type DescMessage,
  type FileRegistry,
  fromBinary,
  fromJson,
  type JsonValue,
  type Registry,
  ScalarType,
  toBinary,
  toJsonString,
} from '@bufbuild/protobuf'
import { ValueSchema } from '@bufbuild/protobuf/wkt'
import type { SchemaSource } from '@millrace/registry'
import { ExactNumber, isJsonObject, type JsonValue as ExactJson, parseJson } from '@millrace/schema-formats'
import { checkWireFormat, loadProto } from '@millrace/schema-formats/protobuf'
import type { PayloadDecoder } from '../payload-codec.ts'
import { MessageIndexes } from './message-indexes.ts'

const DECODING_COST_MAX = 64_000_000
const ANY_TYPE_NAME = 'google.protobuf.Any'
const FREE_FORM_TYPES = /^google\.protobuf\.(?:Struct|Value|ListValue)$/

export function jsonDecoder(writer: SchemaSource): PayloadDecoder<string> {
  const loaded = loadProto(writer)
  const indexes = new MessageIndexes(loaded.desc)
  let opaque: FileRegistry | undefined
  return (bytes, start) => {
    const { message, skipBytes } = indexes.read(bytes.subarray(start))
    const body = bytes.subarray(start + skipBytes)
    const { weight, hasOpaqueAny } = checkWireFormat(message, body, loaded.registry)
    if (weight > DECODING_COST_MAX) throw new Error('the record is too large to show when it is decoded')
    const registry = hasOpaqueAny ? (opaque ??= loadWithOpaqueAny(writer)) : loaded.registry
    const type = registry.getMessage(message.typeName) ?? message
    return toJsonString(type, fromBinary(type, body), { registry })
  }
}

/** Returns the message with this name, or by default the schema's first message. */
export function findMessage(loaded: ReturnType<typeof loadProto>, name?: string): DescMessage {
  const { messages, proto } = loaded.desc
  const candidates =
    name === undefined
      ? messages
      : [name.replace(/^\./, ''), `${proto.package}.${name}`].map((full) => loaded.registry.getMessage(full))
  const message = candidates.find((candidate) => candidate?.file === loaded.desc)
  if (message === undefined) {
    const names = messages.slice(0, 20).map(({ typeName }) => typeName)
    throw new Error(
      names.length === 0
        ? 'the schema has no message'
        : `the schema has no message ${name}; it has ${names.join(', ')}`,
    )
  }
  return message
}

export function jsonEncoder(writer: SchemaSource, name?: string): (json: string) => Uint8Array {
  const loaded = loadProto(writer)
  const message = findMessage(loaded, name)
  const indexes = new MessageIndexes(loaded.desc).indexesToWrite(message)
  let opaque: FileRegistry | undefined
  return (text) => {
    const input = new LongIntegerQuoter(loaded.registry)
    const json = input.convert(parseJson(text, { number: parseNumber }), message)
    const registry = input.hasOpaqueAny ? (opaque ??= loadWithOpaqueAny(writer)) : loaded.registry
    const type = registry.getMessage(message.typeName) ?? message
    return Buffer.concat([indexes, toBinary(type, fromJson(type, json, { registry }))])
  }
}

/**
 * Renames `Any`, so that protobuf-es treats it as an ordinary message, `{ typeUrl, value }`. The standard JSON mapping can't
 * represent an `Any` whose type is not in the schema.
 */
function loadWithOpaqueAny(writer: SchemaSource): FileRegistry {
  const { registry } = loadProto(writer)
  Object.assign(registry.getMessage(ANY_TYPE_NAME) ?? {}, { typeName: 'Any' })
  return registry
}

function parseNumber(text: string): number | ExactNumber {
  return /^-?\d{16,}$/.test(text) ? new ExactNumber(text) : Number(text)
}

/**
 * Turns long integers in the JSON input into strings, so that protobuf-es does not round them. Integers inside a free-form type
 * such as `google.protobuf.Struct` stay numbers.
 */
class LongIntegerQuoter {
  hasOpaqueAny = false
  readonly #registry: Registry
  readonly #fields = new Map<DescMessage, Map<string, DescField>>()

  constructor(registry: Registry) {
    this.#registry = registry
  }

  convert(value: ExactJson, type: DescMessage | undefined, isMap = false): JsonValue {
    const isFree = FREE_FORM_TYPES.test(type?.typeName ?? '')
    if (value instanceof ExactNumber) return isFree ? Number(value.text) : value.text
    if (Array.isArray(value)) return value.map((item) => this.convert(item, type))
    if (!isJsonObject(value)) return value
    const entries = Object.entries(value)
    if (isMap || isFree || type === undefined)
      return Object.fromEntries(entries.map(([key, item]) => [key, this.convert(item, type)]))
    if (type.typeName === ANY_TYPE_NAME) {
      const { '@type': url, ...rest } = value
      if (typeof url === 'string') {
        const content = this.#registry.getMessage(url.slice(url.lastIndexOf('/') + 1))
        return Object.assign({ '@type': url }, this.convert(rest, content, content === type))
      }
      this.hasOpaqueAny ||= entries.length > 0
    }
    const fields =
      this.#fields.get(type) ??
      new Map(
        type.fields.flatMap((field) => [
          [field.name, field],
          [field.jsonName, field],
        ]),
      )
    this.#fields.set(type, fields)
    return Object.fromEntries(
      entries.map(([key, item]) => {
        const field = fields.get(key) ?? this.#registry.getExtension(key.slice(1, -1))
        // Don't quote a number given for a string or bytes field, so that protobuf-es still rejects it.
        const isText = field?.scalar === ScalarType.STRING || field?.scalar === ScalarType.BYTES
        return [key, this.convert(item, isText ? ValueSchema : field?.message, field?.fieldKind === 'map')]
      }),
    )
  }
}
