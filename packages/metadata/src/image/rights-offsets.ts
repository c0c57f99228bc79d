/** The offsets of changes of ACLs, users and quotas that the next active controller must know. */
import { NO_OFFSET, type Offset } from '@millrace/base'
import { metadataRecord, type MetadataRecord } from '@millrace/protocol'
import type { MetadataImage } from './metadata-image.ts'

/**
 * - `requested`: of the last request, even one that changed nothing. A node that has applied this offset has seen the request.
 * - `revoked`: of the last revocation, until every node is known to enforce it.
 */
type Name = 'requested' | 'revoked'

/** Kafka has no such resource type, and clients can't query it. */
const RESOURCE = { resourceType: 120, resourceName: 'rights' }

export function rightsOffset({ configs }: Pick<MetadataImage, 'configs'>, name: Name): Offset {
  const entries = configs.forResource(RESOURCE.resourceType, RESOURCE.resourceName)
  return Number(entries.get(name) ?? NO_OFFSET) as Offset
}

export function rightsOffsetRecord(name: Name, offset: Offset): MetadataRecord {
  return metadataRecord('ConfigRecord', { ...RESOURCE, name, value: String(offset) })
}
