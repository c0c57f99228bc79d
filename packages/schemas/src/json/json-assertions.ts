/** Validates the JSON Schema keywords that have no subschemas: types, enums, bounds and patterns. */
import { isObject, messageOf } from '@millrace/base'
import { InvalidSchemaError } from '@millrace/schema-formats'
import {
  ALL_KINDS,
  clipText,
  isMultiple,
  valueKey,
  kindOf,
  type SchemaNode,
  typeNamesOf,
} from '@millrace/schema-formats/json'

export interface ValidationFailure {
  readonly message: string
  /**
   * If no member of a union matches, the failure with the highest rank is reported. The rank is how deep inside the value the
   * failure occurred. It is 0.5 lower for an `enum` or `const` mismatch, because such a mismatch suggests that the value was
   * meant for another member.
   */
  readonly rank: number
  /** For a failure in a nested value: the property name or index of that value, and its own failure. */
  readonly inner?: { readonly step: string | number; readonly failure: ValidationFailure }
}

type Assertion = (value: unknown) => ValidationFailure | null

const NUMBER_RULES = [
  ['minimum', '>=', (value: number, limit: number) => value >= limit],
  ['maximum', '<=', (value: number, limit: number) => value <= limit],
  ['exclusiveMinimum', '>', (value: number, limit: number) => value > limit],
  ['exclusiveMaximum', '<', (value: number, limit: number) => value < limit],
  ['multipleOf', 'a multiple of', isMultiple],
] as const

/** The keyword suffix, unit and measuring function of each size limit. The function returns null for other types. */
const SIZE_RULES = [
  ['Length', 'characters', (value: unknown) => (typeof value === 'string' ? countCodePoints(value) : null)],
  ['Items', 'items', (value: unknown) => (Array.isArray(value) ? value.length : null)],
  [
    'Properties',
    'properties',
    (value: unknown) =>
      isObject(value) ? Object.values(value).filter((item) => item !== undefined).length : null,
  ],
] as const

export function createFailure(message: string, rank = 0): ValidationFailure {
  return { message: clipText(message), rank }
}

export function compileAssertions(node: SchemaNode): Assertion[] {
  const { kinds, values, pattern } = node
  const assertions: Assertion[] = []
  const add = (message: string, holds: (value: unknown) => boolean, rank = 0): void => {
    const failure = createFailure(message, rank)
    assertions.push((value) => (holds(value) ? null : failure))
  }
  if (kinds !== ALL_KINDS) {
    const failure = createFailure(
      kinds === 0 ? 'is not allowed' : `must be ${typeNamesOf(kinds).join(' or ')}`,
    )
    // Reject NaN and Infinity, which `JSON.stringify` would write as null.
    assertions.push((value) =>
      kinds & kindOf(asDouble(value)) && (typeof value !== 'number' || Number.isFinite(value))
        ? null
        : failure,
    )
  }
  if (values) {
    const plain = new Set(values.values())
    add(
      `must be one of [${[...values.keys()].join()}]`,
      (value) => (typeof value === 'object' ? values.has(valueKey(value)) : plain.has(asDouble(value))),
      -0.5,
    )
  }
  for (const [keyword, relation, holds] of NUMBER_RULES) {
    const limit = node[keyword]
    if (limit !== undefined)
      add(`must be ${relation} ${limit}`, (value) =>
        typeof value === 'bigint'
          ? holdsForBigint(keyword, value, limit, holds)
          : typeof value !== 'number' || holds(value, limit),
      )
  }
  for (const [unit, noun, sizeOf] of SIZE_RULES) {
    const [min, max] = [node[`min${unit}`], node[`max${unit}`]]
    if (min !== undefined) add(`must have at least ${min} ${noun}`, (value) => (sizeOf(value) ?? min) >= min)
    if (max !== undefined) add(`must have at most ${max} ${noun}`, (value) => (sizeOf(value) ?? max) <= max)
  }
  if (pattern !== undefined) {
    const regExp = compilePattern(pattern)
    add(`must match pattern "${pattern}"`, (value) => typeof value !== 'string' || regExp.test(value))
  }
  if (node.uniqueItems)
    add(
      'must not have duplicate items',
      (value) => !Array.isArray(value) || new Set(value.map(valueKey)).size === value.length,
    )
  return assertions
}

/** @throws InvalidSchemaError */
export function compilePattern(pattern: string, flags = 'u'): RegExp {
  try {
    return new RegExp(pattern, flags)
  } catch (error) {
    // Retry without the `u` flag, which rejects escapes such as `\-` that other languages allow.
    if (flags !== '') return compilePattern(pattern, '')
    throw new InvalidSchemaError(`a pattern is not valid in JavaScript: ${clipText(messageOf(error))}`)
  }
}

/** A schema's numbers are doubles, so a bigint is compared with them as a double. */
function asDouble(value: unknown): unknown {
  return typeof value === 'bigint' ? Number(value) : value
}

function holdsForBigint(
  keyword: string,
  value: bigint,
  limit: number,
  holds: (value: number, limit: number) => boolean,
): boolean {
  const isExact = keyword === 'multipleOf' && Number.isSafeInteger(limit) && limit > 0
  return isExact ? value % BigInt(limit) === 0n : holds(Number(value), limit)
}

function countCodePoints(text: string): number {
  let count = 0
  for (let at = 0; at < text.length; at += text.codePointAt(at)! > 0xffff ? 2 : 1) count += 1
  return count
}
