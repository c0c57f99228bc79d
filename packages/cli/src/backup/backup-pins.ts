/** Adds and removes pins for `backup pin` and `backup unpin`. All functions throw `CliError` or `ObjectStoreError`. */
import { randomBytes } from 'node:crypto'
import {
  findDependentCheckpoints,
  listBackups,
  listCheckpoints,
  listPins,
  pinBackup,
  readCheckpoint,
} from '@millrace/backup'
import { plural } from '@millrace/base'
import { formatAge } from '@millrace/operations/phrases'
import type { CheckpointName } from '@millrace/tiering'
import { CliError, usageError } from '../program/cli-error.ts'
import { confirm, isInteractive } from '../terminal/confirm.ts'
import type { Output } from '../terminal/output.ts'
import { formatPin } from './backup-listing.ts'
import type { OpenBucket } from './bucket-session.ts'

interface Unpinned {
  readonly removedPins: number
  readonly deletedBackups: readonly string[]
}

interface ReleaseOptions {
  readonly ownerId: string
  readonly isConfirmed: boolean
  readonly signal: AbortSignal
}

const KEYS_PER_DELETE_MAX = 1000

/** @returns false if a user has pinned the backup before */
export async function addUserPin(bucket: OpenBucket, backupId: string): Promise<boolean> {
  const { store } = bucket
  const name = await findBackup(bucket, backupId)
  const pins = await listPins(store, [name.storeId])
  if (pins.some((pin) => pin.backupId === backupId && pin.reason === 'user')) return false
  const pin = { ownerId: name.storeId, reason: 'user', atMs: Date.now() } as const
  await pinBackup(store, await readCheckpoint(store, name), pin, { bytes: (length) => randomBytes(length) })
  return true
}

export async function removeUserPins(
  bucket: OpenBucket,
  backupId: string,
  output: Output,
): Promise<Unpinned> {
  const pins = (await listPins(bucket.store)).filter((pin) => pin.backupId === backupId)
  if (pins.length === 0) await findBackup(bucket, backupId)
  const keys = pins.filter(({ reason }) => reason === 'user').map(({ key }) => key)
  const others = pins.filter(({ reason }) => reason !== 'user')
  const owners = [...new Set(others.map(formatPin))].join(', and ')
  if (keys.length === 0 && others.length > 0)
    throw new CliError(
      'BACKUP_IN_USE',
      `backup ${backupId} is ${owners}`,
      `A cluster releases its own pins. If it is gone for good, add --cluster=${others[0]!.ownerId}.`,
    )
  await deleteAll(bucket, keys)
  if (others.length > 0) output.warn(`the backup is still ${owners}`)
  return { removedPins: keys.length, deletedBackups: [] }
}

/** Also deletes the discarded cluster's dependent backups, because they would keep the objects, or else be listed without them. */
export async function releaseClusterPins(
  bucket: OpenBucket,
  backupId: string,
  { ownerId, isConfirmed, signal }: ReleaseOptions,
): Promise<Unpinned> {
  const { store, cluster } = bucket
  if (ownerId === cluster?.storeId || backupId.startsWith(`${ownerId}/`))
    throw new CliError(
      'BACKUP_IN_USE',
      `${ownerId} is ${ownerId === cluster?.storeId ? 'this cluster' : 'the cluster that made the backup'}, and releases its pins by itself`,
    )
  const owned = (await listPins(store)).filter((pin) => pin.ownerId === ownerId)
  const pins = owned.filter((pin) => pin.backupId === backupId)
  if (pins.length === 0)
    throw usageError(
      `the cluster ${ownerId} has no pin on ${backupId}`,
      '`millrace backup list` shows the pins.',
    )
  const names = await listCheckpoints(store, ownerId)
  const dependent = await findDependentCheckpoints(store, names)
  const deletedBackups = dependent.filter(({ isBackup }) => isBackup).map(({ id }) => id)
  const pinned = owned.find((pin) => pin.reason === 'user' && deletedBackups.includes(pin.backupId))
  if (pinned !== undefined)
    throw new CliError(
      'BACKUP_IN_USE',
      `backup ${pinned.backupId} depends on this pin, and a user has pinned it`,
      'Unpin that backup first.',
    )
  if (!isConfirmed) {
    const lastMs = names.at(-1)?.writtenAtMs ?? pins[0]!.atMs
    const warning =
      `the cluster ${ownerId} last ${names.length > 0 ? 'made a backup' : 'made its pin'} ${formatAge(Date.now() - lastMs)} ago. ` +
      `If it still runs, it can lose records. Releasing its pin deletes ${deletedBackups.length} of its ${plural(names.length, 'backup')}`
    if (!isInteractive()) throw usageError(warning, 'Add --yes if that cluster is gone for good.')
    await confirm(`T${warning.slice(1)}. Is it gone for good?`, usageError('nothing was changed'), signal)
  }
  // The backups go first, so that none is listed after its objects are deleted.
  for (const objects of [dependent, pins])
    await deleteAll(
      bucket,
      objects.map(({ key }) => key),
    )
  return { removedPins: pins.length, deletedBackups }
}

async function findBackup({ store }: OpenBucket, backupId: string): Promise<CheckpointName> {
  const name = (await listBackups(store)).find(({ id }) => id === backupId)
  if (name !== undefined) return name
  throw new CliError(
    'BUCKET',
    `the bucket has no backup ${backupId}`,
    '`millrace backup list` shows the backups.',
  )
}

async function deleteAll({ store }: OpenBucket, keys: readonly string[]): Promise<void> {
  for (let first = 0; first < keys.length; first += KEYS_PER_DELETE_MAX)
    await store.delete(keys.slice(first, first + KEYS_PER_DELETE_MAX))
}
