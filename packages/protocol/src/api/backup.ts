/** Backup: describes the cluster's backups, makes one, or restores one. Kafka has no such API. */
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int16, int32, int64, int8, string, struct } from '../schema/field.ts'
import { onCluster } from '../schema/resource.ts'

export const BackupAction = { describe: 0, create: 1, restore: 2 } as const

export const backup = defineApi({
  key: 1001,
  name: 'Backup',
  servedBy: { broker: 'any-shard' },
  versions: '0',
  flexible: '0+',
  served: '0',
  request: {
    action: int8(),
    /** After this long, `create` answers REQUEST_TIMED_OUT. The uploads go on. */
    timeoutMs: int32({ default: 0 }),
    /** With `create`: uploads again what the brokers' disks have in full. */
    isFull: bool({ default: false }),
    /** With `restore`: a store's id, or a backup's as `STORE/NUMBER`. Null for the newest backup. */
    backupId: string({ nullable: '0+', default: null }),
    /** With `restore`: the cluster may delete in the old cluster's store. */
    takesOver: bool({ default: false }),
    /** With `restore`: nothing is changed. */
    validateOnly: bool({ default: false }),
    /** With `restore`: the topics get `retention.ms=-1`. */
    isRetentionOff: bool({ default: false }),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    errorCode: int16({ default: 0 }),
    errorMessage: string({ nullable: '0+', default: null }),
    /** The answering broker's `remote.storage.*`; null if it has no bucket. */
    bucket: struct(
      { url: string(), endpoint: string({ nullable: '0+' }), region: string(), isPathStyle: bool() },
      { nullable: '0+', default: null },
    ),
    /** Empty until the cluster has used its bucket. */
    storeId: string({ default: '' }),
    isBackedUp: bool({ default: false }),
    intervalMs: int64({ default: 0 }),
    /** The newest backup, or the restored one, as `STORE/NUMBER`; null if there is none. */
    backupId: string({ nullable: '0+', default: null }),
    /** That backup has all that was acknowledged before this wall time. */
    backupAtMs: int64({ default: -1 }),
    /** The time since then, or since backups were turned on. 0 while the cluster has nothing to back up. */
    ageMs: int64({ default: 0 }),
    /** Why the last backup failed. */
    problem: string({ nullable: '0+', default: null }),
    /** With `create` and `restore`: what the backup holds. */
    topics: array(
      struct({
        name: string(),
        isTiered: bool(),
        /** In the backup. */
        replicationFactor: int16(),
        /** In this cluster. */
        replicas: int16(),
        bytes: int64(),
        /** The parts of transactions that were open at the backup, counted once for each partition. */
        abortedTransactions: int32(),
        /** With `restore`: the limit in this cluster without `isRetentionOff`; −1 if there is none. */
        retentionMs: int64(),
        /** The offsets that are older than that limit. Only `validateOnly` without `isRetentionOff` counts them; otherwise −1. */
        expiredOffsets: int64(),
        /** By index. The end includes the markers of those transactions. */
        partitions: array(struct({ startOffset: int64(), endOffset: int64() })),
      }),
      { default: [] },
    ),
    users: int32({ default: 0 }),
    acls: int32({ default: 0 }),
  },
  resources: ({ action }) => onCluster(action === BackupAction.describe ? 'Describe' : 'Alter'),
  refuse: (_request, { errorCode, errorMessage }) => ({ errorCode, errorMessage }),
})
