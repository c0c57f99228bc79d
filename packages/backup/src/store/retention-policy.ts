/** The retention of backups, from the cluster's dynamic configs and this broker's static ones. */
import { ConfigTable } from '@millrace/metadata'
import type { BackupContext } from '../backup-host.ts'
import type { RetentionPolicy } from '../core/backup-retention.ts'
import { backupRetentionKeys, DELETE_DELAY_MS_DEFAULT } from '../remote-keys.ts'

const table = new ConfigTable(backupRetentionKeys)

export function retentionPolicy({
  cluster,
  config,
}: Pick<BackupContext, 'cluster' | 'config'>): RetentionPolicy {
  const { deleteDelayMs, backupIntervalMs: intervalMs } = config.remote
  const sources = [cluster.image.configs.forAllBrokers(), config.staticEntries]
  const isSet = table.names.some((name) => sources.some((source) => source.has(name)))
  // Whoever has shortened the delay wants deleted records gone soon, and the defaults would keep them for days.
  if (!isSet && deleteDelayMs < DELETE_DELAY_MS_DEFAULT)
    return { hourly: 0, daily: 0, weekly: 0, deleteDelayMs, intervalMs }
  const values = table.resolve(...sources)
  return {
    hourly: values['remote.backup.retention.hourly'],
    daily: values['remote.backup.retention.daily'],
    weekly: values['remote.backup.retention.weekly'],
    deleteDelayMs,
    intervalMs,
  }
}
