/**
 * How long a group with a config has been missing, as its config history stores it. The time is a sum of steps that coordinators
 * have watched on their monotonic clocks, so no wall clock and no outage can add to it.
 */
import { metadataRecord, type MetadataRecord } from '@millrace/protocol'
import { ConfigHistoryType } from '../image/configs-image.ts'
import type { MetadataImage } from '../image/metadata-image.ts'

export interface GroupConfigAge {
  readonly missingMs: number
  /**
   * An expired config is removed one step later. Until then, DescribeConfigs hides it, so that no client starts to rely on it. A
   * client that tries to create the group waits until the config is valid again, or is gone.
   */
  readonly isExpired: boolean
}

export const NO_AGE: GroupConfigAge = { missingMs: 0, isExpired: false }

const STEPS_PER_RETENTION = 30
const MISSING_MS = 'missing.ms'
const EXPIRED = 'expired'

export function groupConfigStepMs(retentionMs: number): number {
  return Math.ceil(retentionMs / STEPS_PER_RETENTION)
}

export function groupConfigAge({ configs }: Pick<MetadataImage, 'configs'>, groupId: string): GroupConfigAge {
  const history = configs.forResource(ConfigHistoryType.GROUP, groupId)
  return { missingMs: Number(history.get(MISSING_MS) ?? 0), isExpired: history.has(EXPIRED) }
}

export function isSameAge(one: GroupConfigAge, other: GroupConfigAge): boolean {
  return one.missingMs === other.missingMs && one.isExpired === other.isExpired
}

/** @returns nothing if the config has this age already */
export function groupConfigAgeRecords(
  image: Pick<MetadataImage, 'configs'>,
  groupId: string,
  { missingMs, isExpired }: GroupConfigAge,
): MetadataRecord[] {
  const before = groupConfigAge(image, groupId)
  const record = (name: string, value: string | null): MetadataRecord =>
    metadataRecord('ConfigRecord', {
      resourceType: ConfigHistoryType.GROUP,
      resourceName: groupId,
      name,
      value,
    })
  return [
    ...(missingMs === before.missingMs
      ? []
      : [record(MISSING_MS, missingMs === 0 ? null : String(missingMs))]),
    ...(isExpired === before.isExpired ? [] : [record(EXPIRED, isExpired ? '' : null)]),
  ]
}
