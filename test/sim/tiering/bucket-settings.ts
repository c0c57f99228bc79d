/** The keys of brokers that have a bucket. */

export interface BucketConfig {
  readonly isBackedUp: boolean
  readonly backupIntervalMs: number
  readonly objectBytes: number
  readonly uploadIntervalMs: number
  readonly deleteDelayMs: number
  readonly taskIntervalMs: number
}

export function bucketSettings(config: BucketConfig): Record<string, string | number> {
  return {
    'remote.storage.url': 's3://simulated',
    'remote.log.storage.system.enable': 'true',
    'remote.backup.enable': String(config.isBackedUp),
    'remote.backup.interval.ms': config.backupIntervalMs,
    'remote.storage.object.bytes': config.objectBytes,
    'remote.storage.upload.interval.ms': config.uploadIntervalMs,
    'remote.storage.delete.delay.ms': config.deleteDelayMs,
    'remote.log.manager.task.interval.ms': config.taskIntervalMs,
  }
}
