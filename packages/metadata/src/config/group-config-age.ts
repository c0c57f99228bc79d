/**
 * How long a group with a config has been missing, as its config history stores it. The time is a sum of equal steps, so a wrong
 * clock or an outage adds at most one step. The start of the current step is stored too, so that the next coordinator continues it.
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
/** The value is `missingMs` and a wall time. Release 0.6.0 changes the age without it, which makes it invalid. */
const STEP_START = 'step.start'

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

/** @returns the wall time at which the current step began; null if it has not begun */
export function groupConfigStepStartMs(
  image: Pick<MetadataImage, 'configs'>,
  groupId: string,
): number | null {
  const value = image.configs.forResource(ConfigHistoryType.GROUP, groupId).get(STEP_START)
  const [missingMs, startMs] = value?.split(' ').map(Number) ?? []
  return missingMs === groupConfigAge(image, groupId).missingMs ? startMs! : null
}

/** @returns nothing if the config has this age and step start already */
export function groupConfigAgeRecords(
  image: Pick<MetadataImage, 'configs'>,
  groupId: string,
  { missingMs, isExpired }: GroupConfigAge,
  stepStartMs: number | null = null,
): MetadataRecord[] {
  const resource = { resourceType: ConfigHistoryType.GROUP, resourceName: groupId }
  const before = image.configs.forResource(ConfigHistoryType.GROUP, groupId)
  const values = {
    [MISSING_MS]: missingMs === 0 ? null : String(missingMs),
    [EXPIRED]: isExpired ? '' : null,
    [STEP_START]: stepStartMs === null ? null : `${missingMs} ${stepStartMs}`,
  }
  return Object.entries(values).flatMap(([name, value]) =>
    value === (before.get(name) ?? null) ? [] : metadataRecord('ConfigRecord', { ...resource, name, value }),
  )
}
