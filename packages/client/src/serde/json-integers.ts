/**
 * Lets a Standard Schema choose between `number` and `bigint`, which JSON doesn't tell apart. Such a schema doesn't expose its
 * types, so its verdict on a value shows which integers it wants in the other form.
 */
import { type JsonPath, setOwnValue } from '@millrace/base'
import { type FlaggedJson, isDouble, type LargeInteger, UNREADABLE_NUMBER } from './json-decoder.ts'
import { findPart, partAt } from './json-path.ts'
import type { SchemaIssue, SchemaResult } from './standard-schema.ts'

/** zod, Valibot and ArkType name the expected type, and zod lists the issues of each member of a union. */
interface DetailedIssue extends SchemaIssue {
  readonly expected?: unknown
  readonly errors?: unknown
}

/** Converts the integers that the schema wants in the other form, in place. @returns undefined if there are none */
export function convertIntegers(
  value: unknown,
  large: readonly LargeInteger[],
  result: SchemaResult<unknown>,
): { readonly value: unknown } | undefined {
  const exactValues = new Map(large.map(({ path, exact }) => [JSON.stringify(path.map(String)), exact]))
  const changes = new Map<JsonPath, number | bigint>()
  if (result.issues === undefined) {
    // `z.coerce.bigint()` accepts a large number, but gives the double's digits instead of those in the record.
    const numbers = large.filter(({ isNumber }) => isNumber)
    const coerced = numbers.length === 0 ? undefined : bigintsIn(result.value)
    for (const { path, exact } of numbers) {
      const rounded = BigInt(Number(exact))
      if (rounded !== exact && coerced!.has(rounded)) changes.set(path, exact)
    }
  }
  for (const [path, issue] of flattenIssues(result.issues ?? [], [])) {
    const part = partAt(value, path)
    const wantsBigint = /bigint/.test(String(issue.expected))
    if (typeof part === 'bigint' && !wantsBigint && isDouble(part)) changes.set(path, Number(part))
    else if (typeof part === 'number' && wantsBigint) {
      const exact = Number.isSafeInteger(part)
        ? BigInt(part)
        : exactValues.get(JSON.stringify(path.map(String)))
      if (exact !== undefined) changes.set(path, exact)
    }
  }
  if (changes.size === 0) return undefined
  const holder = { value }
  for (const [path, integer] of changes) {
    const steps = ['value', ...path]
    setOwnValue(partAt(holder, steps.slice(0, -1)) as Record<string, unknown>, String(steps.at(-1)), integer)
  }
  return holder
}

/** Returns the remedy if the schema has rejected a number because a double can't hold it. */
export function findNumberRemedy(flagged: FlaggedJson, issues: readonly SchemaIssue[]): string | undefined {
  for (const [path, { expected }] of flattenIssues(issues, [])) {
    const part = partAt(flagged.value, path)
    if (Number.isNaN(part)) return UNREADABLE_NUMBER
    if (typeof part === 'bigint' && /number/.test(String(expected)))
      return "a number can't hold this integer. Use z.bigint() in the schema, or give the serde { bigNumbers: 'round' }"
  }
  return undefined
}

function bigintsIn(value: unknown): Set<unknown> {
  const found = new Set<unknown>()
  findPart(value, (part) => {
    if (typeof part === 'bigint') found.add(part)
    return false
  })
  return found
}

function* flattenIssues(
  issues: readonly DetailedIssue[],
  base: JsonPath,
): Generator<[JsonPath, DetailedIssue]> {
  for (const issue of issues) {
    const steps = Array.from(issue.path ?? [], (step) => String(typeof step === 'object' ? step.key : step))
    const path = [...base, ...steps]
    yield [path, issue]
    if (Array.isArray(issue.errors)) yield* flattenIssues(issue.errors.flat() as DetailedIssue[], path)
  }
}
