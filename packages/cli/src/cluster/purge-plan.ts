/** Finds out what purging a topic would delete, and which groups have not read it. It changes nothing. */
import { mapConcurrent, sumField } from '@millrace/base'
import { type Admin, MillraceError, partitionName, type TopicDescription } from '@millrace/client'
import { fetchOffsetRanges } from '@millrace/operations'
import { fetchApplication } from '@millrace/operations/applications'
import { partitionLag, sharePartitionLag } from '@millrace/operations/lag'
import { abbreviatedList } from '@millrace/operations/phrases'
import { CliError } from '../program/cli-error.ts'

export interface PurgePlan {
  readonly topic: string
  readonly topicId: TopicDescription['topicId']
  readonly records: number
  /** False if compaction or transactions may have left offsets without records that `records` includes. */
  readonly isExact: boolean
  /** The partitions that have something to delete. Each ends at its last stable offset, so that no open transaction is cut in two. */
  readonly partitions: readonly {
    readonly partition: number
    readonly startOffset: number
    readonly endOffset: number
  }[]
  readonly hasOpenTransaction: boolean
  readonly groups: readonly LaggingGroup[]
}

interface LaggingGroup {
  readonly group: string
  readonly unread: number
  /** Whether the group's committed offset will be out of range. A share group skips deleted records. */
  readonly stops: boolean
}

const LOOKUPS_AT_ONCE = 8

/** @param onUnchecked is told if groups may be missing from the plan @throws CliError, MillraceError */
export async function planPurge(
  admin: Admin,
  topic: string,
  timeoutMs: number,
  onUnchecked: (problem: string) => void,
): Promise<PurgePlan> {
  const described = (await admin.describeTopics([topic]))[0]!
  const policies = await fetchCleanupPolicies(admin, topic)
  requirePurgeable(described, policies)
  const queries = described.partitions.map((each) => ({ ...each, topic, readOffset: 0 }))
  const ranges = await fetchOffsetRanges(admin, queries, timeoutMs)
  const missing = queries.map(partitionName).filter((name) => !ranges.has(name))
  if (missing.length > 0)
    throw new CliError(
      'PARTITIONS_WITHOUT_LEADER',
      `no leader responds for ${abbreviatedList(missing)}, so nothing was deleted`,
      '`millrace partition list` shows where the replicas are.',
    )
  const all = queries.map((query) => ({
    skipped: 0,
    held: 0,
    ...ranges.get(partitionName(query))!,
    partition: query.partition,
  }))
  const filled = all.filter(({ startOffset, endOffset }) => startOffset < endOffset)
  const partitions = filled.map(({ partition, startOffset, endOffset }) => ({
    partition,
    startOffset,
    endOffset,
  }))
  const skipped = sumField(filled, 'skipped')
  return {
    topic,
    topicId: described.topicId,
    records: sumField(filled, 'endOffset') - sumField(filled, 'startOffset') - skipped,
    isExact: skipped === 0 && !policies.includes('compact'),
    partitions,
    hasOpenTransaction: sumField(all, 'held') > 0,
    groups: filled.length === 0 ? [] : await findLaggingGroups(admin, { topic, partitions }, onUnchecked),
  }
}

/** @returns nothing without the permission DescribeConfigs, which a purge does not need. The broker checks the policy too. */
async function fetchCleanupPolicies(admin: Admin, name: string): Promise<string[]> {
  try {
    const [described] = await admin.describeConfigs([{ type: 'topic', name }], { names: ['cleanup.policy'] })
    return described!.configs[0]?.value?.split(',').map((policy) => policy.trim()) ?? []
  } catch (error) {
    if (error instanceof MillraceError && error.code === 'TOPIC_AUTHORIZATION_FAILED') return []
    throw error
  }
}

function requirePurgeable({ name, isInternal }: TopicDescription, policies: readonly string[]): void {
  if (isInternal)
    throw new CliError('POLICY_VIOLATION', `${name} is an internal topic, which can't be purged`)
  if (!policies.includes('compact') || policies.includes('delete')) return
  throw new CliError(
    'POLICY_VIOLATION',
    `topic ${name} is compacted, and brokers delete records only if cleanup.policy includes delete`,
    `To remove a key, produce a tombstone (a null value) for it. To remove all, run \`millrace topic alter ${name} --set cleanup.policy=compact,delete --force\`, purge the topic, and set cleanup.policy=compact again.`,
  )
}

async function findLaggingGroups(
  admin: Admin,
  plan: Pick<PurgePlan, 'topic' | 'partitions'>,
  onUnchecked: (problem: string) => void,
): Promise<LaggingGroup[]> {
  const attempt = <Found>(who: string, lookup: Promise<Found[]>): Promise<Found[]> =>
    lookup.catch((error: unknown) => {
      // A purge needs neither the permission nor the coordinator that this lookup needs.
      if (!(error instanceof MillraceError)) throw error
      onUnchecked(`can't tell if ${who} read the records: ${error.message}`)
      return []
    })
  const groups = await attempt('all groups have', admin.listGroups({ includeExpired: true }))
  const found = await mapConcurrent(groups, LOOKUPS_AT_ONCE, ({ group }) =>
    attempt(`group ${group} has`, measureGroup(admin, group, plan)),
  )
  return found.flat()
}

/** @returns nothing if the group does not read the topic, or has read all of it */
async function measureGroup(
  admin: Admin,
  group: string,
  { topic, partitions }: Pick<PurgePlan, 'topic' | 'partitions'>,
): Promise<LaggingGroup[]> {
  const { commits, subscribed } = await fetchApplication(admin, group, [])
  const own = new Map(commits.filter((each) => each.topic === topic).map((each) => [each.partition, each]))
  if (own.size === 0 && !subscribed.has(topic)) return []
  const ends = await admin.listOffsets(
    partitions.map(({ partition, startOffset }) => {
      return { topic, partition, at: 'latest', skippedFrom: [own.get(partition)?.offset ?? startOffset] }
    }),
  )
  const unread = partitions.reduce((sum, { partition, startOffset, endOffset }, at) => {
    const commit = own.get(partition)
    const end = { offset: endOffset, skipped: ends[at]!.skipped?.[0]?.count ?? 0 }
    const { lag } = partitionLag(commit?.offset ?? startOffset, startOffset, end)
    return sum + sharePartitionLag(commit?.share?.lag ?? null, lag)!
  }, 0)
  // Even if only markers and aborted records follow its offset, a consumer can't tell what was deleted.
  const stops = partitions.some(({ partition, endOffset }) => {
    const commit = own.get(partition)
    return commit !== undefined && !commit.share && commit.offset < endOffset
  })
  return unread === 0 && !stops ? [] : [{ group, unread, stops }]
}
