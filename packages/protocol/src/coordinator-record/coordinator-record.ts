/**
 * The records of `__consumer_offsets` that this software knows, as one union told apart by `type`: Kafka's name of the
 * record. The log is compacted, so the last record of a key holds its state; a record without a value deletes the key.
 */
import {
  fillRecordDefaults,
  indexSchemas,
  type RecordInput,
  type RecordKey,
  type RecordValue,
} from '../schema/define-record.ts'
import type { RecordSchema } from '../schema/define-record.ts'
import { consumerGroupRecords } from './consumer-group-metadata.ts'
import { groupMetadata } from './group-metadata.ts'
import { groupOwner } from './group-owner.ts'
import { formerOffset, legacyOffsetCommit, offsetCommit } from './offset-commit.ts'
import { shareGroupRecords } from './share-group-metadata.ts'

export const coordinatorRecordSchemas = [
  legacyOffsetCommit,
  offsetCommit,
  groupMetadata,
  ...consumerGroupRecords,
  ...shareGroupRecords,
  groupOwner,
  formerOffset,
] as const

type Schema = (typeof coordinatorRecordSchemas)[number]
type KeyedRecord<S> =
  S extends RecordSchema<infer Name>
    ? {
        readonly type: Name
        readonly key: Readonly<RecordKey<S>>
        /** Null if the key is deleted. */
        readonly value: Readonly<RecordValue<S>> | null
      }
    : never

export type CoordinatorRecord = KeyedRecord<Schema>
export type CoordinatorRecordType = Schema['name']
export type CoordinatorRecordOf<Type extends CoordinatorRecordType> = Extract<
  CoordinatorRecord,
  { readonly type: Type }
>
type SchemaOf<Type extends CoordinatorRecordType> = Extract<Schema, { readonly name: Type }>

export const coordinatorSchemas = /* @__PURE__ */ indexSchemas(coordinatorRecordSchemas)

/** Makes a record; fields of the value that are left out get their defaults. @param value null deletes the key */
export function coordinatorRecord<Type extends CoordinatorRecordType>(
  type: Type,
  key: Readonly<RecordKey<SchemaOf<Type>>>,
  value: RecordInput<SchemaOf<Type>> | null,
): CoordinatorRecordOf<Type> {
  const given = value as Readonly<Record<string, unknown>> | null
  const fields = given === null ? null : fillRecordDefaults(coordinatorSchemas.byType.get(type)!, given)
  return { type, key, value: fields } as unknown as CoordinatorRecordOf<Type>
}
