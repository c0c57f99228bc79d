/** Encodes payloads as Avro binary, except that Confluent's format omits the length prefix if the schema is just `bytes`. */
import type { AvroType } from '@millrace/schema-formats/avro'
import type { PayloadDecoder } from '../payload-codec.ts'
import { avroDecoder } from './avro-decoder.ts'
import { avroEncoder } from './avro-encoder.ts'
import type { ValueStyle } from './value-style.ts'

export function payloadEncoder(type: AvroType, style: ValueStyle): ReturnType<typeof avroEncoder> {
  const encode = avroEncoder(type, style)
  if (type.kind !== 'bytes') return encode
  const withoutLength = avroDecoder(type, type, 'raw')
  return (value, prefix = new Uint8Array()) =>
    Buffer.concat([prefix, withoutLength(encode(value), 0) as Buffer])
}

export function payloadDecoder(
  reader: AvroType,
  writer: AvroType,
  style: ValueStyle,
): PayloadDecoder<unknown> {
  const decode = avroDecoder(reader, writer, style)
  if (writer.kind !== 'bytes') return decode
  const withLength = avroEncoder(writer, 'raw')
  return (bytes, start) => decode(withLength(bytes.subarray(start)), 0)
}
