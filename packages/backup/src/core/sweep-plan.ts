/**
 * The decisions of garbage collection: which checkpoints expire, which pins are released, and which objects may be deleted
 * if no root needs them. All functions are pure.
 *
 * The *base* is the newest checkpoint that is older than the deletion delay. An object whose number is above the base's head
 * belongs to a later upload, and is kept. A later head can name one of the other objects only if the base or a pin names it too.
 * So deleting them is safe even if clocks are wrong, or a listing lacks the newest checkpoints.
 */
import { assert, ObjectStoreError } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import type { RemoteStore } from '@millrace/protocol'
import { type CheckpointName, newestBackupKey } from '@millrace/tiering'
import { computeExpiries, isComplete, type RetentionPolicy } from './backup-retention.ts'
import type { Pin, Root } from './roots.ts'

export interface BucketListing {
  /** Each store's checkpoints, oldest first. */
  readonly checkpoints: ReadonlyMap<string, readonly CheckpointName[]>
  readonly pins: readonly Pin[]
}

export interface SweepInput extends BucketListing {
  readonly current: RemoteStore
  readonly policy: RetentionPolicy
  readonly nowMs: number
  /** The stores that were taken over, and that have been silent for long enough. */
  readonly silentSources: readonly string[]
  readonly peek: (name: CheckpointName) => Pick<Root, 'remoteStore'> | undefined
}

export interface SweepPlan {
  readonly base: CheckpointName
  /** The stores in which this sweep deletes, besides the cluster's own. */
  readonly sources: readonly string[]
  readonly expired: readonly CheckpointName[]
}

/** A restore is taken to have committed or failed this long after its pin, or after the deletion delay if that is longer. */
const COMMIT_MS_MIN = 60_000
const BASE_MARGIN_MS = 3_600_000

/** @returns null if no checkpoint is old enough. @throws ObjectStoreError if another cluster writes to this store */
export function planSweep(input: SweepInput): SweepPlan | null {
  const { checkpoints, current, policy, nowMs, peek } = input
  const own = checkpoints.get(current.storeId) ?? []
  rejectForeignCheckpoints(own, current)
  const base = own.findLast(({ writtenAtMs }) => writtenAtMs + policy.deleteDelayMs < nowMs)
  if (base === undefined) return null
  // A restored cluster keeps the backups that it came from until it has a complete one of its own.
  const sources = own.some((name) => isComplete(name) && name.number <= base.number)
    ? input.silentSources
    : []
  const pinned = new Set(input.pins.filter((pin) => keepsBackup(pin, input)).map(({ backupId }) => backupId))
  const expired = [current.storeId, ...sources].flatMap((storeId) => {
    const names = checkpoints.get(storeId) ?? []
    const series = storeId === current.storeId ? own : [...names, ...own]
    // A source's verified backup stays until this cluster has one, unless this cluster doesn't verify.
    const last = current.verification ? names.at(-1) : undefined
    const verifiedKey = current.verifiedKey || (last && peek(last)?.remoteStore.verifiedKey)
    return computeExpiries(series, policy, (name) => peek(name)?.remoteStore)
      .filter(({ expiresAtMs, needsLaterBackups }) => expiresAtMs < nowMs && !needsLaterBackups)
      .map(({ name }) => name)
      .filter((name) => name.storeId === storeId && name.key !== verifiedKey && !pinned.has(name.id))
      .filter((name) => !mayBeVerified(name, current))
  })
  for (const { storeId, number } of expired) {
    assert(storeId !== current.storeId || number < base.number, 'the base or a later checkpoint expires')
    assert(storeId === current.storeId || current.takenOver.includes(storeId), 'a foreign backup expires')
  }
  for (const newest of [own.findLast(isComplete), own.findLast(({ isBackup }) => isBackup)])
    assert(newest === undefined || !expired.includes(newest), 'the newest backup expires')
  return { base, sources, expired }
}

/**
 * Selects the checkpoints to mark from. The base covers all later ones, so with a long deletion delay, those of more than an hour
 * after it are skipped, except the newest. The hour allows for the clock of another cluster, which chooses its own base.
 */
export function selectRoots(
  names: readonly CheckpointName[],
  deleteDelayMs: number,
  nowMs: number,
): CheckpointName[] {
  const last = names.findLastIndex(({ writtenAtMs }) => writtenAtMs + deleteDelayMs < nowMs + BASE_MARGIN_MS)
  return names.filter((_, at) => at <= last || at === 0 || at === names.length - 1)
}

/**
 * Whether the pin keeps its whole backup. Once a restored cluster has a checkpoint of all its partitions, its pin keeps only
 * the objects that its own checkpoints need.
 */
export function keepsBackup({ reason, ownerId }: Pin, { checkpoints }: BucketListing): boolean {
  return reason !== 'cluster' || (checkpoints.get(ownerId) ?? []).every(({ isPartial }) => isPartial)
}

/** Whether the cluster's own checkpoints have replaced this pin of its own. */
export function isPinReplaced(
  pin: Pin,
  input: Omit<SweepInput, 'nowMs' | 'silentSources' | 'peek'>,
  base: CheckpointName,
  needsOtherStore: boolean,
): boolean {
  const { storeId, ancestors } = input.current
  if (pin.ownerId !== storeId || pin.reason === 'user') return false
  if (pin.reason === 'cluster') return !needsOtherStore && !keepsBackup(pin, input)
  // An unrelated cluster looks at this cluster's checkpoints only while it finds a pin.
  const isRelated = [storeId, ...ancestors].some((id) => pin.backupId.startsWith(id))
  return (isRelated || !needsOtherStore) && isSettled(pin, base, input.policy) && !base.isPartial
}

/**
 * Whether the pin's owner will never release it. That is so for a restore of this cluster that never committed.
 * @param endedIds the stores that were taken over, and have ended
 */
export function isPinAbandoned(
  pin: Pin,
  { remoteStore, topics }: MetadataImage,
  endedIds: readonly string[],
  base: CheckpointName,
  policy: RetentionPolicy,
): boolean {
  if (pin.reason === 'user') return false
  // The controller restores only into a cluster without topics.
  const hasFailed = remoteStore!.pendingStoreIds.includes(pin.ownerId) && topics.size > 0
  return endedIds.includes(pin.ownerId) || (hasFailed && isSettled(pin, base, policy))
}

/** Whether a store that was taken over has no checkpoints left, except those that its own restores of topics have pinned. */
export function hasEnded(kept: readonly CheckpointName[], pins: readonly Pin[]): boolean {
  return kept.every(({ id, storeId }) =>
    pins.some(
      ({ backupId, ownerId, reason }) => backupId === id && ownerId === storeId && reason === 'topic',
    ),
  )
}

/** Whether the restore that made the pin had committed or failed when the base was begun. */
export function isSettled(
  { atMs }: Pin,
  base: Pick<CheckpointName, 'atMs'>,
  { deleteDelayMs }: RetentionPolicy,
): boolean {
  return base.atMs > atMs + Math.max(COMMIT_MS_MIN, deleteDelayMs)
}

/** Returns the highest number of the objects that may be deleted in each partition's directory, given the store's base. */
export function deletableNumbers(
  { heads, goneTopics }: Pick<Root, 'heads' | 'goneTopics'>,
  hasTopic: (topicId: string) => boolean,
): (partitionId: string) => number {
  const numbers = new Map(heads.map(({ partitionId, head }) => [partitionId, head.number]))
  // Nothing more is written to a deleted topic.
  const gone = new Set(goneTopics.filter((topicId) => !hasTopic(topicId)))
  return (partitionId) => (gone.has(partitionId.split('/')[0]!) ? Infinity : (numbers.get(partitionId) ?? -1))
}

/**
 * Whether verification needs the backup, or may choose it after this sweep has read the metadata. It chooses the newest backup
 * that the metadata records, which may be older than the newest one in the bucket.
 */
function mayBeVerified({ storeId, key, isBackup }: CheckpointName, current: RemoteStore): boolean {
  const { verification } = current
  if (!verification || !isBackup || storeId !== current.storeId) return false
  return (
    key >= newestBackupKey(current) || key === verification.checkingKey || key === verification.checkedKey
  )
}

/** Detects a cluster that runs on a copy of our disks. It has the same store id, and may need objects that we would delete. */
export function rejectForeignCheckpoints(
  names: readonly CheckpointName[],
  { checkpointNumber }: RemoteStore,
): void {
  const foreign = names.find(
    ({ number }, at) => number > checkpointNumber || number === names[at - 1]?.number,
  )
  if (foreign === undefined) return
  throw new ObjectStoreError(
    'refused',
    `nothing is deleted from the bucket, because another cluster has written the backup ${foreign.id}. ` +
      "A copy of this cluster's disks may be running. Stop it, and delete the backups that it wrote",
  )
}
