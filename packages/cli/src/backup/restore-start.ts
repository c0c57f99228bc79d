/** Plans and begins the restore of a backup in the cluster's own bucket. */
import type { Cluster } from '@millrace/client'
import { type BackupResponse, describeBackups } from '@millrace/operations/backups'
import { CliError } from '../program/cli-error.ts'
import type { Invocation } from '../program/command.ts'
import { askForBackup } from './restore-choice.ts'
import type { RestoreOptions } from './restore-options.ts'
import { sendRestoreRequest } from './restore-request.ts'
import { formatExpiryWarning } from './restore-text.ts'

export interface StartedRestore {
  /** The dry run's result, which counts the expired records. */
  readonly plan: BackupResponse
  /** For a dry run, this is `plan`. */
  readonly restored: BackupResponse
}

export async function restoreFromOwnBucket(
  cluster: Cluster,
  invocation: Invocation<RestoreOptions>,
): Promise<StartedRestore> {
  const { options, output, signal } = invocation
  await describeBackups(cluster, signal)
  const isDryRun = options.dryRun === true
  // Before a real restore, skip the slow steps that it repeats or doesn't need.
  const shortcuts = isDryRun ? {} : { takesOver: false, isRetentionOff: options.retention !== undefined }
  const requestPlan = (backupId: string | null): Promise<BackupResponse> =>
    sendRestoreRequest(cluster, invocation, {
      backupId,
      atMs: options.at ?? -1,
      validateOnly: true,
      ...shortcuts,
    })
  let plan = await requestPlan(options.backup ?? null)
  if (plan.candidates.length > 0) plan = await requestPlan(await askForBackup(plan.candidates, invocation))
  if (isDryRun) return { plan, restored: plan }
  if (options.takeOver === true) {
    if (options.retention === undefined) requireNoExpiredRecords(formatExpiryWarning(plan))
    if (options.force !== true && process.stderr.isTTY)
      output.info('checking that the old cluster has stopped')
  }
  return { plan, restored: await sendRestoreRequest(cluster, invocation, { backupId: plan.backupId }) }
}

function requireNoExpiredRecords(expiry: string | null): void {
  if (expiry === null) return
  throw new CliError(
    'BACKUP_EXPIRED',
    `${expiry}, and --take-over then deletes the backup`,
    'Nothing was restored. Add `--retention off` to keep the records, or `--retention on` to give them up.',
  )
}
