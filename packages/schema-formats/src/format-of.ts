import type { SchemaType } from '@millrace/registry'
import type { SchemaFormat } from './schema-format.ts'

const LOADERS: Readonly<Record<SchemaType, () => Promise<SchemaFormat>>> = {
  AVRO: async () => (await import('./avro/avro-format.ts')).avroFormat,
  PROTOBUF: async () => (await import('./protobuf/protobuf-format.ts')).protobufFormat,
  JSON: async () => (await import('./json/json-format.ts')).jsonFormat,
}

const loaded: Partial<Record<SchemaType, SchemaFormat>> = {}

/** Loads a format and its libraries at first use. Later calls import nothing, so they work in virtual time. */
export async function formatOf(type: SchemaType): Promise<SchemaFormat> {
  return (loaded[type] ??= await LOADERS[type]())
}
