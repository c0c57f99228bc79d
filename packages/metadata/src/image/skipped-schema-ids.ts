/**
 * Counts the schema ids that the registry must skip, because records of `_schemas` were lost. Records and caches elsewhere may
 * still hold the ids of the lost schemas. The count only grows, and `_schemas` records how much of it has been skipped already.
 */
import { metadataRecord, type MetadataRecord } from '@millrace/protocol'
import type { MetadataImage } from './metadata-image.ts'

/** The config resource that stores the count. Kafka has no such resource type, and clients can't query it. */
const RESOURCE = { resourceType: 120, resourceName: 'schemas' }
const NAME = 'ids.skipped'
const ID_MAX = 2 ** 31 - 1

/** A restore skips the most, because it also loses the skips that happened after the backup. */
const IDS_SKIPPED = { restore: 1_000_000, deletion: 500_000, uncleanElection: 100_000 } as const

export function skippedSchemaIds({ configs }: Pick<MetadataImage, 'configs'>): number {
  return Number(configs.forResource(RESOURCE.resourceType, RESOURCE.resourceName).get(NAME) ?? 0)
}

/** The count after a loss. A step is at most a thousandth of the remaining ids, so that daily restore tests don't use them up. */
export function skipSchemaIds(skipped: number, loss: keyof typeof IDS_SKIPPED): number {
  return skipped + Math.min(IDS_SKIPPED[loss], Math.floor((ID_MAX - skipped) / 1000))
}

export function skippedSchemaIdsRecord(skipped: number): MetadataRecord {
  return metadataRecord('ConfigRecord', { ...RESOURCE, name: NAME, value: String(skipped) })
}
