/** The options of `cluster restore`. */
import type { ObjectStoreConfig } from '@millrace/base'
import { type Command, Option } from 'commander'
import { parseBackupTime } from '../options/time.ts'
import { usageError } from '../program/cli-error.ts'
import { addBucketOptions, type BucketOptions } from './bucket-options.ts'

export interface RestoreOptions extends BucketOptions {
  readonly backup?: string
  readonly at?: number
  readonly takeOver?: true
  readonly force?: true
  readonly retention?: 'on' | 'off'
  readonly dryRun?: true
  readonly wait?: false
  readonly allowMissing?: true
  readonly targetUrl?: string
  readonly targetEndpoint?: string
  readonly targetCredentials?: ObjectStoreConfig['credentials']
}

const COPY_OPTIONS = {
  endpoint: '--endpoint',
  region: '--region',
  pathStyle: '--path-style',
  proxy: '--proxy',
  allowMissing: '--allow-missing',
  targetUrl: '--target-url',
  targetEndpoint: '--target-endpoint',
  targetCredentials: '--target-credentials',
} as const

const HELP = `
The cluster must have no topics. Start all its brokers first, or topics get fewer replicas. Users that it already has keep their passwords.

Without --from, the brokers read the bucket of their own remote.storage.url. With --from, this command copies the backup into that bucket, with the credentials in AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. If the source needs others, put them in SOURCE_AWS_ACCESS_KEY_ID and SOURCE_AWS_SECRET_ACCESS_KEY.`

export function addRestoreOptions(command: Command): void {
  command
    .option(
      '--backup <id>',
      'an id from `millrace backup list`, or only its part before the / (default: the newest, unless another could be meant)',
    )
    .option(
      '--at <time>',
      'the newest backup of this time or earlier: 2026-11-23T08:00Z, or -15m',
      parseBackupTime,
    )
    .option(
      '--take-over',
      "let this cluster delete the old cluster's objects; only if that cluster is permanently gone",
    )
    .option('--force', 'with --take-over: skip the check that the old cluster has stopped')
    .addOption(
      new Option('--retention <state>', 'off restores the topics with retention.ms=-1').choices([
        'on',
        'off',
      ]),
    )
    .option('--dry-run', 'show what would be restored, and change nothing')
    .option('--no-wait', 'return before the partitions are online')
    .option('--allow-missing', 'with --from: leave out the objects that are missing or damaged')
    .option(
      '--target-url <url>',
      "with --from: the cluster's bucket as this machine sees it, if that differs",
    )
    .option('--target-endpoint <url>', "with --from: the same for the address of the cluster's S3 server")
    .addOption(
      new Option(
        '--target-credentials <source>',
        "with --from: --credentials for the cluster's bucket",
      ).choices(['environment', 'aws']),
    )
  addBucketOptions(command, {
    from: "copy the backup from this bucket into the cluster's own: s3://BUCKET/PREFIX or file:///DIRECTORY; it is only read",
    help: HELP,
  })
}

/** @throws CliError USAGE */
export function validateRestoreOptions(options: RestoreOptions): void {
  if (options.force === true && options.takeOver !== true) throw usageError('--force needs --take-over')
  if (options.from !== undefined && options.takeOver === true)
    throw usageError(
      '--from only reads its source, so it cannot take it over',
      "Omit --take-over. The cluster owns its copy anyway. Delete the source's objects once you no longer need them.",
    )
  if (options.from !== undefined) return
  for (const [key, flag] of Object.entries(COPY_OPTIONS))
    if (options[key as keyof typeof COPY_OPTIONS] !== undefined) throw usageError(`${flag} needs --from`)
}
