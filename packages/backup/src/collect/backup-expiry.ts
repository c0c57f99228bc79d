/** Tells when each backup in a bucket expires, and what keeps it. It needs no running cluster. */
import { type ObjectStore, ObjectStoreError } from '@millrace/base'
import type { RemoteStore, StalePartition } from '@millrace/protocol'
import type { CheckpointName } from '@millrace/tiering'
import {
  computeExpiries,
  type Expiry,
  type RetentionPolicy,
  type RetentionTier,
} from '../core/backup-retention.ts'
import type { Pin } from '../core/roots.ts'
import { keepsBackup } from '../core/sweep-plan.ts'
import { listCheckpoints, readCheckpoint } from '../store/checkpoint.ts'
import { listPins, listStoreIds } from '../store/pins.ts'
import { hasReturned, listTakeoverRecords } from './source-watch.ts'

export interface BackupExpiry {
  readonly name: CheckpointName
  readonly tier: RetentionTier
  /** The backup is not deleted before this wall time. Null while it is pinned, or the newest, or the last verified one. */
  readonly expiresAtMs: number | null
  /** The time at which the retention policy alone would expire it. */
  readonly earliestAtMs: number
  /** Whether it is the newest backup of its cluster, or the newest complete one. */
  readonly isNewest: boolean
  /** Whether it is the last backup of its cluster that was verified. */
  readonly isVerified: boolean
  /** The pins that keep the whole backup. */
  readonly pins: readonly Pin[]
  readonly stale: readonly StalePartition[]
}

/** What a running cluster knows better than its newest checkpoint. */
export interface LiveRetention {
  readonly storeId: string
  readonly policy: RetentionPolicy
  readonly verifiedKey: string
}

interface Summary {
  readonly remoteStore: RemoteStore
  readonly retention: RetentionPolicy | undefined
  readonly stale: readonly StalePartition[]
}

const READS_MAX = 4
/** The defaults of the releases that didn't store their policy. */
const EARLIER_POLICY = { hourly: 0, daily: 0, weekly: 0, deleteDelayMs: 3_600_000, intervalMs: 300_000 }

/** @returns the expiries by backup id. @throws ObjectStoreError */
export async function backupExpiries(
  store: ObjectStore,
  live?: LiveRetention,
): Promise<Map<string, BackupExpiry>> {
  const storeIds = await listStoreIds(store)
  const pins = await listPins(store, storeIds)
  const checkpoints = new Map<string, CheckpointName[]>()
  for (const storeId of storeIds) checkpoints.set(storeId, await listCheckpoints(store, storeId))
  const summaries = new Map<CheckpointName, Summary | null>()
  for (const names of checkpoints.values()) {
    const partial = names.filter(({ isPartial }) => isPartial)
    await readSummaries(store, partial, summaries)
    for (const name of names.toReversed()) {
      await readSummaries(store, [name], summaries)
      if (summaries.get(name) !== null) break
    }
  }
  const newestOf = (storeId: string): Summary | null | undefined =>
    summaries.get(checkpoints.get(storeId)!.findLast((name) => summaries.get(name))!)
  const stateOf = (storeId: string): Omit<LiveRetention, 'storeId'> =>
    storeId === live?.storeId
      ? live
      : {
          policy: newestOf(storeId)?.retention ?? EARLIER_POLICY,
          verifiedKey: newestOf(storeId)?.remoteStore.verifiedKey ?? '',
        }
  const result = new Map<string, BackupExpiry>()
  for (const storeId of storeIds) {
    const takers: string[] = []
    for (const id of storeIds.filter((one) => newestOf(one)?.remoteStore.takenOver.includes(storeId)))
      if (!hasReturned(await listTakeoverRecords(store, id, storeId), checkpoints.get(storeId)!))
        takers.push(id)
    const { verifiedKey } = stateOf(storeId)
    const isVerifiedKept = takers.every((id) => stateOf(id).verifiedKey === '')
    // The cluster itself and each cluster that has taken it over may delete a backup.
    const views: Expiry[][] = []
    for (const id of [storeId, ...takers]) {
      const series = [...checkpoints.get(storeId)!, ...(id === storeId ? [] : checkpoints.get(id)!)]
      views.push(await readExpiries(store, series, stateOf(id).policy, summaries))
    }
    for (const [at, name] of checkpoints.get(storeId)!.entries()) {
      if (!name.isBackup) continue
      const [first] = views
        .map((expiries) => expiries[at]!)
        .sort((a, b) => Number(a.isNewest) - Number(b.isNewest) || a.expiresAtMs - b.expiresAtMs)
      const { tier, isNewest, expiresAtMs } = first!
      const holding = pins.filter(
        (pin) => pin.backupId === name.id && keepsBackup(pin, { checkpoints, pins }),
      )
      const isVerified = name.key === verifiedKey
      const isKept = isNewest || holding.length > 0 || (isVerified && isVerifiedKept)
      result.set(name.id, {
        name,
        tier,
        expiresAtMs: isKept ? null : expiresAtMs,
        earliestAtMs: expiresAtMs,
        isNewest,
        isVerified,
        pins: holding,
        stale: summaries.get(name)?.stale ?? [],
      })
    }
  }
  return result
}

/** Reads only the checkpoints that matter: the successors of the hourly, daily and weekly backups. */
async function readExpiries(
  store: ObjectStore,
  series: readonly CheckpointName[],
  policy: RetentionPolicy,
  summaries: Map<CheckpointName, Summary | null>,
): Promise<Expiry[]> {
  for (;;) {
    const expiries = computeExpiries(series, policy, (name) => summaries.get(name)?.remoteStore)
    const unread = series
      .slice(1)
      .filter((name, at) => expiries[at]!.tier !== 'recent' && !summaries.has(name))
    if (unread.length === 0) return expiries
    await readSummaries(store, unread, summaries)
  }
}

/** Adds the checkpoints to `summaries`. One that can't be read gets null, and is still listed. */
async function readSummaries(
  store: ObjectStore,
  names: readonly CheckpointName[],
  summaries: Map<CheckpointName, Summary | null>,
): Promise<void> {
  const read = async (name: CheckpointName): Promise<void> => {
    try {
      const { image, retention, stale = [] } = await readCheckpoint(store, name)
      summaries.set(name, { remoteStore: image.remoteStore!, retention, stale })
    } catch (error) {
      if (!(error instanceof ObjectStoreError) || error.failure === 'unavailable') throw error
      summaries.set(name, null)
    }
  }
  const unread = names.filter((name) => !summaries.has(name))
  for (let first = 0; first < unread.length; first += READS_MAX)
    await Promise.all(unread.slice(first, first + READS_MAX).map(read))
}
