/** Backup: describes the cluster's backups, makes one, restores one, or deletes some. Kafka has no such API. */
import { stalePartitionFields } from '../metadata-record/remote-store-record.ts'
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int16, int32, int64, int8, string, struct, type ValueOf } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'

export const BackupAction = { describe: 0, create: 1, restore: 2, delete: 3 } as const

const candidateFields = {
  backupId: string(),
  atMs: int64(),
  /** The number of topics and their size, without the internal ones. */
  topics: int32(),
  bytes: int64(),
  /** What sets this backup apart from the other candidates. */
  note: string(),
}

/** One of several backups that a restore could mean. */
export type BackupCandidate = Readonly<ValueOf<typeof candidateFields>>

export const backup = defineApi({
  key: 1001,
  name: 'Backup',
  servedBy: { broker: 'any-shard' },
  versions: '0',
  flexible: '0+',
  served: '0',
  request: {
    action: int8(),
    /** After this long, `create` returns REQUEST_TIMED_OUT. The uploads continue. */
    timeoutMs: int32({ default: 0 }),
    /**
     * For the `create` action: uploads data again even if it is already backed up, provided that the brokers'
     * disks still hold a complete copy.
     */
    isFull: bool({ default: false }),
    /**
     * The backup to restore: a remote store's id, or a backup id of the form `STORE/NUMBER`. Null for the newest backup.
     * With `delete`: the last backup to delete; null for all.
     */
    backupId: string({ nullable: '0+', default: null }),
    /** With `restore`: the cluster may delete objects in the old cluster's store. */
    takesOver: bool({ default: false }),
    /** Makes `restore` or `delete` a dry run that changes nothing. */
    validateOnly: bool({ default: false }),
    /** With `restore`: the topics get `retention.ms=-1`. */
    isRetentionOff: bool({ default: false }),
    /** With `restore`: only the backups that began at or before this wall-clock time count; −1 for all. */
    atMs: int64({ tag: 20, default: -1 }),
    /** With `takesOver`: skips the check that the old cluster has stopped. */
    isForced: bool({ tag: 21, default: false }),
    /** With `restore`: the key of a backup that the client copies into the bucket. It is taken over unless another cluster uses it. */
    copyKey: string({ tag: 22, default: '' }),
    /**
     * With `copyKey` and `validateOnly`: the backup's metadata records, because the bucket doesn't have them yet. They are in
     * Base64, because a released message can't gain a bytes field, and in pieces, because a string has at most 32,767 bytes.
     */
    copyRecords: array(string(), { tag: 23, default: [] }),
    /** With `create`: the client checks `stale`. Otherwise a partial backup is reported as INVALID_REQUEST. */
    checksStale: bool({ tag: 2, default: false }),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    errorCode: int16({ default: 0 }),
    errorMessage: string({ nullable: '0+', default: null }),
    /** The responding broker's `remote.storage.*`; null if it has no bucket. */
    bucket: struct(
      { url: string(), endpoint: string({ nullable: '0+' }), region: string(), isPathStyle: bool() },
      { nullable: '0+', default: null },
    ),
    /** The id of the cluster's remote store. Empty until the cluster first uses object storage. */
    storeId: string({ default: '' }),
    isBackedUp: bool({ default: false }),
    intervalMs: int64({ default: 0 }),
    /** The newest complete backup, or the one that was made or restored, as `STORE/NUMBER`; null if there is none. */
    backupId: string({ nullable: '0+', default: null }),
    /** The backup `backupId` contains every record that was acknowledged before this wall-clock time. */
    backupAtMs: int64({ default: -1 }),
    /** The time since `backupAtMs`, or since backups were turned on. 0 while the cluster has nothing to back up. */
    ageMs: int64({ default: 0 }),
    /** Why the last backup failed. */
    problem: string({ nullable: '0+', default: null }),
    /** With `create` and `restore`: what the backup holds. */
    topics: array(
      struct({
        name: string(),
        isTiered: bool(),
        /** The replication factor in the backup. */
        replicationFactor: int16(),
        /** The replication factor in this cluster. */
        replicas: int16(),
        bytes: int64(),
        /** The transactions that were open at the time of the backup, counted once per partition. */
        abortedTransactions: int32(),
        /** For `restore`: the topic's retention in this cluster, ignoring `isRetentionOff`; −1 if unlimited. */
        retentionMs: int64(),
        /** Always −1. The command line of 0.6.0 reads it. */
        expiredOffsets: int64(),
        /** Indexed by partition. `endOffset` includes the markers of the aborted transactions. */
        partitions: array(struct({ startOffset: int64(), endOffset: int64() })),
      }),
      { default: [] },
    ),
    users: int32({ default: 0 }),
    acls: int32({ default: 0 }),
    /**
     * The values of `remote.backup.retention.*` and `remote.storage.delete.delay.ms` in force, and the backup that is kept as
     * the last verified one.
     */
    retention: struct(
      { hourly: int32(), daily: int32(), weekly: int32(), deleteDelayMs: int64(), verifiedKey: string() },
      { tag: 10, nullable: '0+', default: null },
    ),
    /** If the backup that was made or restored is partial: the partitions that are not up to date in it. */
    stale: array(struct(stalePartitionFields), { tag: 2, default: [] }),
    /** If `restore` fails because more than one backup could be meant: those backups. */
    candidates: array(struct(candidateFields), { tag: 20, default: [] }),
    /** How the brokers store new objects, so that a client that writes to the bucket can do the same. */
    storageClass: string({ tag: 21, nullable: '0+', default: null }),
    encryption: string({ tag: 22, nullable: '0+', default: null }),
    kmsKeyId: string({ tag: 23, nullable: '0+', default: null }),
    /** The cluster's newest backup, if that is partial. `stale` has only the first of its `staleCount` stale partitions. */
    partial: struct(
      {
        backupId: string(),
        backupAtMs: int64(),
        staleCount: int32(),
        stale: array(struct(stalePartitionFields)),
      },
      { tag: 3, nullable: '0+', default: null },
    ),
    /** Null while background verification is off. */
    verification: struct(
      {
        /** The newest complete backup that was read back without a fault; null if there is none. */
        backupId: string({ nullable: '0+' }),
        backupAtMs: int64(),
        /** The time since `backupAtMs`, or since verification was turned on. */
        ageMs: int64(),
        /** The number of partitions in which a missing or corrupt object was found. */
        lostCount: int32(),
      },
      { tag: 4, nullable: '0+', default: null },
    ),
    /** The lasting failures of background tasks, such as `cleanup`, and of each broker's requests to the bucket. */
    taskProblems: array(struct({ task: string(), message: string() }), { tag: 5, default: [] }),
    /** Unused. It keeps its place, because the native wire identifies fields by their positions. */
    sourceIgnoresPins: bool({ tag: 24, default: false }),
    /**
     * With `restore`: the protections that the cluster lacks, because the bucket has rejected their writes, and the groups
     * whose offsets are below the backup's start.
     * With `delete`: why something was not deleted.
     */
    warnings: array(string(), { tag: 25, default: [] }),
    /** With `delete` and `validateOnly`: what would be deleted. */
    deletionPlan: struct(
      {
        /** The `backupId` of a request that deletes these backups, and none that is made meanwhile. */
        upToId: string(),
        /** Oldest first. A backup with `pins` stays. `freedBytes` is a lower bound for this backup and all earlier ones. */
        backups: array(
          struct({
            backupId: string(),
            atMs: int64(),
            isPartial: bool(),
            freedBytes: int64(),
            pins: array(struct({ reason: string(), ownerId: string() })),
          }),
        ),
        /** The topics with objects that only these backups need. */
        topics: array(struct({ name: string(), isDeleted: bool(), bytes: int64() })),
        /** The newest complete backup that stays; null if none does. */
        remainingId: string({ nullable: '0+' }),
      },
      { tag: 26, nullable: '0+', default: null },
    ),
    /** With `delete`: what was deleted. */
    deleted: struct(
      { backupIds: array(string()), objects: int64() },
      { tag: 27, nullable: '0+', default: null },
    ),
    /** Always true in a response to `describe`. The command line of 0.6.0 deletes no backup without it. */
    knowsDeletion: bool({ tag: 28, default: false }),
  },
  resources: ({ action }) => clusterActions(action === BackupAction.describe ? 'Describe' : 'Alter'),
  refuse: (_request, { errorCode, errorMessage }) => ({ errorCode, errorMessage }),
})
