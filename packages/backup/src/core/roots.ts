/** What keeps objects from garbage collection. */
import type { Uuid } from '@millrace/base'
import type { RemoteHead, RemoteStore } from '@millrace/protocol'
import type { RetentionPolicy } from './backup-retention.ts'

/** `user`: until `backup unpin`. `cluster`, `topic`: until the owner's own backups no longer need what it has restored. */
export type PinReason = 'user' | 'cluster' | 'topic'

export interface Pin {
  readonly key: string
  readonly ownerId: Uuid
  /** The id of the pinned backup: `STORE/NUMBER`. */
  readonly backupId: string
  readonly reason: PinReason
  /** The wall time at which the pin was made. */
  readonly atMs: number
}

export interface RootHead {
  /** Equal for heads that need the same objects. */
  readonly id: string
  /** `TOPIC ID/PARTITION` */
  readonly partitionId: string
  readonly head: RemoteHead
}

export interface Root {
  /** The key of the checkpoint or the pin; null for the current metadata. */
  readonly key: string | null
  readonly heads: readonly RootHead[]
  readonly remoteStore: RemoteStore
  readonly goneTopics: readonly string[]
  readonly retention: RetentionPolicy | undefined
}
