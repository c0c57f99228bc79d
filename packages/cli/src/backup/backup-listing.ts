/** The backups in a bucket with their expiries and pins, and the output of `backup list`. */
import { plural } from '@millrace/base'
import { formatAge } from '@millrace/operations/phrases'
import type { StalePartition } from '@millrace/protocol'
import { backupExpiries, type BackupExpiry, listPins, type Pin } from '@millrace/backup'
import { formatTimestamp } from '../records/record-format.ts'
import { formatTable } from '../terminal/table.ts'
import type { OpenBucket } from './bucket-session.ts'

interface ListedPin {
  readonly backupId: string
  readonly ownerId: string
  readonly reason: Pin['reason']
  readonly pinnedAtMs: number
}

interface ListedBackup extends Omit<BackupExpiry, 'name' | 'pins' | 'stale'> {
  readonly backupId: string
  readonly storeId: string
  readonly backupAtMs: number
  /** Null with `--from`. */
  readonly isOwn: boolean | null
  readonly isPartial: boolean
  readonly stale: readonly StalePartition[]
  readonly pins: readonly ListedPin[]
}

interface BackupListing {
  readonly url: string
  /** Grouped by cluster. The cluster with the newest backup comes last. */
  readonly backups: readonly ListedBackup[]
  /** The pins that keep only some objects of a backup, which may have expired. */
  readonly objectPins: readonly ListedPin[]
}

/** @throws ObjectStoreError */
export async function readBackupListing({ store, url, cluster }: OpenBucket): Promise<BackupListing> {
  const live = cluster?.retention && {
    storeId: cluster.storeId,
    policy: { ...cluster.retention, intervalMs: cluster.intervalMs },
    verifiedKey: cluster.retention.verifiedKey,
  }
  const expiries = [...(await backupExpiries(store, live ?? undefined)).values()]
  const stores = [...Map.groupBy(expiries, ({ name }) => name.storeId).values()]
  const backups = stores
    .sort((a, b) => a.at(-1)!.name.atMs - b.at(-1)!.name.atMs)
    .flat()
    .map(({ name: { id, storeId, atMs, isPartial }, pins, ...expiry }) => ({
      backupId: id,
      storeId,
      backupAtMs: atMs,
      isOwn: cluster === null ? null : storeId === cluster.storeId,
      isPartial,
      ...expiry,
      pins: pins.map(toListedPin),
    }))
  const shown = new Set(expiries.flatMap(({ pins }) => pins.map(({ key }) => key)))
  const objectPins = (await listPins(store)).filter(({ key }) => !shown.has(key)).map(toListedPin)
  return { url, backups, objectPins }
}

export function formatBackupListing({ backups, objectPins }: BackupListing, nowMs: number): string {
  const knowsCluster = backups.some(({ isOwn }) => isOwn !== null)
  const table = formatTable(
    [
      { title: 'BACKUP' },
      { title: 'TIME' },
      { title: 'AGE', align: 'right' },
      { title: 'EXPIRES' },
      { title: 'NOTES' },
      ...(knowsCluster ? [{ title: 'CLUSTER' }] : []),
    ],
    backups.map((backup) => [
      backup.backupId,
      formatTimestamp(backup.backupAtMs),
      formatAge(nowMs - backup.backupAtMs),
      formatExpiry(backup),
      formatNotes(backup),
      ...(knowsCluster ? [backup.isOwn === true ? 'this' : 'another'] : []),
    ]),
  )
  const lines = objectPins.map((pin) => `some objects of ${pin.backupId} are ${formatPin(pin)}`)
  return lines.length === 0 ? table : `${table}\n\n${lines.join('\n')}`
}

export function formatPin({
  reason,
  ownerId,
}: {
  readonly reason: string
  readonly ownerId: string
}): string {
  if (reason === 'user') return 'pinned by a user'
  return `pinned by ${reason === 'cluster' ? 'the restored cluster' : 'a restored topic of the cluster'} ${ownerId}`
}

function toListedPin({ backupId, ownerId, reason, atMs }: Pin): ListedPin {
  return { backupId, ownerId, reason, pinnedAtMs: atMs }
}

function formatExpiry({ pins, expiresAtMs, earliestAtMs }: ListedBackup): string {
  if (pins.length > 0) return 'not while pinned'
  return `${formatTimestamp(earliestAtMs)}${expiresAtMs === null ? ' or later' : ''}`
}

function formatNotes({ tier, isNewest, isVerified, isPartial, stale, pins }: ListedBackup): string {
  const notes = [
    tier !== 'recent' && tier,
    isNewest && 'newest',
    isVerified && 'verified',
    isPartial && `partial (${plural(stale.length, 'stale partition')})`,
    ...new Set(pins.map(formatPin)),
  ]
  return notes.filter((note) => note !== false).join(', ') || '-'
}
