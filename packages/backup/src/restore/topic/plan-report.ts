/** Describes a restore's plan for the user who has to confirm it. */
import { plural, sumField } from '@millrace/base'
import type { ResponseInputOf } from '@millrace/protocol'
import { headOf, lineageOf, type RestoredGroups } from '../../core/restore-rules.ts'
import type { PartitionOutcome } from './partition-jobs.ts'
import {
  type InPlacePlan,
  isRestoredFrom,
  type NewTopicPlan,
  type RestoreDependencies,
  type RestorePlan,
  TIERING_KEY,
} from './restore-plan.ts'
import { describeBackup, listVersions } from './topic-backups.ts'

type Response = ResponseInputOf<'RestoreTopic'>
type PartitionReport = NonNullable<Response['partitions']>[number]

const NO_KEYS = { restoredKeys: 0, deletedKeys: 0 }

export function reportPlan(
  plan: RestorePlan,
  groups: RestoredGroups,
  keys: readonly PartitionOutcome[],
): Response {
  return {
    method: plan.method,
    backupId: plan.backup.name.id,
    backupAtMs: plan.backup.name.atMs,
    bytes: plan.source.partitions.reduce((sum, { head }) => sum + (head?.bytes ?? 0), 0),
    newerWrites: 'heads' in plan ? null : plan.newerWrites,
    partitions: 'heads' in plan ? reportNewPartitions(plan) : reportLivePartitions(plan, keys),
    configs: plan.changes,
    offsets: groups.flatMap(({ groupId, offsets }) =>
      offsets.map(({ partition, offset }) => ({ groupId, partition, offset })),
    ),
  }
}

/** @throws BackupError, ObjectStoreError */
export async function listWarnings(dependencies: RestoreDependencies, plan: RestorePlan): Promise<string[]> {
  const { backup, source } = plan
  const stale = (backup.stale ?? [])
    .filter(({ topic }) => topic === source.name)
    .map(({ partition, atMs, reason }) => {
      const state = atMs < 0 ? 'no records of it' : `it as of ${new Date(atMs).toISOString()}`
      return `${source.name}-${partition} could not be backed up (${reason}), so the backup has ${state}`
    })
  const ofMethod = 'heads' in plan ? newTopicWarnings(plan) : await inPlaceWarnings(dependencies, plan)
  return [...stale, ...ofMethod]
}

function reportNewPartitions({ heads, source, lostOffsets, liveRanges }: NewTopicPlan): PartitionReport[] {
  return heads.map(({ origin }, partition) => {
    const { startOffset, endOffset } = headOf(source, partition)
    const live = liveRanges[partition] ?? { startOffset: 0, endOffset: 0 }
    const keptOffsets = live.endOffset - live.startOffset
    return {
      startOffset,
      endOffset,
      lostOffsets: lostOffsets[partition]!,
      nextOffset: origin!.nextOffset,
      keptOffsets,
      ...NO_KEYS,
    }
  })
}

function reportLivePartitions(
  { liveRanges, ranges, source, newerWrites }: InPlacePlan,
  keys: readonly PartitionOutcome[],
): PartitionReport[] {
  return liveRanges.map((live, partition) => {
    const restoredEnd = newerWrites === 'keep' ? live.startOffset : Infinity
    const heads = ranges[partition]!.flatMap(({ head: { startOffset, endOffset } }) =>
      startOffset < restoredEnd ? [{ startOffset, endOffset: Math.min(endOffset, restoredEnd) }] : [],
    )
    const deletedOffsets =
      newerWrites === 'revert' ? 0 : live.startOffset - headOf(source, partition).startOffset
    const { restoredKeys = 0, deletedKeys = 0 } = keys[partition] ?? {}
    return {
      startOffset: heads[0]?.startOffset ?? live.startOffset,
      endOffset: heads.at(-1)?.endOffset ?? live.startOffset,
      lostOffsets: Math.max(
        0,
        deletedOffsets - (sumField(heads, 'endOffset') - sumField(heads, 'startOffset')),
      ),
      nextOffset: newerWrites === null ? live.startOffset : live.endOffset,
      keptOffsets: live.endOffset - live.startOffset,
      restoredKeys,
      deletedKeys,
    }
  })
}

function newTopicWarnings({ name, source, later, live, config, heads }: NewTopicPlan): string[] {
  const warnings: string[] = []
  const newest = later.findLast(({ topic }) => topic.id === source.id)
  const more =
    newest?.topic.partitions.reduce(
      (sum, { head }, at) => sum + (head?.endOffset ?? 0) - headOf(source, at).endOffset,
      0,
    ) ?? 0
  if (name === source.name && more > 0)
    warnings.push(
      `${describeBackup(newest!.name)} has ${plural(more, 'more offset')} of the deleted topic. To get them, use --backup=${newest!.name.id}`,
    )
  if (live !== undefined && live.partitions.length !== source.partitions.length)
    warnings.push(
      `the existing topic has ${plural(live.partitions.length, 'partition')} and the backup ${source.partitions.length}, and every record stays in its partition. So one key's records may be in several of the ${heads.length}`,
    )
  if (
    name !== source.name &&
    (config['confluent.key.schema.validation'] || config['confluent.value.schema.validation'])
  )
    warnings.push(
      `the topic validates schemas, so it accepts writes only once they are registered for the subjects of ${name}`,
    )
  return warnings
}

async function inPlaceWarnings(dependencies: RestoreDependencies, plan: InPlacePlan): Promise<string[]> {
  const { name, method, changes, live, backup, request } = plan
  const warnings: string[] = []
  if (plan.shortensRetention)
    warnings.push(
      `the backup's config retains less than the present one, so ${name} may lose records. If the backup already has the mistake, choose an earlier one`,
    )
  if (plan.newerWrites === 'revert' && plan.hasDeleted && request.newerWrites === null)
    warnings.push(
      `${name} has also lost old records. To get only those back, and keep the writes since the backup, add --newer keep`,
    )
  if (changes.some((change) => change.name === TIERING_KEY) && method === 'prepend')
    warnings.push(`${name} becomes a tiered topic, because the restored records are read from object storage`)
  if (method === 'prepend')
    warnings.push(
      'a group that has skipped the deleted records reads them only after `millrace group reset-offsets`',
    )
  if (method !== 'none' || isRestoredFrom(live, backup) || request.newName !== null) return warnings
  const isEarlier = ({ number }: { readonly number: number }): boolean => number < backup.name.number
  const other = (await listVersions(dependencies, name, isEarlier)).findLast(
    ({ topic }) => !lineageOf(live).includes(topic.id),
  )
  if (other !== undefined)
    warnings.push(
      `an earlier topic of this name was deleted. It is in ${describeBackup(other.name)}. To restore it, use --backup=${other.name.id}`,
    )
  return warnings
}
