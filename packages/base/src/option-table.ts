/**
 * The language in which the options of a call are declared. Defaults, checks, the reference and the test of every bound all come
 * from one table, which stands beside the options' interface:
 *
 *     const FEED_OPTIONS = { lagMax: int(1, INT_MAX, 1_000), onFailure: oneOf(['stop', 'skip']) } satisfies OptionTable<FeedOptions>
 *
 * Write it in this form, at the top level of a module, so that test/tidy finds it. A bundler keeps the tables of every module that
 * it keeps.
 *
 * Invariants: `undefined` means "not set". A message shows a value only where a number or a fixed word was expected, because
 * other values may be secrets.
 */
import { isObject } from './is-object.ts'
import { describeUnknownName, type OtherNames } from './unknown-options.ts'

/** The rule for one option. It accepts at least the type `Value`. */
export interface Option<Value, Default = never> {
  /** Each of these completes the sentence "NAME must be …". */
  readonly expected: readonly string[]
  readonly accepts: (value: unknown) => boolean
  readonly default?: Default
  readonly isRequired?: true
  readonly showsValue?: boolean
  readonly min?: number
  readonly max?: number
  readonly table?: AnyOptionTable
  readonly item?: AnyOption
  readonly alternatives?: readonly AnyOption[]
  /** Never set. It makes the compiler compare `Value` with the interface. */
  readonly takes?: (value: Value) => void
}

export type AnyOption = Option<never, unknown>
export type AnyOptionTable = Readonly<Record<string, AnyOption>>

/** For `satisfies`, which then rejects a missing option, an extra one, and a rule or a default of another type. */
export type OptionTable<Options> = {
  readonly [Name in keyof Required<Options>]: Option<Exclude<Options[Name], undefined>, Options[Name] | null>
}

type Defaulted<Value, Default> = Option<Value, Default> & { readonly default: Default }

/** The options that have a default in `Table`, each with its given value or its default. */
export type OptionValues<Table, Options> = {
  readonly [
    Name in keyof Table & keyof Options as Table[Name] extends { readonly default: unknown } ? Name : never
  ]: Exclude<Options[Name], undefined> | (Table[Name] extends { readonly default: null } ? null : never)
}

/** A rule of your own. @param expected completes the sentence "NAME must be …" */
export function custom<Value = unknown>(
  expected: string,
  accepts: (value: unknown) => boolean,
): Option<Value> {
  return { expected: [expected], accepts }
}

/** For a value that the code which uses it has to parse anyway. */
export function anything(): Option<unknown> {
  return custom('set', () => true)
}

export function withDefault<Value, const Default>(
  option: Option<Value>,
  value: Default,
): Defaulted<Value, Default> {
  return { ...option, default: value }
}

export function required<Value>(option: Option<Value>): Option<Value> {
  return { ...option, isRequired: true }
}

/** A whole number from `min` to `max`, both included. */
export function int(min: number, max: number): Option<number>
export function int(min: number, max: number, byDefault: number): Defaulted<number, number>
export function int(min: number, max: number, byDefault?: number): Option<number, unknown> {
  const accepts = (value: unknown): boolean =>
    Number.isInteger(value) && (value as number) >= min && (value as number) <= max
  return {
    ...custom(`a whole number from ${min} to ${max}`, accepts),
    showsValue: true,
    min,
    max,
    default: byDefault,
  }
}

export function oneOf<const Value>(values: readonly Value[]): Option<Value>
export function oneOf<const Value>(
  values: readonly Value[],
  byDefault: NoInfer<Value>,
): Defaulted<Value, Value>
export function oneOf(values: readonly unknown[], byDefault?: unknown): AnyOption {
  const expected = values.map((value) => (typeof value === 'string' ? `'${value}'` : String(value)))
  return { expected, accepts: (value) => values.includes(value), showsValue: true, default: byDefault }
}

export function flag(): Option<boolean>
export function flag(byDefault: boolean): Defaulted<boolean, boolean>
export function flag(byDefault?: boolean): Option<boolean, unknown> {
  return { ...oneOf([true, false]), showsValue: false, default: byDefault }
}

export function text(): Option<string>
export function text(byDefault: string): Defaulted<string, string>
export function text(byDefault?: string): Option<string, unknown> {
  return { ...custom('a string', (value) => typeof value === 'string'), default: byDefault }
}

/** An object whose keys are the caller's own, such as a topic's configs. */
export function anyObject(expected = 'an object'): Option<object> {
  return custom(expected, isObject)
}

export function callback(expected = 'a function'): Option<(...args: never[]) => unknown> {
  return custom(expected, (value) => typeof value === 'function')
}

/** A signal of another realm or of a polyfill is no instance of our `AbortSignal`. */
export function abortSignal(): Option<object> {
  return custom('an AbortSignal', (value) => isObject(value) && 'aborted' in value)
}

/** An object with options of its own. Their defaults need their own call of `applyDefaults`. */
export function nested(table: AnyOptionTable, expected?: string): Option<object> {
  return { ...anyObject(expected), table }
}

export function listOf<Item>(item: Option<Item>, expected = 'a list'): Option<readonly Item[]> {
  return { ...custom(expected, Array.isArray), item }
}

/** The first of these rules that accepts the value applies. */
export function either<Values extends unknown[]>(
  ...rules: { [Index in keyof Values]: Option<Values[Index]> }
): Option<Values[number]> {
  const alternatives: readonly AnyOption[] = rules
  return {
    expected: alternatives.flatMap(({ expected }) => expected),
    accepts: (value) => alternatives.some(({ accepts }) => accepts(value)),
    showsValue: alternatives[0]!.showsValue === true,
    alternatives,
  }
}

/** What a call knows about names that its table lacks. */
export interface ForeignNames {
  /** Other libraries' names for the options, for the hint. */
  readonly otherNames?: OtherNames | undefined
  /** Names that are no mistake. */
  readonly ignored?: readonly string[]
}

/**
 * Checks names and values at every depth. It allocates nothing for valid options without nested ones.
 * @param what the class or method that takes the options, such as `Producer` or `subscribe`
 * @returns the message for an error about the first mistake; null if there is none
 */
export function findOptionProblem(
  what: string,
  table: AnyOptionTable,
  options: unknown,
  foreign?: ForeignNames,
): string | null {
  const given = options ?? NO_OPTIONS
  if (isObject(given)) return findInTable(what, '', table, given, foreign)
  return typeof given === 'function'
    ? `${what} takes an object of options, not a callback: await its result`
    : `${what} takes an object of options, not ${kindOf(given)}`
}

const NO_OPTIONS = {}

/** Checks nothing. Options without a default are left out, so the result holds no secret. */
export function applyDefaults<Table extends AnyOptionTable, Options extends object>(
  table: Table,
  options: Options | undefined,
): OptionValues<Table, Options> {
  const values: Record<string, unknown> = {}
  for (const name in table) {
    const byDefault = table[name]!.default
    const given = (options as Record<string, unknown> | undefined)?.[name]
    if (byDefault !== undefined) values[name] = given === undefined ? byDefault : given
  }
  return values as OptionValues<Table, Options>
}

function findInTable(
  what: string,
  prefix: string,
  table: AnyOptionTable,
  options: Readonly<Record<string, unknown>>,
  foreign?: ForeignNames,
): string | null {
  // Unknown names come first, because a misspelled name explains a missing one.
  for (const name in options) {
    if (Object.hasOwn(table, name) || options[name] === undefined || foreign?.ignored?.includes(name))
      continue
    return describeUnknownName(what, name, Object.keys(table), foreign?.otherNames)
  }
  for (const name in table) {
    const option = table[name]!
    if (options[name] === undefined && !option.isRequired) continue
    const problem = findInValue(prefix + name, option, options[name])
    if (problem !== null) return problem
  }
  return null
}

function findInValue(path: string, option: AnyOption, value: unknown, isItem = false): string | null {
  if (value === undefined || !option.accepts(value)) {
    const others = option.expected.slice(0, -1).join(', ')
    const expected = `${others && `${others} or `}${option.expected.at(-1)}`
    return `${isItem ? 'each of ' : ''}${path} must be ${expected}${option.showsValue ? `, not ${show(option, value)}` : ''}`
  }
  const { table, item, alternatives } = option
  if (alternatives)
    return findInValue(
      path,
      alternatives.find(({ accepts }) => accepts(value))!,
      value,
      isItem,
    )
  if (table)
    return findInTable(
      isItem ? `an item of ${path}` : path,
      `${path}.`,
      table,
      value as Record<string, unknown>,
    )
  if (!item) return null
  for (const element of value as unknown[]) {
    const problem = findInValue(path, item, element, true)
    if (problem !== null) return problem
  }
  return null
}

function show(option: AnyOption, value: unknown): string {
  if (typeof value === 'string')
    return `${option.min === undefined ? '' : 'the string '}${JSON.stringify(value)}`
  return Object(value) === value || typeof value === 'bigint' ? kindOf(value) : String(value)
}

function kindOf(value: unknown): string {
  return Array.isArray(value) ? 'a list' : typeof value === 'object' ? 'an object' : `a ${typeof value}`
}
