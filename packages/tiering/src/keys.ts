/**
 * The keys of a store's objects. Each has a random part, so no object is ever overwritten with other content.
 *
 * - `STORE/topics/TOPIC ID/PARTITION/NUMBER-RANDOM.{data,page,manifest}`: NUMBER is the number that the partition's head (the
 *   pointer to its remote log) will have after the upload.
 * - `STORE/backups/NUMBER-BEGUN-WRITTEN-RANDOM.{backup,partial,heads}`: a checkpoint. BEGUN and WRITTEN are wall times.
 */
import type { Entropy, Uuid } from '@millrace/base'
import type { RemoteStore } from '@millrace/protocol'

export interface LogKey {
  readonly storeId: Uuid
  readonly topicId: Uuid
  readonly partition: number
  readonly number: number
}

export interface CheckpointName {
  readonly key: string
  /** The id that users see and type: `STORE/NUMBER`. */
  readonly id: string
  readonly storeId: Uuid
  readonly number: number
  /** The wall time at which the checkpoint was begun. */
  readonly atMs: number
  readonly writtenAtMs: number
  readonly cutId: Uuid
  /** False if the checkpoint is written only to tell garbage collection which objects are in use. */
  readonly isBackup: boolean
  /** True for a backup in which some partitions are not up to date. `Checkpoint.stale` lists them. */
  readonly isPartial: boolean
}

const RANDOM_BYTES = 8
const LOG_KEY = /^([\w-]{22})\/topics\/([\w-]{22})\/(\d+)\/(\d+)-[\da-f]+\.(?:data|page|manifest)$/
const CHECKPOINT_KEY = /^([\w-]{22})\/backups\/(\d+)-(\d+)-(\d+)-([\w-]{22})\.(backup|partial|heads)$/

export function topicsPrefix(storeId: Uuid): string {
  return `${storeId}/topics/`
}

export function checkpointsPrefix(storeId: string): string {
  return `${storeId}/backups/`
}

/** The prefixes of a partition's keys, and of those with this number. */
export function logKeyPrefixes({ storeId, topicId, partition, number }: LogKey): {
  readonly ofPartition: string
  readonly ofNumber: string
} {
  const ofPartition = `${topicsPrefix(storeId)}${topicId}/${partition}/`
  return { ofPartition, ofNumber: ofPartition + zeroPad(number) }
}

export function newLogKey(logKey: LogKey, kind: 'data' | 'page' | 'manifest', entropy: Entropy): string {
  const random = Buffer.from(entropy.bytes(RANDOM_BYTES)).toString('hex')
  return `${logKeyPrefixes(logKey).ofNumber}-${random}.${kind}`
}

/** @returns null for a key that Millrace does not write */
export function parseLogKey(key: string): LogKey | null {
  const [, storeId, topicId, partition, number] = LOG_KEY.exec(key) ?? []
  if (storeId === undefined) return null
  return {
    storeId: storeId as Uuid,
    topicId: topicId as Uuid,
    partition: Number(partition),
    number: Number(number),
  }
}

export function checkpointName(
  parts: Omit<CheckpointName, 'key' | 'id' | 'isPartial'> & { readonly isPartial?: boolean },
): CheckpointName {
  const { storeId, number, atMs, writtenAtMs, cutId, isBackup } = parts
  const kind = !isBackup ? 'heads' : parts.isPartial === true ? 'partial' : 'backup'
  const file = `${zeroPad(number)}-${Math.floor(atMs)}-${Math.floor(writtenAtMs)}-${cutId}.${kind}`
  return parseCheckpointKey(checkpointsPrefix(storeId) + file)!
}

/** @returns null for a key that Millrace does not write */
export function parseCheckpointKey(key: string): CheckpointName | null {
  const [, storeId, number, atMs, writtenAtMs, cutId, kind] = CHECKPOINT_KEY.exec(key) ?? []
  if (storeId === undefined) return null
  return {
    key,
    id: `${storeId}/${Number(number)}`,
    storeId: storeId as Uuid,
    number: Number(number),
    atMs: Number(atMs),
    writtenAtMs: Number(writtenAtMs),
    cutId: cutId as Uuid,
    isBackup: kind !== 'heads',
    isPartial: kind === 'partial',
  }
}

/** The key of the newest backup, complete or partial; empty if there is none. */
export function newestBackupKey({ partial, backupKey }: RemoteStore): string {
  return partial?.key ?? backupKey
}

function zeroPad(number: number): string {
  return String(number).padStart(10, '0')
}
