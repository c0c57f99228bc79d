/** What the state machines read about a partition and its shard. The views are live, and the state machines never change them. */
import { NO_LEADER_EPOCH, type LeaderEpoch, type NodeId, type Offset } from '@millrace/base'
import type { PartitionImage } from '@millrace/metadata'
import type { RemoteHead, RemoteStore } from '@millrace/protocol'
import type { ReplicaRole } from '@millrace/replication'
import type { Log, RetentionConfig } from '@millrace/storage'

export interface OffsetRange {
  readonly from: Offset
  readonly endOffset: Offset
}

export interface LogView extends Pick<
  Log,
  | 'logStartOffset'
  | 'logEndOffset'
  | 'recoveryPoint'
  | 'leaderEpochs'
  | 'failure'
  | 'corruption'
  | 'isTruncating'
  | 'producers'
  | 'oldestOpenTransaction'
  | 'bytesFrom'
> {
  readonly compaction: Pick<Log['compaction'], 'compactedAt' | 'droppedTombstonesEnd'>
}

export interface ReplicaView {
  readonly role: ReplicaRole
  readonly leaderEpoch: LeaderEpoch
  /** The offset up to which this replica is known to have lost committed records; null if it has lost none. */
  readonly owedEndOffset: Offset | null
  /** On a leader, the highest local log start offset among the followers. */
  readonly followersStartOffset: number
  /** The offsets that the leader has deleted from its disk since this replica began to follow it; null until the leader responds. */
  readonly droppedByLeader: OffsetRange | null
}

export interface PartitionView {
  readonly topic: string
  readonly log: LogView
  readonly replica: ReplicaView
  readonly image: PartitionImage
  readonly settings: {
    readonly isTiered: boolean
    readonly isCopyDisabled: boolean
    /** `unclean.leader.election.enable` */
    readonly acceptsLoss: boolean
    readonly minInsyncReplicas: number
    readonly localRetention: RetentionConfig
  }
  readonly isOnlyReplica: boolean
  readonly highWatermark: Offset
  readonly lastStableOffset: Offset
}

export interface ShardView {
  readonly nodeId: NodeId
  readonly config: {
    readonly objectBytes: number
    readonly uploadIntervalMs: number
    readonly readsBack: boolean
  }
  /** The cluster's remote storage state in the metadata; null if remote storage was never configured. */
  store(): RemoteStore | null
}

/** The remote log metadata of a partition that has uploaded nothing. */
export const NO_HEAD = {
  number: 0,
  manifestKey: '',
  startOffset: 0,
  endOffset: 0,
  bytes: 0,
  maxTimestamp: -1,
  leaderEpoch: -1,
  isTiered: false,
  isRestored: false,
  aborted: [],
  staleEndOffset: -1,
  origin: null,
} as unknown as RemoteHead

export function remoteHeadOf({ image }: Pick<PartitionView, 'image'>): RemoteHead {
  return image.head ?? NO_HEAD
}

export function hasBackups(shard: ShardView): boolean {
  return (shard.store()?.backedUpSinceMs ?? -1) >= 0
}

/** The epoch of the record at `offset`; −1 if the log doesn't know it. */
export function epochAt(log: LogView, offset: number): LeaderEpoch {
  return log.leaderEpochs.findLast(({ startOffset }) => startOffset <= offset)?.epoch ?? NO_LEADER_EPOCH
}

/**
 * The log end offset that the partition has after a restore. It includes the abort markers and the empty batch that the restore
 * appends after the downloaded records.
 */
export function recoveredEndOffset({ endOffset, aborted, origin }: RemoteHead): Offset {
  return aborted.reduce(
    (end, { markerOffset }) => Math.max(end, markerOffset + 1),
    Math.max(endOffset, origin?.nextOffset ?? 0),
  ) as Offset
}
