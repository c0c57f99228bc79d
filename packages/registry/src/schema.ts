/** The types that the registry, its formats and its clients share. */

export type SchemaType = 'AVRO' | 'PROTOBUF' | 'JSON'

/** A reference to another schema. `name` is an Avro full name, the path of a Protobuf import, or the URI of a `$ref`. */
export interface SchemaReference {
  readonly name: string
  readonly subject: string
  readonly version: number
}

/** A schema's text, together with the texts of all schemas that it references. */
export interface SchemaSource {
  readonly text: string
  /** All directly or indirectly referenced schemas, each listed once and after its dependencies. */
  readonly imports: readonly { readonly name: string; readonly text: string }[]
  /** For a JSON Schema whose imports have references too: which import each reference of each document means. */
  readonly links?: readonly SchemaLink[] | undefined
}

export interface SchemaLink {
  /** The name of the import that has the reference; empty for the schema itself. */
  readonly from: string
  /** The reference's name. */
  readonly name: string
  /** The name of the referenced import. */
  readonly to: string
}

/** `LENIENT` lets a JSON Schema add an optional property to an open object, and remove one from a closed object. */
export type CompatibilityPolicy = 'STRICT' | 'LENIENT'

/** One direction of a comparison. `BACKWARD` means that the new schema reads what the old one wrote. */
export type Direction = 'BACKWARD' | 'FORWARD'

export const SCHEMA_LIMITS = {
  /** The maximum size of one schema's text, in UTF-8 bytes. */
  textBytesMax: 1_000_000,
  /** The maximum number of directly or indirectly referenced schemas. */
  importsMax: 1000,
  /** The maximum total length of a schema and all its imports. */
  sourceLengthMax: 8_000_000,
  /** The maximum nesting depth of types in a schema. */
  depthMax: 100,
} as const
