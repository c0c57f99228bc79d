import { addBucketOptions, addEncryptionOptions, type BucketOptions } from '../backup/bucket-options.ts'
import { defineCommand } from '../program/command.ts'

export default defineCommand<BucketOptions>({
  examples: ['millrace backup pin 7Kd0sWq2RbOZ1mXv4yTn3A/12'],

  configure(command) {
    command
      .argument('<backup>', 'an id from `millrace backup list`')
      .addHelpText(
        'after',
        '\nThe backup and all its records stay in the bucket until `millrace backup unpin`.',
      )
    addEncryptionOptions(command)
    addBucketOptions(command)
  },

  async run({ args: [backupId], options, output }) {
    const { withBucket } = await import('../backup/bucket-session.ts')
    const { addUserPin } = await import('../backup/backup-pins.ts')
    const isNew = await withBucket(options, (bucket) => addUserPin(bucket, backupId!))
    output.printResult({ backupId, isNew }, () => `backup ${backupId} is ${isNew ? '' : 'already '}pinned`)
  },
})
