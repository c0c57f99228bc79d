/** The codec for one protobuf-es message type. Fields are numbered, so the local type can decode every schema version. */
import {
  create,
  type DescFile,
  type DescMessage,
  type MessageInitShape,
  type MessageShape,
  ScalarType,
  toBinary,
} from '@bufbuild/protobuf'
import { ConfigError } from '@millrace/client'
import type { SchemaSource } from '@millrace/registry'
import {
  checkWireFormat,
  haveSameWireTypes,
  isBuiltInProto,
  loadProto,
  serializeProto,
} from '@millrace/schema-formats/protobuf'
import type { LocalSchema, PayloadCodec, PayloadDecoder } from '../payload-codec.ts'
import { messageCheck } from './message-check.ts'
import { MessageIndexes } from './message-indexes.ts'
import { isJsonStructField, reachableMessages } from './message-shape.ts'
import { readerCheck } from './reader-check.ts'
import { textValidatingDecoder } from './valid-text.ts'

/**
 * A payload that repeats a `Struct` field many times is slow to decode, because each repetition is merged into the earlier value.
 * Only payloads above this size are checked for that. Smaller ones decode in milliseconds even in the worst case.
 */
const UNCHECKED_STRUCT_BYTES_MAX = 2048

const localSchemas = new WeakMap<DescFile, LocalSchema>()

/** @throws ConfigError */
export function protobufCodec<Desc extends DescMessage>(
  message: Desc,
): PayloadCodec<MessageShape<Desc>, MessageInitShape<Desc>> {
  if ((message as Partial<DescMessage> | undefined)?.kind !== 'message')
    throw new ConfigError(
      "protobuf() takes a message's schema from @bufbuild/protobuf 2, such as OrderSchema",
    )
  const check = messageCheck(message)
  let indexes: Uint8Array | undefined
  return {
    schema: localSchemaOf(message.file),
    recordName: message.typeName,
    encode(value, prefix) {
      // Compute the indexes lazily, because this throws if they are ambiguous, and that must not affect consumers.
      indexes ??= new MessageIndexes(message.file).indexesToWrite(message)
      check(value)
      return Buffer.concat([prefix, indexes, toBinary(message, create(message, value))])
    },
    decoderFor: (writer) => createDecoder(message, writer),
  }
}

/** The text is the descriptor in base64, which is also what Confluent's clients for JavaScript and Python register. */
function localSchemaOf(file: DescFile): LocalSchema {
  const schema: LocalSchema = localSchemas.get(file) ?? {
    type: 'PROTOBUF',
    text: serializeProto(file.proto),
    imports: file.dependencies
      .filter(({ proto }) => !isBuiltInProto(proto.name))
      .map((imported) => ({ name: imported.proto.name, schema: localSchemaOf(imported) })),
  }
  localSchemas.set(file, schema)
  return schema
}

function createDecoder<Desc extends DescMessage>(
  reader: Desc,
  source: SchemaSource,
): PayloadDecoder<MessageShape<Desc>> {
  const { desc: file, registry } = loadProto(source)
  const writer = registry.getMessage(reader.typeName)
  if (writer?.file !== file) {
    const names = file.messages.slice(0, 5).map(({ typeName }) => typeName)
    throw new Error(
      `the record's schema has no message ${reader.typeName}; it has ${names.join(', ') || 'none'}`,
    )
  }
  const indexes = new MessageIndexes(file, writer)
  const expectedIndexes = indexes.unambiguousIndexesOf(writer)
  const uncheckedBytesMax = uncheckedBytesMaxOf(writer, reader)
  const checkReadable = readerCheck(writer, reader)
  const decode = textValidatingDecoder(reader)
  // Decoded `bytes` fields share memory with the input, so decode from a copy if there are any. Otherwise a handler that modifies
  // such a field would change the record that is later retried or sent to a dead-letter topic.
  const needsCopy = reachableMessages([reader]).some(({ fields }) =>
    fields.some(({ scalar }) => scalar === ScalarType.BYTES),
  )
  const readIndexesLength = (payload: Uint8Array): number => {
    const { message, skipBytes } = indexes.read(payload)
    if (message !== writer)
      throw new Error(`the record holds a ${message.typeName}, not a ${reader.typeName}`)
    return skipBytes
  }
  return (bytes, start) => {
    const from =
      start +
      (expectedIndexes !== null && hasBytesAt(bytes, start, expectedIndexes)
        ? expectedIndexes.length
        : readIndexesLength(bytes.subarray(start)))
    // protobuf-es slices a Uint8Array faster than a Buffer.
    const body = new Uint8Array(bytes.buffer, bytes.byteOffset + from, bytes.length - from)
    if (body.length > uncheckedBytesMax) checkWireFormat(reader, body)
    checkReadable?.(body)
    return decode(needsCopy ? body.slice() : body)
  }
}

/**
 * Returns the largest payload size that may be decoded without calling `checkWireFormat` first. That check is needed in two
 * cases. If the two schemas differ in wire types, protobuf-es could misread a payload of any size. If the message contains a
 * `Struct`, a large payload could take too long to decode.
 */
function uncheckedBytesMaxOf(writer: DescMessage, reader: DescMessage): number {
  if (!haveSameWireTypes(writer, reader)) return 0
  return reachableMessages([reader]).some(({ fields }) => fields.some(isJsonStructField))
    ? UNCHECKED_STRUCT_BYTES_MAX
    : Infinity
}

function hasBytesAt(bytes: Uint8Array, start: number, part: Uint8Array): boolean {
  for (let index = 0; index < part.length; index++) if (bytes[start + index] !== part[index]) return false
  return true
}
