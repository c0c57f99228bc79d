/** The part of a registry's serde that depends on the format. Avro and Protobuf have a codec, and JSON has a validator. */
import type { Serde } from '@millrace/client'
import type { SchemaSource, SchemaType } from '@millrace/registry'
import { PREFIX_BYTES } from './framing.ts'
import type { LocalSchema, PayloadCodec, PayloadDecoder } from './payload-codec.ts'

export interface SerdeFormat<Out, In> {
  /** Null for a serde that reads with the writer's schema alone. */
  readonly schema: LocalSchema | null
  readonly recordName: string | null
  /** Called once for each schema id. Throws if the local schema can't read any record written with `writer`. */
  decoderFor(writer: SchemaSource, type: SchemaType): PayloadDecoder<unknown>
  /** @param read decodes a record with its writer's schema @returns a serde that leaves zeroed bytes for the schema id */
  createSerde(read: (stored: Buffer | null) => unknown): Serde<Out, In>
}

const EMPTY_PREFIX = new Uint8Array(PREFIX_BYTES)
const EMPTY_PREFIX_TEXT = '\0'.repeat(PREFIX_BYTES)

export function codecFormat<Out, In>(codec: PayloadCodec<Out, In>): SerdeFormat<Out, In> {
  const encode = (value: In): Uint8Array => codec.encode(value, EMPTY_PREFIX)
  return {
    schema: codec.schema,
    recordName: codec.recordName,
    decoderFor: (writer) => codec.decoderFor(writer),
    createSerde: (read) => ({ encode, decode: read as Serde<Out>['decode'] }),
  }
}

/**
 * Creates the JSON format. Its decoder ignores the writer's schema and only locates the text. `reading` and `writing` must be
 * `json(schema)` serdes, because those also accept bytes with a start.
 */
export function validatorFormat<Out, In>(
  reading: Serde<Out, In>,
  writing: Serde<Out, In>,
  { schema, recordName }: Pick<SerdeFormat<Out, In>, 'schema' | 'recordName'>,
): SerdeFormat<Out, In> {
  const validation = reading.validation!
  return {
    schema,
    recordName,
    decoderFor: () => (bytes, start) => ({ bytes, start }),
    createSerde: (read) => ({
      encode: (value) => withEmptyPrefix(writing.encode(value)),
      decode: (stored) => reading.decode(read(stored) as Buffer),
      validation: {
        mayBeAsync: () => validation.mayBeAsync(),
        isOneWay: () => validation.isOneWay?.() === true,
        check: (value) => writing.validation!.check(value),
        encode: (value) => withEmptyPrefix(validation.encode(value)),
        decode: async (stored) => await validation.decode(read(stored) as Buffer),
      },
    }),
  }
}

function withEmptyPrefix(text: unknown): Buffer {
  return Buffer.from(EMPTY_PREFIX_TEXT + (text as string))
}
