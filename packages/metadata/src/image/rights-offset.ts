/**
 * The offset of the last request to change ACLs, users or quotas. It is stored with each such request, even one that changes nothing,
 * so a node that has applied this offset has seen the request.
 */
import { NO_OFFSET, type Offset } from '@millrace/base'
import { metadataRecord, type MetadataRecord } from '@millrace/protocol'
import type { MetadataImage } from './metadata-image.ts'

/** Kafka has no such resource type, and clients can't query it. */
const ENTRY = { resourceType: 120, resourceName: 'rights', name: 'offset' }

export function rightsOffset({ configs }: Pick<MetadataImage, 'configs'>): Offset {
  return Number(
    configs.forResource(ENTRY.resourceType, ENTRY.resourceName).get(ENTRY.name) ?? NO_OFFSET,
  ) as Offset
}

/** @param offset that of the record itself */
export function rightsOffsetRecord(offset: Offset): MetadataRecord {
  return metadataRecord('ConfigRecord', { ...ENTRY, value: String(offset) })
}
