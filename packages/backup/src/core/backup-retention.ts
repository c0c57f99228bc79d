/**
 * Decides when each backup expires. It is a pure function of the checkpoints' names and the retention policy.
 *
 * The first backup of each hour, day and week (in UTC) is kept for that many hours, days or weeks. So a backup's tier is known
 * when it is made, and later backups can only postpone its expiry. It also waits until that many later periods have a backup.
 * So neither an outage of backups nor a jump of the clock expires the history at once.
 */
import type { RemoteStore } from '@millrace/protocol'
import { type CheckpointName, newestBackupKey } from '@millrace/tiering'

export interface RetentionPolicy {
  readonly hourly: number
  readonly daily: number
  readonly weekly: number
  /** Every checkpoint is kept this long after its successor was written. */
  readonly deleteDelayMs: number
  /** The time from one backup to the next. */
  readonly intervalMs: number
}

export type RetentionTier = 'recent' | 'hourly' | 'daily' | 'weekly'

export interface Expiry {
  readonly name: CheckpointName
  /** The longest tier that the checkpoint belongs to. */
  readonly tier: RetentionTier
  /** The checkpoint is not deleted before this wall time. */
  readonly expiresAtMs: number
  /** Whether no later checkpoint can replace it. */
  readonly isNewest: boolean
  /** Whether the checkpoint stays beyond that time unless more backups are made. */
  readonly needsLaterBackups: boolean
}

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
const PERIODS_MS = { hourly: HOUR_MS, daily: DAY_MS, weekly: 7 * DAY_MS } as const
const TIERS = ['hourly', 'daily', 'weekly'] as const
/** Periods are counted from this Monday, so that weeks begin on Mondays. */
const FIRST_MONDAY_MS = -3 * DAY_MS

export function isComplete({ isBackup, isPartial }: CheckpointName): boolean {
  return isBackup && !isPartial
}

/** The time from one sweep to the next. Without backups, it is also the time from one checkpoint to the next. */
export function cleanupIntervalMs({ deleteDelayMs }: Pick<RetentionPolicy, 'deleteDelayMs'>): number {
  return Math.min(HOUR_MS, deleteDelayMs / 2)
}

/** How far back the hourly, daily and weekly backups reach. */
export function longestRetentionMs(policy: RetentionPolicy): number {
  return Math.max(...TIERS.map((tier) => policy[tier] * PERIODS_MS[tier]))
}

/**
 * @param names a store's checkpoints, oldest first. If it was taken over, the checkpoints of the cluster that took it follow.
 * @param storeAt returns the cluster's state when it made the given checkpoint, which names the backups that it knew to be stored
 */
export function computeExpiries(
  names: readonly CheckpointName[],
  policy: RetentionPolicy,
  storeAt: (name: CheckpointName) => RemoteStore | undefined,
): Expiry[] {
  const expiries = new Map<CheckpointName, Expiry>()
  const successors = findSuccessors(names)
  for (const name of names) {
    const successor = successors.get(name)
    const expiresAtMs = (successor ?? name).writtenAtMs + policy.deleteDelayMs
    const isNewest = successor === undefined
    expiries.set(name, { name, tier: 'recent', expiresAtMs, isNewest, needsLaterBackups: isNewest })
  }
  // A backup whose upload seemed to fail may arrive after its objects were deleted. It must not displace an intact one.
  const backups = names.filter((name, at) => {
    const next = names[at + 1]
    const store = next?.storeId === name.storeId ? storeAt(next) : undefined
    const known = store && (name.isPartial ? newestBackupKey(store) : store.backupKey)
    return name.isBackup && (known === undefined || known >= name.key)
  })
  const areBackupsOn = names.at(-1)?.isBackup === true
  for (const tier of TIERS) {
    for (const series of [backups, backups.filter(isComplete)]) {
      for (const expiry of tierExpiries(series, tier, policy, areBackupsOn)) {
        const before = expiries.get(expiry.name)!
        expiries.set(expiry.name, {
          ...before,
          tier,
          expiresAtMs: Math.max(before.expiresAtMs, expiry.expiresAtMs),
          needsLaterBackups: before.needsLaterBackups || expiry.needsLaterBackups,
        })
      }
    }
  }
  return [...expiries.values()]
}

/** A partial backup doesn't replace a complete one, and a list of heads replaces no backup. */
function findSuccessors(names: readonly CheckpointName[]): Map<CheckpointName, CheckpointName | undefined> {
  const successors = new Map<CheckpointName, CheckpointName | undefined>()
  const nextByRank = Array.from<CheckpointName | undefined>({ length: 3 })
  for (const name of names.toReversed()) {
    const rank = Number(name.isBackup) + Number(isComplete(name))
    successors.set(name, nextByRank[rank])
    nextByRank.fill(name, 0, rank + 1)
  }
  return successors
}

function tierExpiries(
  backups: readonly CheckpointName[],
  tier: (typeof TIERS)[number],
  policy: RetentionPolicy,
  areBackupsOn: boolean,
): Omit<Expiry, 'tier' | 'isNewest'>[] {
  const periodMs = PERIODS_MS[tier]
  const keptMs = policy[tier] * periodMs
  if (keptMs === 0) return []
  const periodOf = ({ atMs }: CheckpointName): number => Math.floor((atMs - FIRST_MONDAY_MS) / periodMs)
  const firsts = [...Map.groupBy(backups, periodOf).values()].map(([first]) => first!)
  // The last backup of a store that was taken over is the final state of that cluster.
  const finals = backups.filter(({ storeId }, at) => (backups[at + 1]?.storeId ?? storeId) !== storeId)
  // If backups are rarer than the periods, only some periods have one.
  const neededCount = areBackupsOn ? Math.ceil(keptMs / Math.max(periodMs, policy.intervalMs)) : 0
  const positions = new Map(backups.map((name, at) => [name, at]))
  return [...firsts, ...finals].map((name) => {
    const later = firsts.filter((first) => positions.get(first)! > positions.get(name)!)
    const missingCount = Math.max(0, neededCount - later.length)
    const counted = later.slice(0, neededCount).at(-1) ?? name
    const replacedAtMs = FIRST_MONDAY_MS + (periodOf(counted) + missingCount) * periodMs
    const expiresAtMs = Math.max(name.atMs + keptMs, replacedAtMs)
    return { name, expiresAtMs, needsLaterBackups: missingCount > 0 }
  })
}
