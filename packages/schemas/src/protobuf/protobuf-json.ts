/** Converts Protobuf payloads to and from Protobuf's standard JSON mapping. */
import {
  type DescMessage,
  type FileRegistry,
  fromJson,
  type JsonValue,
  toBinary,
  toJson,
} from '@bufbuild/protobuf'
import { type Warn, warnProcess } from '@millrace/client'
import type { SchemaSource } from '@millrace/registry'
import { ExactNumber, type JsonValue as ExactJson, printJson } from '@millrace/schema-formats'
import { checkWireFormat, loadProto } from '@millrace/schema-formats/protobuf'
import { parseJsonInput } from '../json-input-text.ts'
import type { PayloadDecoder } from '../payload-codec.ts'
import { ANY_TYPE_NAME, JsonToProtobuf } from './json-input.ts'
import { MessageIndexes } from './message-indexes.ts'
import { textValidatingDecoder } from './valid-text.ts'

const DECODING_COST_MAX = 64_000_000
/** The last bytes of the float and of the double -0. */
const NEGATIVE_ZERO = Buffer.of(0, 0, 0, 0x80)

export function jsonDecoder(writer: SchemaSource, warn: Warn = warnProcess): PayloadDecoder<string> {
  let hasWarned = false
  const loaded = loadProto(writer)
  const indexes = new MessageIndexes(loaded.desc)
  let opaque: FileRegistry | undefined
  return (bytes, start) => {
    const { message, skipBytes } = indexes.read(bytes.subarray(start))
    const body = bytes.subarray(start + skipBytes)
    const { weight, hasOpaqueAny, unknownPart } = checkWireFormat(message, body, loaded.registry)
    if (weight > DECODING_COST_MAX) throw new Error('the record is too large to show when it is decoded')
    const registry = hasOpaqueAny ? (opaque ??= loadWithOpaqueAny(writer)) : loaded.registry
    const type = registry.getMessage(message.typeName) ?? message
    const json = toJson(type, textValidatingDecoder(type)(body), { registry })
    if (unknownPart !== undefined && !hasWarned) {
      hasWarned = true
      warn(
        `a record has the ${unknownPart}, which its schema lacks. Its JSON leaves that out, so encoding the JSON loses it`,
      )
    }
    return body.includes(NEGATIVE_ZERO) ? printJson(withSignedZeros(json)) : JSON.stringify(json)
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
    const given = parseJsonInput(text)
    const input = new JsonToProtobuf(loaded.registry)
    let json = input.convertMessage(message, given, message)
    let { registry } = loaded
    if (input.needsOpaqueAny) {
      registry = opaque ??= loadWithOpaqueAny(writer)
      json = new JsonToProtobuf(loaded.registry, registry).convertMessage(message, given, message)
    }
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

/** `JSON.stringify` prints -0 as 0. */
function withSignedZeros(json: JsonValue): ExactJson {
  if (Array.isArray(json)) return json.map(withSignedZeros)
  if (json === null || typeof json !== 'object') return Object.is(json, -0) ? new ExactNumber('-0.0') : json
  return Object.fromEntries(Object.entries(json).map(([key, item]) => [key, withSignedZeros(item)]))
}
