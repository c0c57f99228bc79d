/** RestoreTopic: plans the restore of one topic from a backup into the running cluster, or carries it out. Kafka has no such API. */
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int16, int32, int64, int8, string, struct } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'

export const RestoreTopicStep = {
  /** Changes nothing. */
  plan: 0,
  /** Makes and pins the backup that can undo the restore, if the restore needs one. */
  prepare: 1,
  /** May be repeated. It includes `prepare`, unless the request has an `undoBackupId`. */
  execute: 2,
} as const

const OPTIONAL = { nullable: '0+', default: null } as const

export const restoreTopic = defineApi({
  key: 1006,
  name: 'RestoreTopic',
  servedBy: { broker: 'any-shard' },
  versions: '0',
  flexible: '0+',
  served: '0',
  request: {
    step: int8(),
    /** The topic's name in the backup. */
    topic: string(),
    /** The name to restore it under; null for its own. */
    newName: string(OPTIONAL),
    /** `STORE/NUMBER`. If null, the newest backup that has the topic and was begun at or before `atMs`. */
    backupId: string(OPTIONAL),
    atMs: int64({ default: -1 }),
    /** For a compacted topic that still exists: `keep` or `revert` the writes after the backup. If null, the broker chooses. */
    newerWrites: string(OPTIONAL),
    /** The topic gets `retention.ms=-1` and `retention.bytes=-1`. */
    isRetentionOff: bool({ default: false }),
    undoBackupId: string(OPTIONAL),
    /**
     * Set for `group restore`, whose `topic` is the group's checkpoint topic. `plan` then describes the group in the backup, and
     * `prepare` pins that backup and makes one that can undo the restore.
     */
    groupId: string({ tag: 0, ...OPTIONAL }),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    errorCode: int16({ default: 0 }),
    errorMessage: string(OPTIONAL),
    /**
     * - `create`: the topic doesn't exist.
     * - `replace`: another topic has the name. Its records follow the restored ones.
     * - `prepend`: the topic exists, and gets its deleted records back.
     * - `rewrite`: the compacted topic exists, and gets records that give its keys their old values.
     * - `none`: the topic lacks no records.
     */
    method: string({ default: '' }),
    backupId: string({ default: '' }),
    backupAtMs: int64({ default: -1 }),
    /** The topic's size in the backup. */
    bytes: int64({ default: 0 }),
    /** For `rewrite`: `keep` or `revert`. */
    newerWrites: string(OPTIONAL),
    undoBackupId: string(OPTIONAL),
    /** Indexed by partition. */
    partitions: array(
      struct({
        /** The range of offsets that comes back. */
        startOffset: int64(),
        endOffset: int64(),
        /** The offsets that were written after the backup and can't be restored; −1 if their number is unknown. */
        lostOffsets: int64(),
        /** The offset of the first record after the restored ones. */
        nextOffset: int64(),
        /** The offsets that the existing topic has, and keeps. */
        keptOffsets: int64(),
        /** For `rewrite`: the keys that get their old value, and the keys that get a tombstone. */
        restoredKeys: int64(),
        deletedKeys: int64(),
      }),
      { default: [] },
    ),
    /** The changes of the topic's config. Null means that the key is not set. */
    configs: array(
      struct({ name: string(), before: string({ nullable: '0+' }), after: string({ nullable: '0+' }) }),
      { default: [] },
    ),
    /** The committed offsets that the restore sets. */
    offsets: array(struct({ groupId: string(), partition: int32(), offset: int64() }), { default: [] }),
    warnings: array(string(), { default: [] }),
    /** What the backup has of the request's group. */
    group: struct(
      {
        /** The topics that are named like the group's stores. */
        topics: array(string()),
        offsets: array(
          struct({
            topic: string(),
            partition: int32(),
            offset: int64(),
            metadata: string(),
            /** Whether the topic still exists, with the same records at the same offsets. */
            isContinued: bool(),
          }),
        ),
      },
      { tag: 0, ...OPTIONAL },
    ),
  },
  resources: () => clusterActions('Alter'),
  refuse: (_request, { errorCode, errorMessage }) => ({ errorCode, errorMessage }),
})
