/** Periodically deletes the backups and objects that are no longer needed, and publishes what keeps it from doing so. */
import { ObjectStoreError } from '@millrace/base'
import { pause, type RemoteDependencies } from '@millrace/tiering'
import { BackupError } from '../core/backup-error.ts'
import { cleanupIntervalMs } from '../core/backup-retention.ts'
import type { BackupDependencies } from '../store/backup-dependencies.ts'
import { retentionPolicy } from '../store/retention-policy.ts'
import { Sweeper } from './sweep.ts'

interface CleanupDependencies extends BackupDependencies {
  readonly remote: RemoteDependencies
  /** Whether this broker maintains the remote store at present. */
  readonly isResponsible: () => boolean
}

/** How far a listing may lag behind the bucket. With a short deletion delay, half of that delay applies. */
const LISTING_LAG_MS_MAX = 60_000
const FIRST_SWEEP_MS = 60_000
const RETRY_MS = 10_000
/** While a problem lasts, sweeps are repeated this often, so that the status clears soon after a repair. */
const RECHECK_MS = 300_000

/** Waits until listings show everything that was written before the call. */
export function awaitListings(context: BackupDependencies['context']): Promise<void> {
  return pause(context, Math.min(LISTING_LAG_MS_MAX, cleanupIntervalMs(context.config.remote)))
}

export async function runCleanupLoop(dependencies: CleanupDependencies): Promise<void> {
  const { context, state, isResponsible, remote } = dependencies
  const { env, config, cluster } = context
  const intervalMs = cleanupIntervalMs(config.remote)
  const sweeper = new Sweeper({
    catalog: remote.catalog,
    env,
    latestImage: () => state.awaitLatestImage(),
    awaitListings: () => awaitListings(context),
  })
  let failures = 0
  let pauseMs = FIRST_SWEEP_MS
  const publish = (problem: string | null): Promise<void> =>
    state.setTaskProblem('cleanup', problem).catch((error: unknown) => {
      if (!(error instanceof BackupError)) throw error
      pauseMs = RETRY_MS
    })
  for (;;) {
    await pause(context, Math.min(pauseMs, intervalMs))
    const store = cluster.image.remoteStore
    const isDisabled = config.remote.bucket === null && !config.remote.isBackedUp
    if (isDisabled) await publish(null)
    if (!isResponsible() || store === null || store.checkpointNumber + store.takenOver.length === 0) continue
    const problem = await sweep(sweeper, dependencies)
    failures = problem === null ? 0 : failures + 1
    pauseMs = failures === 0 ? intervalMs : failures === 1 ? RETRY_MS : RECHECK_MS
    // A single failure may come from a short outage, or from a listing that names deleted objects.
    if (failures === 1) continue
    if (problem !== null)
      remote.report({}, new BackupError(problem), 'old objects could not be deleted from object storage')
    await publish(problem)
  }
}

/** @returns the problem, if there is one */
async function sweep(sweeper: Sweeper, { context }: CleanupDependencies): Promise<string | null> {
  try {
    const { deletedCount: objects, problems } = await sweeper.sweep(retentionPolicy(context))
    if (objects > 0) context.env.log.info({ objects }, 'objects that are no longer needed were deleted')
    return problems.length === 0 ? null : problems.join('. Also, ')
  } catch (error) {
    if (!(error instanceof BackupError || error instanceof ObjectStoreError)) throw error
    return error.message
  }
}
