/** Matches JSON values to union branches. JSON input and output share these rules, so that values round-trip. */
import {
  ExactNumber,
  isJsonObject,
  type JsonObject,
  type JsonValue,
  ownValue,
} from '@millrace/schema-formats'
import { type AvroType, type AvroUnion, branchName } from '@millrace/schema-formats/avro'
import { logicalTypeOf } from './logical-type.ts'
import { VALUE_CATEGORIES, categoryOfValue } from './value-style.ts'

interface BranchIndex {
  readonly byName: Map<string, number>
  readonly byShape: Map<string, number[]>
}

const indexes = new WeakMap<AvroUnion, BranchIndex>()

/** Whether the value stands for NaN or an infinity, which JSON numbers can't express. */
export function isNonFinite(json: JsonValue): boolean {
  return json === 'NaN' || json === 'Infinity' || json === '-Infinity'
}

/** Returns the indexes of the union branches that accept this value's JSON type, in schema order. */
export function candidateBranches(union: AvroUnion, json: JsonValue): readonly number[] {
  const shape =
    json instanceof ExactNumber ? 'number' : isNonFinite(json) ? 'nonFinite' : categoryOfValue(json)
  return branchIndexOf(union).byShape.get(shape) ?? []
}

/** Returns the branches that accept a string only in input, so that they don't make a string in the output ambiguous. */
export function timeOfDayBranches(union: AvroUnion): readonly number[] {
  return branchIndexOf(union).byShape.get('timeOfDay') ?? []
}

/** Whether a scalar that fits this branch may better fit a later one: "007" is a string rather than the decimal 7. */
export function isPoorFit(branch: AvroType, json: JsonValue): boolean {
  const { kind } = branch
  if (kind === 'float' || kind === 'double')
    return typeof json !== 'number' || (kind === 'float' && Math.fround(json) !== json)
  if (typeof json !== 'string') return false
  const { isDecimal, text } = logicalTypeOf(branch)
  if (isDecimal) return !/^-?(?:0|[1-9]\d*)(?:\.\d+)?$/.test(json)
  if (kind === 'long') return !/T\d\d:\d\d:[\d.]+(?:Z|[+-]\d\d:\d\d)?$/.test(json)
  return (kind === 'bytes' || kind === 'fixed') && text === undefined && /[\u0080-\u00FF]/.test(json)
}

/** Whether the object's keys and enum symbols fit a record. Nested values are not compared, so the cost stays linear. */
export function resemblesRecord(branch: AvroType, json: JsonObject, keyCount: number): boolean {
  if (branch.kind !== 'record') return false
  let matched = 0
  for (const { name, type, default: fallback } of branch.fields) {
    const given = ownValue(json, name)
    if (
      given === undefined
        ? fallback === undefined
        : type.kind === 'enum' && !type.symbols.has(given as string)
    )
      return false
    if (given !== undefined) matched++
  }
  return matched === keyCount
}

/** Returns the branch index and value if `json` uses Avro's JSON encoding of a union, such as `{ "string": "a" }`. */
export function unwrapNamedBranch(
  union: AvroUnion,
  json: JsonValue,
): [index: number, json: JsonValue] | undefined {
  if (!isJsonObject(json)) return undefined
  const keys = Object.keys(json)
  const index = keys.length === 1 ? branchIndexOf(union).byName.get(keys[0]!) : undefined
  return index === undefined ? undefined : [index, json[keys[0]!]!]
}

function branchIndexOf(union: AvroUnion): BranchIndex {
  const known = indexes.get(union)
  if (known) return known
  const index: BranchIndex = { byName: new Map(), byShape: new Map() }
  for (const [position, branch] of union.branches.entries()) {
    index.byName.set(branchName(branch), position)
    for (const shape of acceptedJsonTypes(branch)) {
      if (!index.byShape.has(shape)) index.byShape.set(shape, [])
      index.byShape.get(shape)!.push(position)
    }
  }
  indexes.set(union, index)
  return index
}

function acceptedJsonTypes(type: AvroType): string[] {
  const { text, parseTime } = logicalTypeOf(type)
  if (text) return ['string', 'number']
  if (parseTime) return ['number', 'timeOfDay']
  const category = VALUE_CATEGORIES[type.kind]
  if (category === 'string' || category === 'bytes') return ['string', 'nonFinite']
  if (type.kind === 'float' || type.kind === 'double') return ['number', 'nonFinite']
  return [category === 'bigint' ? 'number' : category]
}
