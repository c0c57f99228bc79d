import { addBucketOptions, type BucketOptions } from '../backup/bucket-options.ts'
import { defineCommand } from '../program/command.ts'

interface Options extends BucketOptions {
  readonly cluster?: string
  readonly yes?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace backup unpin 7Kd0sWq2RbOZ1mXv4yTn3A/12',
    'millrace backup unpin 7Kd0sWq2RbOZ1mXv4yTn3A/12 --cluster Zp3Lw0c9Qe6uHn1sYb8xJg',
  ],

  interruptible: true,

  configure(command) {
    command
      .argument('<backup>', 'an id from `millrace backup list`')
      .option(
        '--cluster <id>',
        'release the pin of this discarded cluster, and delete those of its backups that depend on another cluster',
      )
      .option('--yes', 'with --cluster: do not ask for confirmation')
    addBucketOptions(command)
  },

  async run({ args: [backupId], options, output, signal }) {
    const { withBucket } = await import('../backup/bucket-session.ts')
    const { releaseClusterPins, removeUserPins } = await import('../backup/backup-pins.ts')
    const { cluster: ownerId, yes: isConfirmed = false } = options
    const result = await withBucket(options, (bucket) =>
      ownerId === undefined
        ? removeUserPins(bucket, backupId!, output)
        : releaseClusterPins(bucket, backupId!, { ownerId, isConfirmed, signal }),
    )
    output.printResult({ backupId, ...result }, () =>
      [
        result.removedPins === 0
          ? `backup ${backupId} was not pinned`
          : `removed the pin on backup ${backupId}`,
        ...result.deletedBackups.map((id) => `deleted backup ${id}`),
      ].join('\n'),
    )
  },
})
