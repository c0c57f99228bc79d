import { NO_OFFSET, NO_TIMESTAMP, type Offset } from '@millrace/base'
import { defineRecord } from '../schema/define-record.ts'
import type { ValueOf } from '../schema/field.ts'
import {
  array,
  bool,
  int32,
  int64,
  leaderEpoch,
  offset,
  producerEpoch,
  producerId,
  string,
  struct,
  timestampMs,
  uuid,
} from '../schema/field.ts'

/** A partition's remote log head: the summary of its records in object storage. */
export const remoteHeadFields = {
  /**
   * The manifest's sequence number, which rises by one with each new manifest. The number is also part of the keys of the objects
   * that were written for that manifest.
   */
  number: int32(),
  /** The object key of the manifest; empty if no manifest is needed. */
  manifestKey: string(),
  /** The records below this offset are deleted. */
  startOffset: offset(),
  endOffset: offset(),
  /** The total size, excluding trailers, of the remote objects that end after `startOffset`. */
  bytes: int64(),
  maxTimestamp: timestampMs(),
  /** The epoch of the last batch. */
  leaderEpoch: leaderEpoch(),
  /** Whether brokers may delete local copies of uploaded records. If false, the remote log is only a backup. */
  isTiered: bool(),
  /** Whether this remote log was restored from a backup, and no leader has changed it since. */
  isRestored: bool(),
  /** Transactions aborted by a restore. Kept here, because the remote objects don't list them as aborted. */
  aborted: array(
    struct({
      producerId: producerId(),
      producerEpoch: producerEpoch(),
      firstOffset: offset(),
      markerOffset: offset(),
    }),
  ),
  /**
   * If this log comes from a partial backup that had it in an earlier state: its end offset in that backup. Otherwise −1.
   * The backup's groups may have committed higher offsets.
   */
  staleEndOffset: offset({ tag: 0, default: NO_OFFSET }),
  /** Set if a topic restore has created the partition. It never changes. */
  origin: struct(
    {
      backupId: string(),
      /** The topics whose offsets this partition continues: the one in the backup, and those that it was restored from. */
      topicIds: array(uuid()),
      /** The topic of the same name whose records follow the restored ones; the zero id if there was none. */
      replacedId: uuid(),
      /**
       * The first offset after the restored records and the lost ones. An empty batch stands in for the lost records, so that
       * their offsets are not reused. Producers' sequences begin anew here.
       */
      nextOffset: offset(),
    },
    { tag: 30, nullable: '0+', default: null },
  ),
  /** When a restore last brought records back; −1 if none has. `retention.ms` counts from then. */
  restoredAtMs: int64({ tag: 40, default: -1 }),
}

export type RemoteHead = Readonly<ValueOf<typeof remoteHeadFields>>

/** The head without the records below `startOffset`. If none is left, it has no manifest, and ends at `startOffset`. */
export function trimRemoteHead(head: RemoteHead, startOffset: Offset): RemoteHead {
  const aborted = head.aborted.filter(({ markerOffset }) => markerOffset >= startOffset)
  const trimmed = { ...head, startOffset, aborted }
  if (startOffset < head.endOffset) return trimmed
  return { ...trimmed, manifestKey: '', endOffset: startOffset, bytes: 0, maxTimestamp: NO_TIMESTAMP }
}

/** Replaces a partition's remote log head, which is the summary of its records in object storage. Kafka has no such record. */
export const remoteLogRecord = defineRecord({
  key: 1000,
  name: 'RemoteLogRecord',
  versions: '0',
  fields: { topicId: uuid(), partitionId: int32(), head: struct(remoteHeadFields) },
})
