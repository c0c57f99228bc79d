/** Plans and begins the restore of a backup in the cluster's own bucket. */
import type { Cluster } from '@millrace/client'
import { type BackupResponse, describeBackups } from '@millrace/operations/backups'
import type { Invocation } from '../program/command.ts'
import { askForBackup } from './restore-choice.ts'
import type { RestoreOptions } from './restore-options.ts'
import { sendRestoreRequest } from './restore-request.ts'

/** @returns the response to the restore, or to its dry run */
export async function restoreFromOwnBucket(
  cluster: Cluster,
  invocation: Invocation<RestoreOptions>,
): Promise<BackupResponse> {
  const { options, output, signal } = invocation
  await describeBackups(cluster, signal)
  const isDryRun = options.dryRun === true
  // Before a real restore, skip the slow check that it repeats.
  const shortcuts = isDryRun ? {} : { takesOver: false }
  const requestPlan = (backupId: string | null): Promise<BackupResponse> =>
    sendRestoreRequest(cluster, invocation, {
      backupId,
      atMs: options.at ?? -1,
      validateOnly: true,
      ...shortcuts,
    })
  let plan = await requestPlan(options.backup ?? null)
  if (plan.candidates.length > 0) plan = await requestPlan(await askForBackup(plan.candidates, invocation))
  if (isDryRun) return plan
  if (options.takeOver === true && options.force !== true && process.stderr.isTTY)
    output.info('checking that the old cluster has stopped')
  return sendRestoreRequest(cluster, invocation, { backupId: plan.backupId })
}
