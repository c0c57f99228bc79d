import type { BackupResponse } from '@millrace/operations/backups'
import { addRestoreOptions, type RestoreOptions, validateRestoreOptions } from '../backup/restore-options.ts'
import { CliError } from '../program/cli-error.ts'
import { defineCommand, type Invocation } from '../program/command.ts'

const RESTORE_CONTINUES_HINT =
  'The restore continues in the cluster. `millrace backup status` shows the partitions that have trouble.'

export default defineCommand<RestoreOptions>({
  examples: [
    'millrace cluster restore --dry-run',
    'millrace cluster restore',
    'millrace cluster restore --backup 7Kd0sWq2RbOZ1mXv4yTn3A/12',
    'millrace cluster restore --from s3://my-bucket/production --at -2h',
  ],

  interruptible: true,

  configure: addRestoreOptions,

  async run(invocation) {
    const { options, output, signal } = invocation
    validateRestoreOptions(options)
    const { withCluster, withClientErrors } = await import('../connection/client-session.ts')
    const { awaitRestored } = await import('../backup/restore-wait.ts')
    const start =
      options.from === undefined
        ? (await import('../backup/restore-start.ts')).restoreFromOwnBucket
        : (await import('../backup/restore-from.ts')).restoreFromCopy
    await withCluster(options, async (cluster, admin) => {
      const restored = await start(cluster, invocation)
      await printSummary(restored, invocation)
      if (options.dryRun === true) return
      if (options.wait === false) return output.info(RESTORE_CONTINUES_HINT)
      try {
        await withClientErrors(options, () => awaitRestored(cluster, admin, restored.topics, invocation))
      } catch (error) {
        if (signal.aborted) return output.info(RESTORE_CONTINUES_HINT)
        if (!(error instanceof CliError)) throw error
        throw new CliError(
          error.code,
          `the restore has begun, but its progress is unknown: ${error.message}`,
          RESTORE_CONTINUES_HINT,
        )
      }
      if (output.format === 'text') await output.write('\nrestored: every partition serves\n')
    })
  },
})

async function printSummary(
  restored: BackupResponse,
  { options, output }: Invocation<RestoreOptions>,
): Promise<void> {
  const { formatRestoreSummary } = await import('../backup/restore-text.ts')
  const { backupId, backupAtMs, topics, users, acls, stale } = restored
  const dryRun = options.dryRun === true
  output.printResult({ backupId, backupAtMs, dryRun, topics, users, acls, stale }, () =>
    formatRestoreSummary(restored, { isDryRun: dryRun, isRetentionOff: options.retention === 'off' }),
  )
  for (const warning of restored.warnings) output.warn(warning)
}
