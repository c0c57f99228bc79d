/**
 * Checks the structure of a payload without decoding it. The library reads a known field whatever its wire type is,
 * lets a nested message run past its end, and converts a `Struct` again each time that the field is repeated.
 */
import {
  type DescExtension,
  type DescField,
  type DescMessage,
  fromBinary,
  type Registry,
  ScalarType,
} from '@bufbuild/protobuf'
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire'
import { AnySchema } from '@bufbuild/protobuf/wkt'
import { SCHEMA_LIMITS } from '@millrace/registry'

type Field = DescField | DescExtension

export interface WireFindings {
  /** A rough estimate of the bytes that names and unset fields add to the decoded record. */
  weight: number
  /** Whether the record has an `Any` with a content that could not be checked. */
  hasOpaqueAny: boolean
}

interface Layout {
  readonly fields: ReadonlyMap<number, DescField>
  readonly weight: number
}

/** Encoders write a `Struct` once. It occurs again only where whole messages were concatenated. */
const STRUCT_MERGES_MAX = 16
const WIRE_TYPES = new Map([
  [ScalarType.STRING, WireType.LengthDelimited],
  [ScalarType.BYTES, WireType.LengthDelimited],
  [ScalarType.DOUBLE, WireType.Bit64],
  [ScalarType.FIXED64, WireType.Bit64],
  [ScalarType.SFIXED64, WireType.Bit64],
  [ScalarType.FLOAT, WireType.Bit32],
  [ScalarType.FIXED32, WireType.Bit32],
  [ScalarType.SFIXED32, WireType.Bit32],
])
const layouts = new WeakMap<DescMessage, Layout>()
const enumWeights = new WeakMap<object, number>()

/** Throws if the payload does not fit. With a registry, it also follows extensions and the content of an `Any`. */
export function checkWire(message: DescMessage, payload: Uint8Array, registry?: Registry): WireFindings {
  const check = new WireCheck(payload, registry)
  check.message(message, payload.length, 1, 0)
  return check
}

/** Whether the library reads every field of `writer` that `reader` knows with the right wire type. */
export function haveSameWireTypes(writer: DescMessage, reader: DescMessage): boolean {
  const pairs = new Map([['', [writer, reader] as const]])
  for (const [written, read] of pairs.values())
    for (const field of written.fields) {
      const other = layoutOf(read).fields.get(field.number)
      if (other === undefined) continue
      if (shapeOf(field) !== shapeOf(other)) return false
      if (field.message && other.message)
        pairs.set(`${field.message.typeName} ${other.message.typeName}`, [field.message, other.message])
    }
  return true
}

/** The messages that declare all the outermost fields of a payload, with these wire types. */
export function fitting(messages: readonly DescMessage[], payload: Uint8Array): DescMessage[] {
  const distinct = new Map<number, [number, WireType]>()
  for (const reader = new BinaryReader(payload); reader.pos < reader.len;) {
    const tag = reader.tag()
    distinct.set(tag[0] * 8 + tag[1], tag)
    reader.skip(tag[1], tag[0], SCHEMA_LIMITS.depthMax)
  }
  const tags = [...distinct.values()]
  return messages.filter((message) =>
    tags.every(([number, wireType]) => {
      const field = layoutOf(message).fields.get(number)
      return field === undefined ? message.proto.extensionRange.length > 0 : takes(field, wireType)
    }),
  )
}

class WireCheck implements WireFindings {
  weight = 0
  hasOpaqueAny = false
  readonly #payload: Uint8Array
  readonly #reader: BinaryReader
  readonly #registry: Registry | undefined
  #structMerges = 0

  constructor(payload: Uint8Array, registry: Registry | undefined) {
    this.#payload = payload
    this.#reader = new BinaryReader(payload)
    this.#registry = registry
  }

  /** @param merges how many of the enclosing fields continue an earlier value */
  message(message: DescMessage, end: number, depth: number, merges: number, group = 0): void {
    const reader = this.#reader
    const start = reader.pos
    const { fields, weight } = layoutOf(message)
    if (depth > SCHEMA_LIMITS.depthMax)
      throw new Error(`the record's depth is more than ${SCHEMA_LIMITS.depthMax} messages`)
    if (
      merges > 0 &&
      message.typeName === 'google.protobuf.Struct' &&
      ++this.#structMerges > STRUCT_MERGES_MAX
    )
      throw new Error(`the record continues a Struct more than ${STRUCT_MERGES_MAX} times`)
    this.weight += weight
    const seen = new Set<number>()
    let undeclared = 0
    while (reader.pos < end) {
      const [number, wireType] = reader.tag()
      if (wireType === WireType.EndGroup && number === group) break
      const field = fields.get(number) ?? this.#registry?.getExtensionFor(message, number)
      if (field?.kind !== 'field') undeclared++
      if (field === undefined) reader.skip(wireType, number, SCHEMA_LIMITS.depthMax)
      else {
        if (!takes(field, wireType)) throw misfit(field)
        if (field.fieldKind === 'map') this.#mapEntry(field, depth)
        else
          this.#value(
            field,
            wireType,
            depth,
            field.fieldKind === 'list' ? 0 : merges + Number(seen.has(number)),
          )
        if (field.kind === 'extension') this.weight += field.jsonName.length
        seen.add(number)
      }
    }
    if (reader.pos > end) throw new Error(`a field runs past the end of ${message.typeName}`)
    // The library searches all undeclared fields for each extension.
    this.weight += undeclared * seen.size
    if (message.typeName !== AnySchema.typeName || this.#registry === undefined) return
    if (merges > 0 || group > 0) this.hasOpaqueAny = true
    else this.#anyContent(start, end, depth)
  }

  #value(field: Field, wireType: WireType, depth: number, merges: number): void {
    const reader = this.#reader
    if (field.message === undefined) this.weight += reader.skip(wireType).length * enumWeightOf(field)
    else if (wireType === WireType.StartGroup)
      this.message(field.message, reader.len, depth + 1, merges, field.number)
    else this.message(field.message, reader.uint32() + reader.pos, depth + 1, merges)
  }

  #mapEntry(field: DescField & { fieldKind: 'map' }, depth: number): void {
    const reader = this.#reader
    const end = reader.uint32() + reader.pos
    let values = 0
    while (reader.pos < end) {
      const [number, wireType] = reader.tag()
      if (number <= 2 && wireType !== (number === 1 ? scalarWireType(field.mapKey) : valueWireType(field)))
        throw misfit(field)
      if (number === 2) this.#value(field, wireType, depth, values++)
      else reader.skip(wireType, number, SCHEMA_LIMITS.depthMax)
    }
    if (reader.pos > end) throw misfit(field)
    if (values === 0)
      this.weight += field.message === undefined ? enumWeightOf(field) : layoutOf(field.message).weight
  }

  #anyContent(start: number, end: number, depth: number): void {
    const { typeUrl, value } = fromBinary(AnySchema, this.#payload.subarray(start, end))
    const content = this.#registry?.getMessage(typeUrl.slice(typeUrl.lastIndexOf('/') + 1))
    if (content === undefined) this.hasOpaqueAny ||= end > start
    else {
      const check = new WireCheck(value, this.#registry)
      check.message(content, value.length, depth + 1, 0)
      this.weight += check.weight
      this.hasOpaqueAny ||= check.hasOpaqueAny
    }
  }
}

function layoutOf(message: DescMessage): Layout {
  let layout = layouts.get(message)
  if (layout === undefined) {
    layout = {
      fields: new Map(message.fields.map((field) => [field.number, field])),
      weight: message.fields.reduce((sum, field) => sum + 16 + field.jsonName.length, 0),
    }
    layouts.set(message, layout)
  }
  return layout
}

/** One byte can stand for the longest name of an enum, and the library searches the values of a closed one. */
function enumWeightOf({ enum: type }: Field): number {
  if (type === undefined) return 0
  const weight =
    enumWeights.get(type) ??
    type.values.reduce(
      (max, { jsonName }) => Math.max(max, jsonName.length),
      type.open ? 0 : type.values.length,
    )
  enumWeights.set(type, weight)
  return weight
}

function takes(field: Field, wireType: WireType): boolean {
  if (field.fieldKind === 'map') return wireType === WireType.LengthDelimited
  const mayBePacked = field.fieldKind === 'list' && field.message === undefined
  return wireType === valueWireType(field) || (mayBePacked && wireType === WireType.LengthDelimited)
}

function valueWireType(field: Field): WireType {
  if (field.message === undefined) return scalarWireType(field.scalar)
  return field.delimitedEncoding ? WireType.StartGroup : WireType.LengthDelimited
}

function scalarWireType(scalar = ScalarType.INT32): WireType {
  return WIRE_TYPES.get(scalar) ?? WireType.Varint
}

function shapeOf(field: DescField): string {
  const container = field.fieldKind === 'map' ? scalarWireType(field.mapKey) : field.fieldKind === 'list'
  return `${container} ${valueWireType(field)} ${field.message === undefined}`
}

function misfit(field: Field): Error {
  return new Error(`${field.toString()} has another type in the record`)
}
