import { formatProto, loadProto } from '@millrace/schema-formats/protobuf'
import type { FormatTools } from '../payload-codec.ts'
import { MessageIndexes } from './message-indexes.ts'
import { jsonDecoder, jsonEncoder } from './protobuf-json.ts'
import { protobufTypescript } from './protobuf-typescript.ts'
import { protobufShapes } from './protobuf-value-shape.ts'

export const protobufTools: Required<FormatTools> = {
  jsonDecoder,
  jsonEncoder,
  messageNameOf: (writer, bytes, start) =>
    new MessageIndexes(loadProto(writer).desc).read(bytes.subarray(start)).message.typeName,
  prettyPrint: formatProto,
  shapes: protobufShapes,
  typescript: protobufTypescript,
}
