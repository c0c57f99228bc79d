/** The pure decisions of a topic's restore: its method, its config, where new offsets begin, and where groups continue. */
import { NO_OFFSET, type Offset, type Uuid, ZERO_UUID } from '@millrace/base'
import type { ConfigEntries, TopicConfig, TopicImage } from '@millrace/metadata'
import {
  formatCommitMetadata,
  parseCommitMetadata,
  type RemoteHead,
  type RemoteStore,
  type ResponseInputOf,
} from '@millrace/protocol'
import { NO_HEAD, recoveredEndOffset } from '@millrace/tiering'

export type RestoredGroups = RemoteStore['topicRestores'][number]['groups']

export type DeletedLog = NonNullable<ResponseInputOf<'RestorePartitions'>['deleted']>[number]

export interface GroupPosition {
  readonly offset: number
  readonly metadata: string
  /** Set if the offset is the start offset of a share group. */
  readonly isShare?: true
}

/** The groups' positions in one topic, by group and then by partition. */
export type GroupOffsets = Map<string, Map<number, GroupPosition>>

export interface ConfigChange {
  readonly name: string
  readonly before: string | null
  readonly after: string | null
}

/** How many offsets a restore skips if no broker remembers where the deleted log ended. */
const UNKNOWN_OFFSETS_SKIPPED = 1_000_000_000
export const RETENTION_KEYS = ['cleanup.policy', 'retention.ms', 'retention.bytes'] as const

export function headOf(topic: TopicImage, partition: number): RemoteHead {
  return topic.partitions[partition]?.head ?? NO_HEAD
}

/** The topic's id, and the ids of the topics that it was restored from. An offset means the same record in all of them. */
export function lineageOf(topic: TopicImage): Uuid[] {
  return [...(headOf(topic, 0).origin?.topicIds ?? []), topic.id]
}

/**
 * - `same`: the live topic continues the offsets of the backed-up one.
 * - `overlapping`: it has some of the same records, but at other offsets or with other successors.
 */
export function relationOf(live: TopicImage, backedUp: TopicImage): 'same' | 'overlapping' | 'unrelated' {
  const own = lineageOf(live)
  if (own.includes(backedUp.id)) return 'same'
  const related = [...own, headOf(live, 0).origin?.replacedId ?? ZERO_UUID]
  return lineageOf(backedUp).some((id) => related.includes(id)) ? 'overlapping' : 'unrelated'
}

/** @returns where the deleted partition's log ended; null unless its last leader remembers that */
export function deletedEndOffset(
  logs: readonly DeletedLog[],
  topicId: Uuid,
  partition: number,
): number | null {
  const own = logs.filter((log) => log.topicId === topicId && log.partitionIndex === partition)
  const lastEpoch = Math.max(...own.map(({ leaderEpoch }) => leaderEpoch))
  const isKnown = own.some(({ wasLeader, leaderEpoch }) => wasLeader && leaderEpoch === lastEpoch)
  return isKnown ? Math.max(...own.map(({ endOffset }) => endOffset)) : null
}

/**
 * The first offset that no earlier topic of this name has used. A consumer that is still at such an offset would otherwise skip
 * the new records below it.
 * @param versions the deleted topics of this name in the chosen backup and in the later ones
 */
export function firstUnusedOffset(
  versions: readonly TopicImage[],
  logs: readonly DeletedLog[],
  partition: number,
): Offset {
  const ofVersions = versions.map((topic) => {
    if (partition >= topic.partitions.length) return 0
    const backedUp = recoveredEndOffset(headOf(topic, partition))
    return Math.max(
      backedUp,
      deletedEndOffset(logs, topic.id, partition) ?? backedUp + UNKNOWN_OFFSETS_SKIPPED,
    )
  })
  const ofLogs = logs.flatMap(({ partitionIndex, endOffset }) =>
    partitionIndex === partition ? [endOffset] : [],
  )
  return [...ofVersions, ...ofLogs].reduce((max, offset) => Math.max(max, offset), 0) as Offset
}

/** The head of a new topic's partition. */
export function restoredHead(backedUp: RemoteHead, origin: NonNullable<RemoteHead['origin']>): RemoteHead {
  const head = { ...backedUp, isRestored: true, staleEndOffset: NO_OFFSET, origin }
  const { nextOffset } = origin
  return head.manifestKey === ''
    ? { ...head, startOffset: nextOffset, endOffset: nextOffset, aborted: [] }
    : head
}

/**
 * Each group continues where it was in the backup. If it had nothing left to read there, it continues where it is in the replaced
 * topic. So does a group that the backup lacks.
 * @param heads the new topic's heads, without the replaced topic's records
 */
export function restoredGroups(
  heads: readonly RemoteHead[],
  inBackup: GroupOffsets,
  inReplaced: GroupOffsets,
): RestoredGroups {
  return [...new Set([...inBackup.keys(), ...inReplaced.keys()])].sort().map((groupId) => ({
    groupId,
    isShare: [...(inReplaced.get(groupId) ?? inBackup.get(groupId))!.values()].some(({ isShare }) => isShare),
    offsets: heads.flatMap(({ startOffset, endOffset, origin }, partition) => {
      const earlier = inBackup.get(groupId)?.get(partition)
      const later = inReplaced.get(groupId)?.get(partition)
      const { metadata } = earlier ?? later ?? {}
      if (metadata === undefined) return []
      const unread = earlier?.offset ?? (inBackup.has(groupId) ? startOffset : endOffset)
      const position = Math.max(unread, startOffset)
      if (position < endOffset) return [{ partition, offset: position as Offset, metadata }]
      const offset = (origin!.nextOffset + (later?.offset ?? 0)) as Offset
      return [{ partition, offset, metadata: later?.metadata ?? metadata }]
    }),
  }))
}

/** The groups of stateful applications, whose state includes the records below their offsets. */
export function statefulGroups(groups: GroupOffsets): GroupOffsets {
  const hasState = ({ metadata }: { metadata: string }): boolean =>
    parseCommitMetadata(metadata).checkpoint !== undefined
  return new Map([...groups].filter(([, offsets]) => [...offsets.values()].some(hasState)))
}

export function mergeOffsets(earlier: GroupOffsets, later: GroupOffsets): GroupOffsets {
  const merged = new Map(earlier)
  for (const [groupId, offsets] of later)
    merged.set(groupId, new Map([...(earlier.get(groupId) ?? []), ...offsets]))
  return merged
}

/** Millrace's consumers ignore an offset whose metadata names another topic id, and would start at the beginning. */
export function retagGroups(groups: RestoredGroups, oldIds: readonly Uuid[], newId: Uuid): RestoredGroups {
  const retag = (text: string): string => {
    const metadata = parseCommitMetadata(text)
    const oldId = oldIds.find((id) => metadata.topic?.endsWith(`:${id}`))
    if (oldId === undefined) return text
    return formatCommitMetadata({ ...metadata, topic: metadata.topic!.slice(0, -oldId.length) + newId })
  }
  return groups.map((group) => ({
    ...group,
    offsets: group.offsets.map((one) => ({ ...one, metadata: retag(one.metadata) })),
  }))
}

export function diffConfigs(before: ConfigEntries, after: ConfigEntries): ConfigChange[] {
  return [...new Set([...before.keys(), ...after.keys()])]
    .sort()
    .map((name) => ({ name, before: before.get(name) ?? null, after: after.get(name) ?? null }))
    .filter((change) => change.before !== change.after)
}

export function hasSameRetention(one: TopicConfig, other: TopicConfig): boolean {
  return RETENTION_KEYS.every((key) => String(one[key]) === String(other[key]))
}

/** Whether the config `after` may delete records that `before` keeps. */
export function retainsLess(before: TopicConfig, after: TopicConfig): boolean {
  const limitOf = (value: number): number => (value < 0 ? Infinity : value)
  const isLower = (key: 'retention.ms' | 'retention.bytes'): boolean =>
    limitOf(after[key]) < limitOf(before[key])
  const addsPolicy = after['cleanup.policy'].some((policy) => !before['cleanup.policy'].includes(policy))
  return addsPolicy || isLower('retention.ms') || isLower('retention.bytes')
}
