/** The formats for serdes. They are imported statically, because a simulation's clock would run on during a dynamic import. */
import type { SchemaType } from '@millrace/registry'
import type { SchemaFormat } from '@millrace/schema-formats'
import { avroFormat } from '@millrace/schema-formats/avro'
import { jsonFormat } from '@millrace/schema-formats/json'
import { protobufFormat } from '@millrace/schema-formats/protobuf'

export const SCHEMA_FORMATS: Readonly<Record<SchemaType, SchemaFormat>> = {
  AVRO: avroFormat,
  JSON: jsonFormat,
  PROTOBUF: protobufFormat,
}
