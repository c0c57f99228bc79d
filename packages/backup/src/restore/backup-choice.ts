/**
 * Chooses the backup that a user means. The newest one may be the wrong one: it may come from a test restore or from a cluster
 * that came up empty, be partial, or follow the deletion that the user wants to undo.
 *
 * Within a store, backups are ordered by number, so wrong clocks can't reorder them. All functions throw `ObjectStoreError`.
 */
import { type ObjectStore, ObjectStoreError, plural, sumField } from '@millrace/base'
import { isInternalTopic, type TopicImage } from '@millrace/metadata'
import type { BackupCandidate } from '@millrace/protocol'
import { type CheckpointName, isLostObjectError, retryIfObjectLost } from '@millrace/tiering'
import { type Checkpoint, listBackups, readCheckpoint } from '../store/checkpoint.ts'

export interface BackupChoice {
  /** `STORE`, or `STORE/NUMBER` */
  readonly backupId: string | null
  /** Only the backups that began at or before this wall time count; −1 for all. */
  readonly atMs: number
}

/** More than one backup could be meant. */
export class AmbiguousBackupError extends ObjectStoreError {
  /** The newest comes first. */
  readonly candidates: readonly BackupCandidate[]

  constructor(candidates: readonly BackupCandidate[]) {
    const list = candidates
      .toReversed()
      .map((one) => `${one.backupId} (${formatTime(one.atMs)}: ${one.note})`)
    super('refused', `more than one backup could be meant. Name one: ${list.join(', ')}`)
    this.candidates = candidates
  }
}

/** One store's backups, in ascending order. It is not empty. */
type StoreBackups = readonly CheckpointName[]

/** A deletion of most topics this long before the newest backup may be the reason for the restore. */
const RECENT_DELETION_MS = 3_600_000

/**
 * Picks a backup to read, such as for a verification. Without an id, the newest backup's cluster must descend from all others.
 * @param backupId `STORE`, or `STORE/NUMBER`
 */
export async function chooseBackup(store: ObjectStore, backupId: string | null): Promise<Checkpoint> {
  const stores = await listMatches(store, { backupId, atMs: -1 })
  const newest = await read(store, stores.at(-1)!.at(-1)!)
  if (hasOutlived(newest, stores, newest.image.remoteStore!.ancestors)) return newest
  throw new AmbiguousBackupError(await describeStores(store, stores, false))
}

/**
 * Picks the backup to restore, only if no other could be meant. A restored cluster replaces its source only if it took that
 * source over, because otherwise nothing tells it from a test.
 * @throws AmbiguousBackupError
 */
export async function chooseBackupToRestore(store: ObjectStore, choice: BackupChoice): Promise<Checkpoint> {
  const stores = await listMatches(store, choice)
  const names = stores.at(-1)!
  const name = names.at(-1)!
  const newest = await (stores.length === 1 ? read(store, name) : readUnlessLost(store, name))
  const seeksDeletions = choice.atMs < 0
  if (newest === null || !hasOutlived(newest, stores, newest.image.remoteStore!.takenOver))
    throw new AmbiguousBackupError(await describeStores(store, stores, seeksDeletions))
  const alternatives = await findAlternatives(store, names, newest, seeksDeletions)
  if (alternatives.length === 0) return newest
  throw new AmbiguousBackupError([describeBackup(newest, 'the newest'), ...alternatives])
}

/** @returns the matching backups of each store. The store with the newest one comes last. */
async function listMatches(store: ObjectStore, { backupId, atMs }: BackupChoice): Promise<StoreBackups[]> {
  const all = await listBackups(store)
  if (all.length === 0)
    throw new ObjectStoreError('missing', 'the bucket has no backup: check remote.storage.url')
  const named = all.filter((name) => backupId === null || name.id === backupId || name.storeId === backupId)
  if (named.length === 0) {
    const newest = formatNames(groupByStore(all).map((names) => names.at(-1)!))
    throw new ObjectStoreError('missing', `the bucket has no backup ${backupId}. The newest are: ${newest}`)
  }
  const matches = named.filter((name) => atMs < 0 || name.atMs <= atMs)
  if (matches.length > 0) return groupByStore(matches)
  const oldest = formatNames(groupByStore(named).map((names) => names[0]!))
  throw new ObjectStoreError(
    'missing',
    `the bucket has no backup of ${formatTime(atMs)} or earlier. The oldest are: ${oldest}`,
  )
}

function groupByStore(names: readonly CheckpointName[]): StoreBackups[] {
  const stores = [...Map.groupBy(names, ({ storeId }) => storeId).values()]
  return stores.sort((a, b) => a.at(-1)!.atMs - b.at(-1)!.atMs)
}

/** Whether all other stores are among the predecessors, and made their last backups before the newest store was created. */
function hasOutlived(
  { image }: Checkpoint,
  stores: readonly StoreBackups[],
  predecessors: readonly string[],
): boolean {
  const createdAtMs = Math.min(image.remoteStore!.backedUpSinceMs, stores.at(-1)![0]!.atMs)
  const others = stores.slice(0, -1).map((names) => names.at(-1)!)
  return others.every(({ storeId, atMs }) => predecessors.includes(storeId) && atMs <= createdAtMs)
}

async function describeStores(
  store: ObjectStore,
  stores: readonly StoreBackups[],
  seeksDeletions: boolean,
): Promise<BackupCandidate[]> {
  const candidates: BackupCandidate[] = []
  for (const names of stores.toReversed()) {
    const { id: backupId, atMs } = names.at(-1)!
    const newest = await readUnlessLost(store, names.at(-1)!)
    if (newest === null) {
      candidates.push({ backupId, atMs, topics: 0, bytes: 0, note: 'unreadable' })
      continue
    }
    const parent = newest.image.remoteStore!.ancestors.at(-1)
    const origin = parent === undefined ? 'an original cluster' : `a cluster restored from ${parent}`
    candidates.push(
      describeBackup(newest, `the newest of ${origin}`),
      ...(await findAlternatives(store, names, newest, seeksDeletions)),
    )
  }
  return candidates
}

/** Finds the store's earlier backups that have something important that `newest` lacks. */
async function findAlternatives(
  store: ObjectStore,
  names: StoreBackups,
  newest: Checkpoint,
  seeksDeletions: boolean,
): Promise<BackupCandidate[]> {
  const earlier = names.slice(0, -1).toReversed()
  const alternatives = new Map<string, BackupCandidate>()
  const completeName = newest.name.isPartial ? earlier.find(({ isPartial }) => !isPartial) : undefined
  const complete = completeName === undefined ? null : await readUnlessLost(store, completeName)
  if (complete !== null)
    alternatives.set(complete.name.id, describeBackup(complete, 'the newest complete one'))
  const isEmpty = sizeOf(userTopics(newest)) === 0
  const recent = earlier.filter(({ atMs }) => isEmpty || newest.name.atMs - atMs <= RECENT_DELETION_MS)
  const fuller = await findFirst(store, seeksDeletions ? recent : [], (one) => hasLostMost(one, newest))
  if (fuller !== null) {
    const note = `has ${plural(deletedTopics(fuller, newest).length, 'topic')} that the newest lacks`
    alternatives.set(fuller.name.id, describeBackup(fuller, note))
  }
  return [...alternatives.values()].sort((a, b) => b.atMs - a.atMs)
}

/** Reads backups at doubling distances, and then bisects, because a store may have thousands. */
async function findFirst(
  store: ObjectStore,
  names: readonly CheckpointName[],
  isWanted: (backup: Checkpoint) => boolean,
): Promise<Checkpoint | null> {
  let found: Checkpoint | null = null
  for (let low = 0, high = names.length; low < high;) {
    const at: number = found === null ? Math.min(2 * low, high - 1) : (low + high) >> 1
    const backup = await readUnlessLost(store, names[at]!)
    if (backup !== null && isWanted(backup)) [found, high] = [backup, at]
    else low = at + 1
  }
  return found
}

/** Whether more than half of the earlier backup's topics, or topics with more than half of its bytes, have been deleted. */
function hasLostMost(earlier: Checkpoint, newest: Checkpoint): boolean {
  const all = userTopics(earlier)
  const deleted = deletedTopics(earlier, newest)
  return 2 * deleted.length > all.length || 2 * sizeOf(deleted) > sizeOf(all)
}

/** Compares ids, because a client may have created a deleted topic again. */
function deletedTopics(earlier: Checkpoint, newest: Checkpoint): TopicImage[] {
  return userTopics(earlier).filter(({ id }) => newest.image.topics.byId(id) === undefined)
}

function userTopics({ image }: Checkpoint): TopicImage[] {
  return [...image.topics.values()].filter(({ name }) => !isInternalTopic(name))
}

function sizeOf(topics: readonly TopicImage[]): number {
  const heads = topics.flatMap(({ partitions }) => partitions.flatMap(({ head }) => head ?? []))
  return sumField(heads, 'bytes')
}

function describeBackup(backup: Checkpoint, note: string): BackupCandidate {
  const topics = userTopics(backup)
  const { name, stale } = backup
  return {
    backupId: name.id,
    atMs: name.atMs,
    topics: topics.length,
    bytes: sizeOf(topics),
    note: stale === undefined ? note : `${note}; partial, with ${plural(stale.length, 'stale partition')}`,
  }
}

function read(store: ObjectStore, name: CheckpointName): Promise<Checkpoint> {
  return retryIfObjectLost(() => readCheckpoint(store, name))
}

async function readUnlessLost(store: ObjectStore, name: CheckpointName): Promise<Checkpoint | null> {
  try {
    return await read(store, name)
  } catch (error) {
    // A listed backup may have expired since. One that is lost must not keep the others from being restored.
    if (!isLostObjectError(error)) throw error
    return null
  }
}

function formatNames(names: readonly CheckpointName[]): string {
  return names.map(({ id, atMs }) => `${id} (${formatTime(atMs)})`).join(', ')
}

function formatTime(atMs: number): string {
  return new Date(atMs).toISOString()
}
