/**
 * Which principal a topic, a long value of a topic's config, or a group's config counts against in the cluster's shared limits.
 * An owner has no rights from that.
 *
 * Owners are entries of the resource's config history, which every release keeps in its snapshots and removes with the topic.
 */
import type { PrincipalUsage } from '@millrace/base'
import { ConfigHistoryType, type MetadataImage, type MetadataRecord, OWNER_KEY } from '@millrace/metadata'
import { metadataRecord } from '@millrace/protocol'
import type { FullTable } from './decision.ts'

/** Owns whatever has no stored owner: everything in a cluster without authentication, and what earlier releases created. */
export const DEFAULT_OWNER = 'User:ANONYMOUS'

/** Where an owner is stored. */
export interface OwnerEntry {
  readonly resourceType: number
  readonly resourceName: string
  readonly name: string
}

export function topicOwnerEntry(topic: string): OwnerEntry {
  return { resourceType: ConfigHistoryType.TOPIC, resourceName: topic, name: OWNER_KEY }
}

export function topicValueOwnerEntry(topic: string, key: string): OwnerEntry {
  return { ...topicOwnerEntry(topic), name: `${OWNER_KEY}.${key}` }
}

export function groupConfigOwnerEntry(groupId: string): OwnerEntry {
  return { resourceType: ConfigHistoryType.GROUP, resourceName: groupId, name: OWNER_KEY }
}

export function isOwnerEntry({ resourceType, name }: OwnerEntry): boolean {
  const isHistory = resourceType === ConfigHistoryType.TOPIC || resourceType === ConfigHistoryType.GROUP
  return isHistory && (name === OWNER_KEY || name.startsWith(`${OWNER_KEY}.`))
}

export function ownerOf(
  { configs }: MetadataImage,
  { resourceType, resourceName, name }: OwnerEntry,
): string {
  return configs.forResource(resourceType, resourceName).get(name) ?? DEFAULT_OWNER
}

/** @returns nothing if the principal is the owner already */
export function ownerRecords(
  image: MetadataImage,
  entry: OwnerEntry,
  principal = DEFAULT_OWNER,
): MetadataRecord[] {
  if (ownerOf(image, entry) === principal) return []
  return [metadataRecord('ConfigRecord', { ...entry, value: principal === DEFAULT_OWNER ? null : principal })]
}

export function describeFullTable(table: string, usage: PrincipalUsage, remedy: string): FullTable {
  const { principal = DEFAULT_OWNER, held = 0 } = usage.largest() ?? {}
  return { table, largestHolder: principal, held, total: usage.total, remedy }
}
