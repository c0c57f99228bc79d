/** Finds a topic in the cluster's backups. All functions throw `BackupError` or `ObjectStoreError`. */
import {
  asBuffer,
  getOrInsert,
  mapConcurrent,
  ObjectStoreError,
  type Offset,
  type Uuid,
} from '@millrace/base'
import { GROUPS_TOPIC, type TopicImage } from '@millrace/metadata'
import {
  type CoordinatorRecord,
  decodeCoordinatorRecord,
  type RemoteHead,
  type RequestOf,
} from '@millrace/protocol'
import type { Catalog, CheckpointName } from '@millrace/tiering'
import { BackupError } from '../../core/backup-error.ts'
import { type GroupOffsets, headOf } from '../../core/restore-rules.ts'
import { positionIn, StoredPositions } from '../../core/stored-positions.ts'
import type { BackupDependencies } from '../../store/backup-dependencies.ts'
import { type Checkpoint, listCheckpoints, readCheckpoint } from '../../store/checkpoint.ts'
import { recordsOf, remoteChunks } from './committed-records.ts'

/** One topic of one backup. */
export interface TopicVersion {
  readonly name: CheckpointName
  readonly topic: TopicImage
}

export interface GroupCommit {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly metadata: string
}

const READS_AT_ONCE = 8
const BACKUP_ID = /^([\w-]{22})\/\d+$/

export async function readBackup({ store }: BackupDependencies, id: string): Promise<Checkpoint> {
  const storeId = BACKUP_ID.exec(id)?.[1]
  const names = storeId === undefined ? [] : await listCheckpoints(store, storeId)
  const name = names.find((one) => one.id === id && one.isBackup)
  if (name === undefined)
    throw new BackupError(`The bucket has no backup ${id}. See \`millrace backup list\`.`, true)
  return readCheckpoint(store, name)
}

export async function chooseTopicBackup(
  dependencies: BackupDependencies,
  { topic, backupId, atMs }: RequestOf<'RestoreTopic'>,
): Promise<Checkpoint> {
  if (backupId !== null) {
    const backup = await readBackup(dependencies, backupId)
    const { storeId, ancestors } = dependencies.context.cluster.image.remoteStore!
    // Another cluster's records may have schema ids that mean something else here.
    if (![storeId, ...ancestors].includes(backup.name.storeId))
      throw new BackupError(
        `The backup ${backupId} is of an unrelated cluster. Restore it with \`millrace cluster restore\`.`,
        true,
      )
    if (backup.image.topics.byName(topic) !== undefined) return backup
    throw new BackupError(`The backup ${backupId} has no topic ${topic}.`, true)
  }
  const names = await listOwnBackups(dependencies)
  for (const name of names.filter((one) => one.atMs <= atMs).reverse()) {
    const backup = await readUnlessExpired(dependencies, name)
    if (backup?.image.topics.byName(topic) !== undefined) return backup
  }
  const [first] = await listVersions(dependencies, topic, (name) => name.atMs > atMs)
  const advice =
    first === undefined
      ? 'nor does a later one. See `millrace backup list`'
      : `but ${describeBackup(first.name)} does`
  throw new BackupError(
    `No backup from ${new Date(atMs).toISOString()} or earlier has a topic ${topic}, ${advice}.`,
    true,
  )
}

/** Reads the topics with this name from the cluster's own backups, the oldest first. */
export async function listVersions(
  dependencies: BackupDependencies,
  topicName: string,
  isWanted: (name: CheckpointName) => boolean,
): Promise<TopicVersion[]> {
  const versions: TopicVersion[] = []
  await mapConcurrent((await listOwnBackups(dependencies)).filter(isWanted), READS_AT_ONCE, async (name) => {
    const topic = (await readUnlessExpired(dependencies, name))?.image.topics.byName(topicName)
    if (topic !== undefined) versions.push({ name, topic })
  })
  return versions.sort((a, b) => a.name.number - b.name.number)
}

/** @param since an earlier backup. With it, only the commits after it count, even if they were deleted with the topic. */
export async function readGroupOffsets(
  catalog: Catalog,
  backup: Checkpoint,
  { name, id }: { readonly name: string; readonly id: Uuid },
  since?: Checkpoint,
): Promise<GroupOffsets> {
  const positions = new StoredPositions()
  const parts = [Buffer.from(name), Buffer.from(id, 'base64url')]
  await scanGroupLogs(catalog, listGroupLogs(backup, since), parts, (record) => {
    const found = positionIn(record, name, id)
    if (found !== null && (found.position !== null || since === undefined)) positions.replay(found)
  })
  const groups: GroupOffsets = new Map()
  for (const { group, partition, position } of positions.list())
    getOrInsert(groups, group, () => new Map()).set(partition, position)
  return groups
}

/**
 * The offsets of one consumer group, or of all, in all topics of the backup, sorted.
 * @param throwIfCancelled called before each block is decoded
 */
export async function readGroupCommits(
  catalog: Catalog,
  backup: Checkpoint,
  onlyGroup: string | null,
  throwIfCancelled?: () => void,
): Promise<(GroupCommit & { readonly group: string })[]> {
  const positions = new StoredPositions()
  const onRecord = (record: CoordinatorRecord): void => {
    if (record.type !== 'OffsetCommit' && record.type !== 'FormerOffset') return
    if (onlyGroup !== null && record.key.group !== onlyGroup) return
    const topic = backup.image.topics.byName(record.key.topic)
    if (topic !== undefined) positions.replay(positionIn(record, topic.name, topic.id)!)
  }
  const logs = listGroupLogs(backup, undefined)
  await scanGroupLogs(catalog, logs, [Buffer.from(onlyGroup ?? '')], onRecord, throwIfCancelled)
  return positions
    .list()
    .map(({ group, topic, partition, position }) => ({ group, topic, partition, ...position }))
    .filter(({ offset }) => offset >= 0)
    .sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1))
}

/** The commits whose next record the backup lacks, each with the offset at which the backup starts instead. */
export function findCommitsBelowStart<Commit extends GroupCommit>(
  { image }: Checkpoint,
  commits: readonly Commit[],
): (Commit & { readonly startOffset: Offset })[] {
  return commits.flatMap((commit) => {
    const { startOffset } = headOf(image.topics.byName(commit.topic)!, commit.partition)
    return commit.offset < startOffset ? [{ ...commit, startOffset }] : []
  })
}

/** Decodes only the records whose keys contain one of `keyParts`. Those of one group arrive in order. */
async function scanGroupLogs(
  catalog: Catalog,
  heads: readonly RemoteHead[],
  keyParts: readonly Buffer[],
  onRecord: (record: CoordinatorRecord) => void,
  throwIfCancelled?: () => void,
): Promise<void> {
  await mapConcurrent(heads, READS_AT_ONCE, async (head) => {
    for await (const chunk of remoteChunks(catalog, [head])) {
      throwIfCancelled?.()
      for (const { key, value } of recordsOf(chunk)) {
        const keyBytes = key && asBuffer(key)
        if (keyBytes === null || !keyParts.some((part) => keyBytes.includes(part))) continue
        const record = decodeCoordinatorRecord(key, value)
        if (!('kind' in record)) onRecord(record)
      }
    }
  })
}

/** @returns the logs of the groups' commits, from where they end in `since` */
function listGroupLogs({ image }: Checkpoint, since: Checkpoint | undefined): RemoteHead[] {
  const earlier = since?.image.topics.byName(GROUPS_TOPIC)?.partitions
  return (image.topics.byName(GROUPS_TOPIC)?.partitions ?? []).flatMap(({ head }, partition) => {
    if (head === undefined) return []
    const { endOffset = 0, aborted = [] } = earlier?.[partition]?.head ?? {}
    // A transaction that was open in the earlier backup may have been committed since.
    const open = aborted.flatMap((one) => (one.markerOffset >= endOffset ? [one.firstOffset] : []))
    const startOffset = Math.max(head.startOffset, Math.min(endOffset, ...open)) as Offset
    return startOffset < head.endOffset ? [{ ...head, startOffset }] : []
  })
}

export async function readNewestBackup(dependencies: BackupDependencies): Promise<Checkpoint | null> {
  const name = (await listOwnBackups(dependencies)).at(-1)
  return name === undefined ? null : readUnlessExpired(dependencies, name)
}

export function describeBackup({ id, atMs }: CheckpointName): string {
  return `the backup ${id} of ${new Date(atMs).toISOString()}`
}

async function listOwnBackups({ store, context }: BackupDependencies): Promise<CheckpointName[]> {
  const names = await listCheckpoints(store, context.cluster.image.remoteStore!.storeId)
  return names.filter(({ isBackup }) => isBackup)
}

/** @returns null if the backup was deleted since the listing */
function readUnlessExpired({ store }: BackupDependencies, name: CheckpointName): Promise<Checkpoint | null> {
  return readCheckpoint(store, name).catch((error: unknown) => {
    if (error instanceof ObjectStoreError && error.failure === 'missing' && !error.isArchived) return null
    throw error
  })
}
