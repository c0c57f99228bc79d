/** Validates list arguments of admin calls, because JavaScript callers may pass the shapes of another Kafka client. */
import { ConfigError } from '../errors.ts'
import { type Warnings, warnOfUnknownOptions } from '../observe/warnings.ts'

type ExampleItem = string | Readonly<Record<string, string | number | number[]>>

/** @param example an item with the required fields only @throws ConfigError unless each item has the example's types */
export function requireList(method: string, list: unknown, example: ExampleItem): void {
  if (!Array.isArray(list) || !list.every((item) => matchesExampleTypes(item, example)))
    throw createListError(method, example)
}

/** Like `requireList`, but leaves the items to the caller. */
export function requireArray(method: string, list: unknown, example: ExampleItem): void {
  if (!Array.isArray(list)) throw createListError(method, example)
}

function createListError(method: string, example: ExampleItem): ConfigError {
  return new ConfigError(`${method} takes a list such as [${formatExample(example)}]`)
}

export function requireKnownFields(what: string, value: unknown, fields: readonly string[]): void {
  const isObject = typeof value === 'object' && value !== null
  const unknown = isObject ? Object.keys(value).find((field) => !fields.includes(field)) : undefined
  if (isObject && unknown === undefined) return
  const problem = isObject ? `has no field ${JSON.stringify(unknown)}` : 'must be an object'
  throw new ConfigError(`${what} ${problem}: its fields are ${fields.join(', ')}`)
}

/** Without this warning, a misspelled optional field would silently get its default. */
export function warnOfUnknownFields<Item extends object>(
  warnings: Warnings,
  method: string,
  items: readonly Item[],
  fields: Readonly<Record<keyof NoInfer<Item>, true>>,
): void {
  const known = Object.keys(fields)
  for (const item of items) warnOfUnknownOptions(warnings, `an item of ${method}`, item, known)
}

function matchesExampleTypes(item: unknown, example: ExampleItem): boolean {
  if (typeof example === 'string') return typeof item === 'string'
  const fields = (item ?? {}) as Record<string, unknown>
  return Object.entries(example).every(([name, value]) => typeof fields[name] === typeof value)
}

function formatExample(example: ExampleItem | number | number[]): string {
  if (Array.isArray(example)) return `[${example.join(', ')}]`
  if (typeof example !== 'object') return typeof example === 'string' ? `'${example}'` : String(example)
  const fields = Object.entries(example).map(([name, value]) => `${name}: ${formatExample(value)}`)
  return fields.length === 0 ? '{ … }' : `{ ${fields.join(', ')} }`
}
