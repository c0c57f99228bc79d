/** All that backups and restores need from the shard that runs them. */
import type { BufferPool, ConfigOf, Env, NodeId, Uuid } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import type { Deadlines, Partition, RemoteDependencies } from '@millrace/partition'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { Uploader, UploadQueue } from '@millrace/tiering'
import type { remoteArea } from './remote-keys.ts'

/** The shard's settings, its view of the cluster, its memory and its timers. */
export interface BackupContext {
  readonly env: Env
  readonly config: {
    readonly nodeId: NodeId
    readonly shards: number
    readonly remote: ConfigOf<typeof remoteArea>
    readonly staticEntries: ReadonlyMap<string, string>
    readonly transactions: { readonly coordinator: { readonly maxTimeoutMs: number } }
  }
  readonly start: { readonly shard: number }
  readonly cluster: {
    readonly image: MetadataImage
  }
  /** A slot holds a `Partition` if the partition is on this shard. */
  readonly topics: { byId(id: Uuid): { readonly slots: readonly unknown[] } | undefined }
  readonly supervisor: {
    alterRemoteState(request: RequestOf<'AlterRemoteState'>): Promise<ResponseInputOf<'AlterRemoteState'>>
  }
  /** Calls `onOver` once an image satisfies `isOver`, or after `maxMs`. */
  readonly metadataWaits: { add(maxMs: number, isOver: () => boolean, onOver: () => void): unknown }
  readonly pool: BufferPool
  readonly deadlines: Deadlines
  readonly isDraining: boolean
}

export interface BackupHost {
  readonly context: BackupContext
  /** Sends a request to any broker, including this one. */
  readonly brokers: {
    send<Api extends 'CutBackup' | 'RestorePartitions' | 'OffsetCommit'>(
      broker: NodeId,
      api: Api,
      request: RequestOf<Api>,
      timeoutMs: number,
    ): Promise<ResponseInputOf<Api>>
  }
  /** Delays the markers of this shard's transaction coordinators. */
  readonly markerHold: {
    /** @returns the paused coordinators' partitions, and the partitions that still lack an earlier marker */
    begin(
      id: string,
      allowsUnmarked: boolean,
    ): Promise<{
      readonly paused: readonly Partition[]
      readonly unmarked: NonNullable<ResponseInputOf<'CutBackup'>['unmarked']>
    }>
    /** @returns the partitions whose coordinators stayed loaded for the whole hold */
    end(id: string): Partition[]
  }
  readonly remoteStorage: {
    readonly dependencies: RemoteDependencies
    readonly uploads: UploadQueue
    /** The shard's `BucketGuard`. */
    readonly guard: { readonly fullCuts: Set<string> }
    /** The uploaders of the partitions that this shard leads. */
    uploaders(): Iterable<Uploader>
  }
}
