/**
 * Decodes messages, and rejects strings that are not UTF-8. protobuf-es replaces the invalid bytes in proto2, and names no field
 * in proto3.
 */
import {
  type DescField,
  type DescMessage,
  fromBinary,
  type MessageShape,
  ScalarType,
} from '@bufbuild/protobuf'
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire'
import { SCHEMA_LIMITS } from '@millrace/registry'
import { reachableMessages } from './message-shape.ts'

const validatingTypes = new WeakMap<DescMessage, DescMessage>()

export function textValidatingDecoder<Desc extends DescMessage>(
  message: Desc,
): (body: Uint8Array) => MessageShape<Desc> {
  const validating = validatingTypeOf(message) as Desc
  return (body) => {
    try {
      return fromBinary(validating, body)
    } catch (error) {
      // `TextDecoder` reports invalid bytes with a TypeError.
      const field = (error as Error).name === 'TypeError' ? findInvalidText(message, body, 0) : undefined
      throw field === undefined
        ? error
        : new Error(`${field.toString()} is not valid UTF-8: read it as bytes`)
    }
  }
}

/** Returns a view of the type in which all fields validate UTF-8. The application's own descriptors stay unchanged. */
function validatingTypeOf(root: DescMessage): DescMessage {
  const known = validatingTypes.get(root)
  if (known !== undefined) return known
  const messages = reachableMessages([root])
  if (messages.every(({ fields }) => fields.every((field) => field.utf8Validation || !hasText(field)))) {
    validatingTypes.set(root, root)
    return root
  }
  const views = new Map(messages.map((message) => [message, Object.create(message) as DescMessage]))
  for (const [message, view] of views) {
    const fields = message.fields.map(
      (field) =>
        Object.create(field, {
          utf8Validation: { value: true },
          message: { value: field.message && views.get(field.message) },
        }) as DescField,
    )
    Object.defineProperty(view, 'fields', { value: fields })
  }
  validatingTypes.set(root, views.get(root)!)
  return views.get(root)!
}

function hasText(field: DescField): boolean {
  return (
    field.scalar === ScalarType.STRING || (field.fieldKind === 'map' && field.mapKey === ScalarType.STRING)
  )
}

/** Does not look into groups. */
function findInvalidText(message: DescMessage, body: Uint8Array, depth: number): DescField | undefined {
  const fields = new Map(message.fields.map((field) => [field.number, field]))
  for (const [number, bytes] of lengthDelimitedFields(body)) {
    const field = fields.get(number)
    if (field === undefined) continue
    const isMap = field.fieldKind === 'map'
    for (const [part, held] of isMap ? lengthDelimitedFields(bytes) : [[2, bytes] as const]) {
      const isText = (isMap && part === 1 ? field.mapKey : field.scalar) === ScalarType.STRING
      if (isText && !isUtf8(held)) return field
      if (part !== 2 || field.message === undefined || depth >= SCHEMA_LIMITS.depthMax) continue
      const nested = findInvalidText(field.message, held, depth + 1)
      if (nested !== undefined) return nested.parent.typeName.startsWith('google.protobuf.') ? field : nested
    }
  }
  return undefined
}

function* lengthDelimitedFields(body: Uint8Array): Generator<readonly [number, Uint8Array]> {
  for (const reader = new BinaryReader(body); reader.pos < reader.len;) {
    const [number, wireType] = reader.tag()
    if (wireType === WireType.LengthDelimited) yield [number, reader.bytes()]
    else reader.skip(wireType, number, SCHEMA_LIMITS.depthMax)
  }
}

function isUtf8(bytes: Uint8Array): boolean {
  return Buffer.from(Buffer.from(bytes).toString()).equals(bytes)
}
