/**
 * JSON values, checked by any Standard Schema validator. The bytes always hold the schema's *input* form: a producer
 * validates what it is given and stores that; a consumer parses, validates and gets the *output* form, with defaults
 * and transformations applied. So a transforming schema (text to `Date`) works in both directions.
 */
import type { JsonPath } from '@millrace/base'
import { flag, oneOf, type OptionTable } from '@millrace/base'
import { checkOptions } from '../check-options.ts'
import { ConfigError } from '../errors.ts'
import { FlaggedJson, JsonDecoder } from './json-decoder.ts'
import { JsonEncoder, type JsonOf } from './json-encoder.ts'
import { convertIntegers, rejectsBigint } from './json-integers.ts'
import { fieldName, fieldPattern, findPart, partAt } from './json-path.ts'
import { SerdeWarnings, type Warn, warnProcess, withWarnings } from './serde-warnings.ts'
import { withValidation } from './serde.ts'
import type { Serde, SerdeValidation } from './serde.ts'
import { describeIssues } from './standard-schema.ts'
import type { SchemaInput, SchemaOutput, SchemaResult, StandardSchema } from './standard-schema.ts'

/** Options of the serde `json`. */
export interface JsonOptions {
  /**
   * If true, consumers always await the validator. Set it for a schema that is asynchronous for only some values. By
   * default, consumers detect an asynchronous schema from their first batch with a valid record.
   */
  readonly async?: boolean | undefined
  /**
   * How consumers get a number that a double can't hold. `bigint`: each integer beyond 2^53 is a `bigint`, and producers accept
   * any `bigint`. `string`: such integers and longer decimals are strings. `round`: all are the nearest double. By default, an
   * integer is a `bigint` if a number would have other digits, and a decimal is rounded with a warning.
   */
  readonly bigNumbers?: 'bigint' | 'string' | 'round' | undefined
  /** If true, producers store NaN, infinities and invalid dates as null. By default, they reject them. */
  readonly allowNaN?: boolean | undefined
}

/** The option table of `JsonOptions`. */
export const JSON_OPTIONS = {
  async: flag(),
  bigNumbers: oneOf(['bigint', 'string', 'round']),
  allowNaN: flag(),
} satisfies OptionTable<JsonOptions>
const OPTION_NAMES = Object.keys(JSON_OPTIONS)
/** The `encode` and `decode` functions of the serdes that `json()` has made without any argument. */
const plainFunctions = new WeakSet<object>()

/** The serde `json<T>()`. Consumers get the JSON form of a `T`, which producers accept too. State gives back the `T` itself. */
export interface JsonSerde<T> extends Serde<JsonOf<T>, T | JsonOf<T>> {
  /** Exists only as a type. */
  readonly '~value': T
}

/** Anything that JSON can hold; a consumer gets `unknown`. */
export function json(): Serde<unknown>
/**
 * JSON of the schema's type. The schema may validate asynchronously; records keep their order.
 *
 * @example
 * ```ts
 * const flight = z.object({ origin: z.string(), delay: z.number() })
 * const flights = topic('flights', { key: string(), value: json(flight) })
 * ```
 */
export function json<Schema extends StandardSchema>(
  schema: Schema,
  options?: JsonOptions,
): Serde<SchemaOutput<Schema>, SchemaInput<Schema>>
/** JSON of type `T` without validation: for trusted topics, when every microsecond counts. @throws ConfigError */
export function json<T>(options?: JsonOptions): JsonSerde<T>
export function json(first?: StandardSchema | JsonOptions, second?: JsonOptions): Serde<unknown> {
  const schema = '~standard' in Object(first) ? (first as StandardSchema) : undefined
  const options = (schema === undefined ? (first as JsonOptions | undefined) : undefined) ?? second
  // Another kind of schema must not pass as options, because it would then check nothing.
  const unknown = schema ? undefined : Object.keys(options ?? {}).find((name) => !OPTION_NAMES.includes(name))
  if (unknown !== undefined)
    throw new ConfigError(
      `json() takes a Standard Schema or the options ${OPTION_NAMES.join(', ')}, but got an object with ${unknown}`,
    )
  checkOptions('json', JSON_OPTIONS, options)
  const warnings = new SerdeWarnings(warnProcess)
  const serde = withWarnings(jsonSerde(schema, options ?? {}, warnings.warn), warnings)
  // oxlint-disable-next-line typescript/unbound-method -- the functions only serve as keys
  if (schema === undefined && options === undefined) plainFunctions.add(serde.encode).add(serde.decode)
  return serde
}

/** Whether the serde is `json()` without a schema or options. */
export function isPlainJsonSerde(serde: Serde<unknown, never>): boolean {
  // oxlint-disable-next-line typescript/unbound-method -- the functions only serve as keys
  return plainFunctions.has(serde.encode) && plainFunctions.has(serde.decode)
}

/** `json`, for a serde that has its own way to report warnings. @throws ConfigError */
export function jsonSerde(
  schema: StandardSchema | undefined,
  options: JsonOptions,
  warn: Warn,
): Serde<unknown> {
  const codec = new JsonCodec(schema, options, warn)
  if (schema === undefined)
    return { encode: (value) => codec.encode(value), decode: (stored) => codec.decodeUnchecked(stored) }
  const serde: Serde<unknown> = {
    encode(value) {
      codec.validateSync(value)
      return codec.encode(value)
    },
    decode: (stored) => codec.decodeSync(stored),
  }
  return withValidation(serde, codec)
}

type Verdict = SchemaResult<unknown> | Promise<SchemaResult<unknown>>

class JsonCodec implements SerdeValidation<unknown> {
  readonly #schema: StandardSchema | undefined
  /** Whether the schema gives JavaScript types to the fields. A plain JSON Schema only checks them, and keeps all. */
  readonly #hasTypes: boolean
  readonly #warnsOfBigint: boolean
  readonly #encoder: JsonEncoder
  readonly #decoder: JsonDecoder
  readonly #warn: Warn
  /**
   * Whether the schema validates synchronously. A Standard Schema doesn't declare this, so it is inferred from what the validator
   * returns. Once the mode is `async`, it never changes again.
   */
  #validationMode: 'unknown' | 'sync' | 'async'

  constructor(schema: StandardSchema | undefined, options: JsonOptions, warn: Warn) {
    this.#schema = schema
    this.#hasTypes = schema !== undefined && schema['~standard'].vendor !== 'millrace'
    this.#warnsOfBigint = !this.#hasTypes && options.bigNumbers === undefined
    this.#warn = warn
    this.#validationMode = options.async === true ? 'async' : 'unknown'
    this.#decoder = new JsonDecoder(options.bigNumbers, warn)
    this.#encoder = new JsonEncoder({
      allowsBigint: !this.#warnsOfBigint,
      allowsNaN: options.allowNaN === true,
      isIgnored: (value, path, part) => this.#isIgnored(value, path, part),
    })
  }

  mayBeAsync(): boolean {
    return this.#validationMode !== 'sync'
  }

  check(value: unknown): Promise<unknown> | null {
    const result = this.#validate(value)
    if ('then' in result) return result.then(unwrapSchemaResult)
    unwrapSchemaResult(result)
    return null
  }

  encode(value: unknown): string {
    return this.#encoder.stringify(value)
  }

  async decode(stored: Buffer | null): Promise<unknown> {
    const output = unwrapSchemaResult(await this.#validateStored(stored))
    // Only a valid value shows that the schema is synchronous: an invalid one may fail before the asynchronous rules
    // run.
    if (this.#validationMode === 'unknown') this.#validationMode = 'sync'
    return output
  }

  decodeSync(stored: Buffer | null): unknown {
    return unwrapSync(this.#validateStored(stored))
  }

  decodeUnchecked(stored: Buffer | null): unknown {
    const parsed = this.#decoder.parse(stored)
    return parsed instanceof FlaggedJson ? this.#deliver(parsed, parsed.value) : parsed
  }

  /** @throws TypeError if the value is invalid, or if the schema turns out to be asynchronous */
  validateSync(value: unknown): unknown {
    return unwrapSync(this.#validate(value))
  }

  #validate(value: unknown): Verdict {
    const result = this.#schema!['~standard'].validate(value)
    if ('then' in result) this.#validationMode = 'async'
    return result
  }

  #validateStored(stored: Buffer | null): Verdict {
    const parsed = this.#decoder.parse(stored)
    const flagged = parsed instanceof FlaggedJson ? parsed : undefined
    const value = flagged === undefined ? parsed : flagged.value
    const first = this.#validate(value)
    if (flagged === undefined && !('then' in first) && first.issues === undefined) return first
    return whenSettled(first, (result) => {
      const converted = convertIntegers(value, flagged?.integers ?? [], result)
      return whenSettled(converted === undefined ? result : this.#validate(converted.value), (final) => {
        if (final.issues === undefined)
          return flagged ? { value: this.#deliver(flagged, final.value) } : final
        if (!rejectsBigint(value, final.issues)) return final
        const message =
          "a number can't hold this integer. Use z.bigint() in the schema, or give the serde { bigNumbers: 'round' }"
        return { issues: [...final.issues, { message }] }
      })
    })
  }

  /** Rejects or warns of the changed parts that the consumer would get. */
  #deliver(flagged: FlaggedJson, output: unknown): unknown {
    flagged.requireFinite(output)
    const invalid = flagged.findInvalidText(output)
    if (invalid !== undefined) {
      // Only a schema's types show that the consumer uses this field.
      if (this.#hasTypes)
        throw new TypeError(
          `${fieldName(invalid)}: the text is not valid UTF-8. To read it with U+FFFD, use json() without a schema`,
        )
      this.#warn(
        `${fieldPattern(invalid)} of a JSON record is not valid UTF-8, and is read with U+FFFD in place of the invalid bytes`,
      )
    }
    if (this.#hasTypes) this.#warnOfRounding(flagged, output)
    if (this.#warnsOfBigint)
      for (const { path, isNumber } of flagged.integers)
        if (!isNumber)
          this.#warn(
            `${fieldPattern(path)} of a JSON record is an integer that a number can't hold, and is read as a bigint. ` +
              "For a number, give the serde { bigNumbers: 'round' }. Or choose 'bigint' or 'string'",
          )
    return output
  }

  /** A schema such as `z.coerce.number()` accepts a `bigint`, and makes another number of it. */
  #warnOfRounding({ integers }: FlaggedJson, output: unknown): void {
    for (const { path, exact, isNumber } of integers) {
      const part = partAt(output, path)
      if (isNumber || typeof part !== 'number' || (Number.isInteger(part) && BigInt(part) === exact)) continue
      this.#warn(
        `${fieldPattern(path)} of a JSON record is an integer that a number can't hold, and the schema changes it to a number. ` +
          "Use z.bigint() in the schema, or give the serde { bigNumbers: 'round' }",
      )
    }
  }

  /** Whether the schema's output has nothing at the part's place, and no part of its type anywhere else. */
  #isIgnored(value: unknown, path: JsonPath, part: unknown): boolean {
    if (!this.#hasTypes || this.#validationMode === 'async') return false
    const output = this.validateSync(value)
    const isLike = (other: unknown): boolean =>
      typeof part === 'object' ? other instanceof part!.constructor : Object.is(other, part)
    return partAt(output, path) === undefined && findPart(output, isLike) === undefined
  }
}

function whenSettled(verdict: Verdict, next: (result: SchemaResult<unknown>) => Verdict): Verdict {
  return 'then' in verdict ? verdict.then(next) : next(verdict)
}

function unwrapSync(result: Verdict): unknown {
  if (!('then' in result)) return unwrapSchemaResult(result)
  // Nothing awaits this promise, and its rejection must not end the process.
  result.catch(() => undefined)
  throw new TypeError(
    'the schema validates asynchronously, and this call cannot wait: give the topic json(schema, { async: true })',
  )
}

function unwrapSchemaResult(result: SchemaResult<unknown>): unknown {
  const { issues } = result
  // Attach `issues`, so that the `SerdeError` that wraps this error can expose them.
  if (issues !== undefined) throw Object.assign(new TypeError(describeIssues(issues)), { issues })
  return result.value
}
