/**
 * JSON values, checked by any Standard Schema validator. The bytes hold the schema's *input* form, and consumers get its *output*
 * form. A producer stores a value only if a consumer gets it back, so forwarding a value never converts it twice.
 */
import { isDeepStrictEqual } from 'node:util'
import type { JsonPath } from '@millrace/base'
import { flag, oneOf, type OptionTable } from '@millrace/base'
import { checkOptions } from '../check-options.ts'
import { ConfigError } from '../errors.ts'
import { type BigNumbers, decodeJson, FlaggedJson } from './json-decoder.ts'
import { JsonEncoder, type JsonOf } from './json-encoder.ts'
import { convertIntegers, findNumberRemedy } from './json-integers.ts'
import { findPart, partAt } from './json-path.ts'
import { findChange, isJsonData } from './json-round-trip.ts'
import { type SchemaTraits, traitsOf } from './schema-traits.ts'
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
   * integer is a `bigint` if a number would have other digits, and a decimal of more than 17 digits is an error.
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
  const serde = jsonSerde(schema, options ?? {})
  // oxlint-disable-next-line typescript/unbound-method -- the functions only serve as keys
  if (schema === undefined && options === undefined) plainFunctions.add(serde.encode).add(serde.decode)
  return serde
}

/** Whether the serde is `json()` without a schema or options. */
export function isPlainJsonSerde(serde: Serde<unknown, never>): boolean {
  // oxlint-disable-next-line typescript/unbound-method -- the functions only serve as keys
  return plainFunctions.has(serde.encode) && plainFunctions.has(serde.decode)
}

/** `json`, for a registry's serde. @param strip removes what is not to be stored @throws ConfigError */
export function jsonSerde(
  schema: StandardSchema | undefined,
  options: JsonOptions,
  strip?: Strip,
): Serde<unknown> {
  const codec = new JsonCodec(schema, options, strip)
  if (schema === undefined)
    return { encode: (value) => codec.encode(value), decode: (stored) => codec.decodeUnchecked(stored) }
  const serde: Serde<unknown> = {
    encode(value) {
      unwrapSync(codec.judge(value))
      return codec.encode(value)
    },
    decode: (stored) => codec.decodeSync(stored),
  }
  return withValidation(serde, codec)
}

type Strip = (value: unknown) => unknown
type Verdict = SchemaResult<unknown> | Promise<SchemaResult<unknown>>

class JsonCodec implements SerdeValidation<unknown> {
  readonly #schema: StandardSchema | undefined
  /** Whether the schema gives JavaScript types to the fields. A plain JSON Schema only checks them, and keeps all. */
  readonly #hasTypes: boolean
  readonly #encoder: JsonEncoder
  readonly #bigNumbers: BigNumbers | undefined
  readonly #strip: Strip | undefined
  #knownTraits: SchemaTraits | undefined
  /** The plain data that `judge` has just seen. The `encode` that follows need not walk it again. */
  #plainInput: object | undefined
  /**
   * Whether the schema validates synchronously. A Standard Schema doesn't declare this, so it is inferred from what the validator
   * returns. Once the mode is `async`, it never changes again.
   */
  #validationMode: 'unknown' | 'sync' | 'async'

  constructor(schema: StandardSchema | undefined, options: JsonOptions, strip?: Strip) {
    this.#schema = schema
    this.#hasTypes = schema !== undefined && schema['~standard'].vendor !== 'millrace'
    this.#bigNumbers = options.bigNumbers
    this.#strip = strip
    this.#validationMode = options.async === true ? 'async' : 'unknown'
    this.#encoder = new JsonEncoder({
      allowsBigint: this.#hasTypes || options.bigNumbers !== undefined,
      allowsNaN: options.allowNaN === true,
      isIgnored: (value, path, part) => this.#isIgnored(value, path, part),
    })
  }

  mayBeAsync(): boolean {
    return this.#validationMode !== 'sync'
  }

  isOneWay(): boolean {
    return this.#traits.isOneWay
  }

  check(value: unknown): Promise<unknown> | null {
    const result = this.judge(value)
    if ('then' in result) return result.then(unwrapSchemaResult)
    unwrapSchemaResult(result)
    return null
  }

  encode(value: unknown): string {
    return this.#stringify(this.#schema === undefined ? value : this.#traits.invert(value))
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
    const parsed = decodeJson(stored, this.#bigNumbers)
    return parsed instanceof FlaggedJson ? parsed.deliver(parsed.value) : parsed
  }

  /** Validates a value that is to be stored, and checks that a consumer gets it back. */
  judge(value: unknown): Verdict {
    const traits = this.#traits
    const input = traits.invert(value)
    const verdict = this.#validate(input)
    const isPlain = this.#bigNumbers !== 'string' && isJsonData(input, traits)
    this.#plainInput = isPlain && typeof input === 'object' ? (input ?? undefined) : undefined
    if (!isPlain) return whenSettled(verdict, (given) => this.#readBack(value, input, given))
    return traits.mayConvert ? whenSettled(verdict, (read) => this.#compare(value, read)) : verdict
  }

  /** Found at the first write, because a recursive schema may refer to a constant that is declared after the serde. */
  get #traits(): SchemaTraits {
    return (this.#knownTraits ??= traitsOf(this.#schema!))
  }

  #stringify(input: unknown): string {
    const isPlain = input !== undefined && input === this.#plainInput
    this.#plainInput = undefined
    const stripped = this.#strip === undefined ? input : this.#strip(input)
    return isPlain ? JSON.stringify(stripped) : this.#encoder.stringify(stripped)
  }

  /** @param given the verdict on `input`. A schema that converts text to a `Date` rejects that `Date`, but restores it */
  #readBack(value: unknown, input: unknown, given: SchemaResult<unknown>): Verdict {
    if (given.issues !== undefined && !this.#traits.mayConvert) return given
    let stored: Buffer
    try {
      stored = Buffer.from(this.#stringify(input))
    } catch (error) {
      // If the schema rejects the value too, its issues say more.
      if (given.issues !== undefined) return given
      throw error
    }
    return whenSettled(this.#validateStored(stored), (read) => {
      if (given.issues !== undefined)
        return read.issues === undefined && isDeepStrictEqual(value, read.value) ? read : given
      if (read.issues === undefined) return this.#compare(value, read)
      const message =
        'consumers would reject what JSON makes of this value. For a Date, use z.coerce.date(); for other types, z.codec'
      return { issues: [...read.issues, { message }] }
    })
  }

  #compare(sent: unknown, read: SchemaResult<unknown>): SchemaResult<unknown> {
    const path = read.issues === undefined ? findChange(sent, read.value, this.#traits) : undefined
    if (path === undefined) return read
    const message =
      'the schema converts this value, so consumers would get another one. Use z.codec, and send a whole value as consumers get it. Or write with a schema that only validates'
    return { issues: [{ message, path }] }
  }

  #validate(value: unknown): Verdict {
    const result = this.#schema!['~standard'].validate(value)
    if ('then' in result) this.#validationMode = 'async'
    return result
  }

  #validateStored(stored: Buffer | null): Verdict {
    const parsed = decodeJson(stored, this.#bigNumbers)
    const flagged = parsed instanceof FlaggedJson ? parsed : undefined
    const value = flagged === undefined ? parsed : flagged.value
    const first = this.#validate(value)
    if (flagged === undefined && !('then' in first) && first.issues === undefined) return first
    return whenSettled(first, (result) => {
      const converted = convertIntegers(value, flagged?.integers ?? [], result)
      return whenSettled(converted === undefined ? result : this.#validate(converted.value), (final) => {
        if (flagged === undefined) return final
        if (final.issues === undefined) return { value: flagged.deliver(final.value) }
        const message = findNumberRemedy(flagged, final.issues)
        return message === undefined ? final : { issues: [...final.issues, { message }] }
      })
    })
  }

  /** Whether the schema's output has nothing at the part's place, and no part of its type anywhere else. */
  #isIgnored(value: unknown, path: JsonPath, part: unknown): boolean {
    if (!this.#hasTypes || this.#validationMode === 'async') return false
    const output = unwrapSync(this.#validate(value))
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
