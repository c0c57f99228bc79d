import { Option } from 'commander'
import { addBackupChoice, requireBackupChoice } from '../backup/backup-choice-options.ts'
import type { TopicRestoreOptions } from '../backup/topic-restore-run.ts'
import { addConnectionOptions, forceOption } from '../options/options.ts'
import { defineCommand } from '../program/command.ts'

export default defineCommand<TopicRestoreOptions>({
  examples: [
    'millrace topic restore orders --at 10m --dry-run',
    'millrace topic restore orders --at 2026-11-23T08:00Z',
    'millrace topic restore orders --backup 7Kd0sWq2RbOZ1mXv4yTn3A/12 --as orders-before',
  ],

  interruptible: true,

  configure(command) {
    command.argument('<topic>', "the topic's name in the backup")
    addBackupChoice(command)
      .option('--as <name>', 'restore into a new topic with this name, and leave the original alone')
      .addOption(
        new Option(
          '--newer <action>',
          'what to do with the keys of a compacted topic that were written after the backup (default: revert, but keep after a wrong retention)',
        )
          .choices(['keep', 'revert'])
          .conflicts('as'),
      )
      .addOption(
        new Option('--retention <state>', 'off restores the topic with retention.ms=-1').choices([
          'on',
          'off',
        ]),
      )
      .option('--dry-run', 'show the plan, and change nothing')
      .option('--yes', 'do not ask for confirmation (it is only asked for in a terminal)')
      .option('--no-wait', 'return before the partitions are online')
      .addOption(forceOption())
      .addHelpText(
        'after',
        '\nIt brings back a deleted topic, the records that a wrong retention has deleted, or the old values of a compacted topic. Producers and consumers may keep running.',
      )
    addConnectionOptions(command)
  },

  async run(invocation) {
    requireBackupChoice(invocation.options)
    const { runTopicRestore } = await import('../backup/topic-restore-run.ts')
    await runTopicRestore(invocation)
  },
})
