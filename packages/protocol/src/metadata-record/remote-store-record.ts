import { defineRecord } from '../schema/define-record.ts'
import { array, bool, int32, int64, offset, string, struct, uuid, type ValueOf } from '../schema/field.ts'

/** A partition that a partial backup has in an earlier state than the others. */
export const stalePartitionFields = {
  topic: string(),
  partition: int32(),
  /** The backup has the records that the partition acknowledged before this wall-clock time; −1 if no such time is known. */
  atMs: int64(),
  /** Why the partition could not be brought up to date, such as "it has no leader". */
  reason: string(),
}

export type StalePartition = Readonly<ValueOf<typeof stalePartitionFields>>

/** The progress of the background verification. Garbage collection keeps the two backups that it names. */
const verificationFields = {
  /** The wall-clock time at which verification was turned on. */
  sinceMs: int64(),
  /** The backup of the last finished pass, whatever it found; empty if there is none. */
  checkedKey: string(),
  /** The backup of the running pass; empty if there is none. */
  checkingKey: string(),
  /** The running pass has finished this many partitions, and the next one below `offset`. */
  partitions: int32(),
  offset: offset(),
  /** The partitions that have a missing or corrupt object, each with the first offset that it affects. */
  lost: array(struct({ topicId: uuid(), partition: int32(), offset: offset() })),
  /** Describes one of `lost`. */
  loss: string(),
}

export type Verification = Readonly<ValueOf<typeof verificationFields>>

/** The state of the cluster's remote store, which is the key prefix that the cluster owns in object storage. */
export const remoteStoreFields = {
  /** Increases by one with each change, so that a change made from an old image is rejected. */
  revision: int64(),
  /** A random id. The cluster id is not unique enough: clusters started from one Compose file share it. */
  storeId: uuid(),
  allowsTiering: bool(),
  /** The wall-clock time since which backup has covered all topics; −1 if it does not cover them all. */
  backedUpSinceMs: int64(),
  /** The stores that this cluster was restored from, directly or not. */
  ancestors: array(uuid()),
  /** The ancestor stores in which this cluster may delete objects that it no longer needs. */
  takenOver: array(uuid()),
  /** The highest number that a checkpoint may have. It is committed before the checkpoint is written. */
  checkpointNumber: int32(),
  /** The key of the newest complete backup that is known to be stored; empty if there is none. */
  backupKey: string(),
  /** Why the last backup failed; null if it didn't. */
  problem: string({ nullable: '0+' }),
  /** The lasting failures of the other background tasks, such as `cleanup`. At most one for each task. */
  taskProblems: array(struct({ task: string(), message: string() }), { tag: 0, default: [] }),
  /** The key of the newest backup that was read back without a fault. Garbage collection keeps it. */
  verifiedKey: string({ tag: 1, default: '' }),
  /** The newest backup, if that is partial. `stale` has only the first of its `staleCount` stale partitions. */
  partial: struct(
    { key: string(), staleCount: int32(), stale: array(struct(stalePartitionFields)) },
    { tag: 2, nullable: '0+', default: null },
  ),
  /** Null while verification is off. */
  verification: struct(verificationFields, { tag: 3, nullable: '0+', default: null }),
  /** The store ids under which unfinished restores may have written pins. Only the last of these restores may commit. */
  pendingStoreIds: array(uuid(), { tag: 20, default: [] }),
  /** The unfinished restores of single topics. At most one for each name. */
  topicRestores: array(
    struct({
      name: string(),
      /** The id of the restored topic. */
      topicId: uuid(),
      /** Until the restored topic exists: the topic that it will replace, which accepts no writes. Then the zero id. */
      fencedId: uuid(),
      /** Whether the groups' members may hold positions in an earlier topic of this name. */
      removesMembers: bool(),
      /** Coordinators serve these offsets from the moment at which the topic exists, until they have stored them. */
      groups: array(
        struct({
          groupId: string(),
          offsets: array(struct({ partition: int32(), offset: offset(), metadata: string() })),
          /** Whether the offsets are the start offsets of a share group. */
          isShare: bool({ tag: 0, default: false }),
        }),
      ),
    }),
    { tag: 30, default: [] },
  ),
  /** The checkpoint number that the last `backup delete` has reserved. No backup with a lower number is recorded after that. */
  deletionNumber: int32({ tag: 31, default: 0 }),
}

export type RemoteStore = Readonly<ValueOf<typeof remoteStoreFields>>

/** Replaces the state of the cluster's remote store. Kafka has no such record. */
export const remoteStoreRecord = defineRecord({
  key: 1001,
  name: 'RemoteStoreRecord',
  versions: '0',
  fields: { store: struct(remoteStoreFields) },
})
