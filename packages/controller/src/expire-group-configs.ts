/**
 * ExpireGroupConfigs: ages the configs of missing groups, marks them as expired, and removes them one step later.
 *
 * Invariant: a config is removed only if the group's current coordinator has seen it expired and the group missing. That
 * coordinator and its successors create no group whose config is expired. So no group that exists loses its config.
 */
import { PrincipalUsage } from '@millrace/base'
import {
  type ConfigEntries,
  ConfigResourceType,
  groupConfigAge,
  groupConfigAgeRecords,
  groupConfigStepMs,
  groupIdsWithOverrides,
  GROUPS_TOPIC,
  isSameAge,
  type MetadataImage,
  type MetadataRecord,
  NO_AGE,
} from '@millrace/metadata'
import {
  coordinatorPartitionFor,
  metadataRecord,
  type RequestOf,
  type ResponseInputOf,
} from '@millrace/protocol'
import type { Decision, DecisionContext, ExpiredGroupConfig } from './decision.ts'
import { groupConfigOwnerEntry, ownerOf, ownerRecords } from './owners.ts'

/**
 * A share group that starts without its config may skip or lose records, and people configure a group long before its first
 * deploy. So such a config is kept this many times longer, unless its owner leaves more of them behind than a person would.
 */
const SHARE_RETENTION_FACTOR = 12
const MISSING_GROUPS_PER_OWNER_MAX = 100

/** An outdated entry of the request is ignored, because its sender reports again. */
export function handleExpireGroupConfigs(
  { retentionMs, usedGroups, missingGroups, startedSteps }: RequestOf<'ExpireGroupConfigs'>,
  { image }: Pick<DecisionContext, 'image'>,
): Decision<ResponseInputOf<'ExpireGroupConfigs'>> {
  const records = usedGroups.flatMap((groupId) => groupConfigAgeRecords(image, groupId, NO_AGE))
  for (const { groupId, startMs } of startedSteps)
    if (image.configs.forResource(ConfigResourceType.GROUP, groupId).size > 0)
      records.push(...groupConfigAgeRecords(image, groupId, groupConfigAge(image, groupId), startMs))
  const expiredGroupConfigs: ExpiredGroupConfig[] = []
  const missingByOwner = countMissingGroups(image)
  for (const report of missingGroups) {
    const { groupId } = report
    const entries = image.configs.forResource(ConfigResourceType.GROUP, groupId)
    if (entries.size === 0 || report.coordinatorEpoch !== coordinatorEpochOf(image, groupId)) continue
    if (!isSameAge(report, groupConfigAge(image, groupId))) continue
    const owner = ownerOf(image, groupConfigOwnerEntry(groupId))
    if (report.isExpired) {
      records.push(...removalRecords(image, groupId, entries))
      expiredGroupConfigs.push({ groupId, owner, entries })
      continue
    }
    const isKeptLonger =
      isForShareGroup(entries) && missingByOwner.heldBy(owner) <= MISSING_GROUPS_PER_OWNER_MAX
    const missingMs = report.missingMs + groupConfigStepMs(retentionMs)
    // The first step may have begun before the config's last change, so it doesn't count.
    const isExpired = report.missingMs >= retentionMs * (isKeptLonger ? SHARE_RETENTION_FACTOR : 1)
    records.push(...groupConfigAgeRecords(image, groupId, { missingMs, isExpired }))
  }
  return { records, response: { removedCount: expiredGroupConfigs.length }, expiredGroupConfigs }
}

function isForShareGroup(entries: ConfigEntries): boolean {
  return [...entries.keys()].some((name) => !name.startsWith('consumer.'))
}

function coordinatorEpochOf({ topics }: MetadataImage, groupId: string): number {
  const partitions = topics.byName(GROUPS_TOPIC)?.partitions
  return partitions?.[coordinatorPartitionFor(groupId, partitions.length)]!.leaderEpoch ?? -1
}

function countMissingGroups(image: MetadataImage): PrincipalUsage {
  const usage = new PrincipalUsage()
  for (const groupId of groupIdsWithOverrides(image))
    if (groupConfigAge(image, groupId).missingMs > 0)
      usage.add(ownerOf(image, groupConfigOwnerEntry(groupId)), 1)
  return usage
}

function removalRecords(image: MetadataImage, groupId: string, entries: ConfigEntries): MetadataRecord[] {
  const resource = { resourceType: ConfigResourceType.GROUP, resourceName: groupId }
  return [
    ...[...entries.keys()].map((name) => metadataRecord('ConfigRecord', { ...resource, name, value: null })),
    ...groupConfigAgeRecords(image, groupId, NO_AGE),
    ...ownerRecords(image, groupConfigOwnerEntry(groupId)),
  ]
}
