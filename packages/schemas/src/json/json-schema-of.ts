/** Converts a Standard Schema to a JSON Schema of its input type, because records store the input, not the output. */
import { messageOf } from '@millrace/base'
import { ConfigError, type StandardSchema } from '@millrace/client'
import { SCHEMA_MAP_KEYWORDS } from '@millrace/schema-formats/json'
import type { LocalSchema } from '../payload-codec.ts'
import type { ZodSchema } from './zod-stripping.ts'

/** How a validator's schema becomes a JSON Schema. */
export interface JsonSchemaOptions {
  /** The schema's `title`, which is also the name of its records. Default: the title that the schema has. */
  readonly title?: string | undefined
  /** Options for the library's own converter, such as zod's `{ unrepresentable: 'any' }`. */
  readonly libraryOptions?: Readonly<Record<string, unknown>> | undefined
}

export interface RegistrableSchema {
  readonly schema: LocalSchema
  readonly recordName: string | null
}

/** A part of Standard JSON Schema (https://standardschema.dev/json-schema). */
interface JsonSchemaConverter {
  input(options: { target: string; libraryOptions?: object }): ConvertedSchema
}

interface ConvertedSchema {
  readonly title?: unknown
  readonly $ref?: string
  readonly definitions?: Readonly<Record<string, ConvertedSchema>>
}

interface ZodConversion {
  readonly zodSchema: ZodSchema
  readonly jsonSchema: { pattern?: string; allOf?: { pattern?: string }[] }
}

const CLOCK_TICK_MS = 2
const HINTS_BY_VENDOR = new Map([
  ['valibot', 'wrap it in toStandardJsonSchema() of @valibot/to-json-schema'],
  ['zod', 'use zod 4.2 or later, and import from "zod" instead of "zod/mini" or "zod/v3"'],
])

/** The result is in draft 7, the only one that all of Confluent's clients read. @throws ConfigError */
export function jsonSchemaOf(schema: StandardSchema, options: JsonSchemaOptions = {}): RegistrableSchema {
  if ('~registrable' in schema) {
    // A plain JSON Schema is registered as it is.
    const plain = schema['~registrable'] as RegistrableSchema
    return { schema: plain.schema, recordName: options.title ?? plain.recordName }
  }
  const { vendor, jsonSchema } = schema['~standard'] as { vendor: string; jsonSchema?: JsonSchemaConverter }
  if (typeof jsonSchema?.input !== 'function') {
    const remedy = HINTS_BY_VENDOR.get(vendor) ?? 'use a version that implements Standard JSON Schema'
    throw new ConfigError(
      `this ${vendor} schema gives no JSON Schema (it has no ~standard.jsonSchema): ${remedy}, or pass a plain JSON Schema`,
    )
  }
  try {
    const libraryOptions = { ...defaultConverterOptions(vendor, schema), ...options.libraryOptions }
    const converted = withoutComputedDefaults(() => convert(vendor, jsonSchema, libraryOptions))
    const target = converted.definitions?.[converted.$ref?.replace('#/definitions/', '') ?? '']
    const title = options.title ?? converted.title ?? target?.title
    const text = JSON.stringify({ ...converted, title })
    return {
      schema: { type: 'JSON', text, imports: [] },
      recordName: typeof title === 'string' ? title : null,
    }
  } catch (error) {
    const fieldPath = vendor === 'zod' ? findUnconvertibleField(jsonSchema) : ''
    throw new ConfigError(
      `this ${vendor} schema has no JSON Schema${fieldPath && ` for ${fieldPath}`}: ${messageOf(error).replace(/\.$/, '')}. Records hold the schema's input as JSON: ` +
        'accept a string, a number or an array there, and convert it, as z.coerce.date() and z.codec do',
    )
  }
}

/** Describes zod's bigints and coerced dates as they are stored. Older versions of zod ignore the callback, and would then accept every type. */
function convert(vendor: string, converter: JsonSchemaConverter, libraryOptions: object): ConvertedSchema {
  try {
    return converter.input({ target: 'draft-07', libraryOptions })
  } catch (error) {
    if (vendor !== 'zod') throw error
    let hasJsonForm = false
    const unrepresentable = ({ zodSchema }: ZodConversion): object | 'throw' => {
      const form = jsonFormOf(zodSchema)
      hasJsonForm ||= form !== undefined
      return form ?? 'throw'
    }
    const converted = converter.input({
      target: 'draft-07',
      libraryOptions: { ...libraryOptions, unrepresentable },
    })
    if (hasJsonForm) return converted
    throw error
  }
}

/** A bigint's default is left out, because readers apply it themselves. */
function jsonFormOf({ _zod: { def } }: ZodSchema): object | undefined {
  if (def.type === 'bigint') return { type: 'integer' }
  if (def.type === 'date' && def.coerce === true) return { type: 'string', format: 'date-time' }
  return typeof def.defaultValue === 'bigint' ? {} : undefined
}

/**
 * Drops computed defaults such as `Date.now`. Their values change, so the application would register a new schema version each
 * time it starts. Validation libraries don't mark which defaults are computed. So this function converts the schema twice, one
 * clock tick apart, and drops the defaults that differ.
 */
function withoutComputedDefaults(convert: () => ConvertedSchema): ConvertedSchema {
  const text = JSON.stringify(convert())
  const converted = JSON.parse(text) as ConvertedSchema
  if (!text.includes('"default":')) return converted
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, CLOCK_TICK_MS)
  dropChangedDefaults(converted, convert(), false)
  return converted
}

/** @param hasNames whether the keys are names that the user chose, instead of keywords */
function dropChangedDefaults(first: unknown, second: unknown, hasNames: boolean): void {
  if (typeof first !== 'object' || first === null) return
  for (const [key, value] of Object.entries(first)) {
    const other = (second as Record<string, unknown> | null | undefined)?.[key]
    if (hasNames || key !== 'default')
      dropChangedDefaults(value, other, !hasNames && SCHEMA_MAP_KEYWORDS.has(key))
    else if (JSON.stringify(value) !== JSON.stringify(other)) Reflect.deleteProperty(first, key)
  }
}

/** zod exports a regular expression without its flags, so other validators would reject valid values. */
function dropPatternsWithFlags({ zodSchema, jsonSchema }: ZodConversion): void {
  for (const { _zod } of [zodSchema, ...(zodSchema._zod.def.checks ?? [])]) {
    const { pattern } = _zod.def
    if (pattern === undefined || !/[imsv]/.test(pattern.flags)) continue
    for (const part of [jsonSchema, ...(jsonSchema.allOf ?? [])])
      if (part.pattern === pattern.source) delete part.pattern
  }
}

/**
 * Returns the options that make each library's JSON Schema converter behave the same way: it throws for a type that JSON can't
 * represent, and it leaves custom checks out of the result.
 */
function defaultConverterOptions(vendor: string, schema: StandardSchema): object {
  if (vendor === 'zod') return { override: dropPatternsWithFlags }
  if (vendor === 'valibot') return { overrideAction: ({ jsonSchema }: { jsonSchema: object }) => jsonSchema }
  // A schema without `pipe` is one of ArkType's precompiled validators, which take no options.
  if (vendor !== 'arktype' || !('pipe' in schema)) return {}
  const reject = (what: string) => (): never => {
    throw new TypeError(`JSON can't hold ${what}`)
  }
  const keep = ({ base }: { base: object }): object => base
  return {
    fallback: {
      date: reject('a Date'),
      domain: reject('a bigint or a symbol'),
      proto: reject('an instance of a class'),
      predicate: keep,
    },
  }
}

/** zod's error doesn't name the field, but newer versions pass its path to the `unrepresentable` callback. */
function findUnconvertibleField(converter: JsonSchemaConverter): string {
  let fieldPath: string | undefined
  const unrepresentable = ({
    path,
    zodSchema,
  }: ZodConversion & { path: readonly (string | number)[] }): string => {
    if (jsonFormOf(zodSchema) === undefined)
      fieldPath ??= path.filter((_, index) => path[index - 1] === 'properties').join('.')
    return 'any'
  }
  try {
    converter.input({ target: 'draft-07', libraryOptions: { unrepresentable } })
  } catch {
    // The conversion failed for some reason other than an unrepresentable field. Ignore the error here, because the caller
    // reports it.
  }
  return fieldPath ?? ''
}
