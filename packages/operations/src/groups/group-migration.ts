/**
 * Plans and executes `group migrate`, which translates a group's offsets exactly after its topics were copied to another cluster.
 * MirrorMaker rounds offsets down, so a group would process records twice.
 *
 * Invariant: the records from the new offset on are the group's unread records in the old cluster, and follow the last one that it
 * has read. Only then does the offset get the new topic's tag, without which a stateful run rejects it.
 */
import { changelogTopicOf, crc32c, mapConcurrent, plural, shellWord, storeOfTopic } from '@millrace/base'
import { partitionName } from '@millrace/client'
import type { Admin, CommittedOffset, TopicListing, TopicPartition } from '@millrace/client'
import type { Consumer, Message } from '@millrace/consumer-client'
import { formatCommitMetadata, hasTopicTag, parseCommitMetadata, topicTag } from '@millrace/protocol'
import { OperationError } from '../operation-error.ts'
import { fetchMemberCount } from './application-reset.ts'

interface ClusterClients {
  readonly admin: Admin
  /** It must read only committed records. */
  readonly consumer: Consumer
}

export interface MigratedOffset extends TopicPartition {
  /** The id of the topic in the new cluster. */
  readonly topicId: string
  /** The offset in the old cluster. */
  readonly from: number
  readonly to: number
  readonly metadata: string
}

/** The last records of a partition, in order. */
interface Tail {
  readonly offsets: readonly number[]
  readonly checksums: readonly number[]
  readonly endOffset: number
}

const PARTITIONS_IN_FLIGHT_MAX = 8
/** A search for earlier records starts this many offsets back, and widens by this factor. */
const SEARCH_OFFSETS = 16
const CATCH_UP_HINT = 'Stop the producers, let MirrorMaker catch up, and repeat the command.'

/**
 * Changes nothing.
 * @param source null takes the group's offsets in the new cluster for right
 * @throws OperationError NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND, COPY_INCOMPLETE, STATE_MISMATCH
 */
export async function planGroupMigration(
  source: ClusterClients | null,
  target: ClusterClients,
  group: string,
): Promise<MigratedOffset[]> {
  const origin = source ?? target
  await requireNoMembers(target.admin, group, 'new')
  if (source !== null) await requireNoMembers(source.admin, group, 'old')
  const commits = await origin.admin.listGroupOffsets(group, { type: 'consumer', includeExpired: true })
  if (commits.length === 0)
    throw new OperationError(
      'GROUP_ID_NOT_FOUND',
      `no consumer group ${group} has offsets in the ${source === null ? 'new' : 'old'} cluster`,
    )
  const copies = new Map((await target.admin.listTopics()).map((topic) => [topic.name, topic]))
  requireCopies(await origin.admin.listTopics(), copies, group, commits)
  if (source !== null && copies.has(changelogTopicOf(group, '_checkpoint')))
    requireCheckpointed(group, commits)
  const { clusterId } = await target.admin.describeCluster()
  const retagged = commits.map(({ topic, partition, offset, metadata }) => ({
    topic,
    topicId: copies.get(topic)!.topicId,
    partition,
    offset,
    metadata: retag(metadata, topicTag(clusterId, copies.get(topic)!.topicId)),
  }))
  const current = await target.admin.listGroupOffsets(group, { type: 'consumer', includeExpired: true })
  // A run that has continued has also extended its repartition topics, which would look like an incomplete copy.
  requireNoProgress(group, retagged, current)
  const planned = await mapConcurrent(retagged, PARTITIONS_IN_FLIGHT_MAX, async (commit) => {
    const { offset: from, ...rest } = commit
    return { ...rest, from, to: source === null ? from : await translateOffset(source, target, commit) }
  })
  requireNoProgress(group, planned, current)
  return planned
}

/** After an interruption, a stateful run stops at the offsets that are left. Repeating the migration sets them. */
export async function migrateGroup(
  admin: Admin,
  group: string,
  plan: readonly MigratedOffset[],
): Promise<void> {
  for (const [metadata, sharing] of Map.groupBy(plan, (each) => each.metadata)) {
    const offsets = sharing.map(({ topic, topicId, partition, to: offset }) => ({
      topic,
      topicId,
      partition,
      offset,
    }))
    await admin.alterGroupOffsets(group, offsets, { metadata, type: 'consumer' })
  }
}

/** Keeps another client's metadata as it is. Of Millrace's, it drops the fields that refer to offsets of the old topic. */
function retag(text: string, topic: string | undefined): string {
  const metadata = parseCommitMetadata(text)
  const { watermark, checkpoint, statistics, due } = metadata
  const isOwn = text === '' || text.startsWith(';') || hasTopicTag(metadata)
  return isOwn ? formatCommitMetadata({ topic, watermark, checkpoint, statistics, due }) : text
}

async function requireNoMembers(admin: Admin, group: string, which: 'old' | 'new'): Promise<void> {
  const members = (await fetchMemberCount(admin, group)) ?? 0
  if (members === 0) return
  throw new OperationError(
    'NON_EMPTY_GROUP',
    `group ${group} has ${plural(members, 'member')} in the ${which} cluster`,
    'Stop the application first. A member that was killed counts until its session ends.',
  )
}

/** The run itself verifies that its state is complete, against the checkpoint that the offsets name. */
function requireCopies(
  originals: readonly TopicListing[],
  copies: ReadonlyMap<string, TopicListing>,
  group: string,
  commits: readonly CommittedOffset[],
): void {
  const read = new Set(commits.map(({ topic }) => topic))
  const owned = originals.filter(({ name }) => read.has(name) || storeOfTopic(group, name) !== null)
  const incomplete = owned.filter(({ name, partitions }) => (copies.get(name)?.partitions ?? 0) < partitions)
  const missing = new Set([
    ...incomplete.map(({ name }) => name),
    ...[...read].filter((name) => !copies.has(name)),
  ])
  if (missing.size === 0) return
  throw new OperationError(
    'COPY_INCOMPLETE',
    `the new cluster lacks these topics of group ${group}, or some of their partitions: ${[...missing].join(', ')}`,
    "Add them to MirrorMaker's topics, let it catch up, and repeat the command.",
  )
}

/** Only a run in the old cluster can tell whether an offset that a tool has set fits the state. */
function requireCheckpointed(group: string, commits: readonly CommittedOffset[]): void {
  const moved = commits.find(({ metadata }) => {
    const { topic, checkpoint } = parseCommitMetadata(metadata)
    return topic === undefined && checkpoint === undefined
  })
  if (moved === undefined) return
  throw new OperationError(
    'STATE_MISMATCH',
    `group ${group} has state, and its offset in ${partitionName(moved)} of the old cluster was set by another tool`,
    'Run the application there once more. If it no longer reads that topic, use `millrace group delete-offsets`.',
  )
}

/** A second migration must not take back what the group has done in the new cluster since the first. */
function requireNoProgress(
  group: string,
  planned: readonly (TopicPartition & { readonly metadata: string; readonly to?: number })[],
  current: readonly CommittedOffset[],
): void {
  const byName = new Map(current.map((commit) => [partitionName(commit), commit]))
  const passed = planned.find((each) => {
    const commit = byName.get(partitionName(each))
    if (commit === undefined) return false
    const [now, then] = [commit, each].map(({ metadata }) => parseCommitMetadata(metadata))
    const isAhead = commit.offset > (each.to ?? Infinity) || (now!.checkpoint ?? 0) > (then!.checkpoint ?? 0)
    return now!.topic !== undefined && now!.topic === then!.topic && isAhead
  })
  if (passed === undefined) return
  throw new OperationError(
    'STATE_MISMATCH',
    `group ${group} has already continued in ${partitionName(passed)} of the new cluster`,
    `It needs no migration. See \`millrace group describe ${shellWord(group)}\`.`,
  )
}

/** Counts the unread records back from the end of the copy, because only the ends of the two logs are known to correspond. */
async function translateOffset(
  source: ClusterClients,
  target: ClusterClients,
  commit: CommittedOffset,
): Promise<number> {
  const [described] = await target.admin.describeConfigs([{ type: 'topic', name: commit.topic }], {
    names: ['message.timestamp.type'],
  })
  const keepsTimestamps = described?.configs[0]?.value !== 'LogAppendTime'
  const original = await readTail(
    source,
    commit,
    keepsTimestamps,
    () => commit.offset,
    ({ offsets }) => offsets[0]! < commit.offset,
  )
  const readCount = original.offsets.findLastIndex((offset) => offset < commit.offset) + 1
  const unreadCount = original.offsets.length - readCount
  const expected = original.checksums.slice(Math.max(0, readCount - 1))
  const copy = await readTail(
    target,
    commit,
    keepsTimestamps,
    (end) => end - expected.length,
    ({ offsets }) => offsets.length >= expected.length,
  )
  const skipped = copy.checksums.length - expected.length
  if (expected.every((checksum, at) => checksum === copy.checksums[skipped + at]))
    return copy.offsets[copy.offsets.length - unreadCount] ?? copy.endOffset
  throw new OperationError(
    'COPY_INCOMPLETE',
    `${partitionName(commit)} ends with other records in the new cluster than in the old one`,
    unreadCount === 0
      ? CATCH_UP_HINT
      : `${CATCH_UP_HINT} If compaction or a restart of MirrorMaker has changed the ${plural(unreadCount, 'unread record')}, first process them in the old cluster.`,
  )
}

/**
 * Reads to the end of the partition, from ever earlier offsets, until the records are enough or the log has no more.
 * @param from returns the offset before which the search begins
 */
async function readTail(
  { admin, consumer }: ClusterClients,
  { topic, partition }: TopicPartition,
  keepsTimestamps: boolean,
  from: (endOffset: number) => number,
  isEnough: (tail: Tail) => boolean,
): Promise<Tail> {
  const offsetAt = async (at: 'earliest' | 'latest'): Promise<number> =>
    (await admin.listOffsets([{ topic, partition, at }], { isolationLevel: 'read_committed' }))[0]!.offset
  const [startOffset, endOffset] = await Promise.all([offsetAt('earliest'), offsetAt('latest')])
  for (let count = SEARCH_OFFSETS; ; count *= SEARCH_OFFSETS) {
    const offset = Math.max(startOffset, Math.min(from(endOffset), endOffset) - count)
    const tail = { offsets: [] as number[], checksums: [] as number[], endOffset }
    await using reader = consumer.read(topic, {
      partitions: [partition],
      from: { offset },
      until: { offset: endOffset },
    })
    for await (const message of reader) {
      tail.offsets.push(message.offset)
      tail.checksums.push(checksumOf(message, keepsTimestamps))
    }
    if (offset === startOffset || isEnough(tail)) return tail
  }
}

function checksumOf(
  { key, value, headers, timestamp }: Message<Buffer | null, Buffer | null>,
  hasTimestamp: boolean,
): number {
  const fields = [key, value, ...headers.map((header) => header.value)].map((bytes) => bytes && crc32c(bytes))
  return crc32c(Buffer.from(JSON.stringify([fields, hasTimestamp && timestamp])))
}
