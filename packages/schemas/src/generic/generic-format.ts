/** The format of `registry.generic()`, which decodes each record with its writer's schema alone. */
import { isBytes } from '@millrace/base'
import type { SerdeFormat } from '../serde-format.ts'
import { genericAvroDecoder } from './generic-avro.ts'
import { genericJsonDecoder } from './generic-json.ts'
import { genericProtobufDecoder } from './generic-protobuf.ts'

const READ_ONLY =
  'registry.generic() only reads. To write, give the topic registry.avro, registry.protobuf or registry.json, or send message.raw to the topic by its name'

export function genericFormat<T>(): SerdeFormat<T | null, T | null> {
  return {
    schema: null,
    recordName: null,
    decoderFor(writer, type) {
      if (type === 'AVRO') return genericAvroDecoder(writer)
      if (type === 'PROTOBUF') return genericProtobufDecoder(writer)
      if (type === 'JSON') return genericJsonDecoder(writer)
      throw new Error(`the schema type ${String(type)} is not supported`)
    },
    createSerde: (read) => ({
      encode(value) {
        if (value === null) return null
        throw new TypeError(READ_ONLY)
      },
      decode: (stored) => (stored === null ? null : (read(stored) as T)),
    }),
  }
}

/** Text that is equal for equal keys, whatever the order of their fields, and whether an integer is a number or a bigint. */
export function keyTextOf(key: unknown): string {
  if (typeof key === 'string') return JSON.stringify(key)
  if (typeof key !== 'object' || key === null)
    return Number.isInteger(key) ? String(BigInt(key as number)) : String(key)
  if (key instanceof Date) return `date:${key.getTime()}`
  if (isBytes(key)) return `bytes:${Buffer.from(key).toString('hex')}`
  if (Array.isArray(key)) return `[${key.map(keyTextOf).join()}]`
  const fields = Object.entries(key).map(([name, value]) => `${JSON.stringify(name)}:${keyTextOf(value)}`)
  return `{${fields.toSorted().join()}}`
}
