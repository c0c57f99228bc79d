/** Makes the schema registry skip ids when a decision may cost `_schemas` its records. */
import {
  ConfigResourceType,
  SCHEMAS_TOPIC,
  skippedSchemaIds,
  skippedSchemaIdsRecord,
  skipSchemaIds,
} from '@millrace/metadata'
import type { MetadataImage, MetadataRecord } from '@millrace/metadata'

const POLICY = 'cleanup.policy'

export function schemaIdSkipRecord(
  image: MetadataImage,
  loss: Parameters<typeof skipSchemaIds>[1],
): MetadataRecord {
  return skippedSchemaIdsRecord(skipSchemaIds(skippedSchemaIds(image), loss))
}

/** Whether these config changes expose `_schemas` to retention and DeleteRecords. The registry writes nothing until they are undone. */
export function exposesSchemasToDeletion(records: readonly MetadataRecord[]): boolean {
  return records.some(
    (record) =>
      record.type === 'ConfigRecord' &&
      record.resourceType === ConfigResourceType.TOPIC &&
      record.resourceName === SCHEMAS_TOPIC &&
      record.name === POLICY &&
      (record.value ?? 'delete').includes('delete'),
  )
}
