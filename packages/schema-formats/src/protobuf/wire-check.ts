/**
 * Validates a payload's wire format before decoding. This is needed because protobuf-es ignores a known field's wire type, lets a
 * nested message overrun its length, and converts a `Struct` again each time its field repeats.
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

interface WireCheckResult {
  /** A rough estimate of the bytes that names and unset fields add to the decoded record. */
  weight: number
  /** Whether the record contains a `google.protobuf.Any` whose content could not be checked. */
  hasOpaqueAny: boolean
  /** Names the first field, or value of a closed enum, that the schema lacks. Set only by a check with a registry. */
  unknownPart: string | undefined
}

interface FieldLayout {
  readonly field: Field
  readonly message: DescMessage | undefined
  /** The layout of `message`, computed on first use. */
  layout: MessageLayout | undefined
  /** The wire type of one value. */
  readonly wireType: WireType
  /** Null unless the field is a map. */
  readonly keyWireType: WireType | null
  readonly mayBePacked: boolean
  /** Whether a second occurrence of the field is merged into the first, as for a singular message field. */
  readonly isMerged: boolean
  readonly byteWeight: number
}

interface MessageLayout {
  readonly message: DescMessage
  readonly slots: ReadonlyMap<number, FieldLayout>
  readonly weight: number
}

/**
 * Limits how often repeated occurrences of a `Struct` field may be merged, because each merge is expensive. An encoder writes the
 * field only once, so it repeats only if encoded messages were concatenated.
 */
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
const layouts = new WeakMap<DescMessage, MessageLayout>()
const enumWeights = new WeakMap<object, number>()

/** Throws if the payload doesn't match `message`. With a registry, also checks extensions and the content of an `Any`. */
export function checkWireFormat(
  message: DescMessage,
  payload: Uint8Array,
  registry?: Registry,
): WireCheckResult {
  const check = new WireCheck(payload, registry)
  check.checkMessage(layoutOf(message), payload.length, 1, false)
  return check
}

/** Whether all fields that `writer` and `reader` share have the same wire types, in nested messages too. */
export function haveSameWireTypes(writer: DescMessage, reader: DescMessage): boolean {
  const pairs = new Map([['', [writer, reader] as const]])
  for (const [written, read] of pairs.values())
    for (const field of written.fields) {
      const other = layoutOf(read).slots.get(field.number)?.field
      if (other === undefined) continue
      if (wireSignature(field) !== wireSignature(other)) return false
      if (field.message && other.message)
        pairs.set(`${field.message.typeName} ${other.message.typeName}`, [field.message, other.message])
    }
  return true
}

/** Returns the messages whose field numbers and wire types match all top-level fields of the payload. */
export function findMatchingMessages(messages: readonly DescMessage[], payload: Uint8Array): DescMessage[] {
  const distinct = new Map<number, [number, WireType]>()
  for (const reader = new BinaryReader(payload); reader.pos < reader.len;) {
    const tag = reader.tag()
    distinct.set(tag[0] * 8 + tag[1], tag)
    reader.skip(tag[1], tag[0], SCHEMA_LIMITS.depthMax)
  }
  const tags = [...distinct.values()]
  return messages.filter((message) =>
    tags.every(([number, wireType]) => {
      const slot = layoutOf(message).slots.get(number)
      return slot === undefined ? message.proto.extensionRange.length > 0 : acceptsWireType(slot, wireType)
    }),
  )
}

class WireCheck implements WireCheckResult {
  weight = 0
  hasOpaqueAny = false
  unknownPart: string | undefined
  readonly #payload: Uint8Array
  readonly #reader: BinaryReader
  readonly #registry: Registry | undefined
  #structMerges = 0

  constructor(payload: Uint8Array, registry: Registry | undefined) {
    this.#payload = payload
    this.#reader = new BinaryReader(payload)
    this.#registry = registry
  }

  /** @param isMerging whether an enclosing field occurred before, so that this message is merged into an earlier one */
  checkMessage(layout: MessageLayout, end: number, depth: number, isMerging: boolean, group = 0): void {
    const reader = this.#reader
    const start = reader.pos
    if (depth > SCHEMA_LIMITS.depthMax)
      throw new Error(`the record's depth is more than ${SCHEMA_LIMITS.depthMax} messages`)
    if (
      isMerging &&
      layout.message.typeName === 'google.protobuf.Struct' &&
      ++this.#structMerges > STRUCT_MERGES_MAX
    )
      throw new Error(`the record continues a Struct more than ${STRUCT_MERGES_MAX} times`)
    this.weight += layout.weight
    // The numbers of the singular message fields and extensions seen so far.
    let seen: Set<number> | undefined
    let undeclared = 0
    while (reader.pos < end) {
      const tag = reader.uint32()
      const number = tag >>> 3
      const wireType: WireType = tag & 7
      if (wireType === WireType.EndGroup && number === group) break
      const declared = layout.slots.get(number)
      const slot = declared ?? this.#findExtension(layout, number)
      if (declared === undefined) undeclared++
      if (slot === undefined) {
        reader.skip(wireType, number, SCHEMA_LIMITS.depthMax)
        if (this.#registry !== undefined) this.unknownPart ??= `field ${number} of ${layout.message.typeName}`
      } else {
        if (!acceptsWireType(slot, wireType)) throw wireTypeError(slot)
        if (slot.keyWireType !== null) this.#checkMapEntry(slot, depth)
        else
          this.#checkValue(slot, wireType, depth, slot.isMerged && (isMerging || seen?.has(number) === true))
        if (slot.isMerged || declared === undefined) (seen ??= new Set()).add(number)
      }
    }
    if (reader.pos > end || end > reader.len)
      throw new Error(`a field runs past the end of ${layout.message.typeName}`)
    // Add the cost of decoding extensions: protobuf-es scans all undeclared fields once per extension.
    this.weight += undeclared * (seen?.size ?? 0)
    if (this.#registry === undefined || layout.message.typeName !== AnySchema.typeName) return
    if (isMerging || group > 0) this.hasOpaqueAny = true
    else this.#checkAnyContent(start, end, depth)
  }

  #findExtension(layout: MessageLayout, number: number): FieldLayout | undefined {
    const extension = this.#registry?.getExtensionFor(layout.message, number)
    this.weight += extension?.jsonName.length ?? 0
    return extension && createFieldLayout(extension)
  }

  #checkValue(slot: FieldLayout, wireType: WireType, depth: number, isMerging: boolean): void {
    const reader = this.#reader
    if (slot.message === undefined) {
      const start = reader.pos
      this.weight += this.#skip(wireType) * slot.byteWeight
      if (this.#registry !== undefined && slot.field.enum?.open === false && slot.keyWireType === null)
        this.unknownPart ??= findUnknownEnumValue(
          slot.field,
          wireType,
          this.#payload.subarray(start, reader.pos),
        )
      return
    }
    slot.layout ??= layoutOf(slot.message)
    if (wireType === WireType.StartGroup)
      this.checkMessage(slot.layout, reader.len, depth + 1, isMerging, slot.field.number)
    else this.checkMessage(slot.layout, reader.uint32() + reader.pos, depth + 1, isMerging)
  }

  /** Skips a value and returns its length. `BinaryReader.skip` allocates a view, which would double the check's time. */
  #skip(wireType: WireType): number {
    const reader = this.#reader
    const start = reader.pos
    if (wireType === WireType.LengthDelimited) reader.pos = reader.uint32() + reader.pos
    else if (wireType === WireType.Varint) reader.uint32()
    else reader.pos += wireType === WireType.Bit64 ? 8 : 4
    return reader.pos - start
  }

  #checkMapEntry(slot: FieldLayout, depth: number): void {
    const reader = this.#reader
    const end = reader.uint32() + reader.pos
    let values = 0
    while (reader.pos < end) {
      const [number, wireType] = reader.tag()
      if (number > 2) reader.skip(wireType, number, SCHEMA_LIMITS.depthMax)
      else if (wireType !== (number === 1 ? slot.keyWireType : slot.wireType)) throw wireTypeError(slot)
      else if (number === 1) this.#skip(wireType)
      else this.#checkValue(slot, wireType, depth, values++ > 0)
    }
    if (reader.pos > end) throw wireTypeError(slot)
    if (values === 0)
      this.weight += slot.message === undefined ? slot.byteWeight : layoutOf(slot.message).weight
  }

  #checkAnyContent(start: number, end: number, depth: number): void {
    const { typeUrl, value } = fromBinary(AnySchema, this.#payload.subarray(start, end))
    const content = this.#registry?.getMessage(typeUrl.slice(typeUrl.lastIndexOf('/') + 1))
    if (content === undefined) this.hasOpaqueAny ||= end > start
    else {
      const check = new WireCheck(value, this.#registry)
      check.checkMessage(layoutOf(content), value.length, depth + 1, false)
      this.weight += check.weight
      this.hasOpaqueAny ||= check.hasOpaqueAny
      this.unknownPart ??= check.unknownPart
    }
  }
}

/** protobuf-es treats a number that a closed enum lacks as an unknown field. */
function findUnknownEnumValue(field: Field, wireType: WireType, bytes: Uint8Array): string | undefined {
  const reader = new BinaryReader(bytes)
  if (wireType === WireType.LengthDelimited) reader.uint32()
  while (reader.pos < reader.len) {
    const number = reader.int32()
    if (field.enum!.value[number] === undefined) return `value ${number} of ${field.toString()}`
  }
  return undefined
}

function layoutOf(message: DescMessage): MessageLayout {
  let layout = layouts.get(message)
  if (layout === undefined) {
    layout = {
      message,
      slots: new Map(message.fields.map((field) => [field.number, createFieldLayout(field)])),
      weight: message.fields.reduce((sum, field) => sum + 16 + field.jsonName.length, 0),
    }
    layouts.set(message, layout)
  }
  return layout
}

/**
 * Estimates an enum field's worst-case decoding cost. One byte can decode to the enum's longest name, and for a closed enum,
 * protobuf-es searches all values.
 */
function enumCostPerByte({ enum: type }: Field): number {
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

function createFieldLayout(field: Field): FieldLayout {
  return {
    field,
    message: field.message,
    layout: undefined,
    wireType: valueWireType(field),
    keyWireType: field.fieldKind === 'map' ? scalarWireType(field.mapKey) : null,
    mayBePacked: field.fieldKind === 'list' && field.message === undefined,
    isMerged: field.fieldKind === 'message',
    byteWeight: enumCostPerByte(field),
  }
}

function acceptsWireType(slot: FieldLayout, wireType: WireType): boolean {
  if (slot.keyWireType !== null) return wireType === WireType.LengthDelimited
  return wireType === slot.wireType || (slot.mayBePacked && wireType === WireType.LengthDelimited)
}

function valueWireType(field: Field): WireType {
  if (field.message === undefined) return scalarWireType(field.scalar)
  return field.delimitedEncoding ? WireType.StartGroup : WireType.LengthDelimited
}

function scalarWireType(scalar = ScalarType.INT32): WireType {
  return WIRE_TYPES.get(scalar) ?? WireType.Varint
}

function wireSignature(field: Field): string {
  const container = field.fieldKind === 'map' ? scalarWireType(field.mapKey) : field.fieldKind === 'list'
  return `${container} ${valueWireType(field)} ${field.message === undefined}`
}

function wireTypeError({ field }: FieldLayout): Error {
  return new Error(`${field.toString()} has another type in the record`)
}
