/**
 * Works out how to restore a topic from the state that the cluster is in now. So after an interruption, a new plan has what is
 * left to do. It changes nothing.
 */
import { type Offset, type Uuid, ZERO_UUID } from '@millrace/base'
import {
  brokerConfigSources,
  isInternalTopic,
  type MetadataImage,
  resolveTopicConfig,
  SCHEMAS_TOPIC,
  type TopicConfig,
  type TopicImage,
  validateTopicName,
} from '@millrace/metadata'
import type { RemoteDependencies } from '@millrace/partition'
import { PartitionRestoreAction, type RemoteHead, type RequestOf } from '@millrace/protocol'
import { type CheckpointName, recoveredEndOffset } from '@millrace/tiering'
import { BackupError } from '../../core/backup-error.ts'
import {
  type ConfigChange,
  deletedEndOffset,
  diffConfigs,
  firstUnusedOffset,
  hasSameRetention,
  headOf,
  lineageOf,
  relationOf,
  restoredHead,
  retainsLess,
  RETENTION_KEYS,
} from '../../core/restore-rules.ts'
import type { BackupDependencies } from '../../store/backup-dependencies.ts'
import type { Checkpoint } from '../../store/checkpoint.ts'
import { coverOffsets } from '../splice.ts'
import { describeDeletedLogs, runOnLeaders } from './leader-calls.ts'
import { chooseTopicBackup, listVersions, type TopicVersion } from './topic-backups.ts'

export type RestoreRequest = RequestOf<'RestoreTopic'>

export interface RestoreDependencies extends BackupDependencies {
  readonly remote: RemoteDependencies
  /** Makes a backup now. @returns its id. @throws BackupError */
  backUp(): Promise<string>
}

/** Records that a backup supplies. The head is narrowed to them. */
interface BackupRange {
  readonly name: CheckpointName
  readonly head: RemoteHead
}

interface PlanBasis {
  readonly request: RestoreRequest
  /** The name of the restored topic. */
  readonly name: string
  readonly backup: Checkpoint
  readonly source: TopicImage
  /** The topics with the source's name in later backups. */
  readonly later: readonly TopicVersion[]
}

interface CommonPlan extends PlanBasis {
  /** The topic's own config afterwards, and its effective one. */
  readonly entries: ReadonlyMap<string, string>
  readonly config: TopicConfig
  readonly changes: readonly ConfigChange[]
  /** Whether the restore overwrites or may delete something, so that it needs a backup to undo it. */
  readonly needsUndo: boolean
  /** The offsets of the live topic's partitions. */
  readonly liveRanges: readonly { readonly startOffset: number; readonly endOffset: number }[]
}

export interface NewTopicPlan extends CommonPlan {
  readonly method: 'create' | 'replace'
  readonly live: TopicImage | undefined
  readonly heads: readonly RemoteHead[]
  /** For each partition: how many offsets the deleted topic had after the backup; −1 if unknown. */
  readonly lostOffsets: readonly number[]
}

export interface InPlacePlan extends CommonPlan {
  readonly method: 'prepend' | 'rewrite' | 'none'
  readonly live: TopicImage
  /** Set for a compacted topic. */
  readonly newerWrites: 'keep' | 'revert' | null
  /** Whether the backups have records that the topic has deleted. */
  readonly hasDeleted: boolean
  /** Whether the restored config may delete records that the present one keeps. */
  readonly shortensRetention: boolean
  /** For each partition: the records to restore. A table's ranges go on beyond them, for the tombstones. */
  readonly ranges: readonly (readonly BackupRange[])[]
}

export type RestorePlan = NewTopicPlan | InPlacePlan

export const TIERING_KEY = 'remote.storage.enable'
/** These keys name brokers of a reassignment, which is not part of a backup. */
const THROTTLE_KEY = /\.replication\.throttled\./
const USE_AS = 'Restore it under another name with --as.'

/** @throws BackupError, ObjectStoreError */
export async function planRestore(
  dependencies: RestoreDependencies,
  request: RestoreRequest,
): Promise<RestorePlan> {
  const name = request.newName ?? request.topic
  validateRequest(request, name, dependencies.context.cluster.image)
  await dependencies.state.awaitLatestImage()
  const backup = await chooseTopicBackup(dependencies, request)
  const source = backup.image.topics.byName(request.topic)!
  const isLater = ({ storeId, number }: CheckpointName): boolean =>
    storeId !== backup.name.storeId || number > backup.name.number
  const basis = {
    request,
    name,
    backup,
    source,
    later: await listVersions(dependencies, source.name, isLater),
  }
  const live = dependencies.context.cluster.image.topics.byName(name)
  if (live === undefined) return planNewTopic(dependencies, basis, undefined)
  const relation = relationOf(live, source)
  if (name !== source.name && (relation !== 'same' || !isRestoredFrom(live, backup)))
    throw new BackupError(`The topic ${name} already exists. Choose another name, or delete it.`, true)
  if (relation === 'overlapping')
    throw new BackupError(
      `${name} was restored since, and has some of this backup's records at other offsets. ${USE_AS}`,
      true,
    )
  return relation === 'same'
    ? planInPlace(dependencies, basis, live)
    : planNewTopic(dependencies, basis, live)
}

export function isRestoredFrom(live: TopicImage, backup: Checkpoint): boolean {
  return headOf(live, 0).origin?.backupId === backup.name.id
}

export function validateRequest(
  { topic, newerWrites }: RestoreRequest,
  name: string,
  image: MetadataImage,
): void {
  const fail = (message: string): never => {
    throw new BackupError(message, true)
  }
  for (const one of [topic, name]) {
    const problem = validateTopicName(one)
    if (problem !== null) fail(`The topic name is invalid: ${problem}.`)
    if (isInternalTopic(one) || one === SCHEMAS_TOPIC)
      fail(`${one} belongs to the cluster itself, so only \`millrace cluster restore\` restores it.`)
  }
  if (![null, 'keep', 'revert'].includes(newerWrites))
    fail(`Newer writes can be kept or reverted, but not '${newerWrites}'.`)
  if (image.remoteStore === null) fail('The cluster has no backups yet. See `millrace backup status`.')
}

async function planNewTopic(
  dependencies: RestoreDependencies,
  basis: PlanBasis,
  live: TopicImage | undefined,
): Promise<NewTopicPlan> {
  const { name, backup, source, later } = basis
  const isRenamed = name !== source.name
  const logs = isRenamed ? [] : await describeDeletedLogs(dependencies, name)
  const deleted = [source, ...later.map(({ topic }) => topic).filter(({ id }) => id !== live?.id)]
  const origin = { backupId: backup.name.id, topicIds: lineageOf(source), replacedId: live?.id ?? ZERO_UUID }
  const count = Math.max(source.partitions.length, live?.partitions.length ?? 0)
  const entries = restoredEntries(dependencies, basis)
  const config = resolve(dependencies, entries)
  const heads = Array.from({ length: count }, (_, partition) => {
    const head = {
      ...headOf(source, partition),
      isTiered: config[TIERING_KEY] && (source.partitions[partition]?.head?.isTiered ?? true),
    }
    const nextOffset = isRenamed ? recoveredEndOffset(head) : firstUnusedOffset(deleted, logs, partition)
    return restoredHead(head, { ...origin, nextOffset })
  })
  const lostOffsets = heads.map((_, partition) => {
    if (isRenamed || partition >= source.partitions.length) return 0
    const endOffset = deletedEndOffset(logs, source.id, partition)
    return endOffset === null ? -1 : Math.max(0, endOffset - headOf(source, partition).endOffset)
  })
  return {
    ...basis,
    ...{ live, heads, lostOffsets, entries, config },
    method: live === undefined ? 'create' : 'replace',
    changes: diffConfigs(dependencies.context.cluster.image.configs.forTopic(name), entries),
    needsUndo: live !== undefined,
    liveRanges: live === undefined ? [] : await describeLive(dependencies, live),
  }
}

async function planInPlace(
  dependencies: RestoreDependencies,
  basis: PlanBasis,
  live: TopicImage,
): Promise<InPlacePlan> {
  const { request, name, backup } = basis
  const { image } = dependencies.context.cluster
  // After a restore of the cluster, its offsets may have other records than in the backups of the old cluster.
  if (backup.name.storeId !== image.remoteStore!.storeId && !isRestoredFrom(live, backup))
    throw new BackupError(`${name} exists, and the backup is of an earlier cluster. ${USE_AS}`, true)
  if (request.newerWrites !== 'revert') rejectLaterBackup(basis, live)
  const present = image.configs.forTopic(name)
  const before = resolve(dependencies, present)
  const entries = restoredEntries(dependencies, basis)
  for (const [key, value] of present) if (THROTTLE_KEY.test(key)) entries.set(key, value)
  const wanted = resolve(dependencies, entries)
  const liveRanges = await describeLive(dependencies, live)
  const isTable = wanted['cleanup.policy'].includes('compact')
  const deletedRanges = findDeletedRanges(basis, lineageOf(live), liveRanges, isTable)
  const hasDeleted = deletedRanges.some((ranges) => ranges.length > 0)
  if (isTable ? before[TIERING_KEY] : before['cleanup.policy'].includes('compact'))
    throw new BackupError(
      `${name} has become ${isTable ? 'tiered' : 'compacted'} since the backup, so it can't be restored in place. ${USE_AS}`,
      true,
    )
  if (!isTable && request.newerWrites === 'revert')
    throw new BackupError(
      `${name} is not compacted, so its newer records can't be taken back. ${USE_AS}`,
      true,
    )
  // A table that has lost records to a wrong retention needs only those. A repeated restore must not undo the writes since.
  const isRetentionMistake =
    hasDeleted && !(wanted['cleanup.policy'].includes('delete') && hasSameRetention(before, wanted))
  const byDefault = isRetentionMistake || isRestoredFrom(live, backup) ? 'keep' : 'revert'
  const newerWrites = isTable ? ((request.newerWrites as 'keep' | 'revert' | null) ?? byDefault) : null
  // Only a tiered log can begin with records that are not on its disk. Turning tiering off would delete such records.
  if (!isTable && (hasDeleted || before[TIERING_KEY])) entries.set(TIERING_KEY, 'true')
  const isReverted = newerWrites === 'revert'
  const shortensRetention = retainsLess(before, wanted)
  return {
    ...basis,
    ...{ live, liveRanges, newerWrites, hasDeleted, shortensRetention, entries },
    method: isReverted || (isTable && hasDeleted) ? 'rewrite' : hasDeleted ? 'prepend' : 'none',
    ranges: isReverted ? wholeTable(basis, live) : deletedRanges,
    config: resolve(dependencies, entries),
    changes: diffConfigs(present, entries),
    needsUndo: isReverted || shortensRetention,
  }
}

/** A restore has skipped the offsets that the deleted topic got after its backup, and records can't be put there afterwards. */
function rejectLaterBackup({ name, backup, source }: PlanBasis, live: TopicImage): void {
  const { origin } = headOf(live, 0)
  if (origin?.topicIds.at(-1) !== source.id) return
  const [storeId, number] = origin.backupId.split('/')
  if (storeId === backup.name.storeId && backup.name.number > Number(number))
    throw new BackupError(
      `${name} was restored from the earlier backup ${origin.backupId}, and can't get this one's newer records in place. ${USE_AS}`,
      true,
    )
}

/**
 * The records that the topic had in the backup or got later, and has deleted since. Later backups supply the latter.
 * For a table, the ranges go on to its end, because compaction may have removed the tombstones of the deleted records' keys.
 */
function findDeletedRanges(
  { backup, source, later }: PlanBasis,
  lineage: readonly Uuid[],
  liveRanges: CommonPlan['liveRanges'],
  isTable: boolean,
): BackupRange[][] {
  const versions = [
    { name: backup.name, topic: source },
    ...later.filter(({ topic }) => lineage.includes(topic.id)),
  ]
  return liveRanges.map(({ startOffset, endOffset }, partition) => {
    const sources = versions.map(({ name, topic }) => ({ name, head: headOf(topic, partition) }))
    const from = headOf(source, partition).startOffset
    const deleted = coverOffsets(sources, from, startOffset)
    return isTable && deleted.length > 0 ? coverOffsets(sources, from, endOffset) : deleted
  })
}

function wholeTable({ name, backup, source }: PlanBasis, live: TopicImage): BackupRange[][] {
  if (live.partitions.length !== source.partitions.length)
    throw new BackupError(
      `${name} has got more partitions since the backup, so its keys have moved. ${USE_AS}`,
      true,
    )
  const missing = backup.stale?.find(({ topic, atMs }) => topic === source.name && atMs < 0)
  if (missing !== undefined)
    throw new BackupError(
      `The backup ${backup.name.id} lacks ${name}-${missing.partition}. Choose another one.`,
      true,
    )
  return source.partitions.map((_, partition) => [{ name: backup.name, head: headOf(source, partition) }])
}

/** The topic's config in the backup. It overrides a cluster-wide retention that has changed since. */
function restoredEntries(
  dependencies: RestoreDependencies,
  { request, backup, source }: PlanBasis,
): Map<string, string> {
  const entries = new Map(
    [...backup.image.configs.forTopic(source.name)].filter(([key]) => !THROTTLE_KEY.test(key)),
  )
  const then = resolve(dependencies, entries, backup.image)
  const now = resolve(dependencies, entries)
  for (const key of RETENTION_KEYS)
    if (String(then[key]) !== String(now[key])) entries.set(key, String(then[key]))
  if (request.isRetentionOff) {
    entries.set('retention.ms', '-1')
    if (then['retention.bytes'] >= 0) entries.set('retention.bytes', '-1')
  }
  return entries
}

function resolve(
  { context }: RestoreDependencies,
  entries: ReadonlyMap<string, string>,
  image = context.cluster.image,
): TopicConfig {
  return resolveTopicConfig(
    entries,
    brokerConfigSources(image, context.config.nodeId, context.config.staticEntries),
  )
}

async function describeLive(
  dependencies: RestoreDependencies,
  live: TopicImage,
): Promise<CommonPlan['liveRanges']> {
  const partitions = live.partitions.map((_, partitionIndex) => ({
    partitionIndex,
    offset: 0 as Offset,
    heads: [],
  }))
  const outcomes = await runOnLeaders(dependencies, live, {
    action: PartitionRestoreAction.describe,
    partitions,
  })
  return outcomes.map(({ startOffset, endOffset }) => ({ startOffset: startOffset!, endOffset: endOffset! }))
}
