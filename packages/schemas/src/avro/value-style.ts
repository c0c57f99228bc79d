/** How Avro's values look in JavaScript. */
import { isBytes } from '@millrace/base'
import type { AvroType, AvroUnion } from '@millrace/schema-formats/avro'
import { logicalTypeOf } from './logical-type.ts'
import { builtInTypeOf } from './value-error.ts'

/**
 * `program` is what applications see: logical types are converted, and only ambiguous unions become `{ [branch]: value }`.
 * `raw` is the intermediate form between bytes and JSON: nothing is converted, and every union is a `RawBranch`.
 */
export type ValueStyle = 'program' | 'raw'

/** What warnings call a value that is in no record. */
export const TOP_LEVEL_FIELD = 'the value'

export interface RawBranch {
  readonly index: number
  readonly value: unknown
}

/** The JavaScript runtime type of each Avro type, used to tell union branches apart. A `Date` counts as a `bigint`. */
export const VALUE_CATEGORIES = {
  null: 'null',
  boolean: 'boolean',
  int: 'number',
  float: 'number',
  double: 'number',
  long: 'bigint',
  string: 'string',
  enum: 'string',
  bytes: 'bytes',
  fixed: 'bytes',
  array: 'array',
  map: 'object',
  record: 'object',
  union: 'union',
} as const

export function categoryOfType(type: AvroType): string {
  return logicalTypeOf(type).output === 'string' ? 'string' : VALUE_CATEGORIES[type.kind]
}

export function categoryOfValue(value: unknown): string {
  if (typeof value !== 'object') return typeof value
  if (value === null) return 'null'
  if (Array.isArray(value)) return 'array'
  if (isBytes(value)) return 'bytes'
  return builtInTypeOf(value) === 'Date' ? 'bigint' : 'object'
}

export function isAmbiguousUnion({ branches }: AvroUnion): boolean {
  const seen = new Set<string>()
  return branches.some((branch, index) => seen.add(categoryOfType(branch)).size <= index)
}
