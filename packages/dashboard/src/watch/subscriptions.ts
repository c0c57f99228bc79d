/** Each group's offsets and lag in the topics that it reads. Pure. */
import { getOrInsert, isPastEnd } from '@millrace/base'
import type { TopicDescription, TopicPartition } from '@millrace/client'
import {
  describeWatermark,
  lowestWatermarkOf,
  stateTotals,
  type StateTotals,
} from '@millrace/client/group-state'
import { parseCommitMetadata, THROTTLE_REASONS } from '@millrace/protocol'
import { partitionLag, type RangeEnd, retryDelayMs, sharePartitionLag } from '@millrace/operations/lag'
import type { ConsumerGroupView, KeyedStateView, SubscriptionView } from '../shared/cluster-view.ts'
import { bidiIsolate } from '../shared/plain-text.ts'
import {
  commitKey,
  type GroupSnapshot,
  type Offsets,
  partitionKey,
  type SkippedByCommit,
} from './cluster-reader.ts'

export type GroupSubscription = Omit<SubscriptionView, 'lagPerSecond' | 'standstill'>

export interface SkippedOffsetsSnapshot {
  readonly beforeEnd: SkippedByCommit
  readonly beforeDueEnd: SkippedByCommit
}

export const NOTHING_SKIPPED: SkippedOffsetsSnapshot = { beforeEnd: new Map(), beforeDueEnd: new Map() }

const PATTERNS_SHOWN_MAX = 3
const MEMBERS_SHOWN_MAX = 10
/** Limits the state stores shown, because any client can list any number of them in its commit metadata. */
const STORES_SHOWN_MAX = 32

interface OffsetBounds {
  readonly starts: Offsets
  readonly ends: Offsets
  /**
   * For each partition of a retry topic with a delay, the offset of the first record that is not yet due to be retried. It is −1
   * if all records are due.
   */
  readonly dueEnds: Offsets
  readonly skipped: SkippedOffsetsSnapshot
  /** Fetched only for partitions in which a committed offset is above `ends`, the last stable offset. */
  readonly highWatermarks: Offsets
}

/** Returns an entry for each existing topic in which the group has an assignment, a commit or unread retries. */
export function subscriptionsOf(
  seen: GroupSnapshot,
  topics: ReadonlyMap<string, TopicDescription>,
  retryTopics: readonly string[],
  bounds: OffsetBounds,
): GroupSubscription[] {
  const { group, state, members, offsets, waitingFor } = seen
  const isShareGroup = seen.type === 'share'
  const owners = membersByPartition(members, 'partitions')
  const targets = membersByPartition(members, 'targetPartitions')
  const totals = stateTotals(offsets, ({ topic, partition }) => owners.has(partitionKey(topic, partition)))
  const restores = new Map(
    totals?.restoring.map(({ topic, partition, percent }) => [partitionKey(topic, partition), percent]),
  )
  const details = {
    ...(totals !== null && { keyedState: keyedStateOf(totals) }),
    ...watermarkOf(seen),
    ...(isShareGroup && { isShareGroup }),
    ...(seen.type === 'consumer' && members.length > 0 && { consumerGroup: consumerGroupOf(seen) }),
    ...(waitingFor !== null && { waitingFor }),
  }
  const committed = new Map(
    offsets.map(({ topic, partition, offset }) => [partitionKey(topic, partition), offset]),
  )
  const shareLags = new Map(
    offsets.map(({ topic, partition, share }) => [partitionKey(topic, partition), share?.lag]),
  )
  const stopped = new Set(
    offsets
      .filter(({ metadata, offset }) => parseCommitMetadata(metadata).stopped === offset)
      .map(({ topic, partition }) => partitionKey(topic, partition)),
  )
  const topicPartitions = [
    ...offsets,
    ...members.flatMap(({ partitions, targetPartitions = [] }) => [...partitions, ...targetPartitions]),
  ]
  return [...new Set(topicPartitions.map(({ topic }) => topic).concat(retryTopics))].flatMap((topic) => {
    const described = topics.get(topic)
    if (described === undefined) return []
    const delayMs = retryDelayMs(group, topic)
    let delayed = 0
    const partitions = described.partitions.flatMap(({ partition }): GroupSubscription['partitions'] => {
      const key = partitionKey(topic, partition)
      const offset = committed.get(key) ?? null
      const member = owners.get(key) ?? null
      const target = targets.get(key)
      const counts = lagOf({ topic, partition }, offset, delayMs, bounds)
      const hasUnread = counts !== null && counts.lag + counts.delayed > 0
      if (offset === null && member === null && target === undefined && !hasUnread) return []
      const partitionView = {
        partition,
        offset,
        member,
        ...(target !== undefined && target !== member && { target }),
        ...(restores.has(key) && { restorePercent: restores.get(key)! }),
      }
      if (counts === null) return [{ ...partitionView, lag: null }]
      delayed += counts.delayed
      if (isShareGroup)
        return [{ ...partitionView, lag: sharePartitionLag(shareLags.get(key) ?? null, counts.lag) }]
      return [{ ...partitionView, lag: counts.lag, ...(stopped.has(key) && { isStopped: true }) }]
    })
    if (delayMs !== null && partitions.length === 0) return []
    const lags = partitions.flatMap(({ lag }) => (lag === null ? [] : [lag]))
    const lag = lags.length === 0 ? null : lags.reduce((total, one) => total + one, 0)
    // Ignore unassigned partitions, because commit metadata outlives the member that wrote it.
    const throttleReasons = offsets.flatMap((each) =>
      each.topic === topic && owners.has(partitionKey(topic, each.partition))
        ? (parseCommitMetadata(each.metadata).throttle ?? [])
        : [],
    )
    const brake = THROTTLE_REASONS.find((reason) => throttleReasons.includes(reason)) ?? null
    const pastEnd = partitions.flatMap(({ partition, offset }) =>
      isPastEnd(offset, bounds.highWatermarks.get(partitionKey(topic, partition))) ? partition : [],
    )
    const subscription = { group, topic, state, members: members.length, lag, delayed, brake, partitions }
    return [{ ...subscription, ...details, ...(pastEnd.length > 0 && { pastEnd }) }]
  })
}

/** Returns a partition's lag, or null if unknown. `delayMs` is null unless the topic is one of the group's retry topics. */
function lagOf(
  { topic, partition }: TopicPartition,
  offset: number | null,
  delayMs: number | null,
  { starts, ends, dueEnds, skipped }: OffsetBounds,
): ReturnType<typeof partitionLag> | null {
  if (offset === null && delayMs === null) return null
  const [key, commit] = [partitionKey(topic, partition), commitKey(topic, partition, offset ?? 0)]
  const endIn = (offsets: Offsets, counts: SkippedByCommit): RangeEnd | null =>
    offsets.has(key) ? { offset: offsets.get(key)!, skipped: counts.get(commit)?.count ?? 0 } : null
  const end = endIn(ends, skipped.beforeEnd)
  const dueEnd = delayMs ? endIn(dueEnds, skipped.beforeDueEnd) : end
  return end && dueEnd && partitionLag(offset ?? 0, starts.get(key) ?? 0, end, dueEnd)
}

function watermarkOf(seen: GroupSnapshot): Pick<SubscriptionView, 'watermark'> {
  const lowest = lowestWatermarkOf(seen, seen.offsets)
  if (lowest === null) return {}
  const { time, topic, writer } = lowest
  return { watermark: { time, topic, writer, text: describeWatermark(lowest, bidiIsolate) } }
}

function keyedStateOf({ stores, eventTime, late, restoring }: StateTotals): KeyedStateView {
  const restore =
    restoring.length === 0 ? null : { partitions: restoring.length, percent: restoring[0]!.percent }
  return { stores: stores.slice(0, STORES_SHOWN_MAX), eventTime, late, restore }
}

function consumerGroupOf({
  groupEpoch = 0,
  assignmentEpoch = 0,
  assignor,
  members,
}: GroupSnapshot): ConsumerGroupView {
  return {
    groupEpoch,
    assignmentEpoch,
    assignor,
    patterns: [...new Set(members.flatMap(({ pattern }) => pattern ?? []))].slice(0, PATTERNS_SHOWN_MAX),
    classicMembers: members.filter(({ protocol }) => protocol === 'classic').length,
    waitedForMs: members.reduce((longest, { waitedForMs }) => Math.max(longest, waitedForMs ?? 0), 0),
  }
}

/**
 * The name of each partition's member, by `partitionKey`, or a list if members share the partition. Members with the same client
 * id and host are numbered.
 */
function membersByPartition(
  members: GroupSnapshot['members'],
  share: 'partitions' | 'targetPartitions',
): Map<string, string> {
  const owners = new Map<string, string[]>()
  const counts = new Map<string, number>()
  for (const { clientId, host, protocol, [share]: partitions = [] } of members) {
    const name = `${clientId} (${host}${protocol === 'classic' ? ', classic' : ''})`
    const nth = (counts.get(name) ?? 0) + 1
    counts.set(name, nth)
    for (const { topic, partition } of partitions)
      getOrInsert(owners, partitionKey(topic, partition), () => []).push(nth === 1 ? name : `${name} #${nth}`)
  }
  return new Map(
    [...owners].map(([key, names]) => {
      const more = names.length > MEMBERS_SHOWN_MAX ? ` and ${names.length - MEMBERS_SHOWN_MAX} more` : ''
      return [key, names.slice(0, MEMBERS_SHOWN_MAX).join(', ') + more]
    }),
  )
}
