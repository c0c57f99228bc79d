export type { SchemaType } from '@millrace/registry'
export type { AvroDocument, AvroInput, AvroOptions, AvroOutput, AvroSchema } from './avro/avro-inference.ts'
export type { RegistryHttpOptions } from './http-transport.ts'
