import { Option } from 'commander'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'

interface Options extends ConnectionOptions {
  readonly upTo?: string
  readonly all?: true
  readonly dryRun?: true
  readonly yes?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace backup delete --all --dry-run',
    'millrace backup delete --up-to 7Kd0sWq2RbOZ1mXv4yTn3A/12',
    'millrace backup delete --all --yes',
  ],

  interruptible: true,

  configure(command) {
    command
      .addOption(new Option('--up-to <backup>', 'delete this backup and all earlier ones').conflicts('all'))
      .option('--all', "delete all of this cluster's backups, including the newest")
      .option('--dry-run', 'only show what would be lost and freed')
      .option('--yes', 'do not ask for confirmation; required outside a terminal')
      .addHelpText(
        'after',
        "\nWorks in a bucket that accepts no writes, and takes at least a minute. Pinned backups stay, and so does everything that the cluster's topics or another cluster still need. If the command is interrupted, repeat it.",
      )
    addConnectionOptions(command)
  },

  async run({ options, output, signal }) {
    const { upTo: upToId = null, all, dryRun: isDryRun = false, yes: isConfirmed = false } = options
    if (upToId === null && all !== true)
      throw usageError(
        'give --up-to or --all',
        '`millrace backup delete --all --dry-run` shows what each choice would free.',
      )
    const { withCluster } = await import('../connection/client-session.ts')
    const { deleteBackups } = await import('../backup/backup-deletion.ts')
    await withCluster(options, (cluster, admin) =>
      deleteBackups(cluster, admin, { upToId, isDryRun, isConfirmed, output, signal }),
    )
  },
})
