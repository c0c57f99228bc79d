/**
 * Checks a program's message before it is encoded. protobuf-es checks numeric ranges and required fields, but it coerces or drops
 * other invalid values. A message type's check is built when its first value arrives.
 */
import { type DescField, type DescMessage, type DescOneof, ScalarType } from '@bufbuild/protobuf'
import { FeatureSet_FieldPresence } from '@bufbuild/protobuf/wkt'
import { getOrInsert } from '@millrace/base'
import { SCHEMA_LIMITS } from '@millrace/registry'
import { findInheritedEntry, unknownPropertyFinder, unknownPropertyRemedy } from '../unknown-properties.ts'
import { isJsonStructField, scalarTypeOf } from './message-shape.ts'
import { checkMapKey, checkText, enumCheck, scalarCheck, wrongTypeError } from './scalar-check.ts'

type Properties = Record<string, unknown>
type Check<T = unknown> = (value: T, depth: number) => void

/** The value of these types is often mistaken for its JSON form, or for an object of a date library. */
const WELL_KNOWN_HINTS = new Map([
  ['google.protobuf.Timestamp', 'timestampFromDate(date)'],
  ['google.protobuf.Duration', 'durationFromMs(ms)'],
  ['google.protobuf.Any', 'anyPack(schema, message)'],
  ['google.protobuf.Value', 'fromJson(ValueSchema, json)'],
  ['google.protobuf.ListValue', 'fromJson(ListValueSchema, json)'],
])

/** The check throws an error that names the field. */
export function messageCheck(message: DescMessage): (value: unknown) => void {
  const check = new CheckFactory().messageCheck(message, message)
  return (value) => check(value, 0)
}

class CheckFactory {
  readonly #memberChecks = new Map<DescMessage, Check<Properties>>()

  messageCheck(message: DescMessage, location: DescField | DescMessage): Check {
    const { typeName, members } = message
    const hint = WELL_KNOWN_HINTS.get(typeName)
    const expected = `a ${typeName}${hint === undefined ? '' : `, such as ${hint} of @bufbuild/protobuf makes`}`
    const isForeign = (value: Properties): boolean =>
      members.every(({ localName }) => value[localName] === undefined) &&
      Object.entries(value).some(([key, held]) => key !== '$typeName' && held !== undefined)
    let checkMembers: Check<Properties> | undefined
    return (value, depth) => {
      if (depth >= SCHEMA_LIMITS.depthMax) throw tooDeepError(location)
      if (!isObject(value) || (value.$typeName ?? typeName) !== typeName || (hint && isForeign(value)))
        throw wrongTypeError(location, expected)
      checkMembers ??= getOrInsert(this.#memberChecks, message, () => this.#membersCheck(message))
      checkMembers(value, depth + 1)
    }
  }

  #membersCheck(message: DescMessage): Check<Properties> {
    const { members, typeName } = message
    const checks = members.map((member) => this.#memberCheck(member))
    const names = members.map(({ localName }) => localName)
    const oneofFields = message.fields.filter(({ oneof, localName }) => oneof && !names.includes(localName))
    const findUnknown = unknownPropertyFinder([...names, '$typeName', '$unknown'])
    return (value, depth) => {
      for (const field of oneofFields) checkNotBesideOneof(field, value)
      const unknown = findUnknown(value)
      if (unknown !== undefined)
        throw new TypeError(
          `message ${typeName} has no property ${unknown}; ${unknownPropertyRemedy(unknown, names)}`,
        )
      if (value.$unknown !== undefined && value.$typeName === undefined)
        throw new TypeError(
          `message ${typeName} would lose its $unknown fields: keep its $typeName, or remove $unknown`,
        )
      for (let index = 0; index < names.length; index++) {
        const held = value[names[index]!]
        if (held !== undefined && held !== null) checks[index]!(held, depth)
        else if (value.$typeName === typeName && isMisencodedIfAbsent(members[index]!, held))
          throw wrongTypeError(members[index]!, `a value instead of ${held}, unless you leave out $typeName`)
      }
    }
  }

  #memberCheck(member: DescField | DescOneof): Check {
    if (member.kind === 'oneof') return this.#oneofCheck(member)
    const check = this.#valueCheck(member)
    if (member.fieldKind === 'list')
      return (list, depth) => {
        if (!Array.isArray(list)) throw wrongTypeError(member, 'an array')
        for (const item of list) check(item, depth)
      }
    if (member.fieldKind !== 'map') return check
    return (map, depth) => {
      if (!isObject(map)) throw wrongTypeError(member, 'a plain object')
      checkOwnEntries(member, map)
      for (const key of Object.keys(map)) {
        checkMapKey(member, key)
        check(map[key], depth)
      }
    }
  }

  #oneofCheck(oneof: DescOneof): Check {
    const cases = new Map<unknown, Check>(
      oneof.fields.map((field) => [field.localName, this.#valueCheck(field)]),
    )
    return (held, depth) => {
      if (!isObject(held)) throw wrongTypeError(oneof, '{ case, value }')
      const check = cases.get(held.case)
      for (const key in held)
        if (
          held[key] !== undefined &&
          (check === undefined || (key !== held.case && cases.has(key) && key !== 'value' && key !== 'case'))
        )
          throw wrongTypeError(oneof, '{ case, value } with one of its cases')
      check?.(held.value, depth)
    }
  }

  #valueCheck(field: DescField): Check {
    const scalar = scalarTypeOf(field)
    if (scalar !== undefined) return scalarCheck(field, scalar)
    if (field.enum !== undefined) return enumCheck(field, field.enum)
    if (!isJsonStructField(field)) return this.messageCheck(field.message!, field)
    return (value, depth) => {
      if (!isObject(value)) throw wrongTypeError(field, 'a plain object')
      this.#checkStructValue(field, value, depth)
    }
  }

  /** Each JSON level is encoded as two nested Protobuf messages, so it counts twice toward the decoders' depth limit. */
  #checkStructValue(field: DescField, value: unknown, depth: number): void {
    const isContainer = Array.isArray(value) || isObject(value)
    if (depth + Number(isContainer) > SCHEMA_LIMITS.depthMax) throw tooDeepError(field)
    if (Array.isArray(value)) for (const item of value) this.#checkStructValue(field, item, depth + 2)
    else if (isObject(value)) {
      checkOwnEntries(field, value)
      for (const key of Object.keys(value)) {
        checkText(field, key)
        this.#checkStructValue(field, value[key], depth + 2)
      }
    } else if (typeof value === 'string') checkText(field, value)
    else if (value === undefined) throw wrongTypeError(field, 'plain JSON, without undefined')
    else if (value !== null && typeof value !== 'number' && typeof value !== 'boolean')
      throw wrongTypeError(field, 'plain JSON')
  }
}

function checkOwnEntries(field: DescField, map: object): void {
  const problem = findInheritedEntry(map)
  if (problem !== undefined) throw new TypeError(`${field.toString()}: ${problem}`)
}

/** Other libraries take a oneof's fields as properties of the message, but protobuf-es drops them. */
function checkNotBesideOneof(field: DescField, value: Properties): void {
  const { localName, oneof } = field
  if ((value[localName] ?? null) === null) return
  if ((value[oneof!.localName] as Properties | undefined)?.case === localName) return
  throw wrongTypeError(
    field,
    `given as ${oneof!.localName}: { case: '${localName}', value }, which holds one field`,
  )
}

/**
 * protobuf-es fills in the absent fields only of an object without a `$typeName`. So for `{ ...order, note: undefined }` it would
 * write the text "undefined".
 */
function isMisencodedIfAbsent(member: DescField | DescOneof, held: null | undefined): boolean {
  if (member.kind === 'oneof' || member.fieldKind === 'list' || member.fieldKind === 'map') return true
  if (member.presence !== FeatureSet_FieldPresence.IMPLICIT) return held === null
  return member.scalar !== ScalarType.BOOL
}

/** False for a `Date` or a `Map`, which protobuf-es would write as an empty message. */
function isObject(value: unknown): value is Properties {
  return Object.prototype.toString.call(value) === '[object Object]'
}

function tooDeepError(location: DescField | DescMessage): RangeError {
  return new RangeError(`${location.toString()} is nested deeper than ${SCHEMA_LIMITS.depthMax} messages`)
}
