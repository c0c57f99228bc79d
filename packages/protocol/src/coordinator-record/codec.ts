/**
 * Coordinator records as key and value of a record in `__consumer_offsets`. The key is an int16 type and the key's fields; the
 * value is an int16 version and the value's fields.
 */
import { asBuffer } from '@millrace/base'
import { DecodeError } from '../decode-error.ts'
import { KafkaReader } from '../kafka/reader.ts'
import { decodeFields, recordCodec, recordKeyCodec } from '../kafka/record-codec.ts'
import { KafkaWriter } from '../kafka/writer.ts'
import type { RecordSchema } from '../schema/define-record.ts'
import { type CoordinatorRecord, coordinatorSchemas } from './coordinator-record.ts'
import { offsetCommit } from './offset-commit.ts'

export interface EncodedCoordinatorRecord {
  readonly key: Uint8Array
  /** Null if the key is deleted. */
  readonly value: Uint8Array | null
}

/** A record of an unknown type, written by a newer version or by Kafka. Loading skips it. */
export interface UnknownCoordinatorRecord {
  readonly kind: 'unknown-record'
  readonly recordType: number
}

/** A record that is corrupt or has an unknown version. Loading must fail, because skipping it would give a wrong state. */
export interface UnreadableCoordinatorRecord {
  readonly kind: 'unreadable-record'
  readonly reason: string
}

/** A record of any coordinator, without the types of its schema. */
interface KeyedRecord {
  readonly type: string
  readonly key: object
  readonly value: object | null
}

type SchemaByKey = ReadonlyMap<number, RecordSchema>

const writer = new KafkaWriter()

/** @returns bytes that are never overwritten */
export function encodeCoordinatorRecord(record: CoordinatorRecord): EncodedCoordinatorRecord {
  return encodeKeyedRecord(coordinatorSchemas.byType.get(record.type)!, versionToWrite(record), record)
}

export function encodeKeyedRecord(
  schema: RecordSchema,
  version: number,
  record: Omit<KeyedRecord, 'type'>,
): EncodedCoordinatorRecord {
  writer.begin()
  writer.int16(schema.key)
  recordKeyCodec(schema).encode(writer, record.key)
  const key = writer.finishUnframed()
  if (record.value === null) return { key, value: null }
  writer.begin()
  writer.int16(version)
  recordCodec(schema, version)!.encode(writer, record.value)
  return { key, value: writer.finishUnframed() }
}

/** The versions that Kafka 4.2 writes. Only version 1 of OffsetCommit can carry its own expiry time. */
function versionToWrite(record: CoordinatorRecord): number {
  switch (record.type) {
    case 'OffsetCommit':
      return record.value === null || record.value.expireTimestamp < 0 ? 4 : 1
    case 'GroupMetadata':
      return 3
    default:
      return 0
  }
}

/** The record owns its bytes, so `key` and `value` may be overwritten afterwards. */
export function decodeCoordinatorRecord(
  key: Uint8Array | null,
  value: Uint8Array | null,
): CoordinatorRecord | UnknownCoordinatorRecord | UnreadableCoordinatorRecord {
  return decodeKeyedRecord(coordinatorSchemas.byKey, key, value) as ReturnType<typeof decodeCoordinatorRecord>
}

export function decodeKeyedRecord(
  schemas: SchemaByKey,
  key: Uint8Array | null,
  value: Uint8Array | null,
): KeyedRecord | UnknownCoordinatorRecord | UnreadableCoordinatorRecord {
  try {
    return decode(schemas, key, value)
  } catch (error) {
    if (error instanceof DecodeError) return { kind: 'unreadable-record', reason: error.message }
    throw error
  }
}

function decode(
  schemas: SchemaByKey,
  keyBytes: Uint8Array | null,
  valueBytes: Uint8Array | null,
): KeyedRecord | UnknownCoordinatorRecord {
  if (keyBytes === null) throw new DecodeError('a coordinator record without a key')
  const keyReader = readerOf(keyBytes)
  const recordType = keyReader.int16()
  const schema = schemas.get(recordType)
  if (schema === undefined) return { kind: 'unknown-record', recordType }
  const key = recordKeyCodec(schema).decode(keyReader)
  keyReader.finish()
  const reader = valueBytes === null ? null : readerOf(copyIfRetained(schema, valueBytes))
  const value = reader === null ? null : decodeFields(schema, reader.int16(), reader)
  return { type: schema.name, key, value } as KeyedRecord
}

/**
 * Copies the bytes, because decoded byte fields would otherwise point into a buffer that is reused. OffsetCommit records skip the
 * copy: they have no byte fields, and there may be millions to load.
 */
function copyIfRetained(schema: Parameters<typeof recordCodec>[0], bytes: Uint8Array): Uint8Array {
  return schema === offsetCommit ? bytes : new Uint8Array(bytes)
}

function readerOf(bytes: Uint8Array): KafkaReader {
  return new KafkaReader(asBuffer(bytes))
}
