/** What serdes and tools need from a format. A payload is all bytes after the schema id, including message indexes. */
import type { Warn } from '@millrace/client'
import type { SchemaSource, SchemaType } from '@millrace/registry'
import type { SchemaShapes } from './value-shape.ts'

/** A schema defined in the application's code. It may not be registered yet. */
export interface LocalSchema {
  readonly type: SchemaType
  readonly text: string
  /** The directly referenced schemas. `SubjectPlanner` finds their subjects. */
  readonly imports: readonly { readonly name: string; readonly schema: LocalSchema }[]
}

/** Decodes from `start` to the end, and throws if the payload is corrupt. Time and memory are bounded by its size. */
export type PayloadDecoder<Out> = (bytes: Buffer, start: number) => Out

/** Returns `prefix` and the payload at `start`, as another schema has it. Throws if that schema can't hold the value exactly. */
export type PayloadConverter = (bytes: Buffer, start: number, prefix: Uint8Array) => Uint8Array

export interface PayloadCodec<Out, In = Out> {
  readonly schema: LocalSchema
  /** The full name of the record or message, or the title of a JSON Schema. */
  readonly recordName: string | null
  /** Returns `prefix` and the payload in one buffer. If the value is invalid, throws an error that names the field. */
  encode(value: In, prefix: Uint8Array): Uint8Array
  /** Called once for each schema id. Throws if the local schema can't read any record written with `writer`. */
  decoderFor(writer: SchemaSource): PayloadDecoder<Out>
}

/** What the command line and the dashboard do with a registered schema. */
export interface FormatTools {
  /**
   * The decoder returns one line of JSON, which `jsonEncoder` can encode again without loss.
   * @param warn is called for the first exception: a Protobuf record with a field or enum value that its own schema lacks
   */
  jsonDecoder(writer: SchemaSource, warn?: Warn): PayloadDecoder<string>
  /**
   * Returns a function that validates JSON text and encodes it as a payload.
   * @param message for Protobuf, the name of the message type to encode. Default: the schema's first message.
   * @param warn gets each doubt about an accepted value once, such as a timestamp that may have another unit
   */
  jsonEncoder(writer: SchemaSource, message?: string, warn?: Warn): (json: string) => Uint8Array
  /** Returns the full name of the Protobuf message that the payload's message indexes select. */
  messageNameOf?(writer: SchemaSource, bytes: Buffer, start: number): string
  /** Describes the JSON of `jsonDecoder` and `jsonEncoder`. Parses the schema only when a shape is first needed. */
  shapes(writer: SchemaSource): SchemaShapes
  prettyPrint(text: string): string
  /**
   * Generates a TypeScript module that exports the type `name` and, for the serde, the constant `${name}Schema`.
   * @param name a valid identifier
   */
  typescript(source: SchemaSource, name: string): string
}
