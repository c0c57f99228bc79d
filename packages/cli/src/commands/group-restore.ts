import type { GroupRestoreOptions } from '../backup/group-restore-run.ts'
import { addBackupChoice, requireBackupChoice } from '../backup/backup-choice-options.ts'
import { addConnectionOptions } from '../options/options.ts'
import { defineCommand } from '../program/command.ts'

export default defineCommand<GroupRestoreOptions>({
  examples: [
    'millrace group restore balances --at 10m --dry-run',
    'millrace group restore balances --backup 7Kd0sWq2RbOZ1mXv4yTn3A/12',
  ],

  interruptible: true,

  configure(command) {
    command.argument('<group>', 'group of a stateful application or a scheduler, which must have no members')
    addBackupChoice(command)
      .option('--dry-run', 'show the plan, and change nothing')
      .option('--yes', 'do not ask for confirmation (it is only asked for in a terminal)')
      .option('--force', 'go on even if an input lacks records that the restored state has not seen')
      .addHelpText(
        'after',
        '\nThe application then processes its input again from the offsets of the backup, and writes those results again.',
      )
    addConnectionOptions(command)
  },

  async run(invocation) {
    requireBackupChoice(invocation.options)
    const { runGroupRestore } = await import('../backup/group-restore-run.ts')
    await runGroupRestore(invocation)
  },
})
