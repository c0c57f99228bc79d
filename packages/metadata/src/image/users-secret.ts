/**
 * A random text that is written with the cluster's first stored user, and never changes. Servers derive the salts of unknown
 * users from it. It also shows that the cluster has had a user, after all users are deleted.
 */
import { metadataRecord, type MetadataRecord } from '@millrace/protocol'
import type { MetadataImage } from './metadata-image.ts'

/** Kafka has no such resource type, and clients can't query it. */
const RESOURCE = { resourceType: 120, resourceName: 'users' }
const NAME = 'secret'

/** @returns null if the cluster has never had a stored user */
export function usersSecret({ configs }: Pick<MetadataImage, 'configs'>): string | null {
  return configs.forResource(RESOURCE.resourceType, RESOURCE.resourceName).get(NAME) ?? null
}

export function usersSecretRecord(secret: string): MetadataRecord {
  return metadataRecord('ConfigRecord', { ...RESOURCE, name: NAME, value: secret })
}
