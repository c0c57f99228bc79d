/** Keeps a shard from uploading to, or relying on, a bucket that is not the cluster's. */
import type { ObjectStore } from '@millrace/base'
import { newestBackupKey } from '@millrace/tiering'
import type { BackupContext } from '../backup-host.ts'
import { requireClusterBackups, requireClusterCheckpoint } from './bucket-checks.ts'

export class BucketGuard {
  /**
   * The ids of the full backups in progress. While there is one, the shard does not check that the bucket holds the cluster's
   * earlier backups, because a full backup may go to a new bucket.
   */
  readonly fullCuts = new Set<string>()
  readonly #context: BackupContext
  readonly #store: ObjectStore
  /** Whether the configured bucket was found to hold this cluster's data. Cached, because the config can't change at runtime. */
  #isVerified = false

  constructor(context: BackupContext, store: ObjectStore) {
    this.#context = context
    this.#store = store
  }

  /** @throws ObjectStoreError if an upload would go to the wrong bucket */
  async checkBeforeUpload(): Promise<void> {
    if (this.fullCuts.size === 0 && this.#context.cluster.image.remoteStore!.backedUpSinceMs >= 0)
      await this.isShared()
  }

  /** @returns false until the cluster has written a checkpoint. @throws ObjectStoreError if the bucket has none of them */
  async isShared(): Promise<boolean> {
    const { cluster, config } = this.#context
    const store = cluster.image.remoteStore!
    const isBackedUp = store.backedUpSinceMs >= 0
    const hasWritten = isBackedUp ? newestBackupKey(store) !== '' : store.checkpointNumber > 0
    if (this.#isVerified || !hasWritten) return this.#isVerified
    await (isBackedUp ? requireClusterBackups : requireClusterCheckpoint)(this.#store, store, config.nodeId)
    return (this.#isVerified = true)
  }
}
