/**
 * The types of a schema's values in the JSON that the format tools read and print, in the same terms for all formats. JSON alone
 * can't tell a decimal from a string, so filters and CSV columns get their types here.
 *
 * Shapes can be cyclic. The shape of a field is computed when it is first read, so a deep schema can't overflow the stack.
 */

export type ValueShape =
  | { readonly kind: ScalarKind }
  /** `isSinglePrecision` is absent for JSON Schema, whose numbers have any precision. */
  | { readonly kind: 'float'; readonly isSinglePrecision?: boolean }
  /** An integer with `unitsPerSecond` is a time of day, counted from midnight. */
  | { readonly kind: 'integer'; readonly unitsPerSecond?: number }
  | { readonly kind: 'enum'; readonly symbols: readonly string[] }
  | { readonly kind: 'array'; readonly items: ValueShape }
  | { readonly kind: 'map'; readonly values: ValueShape }
  | RecordShape
  | UnionShape

/** An `integer` or `decimal` may be printed as a string of digits. Dates and times are ISO 8601 strings. */
type ScalarKind =
  | 'null'
  | 'boolean'
  | 'decimal'
  | 'string'
  | 'bytes'
  | 'date'
  | 'time'
  | 'timestamp'
  | 'local-timestamp'
  | 'any'

interface RecordShape {
  readonly kind: 'record'
  readonly fields: ReadonlyMap<string, FieldShape>
  /** The shape of the fields that the schema does not name. Null if it forbids them. */
  readonly otherFields: ValueShape | null
  /** For Protobuf: an omitted field without `implicitJson` is unset, which JSON input may also write as null. */
  readonly omitsNull?: true
  /** For `confluent.type.Decimal`: `value` is the unscaled number in base64, and `scale` the number of its decimals. */
  readonly isDecimal?: boolean
}

interface UnionShape {
  readonly kind: 'union'
  readonly branches: readonly ValueShape[]
  /** For Avro, the name of each branch. JSON may wrap a value in an object with that key, as in `{ "long": 7 }`. */
  readonly branchNames?: readonly string[]
}

export interface FieldShape {
  readonly shape: ValueShape
  readonly isRequired: boolean
  /** The field's other names, such as `order_id` for Protobuf's `orderId`. */
  readonly aliases: readonly string[]
  /** For Protobuf, the default value that JSON omits. Null if an omitted field has no value. */
  readonly implicitJson: string | null
}

/** The shapes of one schema. Only a Protobuf schema has more than one: a shape for each message type. */
export interface SchemaShapes {
  /** @param message as for `FormatTools.jsonEncoder` */
  ofMessage(message?: string): ValueShape
  ofPayload(bytes: Buffer, start: number): ValueShape
}

export const ANY_SHAPE: ValueShape = { kind: 'any' }

export function singleShape(compute: () => ValueShape): SchemaShapes {
  const shape = once(compute)
  return { ofMessage: shape, ofPayload: shape }
}

export function lazyField(compute: () => ValueShape, rest: Omit<FieldShape, 'shape'>): FieldShape {
  const shape = once(compute)
  return {
    ...rest,
    get shape() {
      return shape()
    },
  }
}

export function once<T>(compute: () => T): () => T {
  let value: T | undefined
  return () => (value ??= compute())
}

/** Returns `compute` with a cache, so that a type that is used twice has one shape. */
export function cachedShapes<Type>(compute: (type: Type) => ValueShape): (type: Type) => ValueShape {
  const shapes = new Map<Type, ValueShape>()
  return (type) => {
    if (!shapes.has(type)) shapes.set(type, compute(type))
    return shapes.get(type)!
  }
}
