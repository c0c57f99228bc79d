/** The records of `_schemas`. They use Confluent's format, so mirroring the topic migrates a registry in either direction. */
import { isObject, isPositiveInt, type JsonObject, tryParseJson } from './json-value.ts'
import type { SchemaReference, SchemaType } from './schema.ts'

export const SCHEMA_TYPES: readonly SchemaType[] = ['JSON', 'PROTOBUF', 'AVRO']

/** The content that a schema id identifies. */
export interface SchemaContent {
  readonly schemaType: SchemaType
  readonly references: readonly SchemaReference[]
  readonly metadata: JsonObject | undefined
  readonly ruleSet: JsonObject | undefined
  readonly schema: string
}

export interface SchemaValue extends SchemaContent {
  readonly id: number
  /** Undefined in records written by older registries. */
  readonly guid: string | undefined
  readonly deleted: boolean
}

/** A null value is a tombstone, and a null subject stands for the whole registry. */
export type RegistryRecord =
  | {
      readonly type: 'SCHEMA'
      readonly subject: string
      readonly version: number
      readonly value: SchemaValue | null
      /** Whether another registry wrote the record. Detected by a missing `references` field, which Millrace always writes. */
      readonly isForeign?: boolean
    }
  | { readonly type: 'CONFIG' | 'MODE'; readonly subject: string | null; readonly value: JsonObject | null }
  /** Soft-deletes the subject's versions up to `version`. */
  | { readonly type: 'DELETE_SUBJECT'; readonly subject: string; readonly version: number | null }
  /**
   * Records the highest schema id, so that it is not reused after a hard deletion. Stored as a NOOP, which other
   * registries skip. `skipped` says how many of the ids that the cluster has set aside are included in `id`.
   */
  | { readonly type: 'LAST_ID'; readonly id: number; readonly skipped: number }

export type DecodedRecord =
  | RegistryRecord
  /** Confluent's registry writes a NOOP at each start. It has no value, so compaction drops it. */
  | { readonly type: 'FOREIGN_NOOP' }
  /**
   * A record that the registry ignores. `problem` says what is wrong with it, and is null if the record only has an unsupported
   * type. If the record holds a schema that can't be read, `id` is that schema's id.
   */
  | { readonly type: 'SKIPPED'; readonly problem: string | null; readonly id?: number }

export interface EncodedRecord {
  readonly key: string
  readonly value: string | null
}

const LAST_ID_SUBJECT = '__millrace_last_id'

/** Key fields are written in the same order as Confluent's, because compaction compares keys as bytes. */
export function encodeRecord(record: RegistryRecord): EncodedRecord {
  if (record.type === 'LAST_ID')
    return toEncodedRecord(
      { keytype: 'NOOP', subject: LAST_ID_SUBJECT, magic: 0 },
      { id: record.id, skipped: record.skipped || undefined },
    )
  const { type: keytype, subject } = record
  if (record.type === 'SCHEMA') {
    const { version, value } = record
    return toEncodedRecord({ keytype, subject, version, magic: 1 }, value && { subject, version, ...value })
  }
  const key = { keytype, subject, magic: 0 }
  if (record.type === 'DELETE_SUBJECT')
    return toEncodedRecord(key, record.version === null ? null : { subject, version: record.version })
  return toEncodedRecord(key, record.value && { subject: subject ?? undefined, ...record.value })
}

/** Skips a malformed record instead of throwing, because any authorized client can write anything to the topic. */
export function decodeRecord(keyText: string | null, valueText: string | null): DecodedRecord {
  const key = tryParseJson(keyText ?? '')
  if (!isObject(key)) return skippedRecord('its key is not a JSON object')
  const { keytype: type, subject = null, version } = key
  // Some tools copy a tombstone as an empty value.
  const value = valueText === null || valueText === '' ? null : tryParseJson(valueText)
  if (value !== null && !isObject(value)) return skippedRecord('its value is not a JSON object')
  if (subject !== null && typeof subject !== 'string') return skippedRecord('its subject is not text')
  // Skip other schema contexts, because their ids would collide with those of the default context.
  if (subject?.startsWith(':.') === true) return skippedRecord('contexts are not supported')
  switch (type) {
    case 'NOOP':
      if (subject !== LAST_ID_SUBJECT) return { type: 'FOREIGN_NOOP' }
      return isPositiveInt(value?.['id'])
        ? {
            type: 'LAST_ID',
            id: value['id'],
            skipped: isPositiveInt(value['skipped']) ? value['skipped'] : 0,
          }
        : skippedRecord('it has no id')
    case 'CONFIG':
    case 'MODE':
      return { type, subject, value: value && stripEnvelopeFields(value) }
    case 'DELETE_SUBJECT':
      if (subject === null) return skippedRecord('it has no subject')
      return { type, subject, version: isPositiveInt(value?.['version']) ? value['version'] : null }
    case 'SCHEMA': {
      if (subject === null || !isPositiveInt(version))
        return skippedRecord('its key lacks the subject or the version')
      const schema = value && parseSchemaValue(value)
      const isForeign = value !== null && value['references'] === undefined
      if (schema !== undefined) return { type, subject, version, value: schema, isForeign }
      const id = value?.['id']
      return { type: 'SKIPPED', problem: 'its value is not a schema', id: isPositiveInt(id) ? id : 0 }
    }
    default:
      return skippedRecord(null)
  }
}

export function isReference(value: unknown): value is SchemaReference {
  if (!isObject(value)) return false
  const { name, subject, version } = value
  return typeof name === 'string' && typeof subject === 'string' && (isPositiveInt(version) || version === -1)
}

function parseSchemaValue(value: JsonObject): SchemaValue | undefined {
  const { id, guid, schema, metadata, ruleSet } = value
  const schemaType = SCHEMA_TYPES.find((type) => type === (value['schemaType'] ?? 'AVRO'))
  const references = value['references'] ?? []
  if (!(isPositiveInt(id) || id === 0) || typeof schema !== 'string' || schemaType === undefined)
    return undefined
  if (!Array.isArray(references) || !references.every(isReference)) return undefined
  return {
    id,
    guid: typeof guid === 'string' ? guid : undefined,
    schemaType,
    references: references.map(({ name, subject, version }) => ({ name, subject, version })),
    metadata: isObject(metadata) ? metadata : undefined,
    ruleSet: isObject(ruleSet) ? ruleSet : undefined,
    schema,
    deleted: value['deleted'] === true,
  }
}

function stripEnvelopeFields(value: JsonObject): JsonObject {
  return Object.fromEntries(
    Object.entries(value).filter(([name]) => !['subject', 'offset', 'ts'].includes(name)),
  )
}

function toEncodedRecord(key: object, value: object | null): EncodedRecord {
  return { key: JSON.stringify(key), value: value && JSON.stringify(value) }
}

function skippedRecord(problem: string | null): DecodedRecord {
  return { type: 'SKIPPED', problem }
}
