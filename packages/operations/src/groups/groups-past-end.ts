/** Finds groups whose committed offset is past the log end offset after an unclean leader election. */
import { isPastEnd, leaderEpoch, mapConcurrent, NO_NODE } from '@millrace/base'
import { BrokerError, MillraceError, partitionName } from '@millrace/client'
import type { Admin, Cluster, CommittedOffset, TopicPartition } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { abbreviatedList } from '../phrases.ts'

interface GroupPastEnd extends TopicPartition {
  readonly group: string
  readonly offset: number
  /** The new leader's log end offset at the time of its election. */
  readonly endOffset: number
}

export interface GroupCheck {
  readonly groupsPastEnd: GroupPastEnd[]
  /** The reasons why `groupsPastEnd` may be incomplete. */
  readonly unchecked: string[]
}

/** Limit for each step of the check. Other parts of the cluster may still be down. */
const TIMEOUT_MS = 10_000
/** The timeout before the election is short, because producers are blocked until the election. */
const TIMEOUT_BEFORE_ELECTION_MS = 2000
const CONCURRENT_CALLS_MAX = 16
const OFFSETS_TOPIC = '__consumer_offsets'

/** Committed offsets by group id. Null if the group's offsets could not be fetched. */
type GroupOffsets = Map<string, readonly CommittedOffset[] | null>

/**
 * Fetches all groups' committed offsets before an unclean election. If they were fetched only afterwards, an offset beyond the
 * truncation point would be ambiguous: the group may have read records that are now lost, or records produced since the election.
 */
export async function fetchPreElectionOffsets(cluster: Cluster, admin: Admin): Promise<GroupOffsets> {
  const offsets: GroupOffsets = new Map()
  await cluster.refreshSoon([OFFSETS_TOPIC])
  // Ignore failures here: `checkGroupsAfterElection` fetches the offsets again and reports any.
  await collectGroupOffsets(cluster, admin, offsets, TIMEOUT_BEFORE_ELECTION_MS)
  return offsets
}

export async function checkGroupsAfterElection(
  cluster: Cluster,
  admin: Admin,
  elected: readonly TopicPartition[],
  before: GroupOffsets,
): Promise<GroupCheck> {
  if (elected.length === 0) return { groupsPastEnd: [], unchecked: [] }
  const limitMs = Math.min(cluster.options.apiTimeoutMs, TIMEOUT_MS)
  await cluster.refreshSoon([...new Set(elected.map(({ topic }) => topic)), OFFSETS_TOPIC])
  const ends = new Map<string, number>()
  const unchecked = await collectRequestErrors(elected, limitMs, async (topicPartition, timeoutMs) =>
    ends.set(
      partitionName(topicPartition),
      await fetchEndOffsetAtElection(cluster, topicPartition, timeoutMs),
    ),
  )
  if (cluster.metadata.topic(OFFSETS_TOPIC)?.partitions.some(({ leader }) => leader < 0) === true)
    unchecked.push(`a partition of ${OFFSETS_TOPIC} has no leader`)
  // Start from the groups known before the election, because no broker lists a group while its coordinator moves.
  const after: GroupOffsets = new Map([...before.keys()].map((group) => [group, null]))
  const failures = await collectGroupOffsets(cluster, admin, after, limitMs)
  const earliest = new Map([...after].map(([group, offsets]) => [group, before.get(group) ?? offsets]))
  const groupsPastEnd = findGroupsPastEnd(earliest, ends)
  const keyOf = (topicPartition: GroupPastEnd): string =>
    `${topicPartition.group} in ${partitionName(topicPartition)}`
  const confirmed = new Set(groupsPastEnd.map(keyOf))
  const uncertain = findGroupsPastEnd(after, ends)
    .map(keyOf)
    .filter((key) => !confirmed.has(key))
  if (uncertain.length > 0)
    unchecked.unshift(
      `${abbreviatedList(uncertain)} passed the new end just now, with new records or with lost ones`,
    )
  return { groupsPastEnd, unchecked: unchecked.concat(failures) }
}

function findGroupsPastEnd(offsets: GroupOffsets, ends: ReadonlyMap<string, number>): GroupPastEnd[] {
  return [...offsets.keys()].toSorted().flatMap((group) =>
    (offsets.get(group) ?? []).flatMap(({ topic, partition, offset }) => {
      const endOffset = ends.get(partitionName({ topic, partition }))
      return isPastEnd(offset, endOffset) ? { group, topic, partition, offset, endOffset: endOffset! } : []
    }),
  )
}

/** Adds every group's committed offsets to `offsets`. @returns the error messages of failed requests */
async function collectGroupOffsets(
  cluster: Cluster,
  admin: Admin,
  offsets: GroupOffsets,
  limitMs: number,
): Promise<string[]> {
  const ofBrokers = await collectRequestErrors(
    cluster.metadata.brokers,
    limitMs,
    async ({ nodeId: broker }, timeoutMs) => {
      for (const { group } of await admin.listGroups({ broker, timeoutMs, includeExpired: true }))
        offsets.set(group, null)
    },
  )
  const ofGroups = await collectRequestErrors([...offsets.keys()], limitMs, async (group, timeoutMs) =>
    // Share groups are left out, because a new leader moves their start offsets back by itself.
    offsets.set(
      group,
      await admin.listGroupOffsets(group, { timeoutMs, type: 'consumer', includeExpired: true }),
    ),
  )
  return ofBrokers.concat(ofGroups)
}

/** Calls `request` for each item. Returns error messages instead of throwing, so that they can't fail the election. */
async function collectRequestErrors<Item>(
  items: readonly Item[],
  limitMs: number,
  request: (item: Item, timeoutMs: number) => Promise<unknown>,
): Promise<string[]> {
  const failures: string[] = []
  const deadlineMs = performance.now() + limitMs
  await mapConcurrent(items, CONCURRENT_CALLS_MAX, (item) =>
    request(item, Math.max(1, Math.ceil(deadlineMs - performance.now()))).catch((error: unknown) => {
      if (!(error instanceof MillraceError)) throw error
      failures.push(error.message)
    }),
  )
  return failures
}

/**
 * Fetches the log end offset at the time of the election, which is the start offset of the new leader epoch. The current log end
 * offset may already be higher, because producers resume right after the election.
 */
function fetchEndOffsetAtElection(
  cluster: Cluster,
  { topic, partition }: TopicPartition,
  timeoutMs: number,
): Promise<number> {
  const what = `find the new end of ${partitionName({ topic, partition })}`
  return cluster.retrying(what, cluster.scope({ timeoutMs }), async (signal) => {
    const known = cluster.metadata.partition(topic, partition)
    const leader = cluster.route(topic, partition)
    if (known === undefined || leader === undefined)
      throw new BrokerError(ErrorCode.LEADER_NOT_AVAILABLE, what)
    const before = leaderEpoch(Math.max(-1, known.leaderEpoch - 1))
    const partitions = [{ partition, currentLeaderEpoch: known.leaderEpoch, leaderEpoch: before }]
    const request = { replicaId: NO_NODE, topics: [{ topic, partitions }] }
    const { topics } = await cluster.request(leader, 'OffsetForLeaderEpoch', request, { signal })
    const { errorCode = ErrorCode.NONE, endOffset = -1 } = topics[0]?.partitions[0] ?? {}
    if (errorCode !== ErrorCode.NONE) throw new BrokerError(errorCode, what)
    if (endOffset < 0) throw new BrokerError(ErrorCode.UNKNOWN_LEADER_EPOCH, what)
    return endOffset
  })
}
