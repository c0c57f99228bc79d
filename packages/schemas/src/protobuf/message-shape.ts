/** How @bufbuild/protobuf represents messages in JavaScript. */
import { type DescField, type DescMessage, ScalarType } from '@bufbuild/protobuf'
import { isWrapperDesc } from '@bufbuild/protobuf/wkt'

interface IntegerType {
  readonly bits: number
  readonly encoding: 'varint' | 'zigzag' | 'fixed32' | 'fixed64'
  readonly min: bigint
  readonly max: bigint
}

const INTEGER_TYPES = new Map([
  [ScalarType.BOOL, unsigned(1, 'varint')],
  [ScalarType.INT32, signed(32, 'varint')],
  [ScalarType.INT64, signed(64, 'varint')],
  [ScalarType.UINT32, unsigned(32, 'varint')],
  [ScalarType.UINT64, unsigned(64, 'varint')],
  [ScalarType.SINT32, signed(32, 'zigzag')],
  [ScalarType.SINT64, signed(64, 'zigzag')],
  [ScalarType.SFIXED32, signed(32, 'fixed32')],
  [ScalarType.SFIXED64, signed(64, 'fixed64')],
  [ScalarType.FIXED32, unsigned(32, 'fixed32')],
  [ScalarType.FIXED64, unsigned(64, 'fixed64')],
])

/** The scalar type of a field's values. protobuf-es unwraps a singular wrapper field, such as a `StringValue`. */
export function scalarTypeOf(field: DescField): ScalarType | undefined {
  const isUnwrapped =
    field.fieldKind === 'message' && field.oneof === undefined && isWrapperDesc(field.message)
  return isUnwrapped ? field.message.fields[0]?.scalar : field.scalar
}

export function isJsonStructField(field: DescField): boolean {
  return (
    field.message?.typeName === 'google.protobuf.Struct' && field.parent.typeName !== 'google.protobuf.Value'
  )
}

/** Returns the given messages and all message types that their fields use, transitively. */
export function reachableMessages(messages: Iterable<DescMessage>): DescMessage[] {
  const found = new Set(messages)
  for (const { fields } of found)
    for (const { message } of fields) if (message !== undefined) found.add(message)
  return [...found]
}

/** Returns undefined for floats, strings and bytes. A bool is an integer on the wire. */
export function integerTypeOf(scalar: ScalarType): IntegerType | undefined {
  return INTEGER_TYPES.get(scalar)
}

function signed(bits: number, encoding: IntegerType['encoding']): IntegerType {
  return { bits, encoding, min: -(2n ** BigInt(bits - 1)), max: 2n ** BigInt(bits - 1) - 1n }
}

function unsigned(bits: number, encoding: IntegerType['encoding']): IntegerType {
  return { bits, encoding, min: 0n, max: 2n ** BigInt(bits) - 1n }
}
