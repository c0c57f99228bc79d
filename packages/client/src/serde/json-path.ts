/** Finds and names the parts of a value. Pure. */
import type { JsonPath } from '@millrace/base'

/** The field's name for an error, such as `items.0.id`. */
export function fieldName(path: JsonPath): string {
  return path.length === 0 ? 'the value' : path.join('.')
}

export function partAt(value: unknown, path: JsonPath): unknown {
  let part = value
  for (const step of path)
    part = Object.hasOwn(Object(part) as object, step) ? Reflect.get(Object(part) as object, step) : undefined
  return part
}

/** The path of the first part that matches, or undefined. A key that matches counts as its value does. */
export function findPart(
  value: unknown,
  matches: (part: unknown) => boolean,
  seen = new Set<object>(),
): JsonPath | undefined {
  if (matches(value)) return []
  if (typeof value !== 'object' || value === null || seen.has(value)) return undefined
  seen.add(value)
  for (const [key, inner] of Object.entries(value)) {
    const rest = matches(key) ? [] : findPart(inner, matches, seen)
    if (rest !== undefined) return [Array.isArray(value) ? Number(key) : key, ...rest]
  }
  return undefined
}
