/** The options with which `topic restore` and `group restore` choose a backup. */
import { type Command, Option } from 'commander'
import { parseBackupTime } from '../options/time.ts'
import { usageError } from '../program/cli-error.ts'

export interface BackupChoice {
  readonly at?: number
  readonly backup?: string
}

export function addBackupChoice(command: Command): Command {
  return command
    .addOption(
      new Option(
        '--at <time>',
        'use the newest backup up to this time: 2026-11-23T08:00Z, how long ago (10m), or now',
      )
        .argParser(parseBackupTime)
        .conflicts('backup'),
    )
    .option('--backup <id>', 'use this backup from `millrace backup list`')
}

export function requireBackupChoice({ at, backup }: BackupChoice): void {
  if (at === undefined && backup === undefined)
    throw usageError('give --at or --backup', 'Choose a time before the mistake, such as `--at 10m`.')
}
