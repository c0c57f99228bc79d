/** Wraps a plain JSON Schema in the Standard Schema validator interface. */
import { messageOf, stringifyExactJson } from '@millrace/base'
import { ConfigError, type StandardSchema } from '@millrace/client'
import type { SchemaSource } from '@millrace/registry'
import { parseJson, printJson } from '@millrace/schema-formats'
import { SchemaDocuments, buildSchemaGraph } from '@millrace/schema-formats/json'
import type { LocalSchema } from '../payload-codec.ts'
import { rejectAmbiguousReferences } from './ambiguous-references.ts'
import { JsonDefaults } from './json-defaults.ts'
import type { RegistrableSchema } from './json-schema-of.ts'
import { JsonValidator } from './json-validator.ts'

/** A JSON Schema with its references and its TypeScript type, as `millrace schema types` writes it. */
export interface JsonSchemaDocument<T> {
  /** The text of the schema. */
  readonly '~schema': string
  /** The texts of the schemas that it refers to, by name. */
  readonly '~references'?: Readonly<Record<string, string>>
  /** Which of those schemas each reference means, if they refer to each other. */
  readonly '~links'?: readonly { readonly from: string; readonly name: string; readonly to: string }[]
  /** Carries the TypeScript type for inference. Never set at runtime. */
  readonly '~type'?: T
}

/** A JSON Schema, parsed or as text. */
type PlainSchema = object | boolean | string

/** Validates for consumers: missing properties get their defaults, even if they are required. */
export interface PlainStandardSchema<T> extends StandardSchema<T> {
  readonly '~registrable': RegistrableSchema
  /** Validates for producers: required properties must be present, because the value is stored without defaults. */
  readonly '~writer': StandardSchema<T>
}

/**
 * Compiles a JSON Schema to a Standard Schema. The `format` keyword is not checked.
 * @param references all directly or indirectly referenced schemas, by their `$id`, their path, or their name in `$ref`
 * @throws ConfigError if the schema is not valid
 */
export function standardSchemaOf<T = unknown>(
  jsonSchema: JsonSchemaDocument<T> | PlainSchema,
  references: Readonly<Record<string, PlainSchema>> = {},
): PlainStandardSchema<T> {
  try {
    const document = Object(jsonSchema) as Partial<JsonSchemaDocument<T>>
    const imports = Object.entries({ ...document['~references'], ...references }).map(([name, schema]) => ({
      name,
      text: toSchemaText(schema),
    }))
    const source = {
      text: toSchemaText(document['~schema'] ?? jsonSchema),
      imports,
      links: document['~links'],
    }
    rejectAmbiguousReferences(source)
    return compile(source)
  } catch (error) {
    throw new ConfigError(`the JSON Schema is not valid: ${messageOf(error)}`)
  }
}

function compile<T>(source: SchemaSource): PlainStandardSchema<T> {
  const root = buildSchemaGraph(source)
  const defaults = new JsonDefaults(root, source)
  const exact = new JsonValidator(root)
  const tolerant = defaults.hasRequiredDefault
    ? new JsonValidator(root, (node, name) => defaults.hasDefault(node, name))
    : null
  const writer = wrapValidator<T>((value) => {
    const issue = exact.findIssue(root, value)
    return issue === null ? { value: value as T } : { issues: [issue] }
  })
  const reader = wrapValidator<T>((value) => {
    const validator = tolerant !== null && exact.findIssue(root, value) !== null ? tolerant : exact
    const issue = validator.findIssue(root, value)
    return issue === null ? { value: defaults.fill([root], value, validator) as T } : { issues: [issue] }
  })
  const recordName = root.title ?? (root.allOf?.length === 1 ? root.allOf[0]!.title : null) ?? null
  return { ...reader, '~writer': writer, '~registrable': { schema: localSchemaOf(source), recordName } }
}

function wrapValidator<T>(validate: StandardSchema<T>['~standard']['validate']): StandardSchema<T> {
  return { '~standard': { version: 1, vendor: 'millrace', validate } }
}

/** Other registries accept neither comments nor a byte order mark, so a schema given as text is reserialized. */
function toSchemaText(schema: PlainSchema): string {
  if (typeof schema === 'string') return printJson(parseJson(schema))
  if (typeof schema === 'boolean') return String(schema)
  // Reject class instances. One passed by mistake would act as an empty schema, which silently accepts every value.
  const isPlain =
    typeof schema === 'object' &&
    schema !== null &&
    Object.getPrototypeOf(Object.getPrototypeOf(schema) ?? schema) === null
  if (!isPlain) throw new TypeError('expected a plain object or its text')
  return stringifyExactJson(schema)
}

function localSchemaOf(source: SchemaSource): LocalSchema {
  const uses = new SchemaDocuments(source).dependencies()
  const texts = new Map(source.imports.map(({ name, text }) => [name, text])).set('', source.text)
  // Null marks a schema that is still being built, to detect reference cycles.
  const built = new Map<string, LocalSchema | null>()
  const build = (name: string): LocalSchema => {
    if (built.get(name) === null)
      throw new TypeError(
        "its references use each other in a circle, which a registry can't store: move them into $defs",
      )
    if (!built.has(name)) {
      built.set(name, null)
      const used = [...(uses.get(name) ?? [])].filter(([, document]) => texts.has(document))
      // An import is also registered alone, so its references must have the names that its own text uses.
      const named = new Map(used.map(([address, document]) => [name === '' ? document : address, document]))
      const imports = Array.from(named, ([reference, document]) => ({
        name: reference,
        schema: build(document),
      }))
      built.set(name, { type: 'JSON', text: texts.get(name)!, imports })
    }
    return built.get(name)!
  }
  return build('')
}
