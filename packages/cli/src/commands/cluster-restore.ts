import { addRestoreOptions, type RestoreOptions, validateRestoreOptions } from '../backup/restore-options.ts'
import type { StartedRestore } from '../backup/restore-start.ts'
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
      const started = await start(cluster, invocation)
      await printSummary(started, invocation)
      if (options.dryRun === true) return
      if (options.wait === false) return output.info(RESTORE_CONTINUES_HINT)
      try {
        await withClientErrors(options, () =>
          awaitRestored(cluster, admin, started.restored.topics, invocation),
        )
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
  { plan, restored }: StartedRestore,
  { options, output }: Invocation<RestoreOptions>,
): Promise<void> {
  const { formatExpiryWarning, formatRestoreSummary } = await import('../backup/restore-text.ts')
  const { backupId, backupAtMs, topics, users, acls, stale } = restored
  const dryRun = options.dryRun === true
  output.printResult({ backupId, backupAtMs, dryRun, topics, users, acls, stale }, () =>
    formatRestoreSummary(restored, { isDryRun: dryRun, isRetentionOff: options.retention === 'off' }),
  )
  for (const warning of restored.warnings) output.warn(warning)
  const expiry = options.retention === undefined ? formatExpiryWarning(plan) : null
  if (expiry === null) return
  // Put the backup id in the suggested command. Without an id, the restore would pick the newest backup. By then, this
  // cluster may have deleted the expired records and made a newer backup that lacks them.
  const source = (['from', 'endpoint', 'region'] as const).map((name) =>
    options[name] === undefined ? '' : ` --${name} ${options[name]}`,
  )
  const command = `millrace cluster restore${source.join('')} --backup=${backupId} --retention off`
  output.warn(`${expiry}. To keep them, run \`${command}\` on an empty cluster.`)
}
