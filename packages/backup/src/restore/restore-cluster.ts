/** Restores a backup into an empty cluster. */
import { messageOf, ObjectStoreError } from '@millrace/base'
import { imageRecords, MetadataImage, skippedSchemaIdsRecord, validateRestore } from '@millrace/metadata'
import { encodeMetadataRecords, type RequestOf } from '@millrace/protocol'
import { parseCheckpointKey, pause } from '@millrace/tiering'
import { findSourceActivity } from '../collect/source-activity.ts'
import { BackupError, isPermanentError } from '../core/backup-error.ts'
import type { BackupDependencies } from '../store/backup-dependencies.ts'
import { type Checkpoint, decodeImage, readCheckpoint } from '../store/checkpoint.ts'
import { AmbiguousBackupError, chooseBackupToRestore } from './backup-choice.ts'
import { isExclusiveCopy } from './backup-copy.ts'
import { commitRestore } from './restore-commit.ts'
import { RestoreSafeguards } from './restore-safeguards.ts'
import { infiniteRetentionRecord, restoredRetentions } from './restored-retention.ts'
import { reserveSchemaIds } from './restored-schema-ids.ts'
import { describeSkippedRecords } from './skipped-records.ts'

type Request = RequestOf<'Backup'>

interface RestoredCluster {
  readonly backup: Checkpoint
  /** Each topic's retention in this cluster. */
  readonly retentions: ReadonlyMap<string, number>
  readonly warnings?: string[]
}

/** @throws BackupError, ObjectStoreError */
export async function restoreCluster(
  dependencies: BackupDependencies,
  request: Request,
): Promise<RestoredCluster> {
  const { context, state, store } = dependencies
  const { takesOver, validateOnly, isRetentionOff } = request
  const backup = await findBackup(dependencies, request).catch((error: unknown) => {
    if (!(error instanceof ObjectStoreError && isPermanentError(error))) throw error
    // If the cluster is not empty, report that instead, because only an empty cluster can be restored. A non-empty cluster may
    // have its own backups in the bucket, which cause an "ambiguous backup" error. That error would wrongly suggest that naming
    // a backup solves the problem.
    const problem = validateRestore(context.cluster.image, MetadataImage.empty(''))
    throw problem === null && error instanceof AmbiguousBackupError
      ? error
      : new BackupError(problem ?? error.message, true)
  })
  const image = await state.awaitLatestImage()
  const problem = validateRestore(image, backup.image)
  if (problem !== null) throw new BackupError(problem, true)
  if (takesOver && !request.isForced) await requireStoppedSource(dependencies, backup)
  const retentions = restoredRetentions(backup.image, image, context.config)
  if (validateOnly) {
    if (request.copyRecords.length > 0) return { backup, retentions }
    return { backup, retentions, warnings: await describeSkippedRecords(store, context.env.clock, backup) }
  }
  const overrides = isRetentionOff ? [...retentions.keys()].map(infiniteRetentionRecord) : []
  const safeguards = new RestoreSafeguards(dependencies)
  const skippedIds = await reserveSchemaIds(safeguards.storeForSchemaIds(), [backup.image, image])
  overrides.push(skippedSchemaIdsRecord(skippedIds))
  const old = backup.image.remoteStore!
  const ancestors = [...old.ancestors, old.storeId]
  // Only the broker knows which bucket it really uses, so it doesn't rely on the client's word that the backup is a copy.
  const ownsCopy = request.copyKey !== '' && (await isExclusiveCopy(store, backup))
  const takenOver = ownsCopy ? ancestors : takesOver ? [...old.takenOver, old.storeId] : []
  const restoredAtMs = Math.floor(context.env.clock.wallMs())
  const restored = [...imageRecords(backup.image)].map((record) =>
    record.type === 'RemoteLogRecord' ? { ...record, head: { ...record.head, restoredAtMs } } : record,
  )
  const records = encodeMetadataRecords([...restored, ...overrides])
  const pinStore = safeguards.storeForPin(backup.name.id)
  await commitRestore({ ...dependencies, store: pinStore }, backup, { ancestors, takenOver }, records)
  context.env.log.info({ backup: backup.name.id, takenOver, isRetentionOff }, 'a backup is being restored')
  const skipped = await describeSkippedRecords(store, context.env.clock, backup)
  return { backup, retentions, warnings: [...safeguards.warnings, ...skipped] }
}

async function findBackup({ store }: BackupDependencies, request: Request): Promise<Checkpoint> {
  const { copyKey, copyRecords, validateOnly, atMs } = request
  if (Number.isNaN(new Date(atMs).getTime())) throw new BackupError(`${atMs} is not a time.`, true)
  if (copyKey === '') return chooseBackupToRestore(store, request)
  const name = parseCheckpointKey(copyKey)
  if (name?.isBackup !== true) throw new BackupError('The key of the copy is not that of a backup.', true)
  if (copyRecords.length === 0 || !validateOnly) return readCheckpoint(store, name)
  return {
    name,
    image: decodeClientImage(copyKey, Buffer.from(copyRecords.join(''), 'base64')),
    goneTopics: [],
  }
}

function decodeClientImage(key: string, records: Buffer): MetadataImage {
  try {
    const image = decodeImage(key, records)
    const partitions = [...image.topics.values()].flatMap((topic) => topic.partitions)
    if (image.remoteStore !== null && partitions.every(({ head }) => head !== undefined)) return image
  } catch (error) {
    // A client's records can break any invariant of the replay, and that must not stop the broker.
    throw new BackupError(`The backup can't be read: ${messageOf(error)}`, true)
  }
  throw new BackupError('The records are not those of a backup.', true)
}

async function requireStoppedSource(
  { store, context }: BackupDependencies,
  backup: Checkpoint,
): Promise<void> {
  const evidence = await findSourceActivity(store, backup, {
    intervalMs: context.config.remote.backupIntervalMs,
    nowWallMs: context.env.clock.wallMs(),
    pause: (ms) => pause(context, ms),
  })
  if (evidence === null) return
  throw new BackupError(
    `The cluster that made the backup ${backup.name.id} seems to be running: ${evidence}. --take-over would delete its backups ` +
      'and tiered records, so nothing was restored. For a test or a second cluster, omit --take-over. To replace that cluster, ' +
      'stop it and repeat the command. If you know that it has stopped, add --force.',
    true,
  )
}
