/** `backup delete`: shows a broker's plan, asks, and has a broker delete exactly those backups. */
import { plural, sumField } from '@millrace/base'
import { type Admin, type Cluster, ConnectionError } from '@millrace/client'
import {
  type BackupResponse,
  describeBackups,
  sendBackupRequest,
  summarizeStorageUse,
} from '@millrace/operations/backups'
import { BackupAction } from '@millrace/protocol'
import { RETRY_TIMEOUT_MS, withRetries } from '../connection/retries.ts'
import { CliError, usageError } from '../program/cli-error.ts'
import { formatTimestamp } from '../records/record-format.ts'
import { confirm, isInteractive } from '../terminal/confirm.ts'
import type { Output } from '../terminal/output.ts'
import { formatTable } from '../terminal/table.ts'
import { formatBytes } from '../terminal/units.ts'
import { formatPin } from './backup-listing.ts'

interface DeletionOptions {
  /** Null for all backups. */
  readonly upToId: string | null
  readonly isDryRun: boolean
  readonly isConfirmed: boolean
  readonly output: Output
  readonly signal: AbortSignal
}

type Plan = NonNullable<BackupResponse['deletionPlan']> & {
  readonly freedBytes: number
  /** What the brokers must upload before the next backup is complete. */
  readonly uploadBytes: number
}

/** A broker reads the manifests of every backup. After this long, another broker is asked. */
const REQUEST_MS = 3_600_000

export async function deleteBackups(cluster: Cluster, admin: Admin, options: DeletionOptions): Promise<void> {
  const { upToId, isDryRun, isConfirmed, output, signal } = options
  const { isBackedUp } = await describeBackups(cluster, signal)
  const { deletionPlan, warnings } = await request(cluster, upToId, true, options)
  const { replicas } = await admin.describeReplicas(null, { signal })
  const plan: Plan = {
    ...deletionPlan!,
    freedBytes: deletionPlan!.backups.at(-1)?.freedBytes ?? 0,
    uploadBytes: sumField(summarizeStorageUse(replicas).topics, 'lagBytes'),
  }
  for (const warning of warnings) output.warn(warning)
  if (isDryRun) return output.printResult(plan, () => formatPlan(plan))
  output.info(formatPlan(plan).split('\n'))
  if (!isConfirmed) {
    if (!isInteractive()) throw usageError('nothing was deleted', 'Add --yes to delete this for good.')
    await confirm(`Delete ${formatCount(plan)} for good?`, usageError('nothing was deleted'), signal)
  }
  output.info('deleting, which can take several minutes')
  const { deleted, warnings: problems } = await request(cluster, plan.upToId, false, options)
  const { backupIds, objects } = deleted!
  output.printResult({ ...plan, deletedBackups: backupIds, deletedObjects: objects }, () => {
    const next = isBackedUp ? '. Backups resume by themselves, or at once with `millrace backup now`' : ''
    return `deleted ${plural(backupIds.length, 'backup')}, and ${plural(objects, 'object')} in all${next}`
  })
  if (problems.length > 0) throw new CliError('BACKUP_NOT_DELETED', problems.join('\n'))
}

function request(
  cluster: Cluster,
  backupId: string | null,
  validateOnly: boolean,
  { output, signal }: DeletionOptions,
): Promise<BackupResponse> {
  let attempts = 0
  return withRetries({ waitMs: RETRY_TIMEOUT_MS, output, signal }, async () => {
    await cluster.refresh()
    const { brokers } = cluster.metadata
    if (brokers.length === 0) throw new ConnectionError('the cluster lists no broker')
    const fields = { action: BackupAction.delete, backupId, validateOnly }
    return sendBackupRequest(cluster, brokers[attempts++ % brokers.length]!, fields, {
      timeoutMs: REQUEST_MS,
      signal,
    })
  })
}

function formatCount({ backups }: Pick<Plan, 'backups'>): string {
  return plural(backups.filter(({ pins }) => pins.length === 0).length, 'backup')
}

function formatPlan({ backups, topics, remainingId, freedBytes, uploadBytes }: Plan): string {
  const backupTable = formatTable(
    [
      { title: 'BACKUP' },
      { title: 'TIME' },
      { title: 'FREED UP TO HERE', align: 'right' },
      { title: 'NOTES' },
    ],
    backups.map((backup) => [
      backup.backupId,
      formatTimestamp(backup.atMs),
      formatBytes(backup.freedBytes),
      backup.pins.length > 0
        ? `stays: ${[...new Set(backup.pins.map(formatPin))].join(', ')}`
        : backup.isPartial
          ? 'partial'
          : '-',
    ]),
  )
  const topicTable = formatTable(
    [{ title: 'TOPIC' }, { title: 'SIZE', align: 'right' }, { title: 'NO LONGER RESTORABLE' }],
    topics
      .toSorted((a, b) => b.bytes - a.bytes)
      .map(({ name, bytes, isDeleted }) => [
        name,
        formatBytes(bytes),
        isDeleted ? 'records of this deleted topic' : 'records that the topic has since deleted or replaced',
      ]),
  )
  const summary = [
    `This deletes ${formatCount({ backups })} and all objects that nothing else needs, which frees at least ${formatBytes(freedBytes)}.`,
    `The brokers have ${formatBytes(uploadBytes)} to upload${uploadBytes > freedBytes ? ', so that may NOT be enough' : ''}.`,
    remainingId === null
      ? 'NO complete backup remains: a lost cluster could not be restored until the next one succeeds.'
      : `The newest complete backup is then ${remainingId}.`,
  ]
  return [
    ...(backups.length > 0 ? [backupTable] : []),
    ...(topics.length > 0 ? [topicTable] : []),
    summary.join('\n'),
  ].join('\n\n')
}
