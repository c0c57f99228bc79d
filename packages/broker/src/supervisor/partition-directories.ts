/** Prepares partition directories before a shard starts: sets stray directories aside, and reads each log's checkpoint. */
import { DiskError } from '@millrace/base'
import type { Env } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import { catchDiskError, DEFAULT_LOG_CONFIG, partitionName } from '@millrace/storage'
import type { LeftoverJournals, LogDirectory } from '@millrace/storage'
import type { BrokerConfig } from '../config.ts'
import type { RecoveryCheckpoint } from '../context/shard-start.ts'
import type { CheckpointWriter } from './checkpoint-writer.ts'
import type { ShardMap } from './shard-map.ts'
import type { ShardSlot } from './shard-slot.ts'
import { StrayDirectories, type StrayUsage } from './stray-directories.ts'

interface PartitionDirectoriesOptions {
  readonly env: Env
  readonly config: BrokerConfig
  readonly directory: LogDirectory
  readonly map: ShardMap
  readonly checkpoints: CheckpointWriter
  readonly journals: LeftoverJournals
  readonly image: () => MetadataImage
}

export class PartitionDirectories {
  readonly #options: PartitionDirectoriesOptions
  readonly #strays: StrayDirectories

  constructor(options: PartitionDirectoriesOptions) {
    this.#options = options
    this.#strays = new StrayDirectories({
      env: options.env,
      directory: options.directory,
      nodeId: options.config.nodeId,
      forgetPartition: (partition) => options.checkpoints.forgetPartition(partition),
    })
  }

  get strayUsage(): StrayUsage {
    return this.#strays.usage
  }

  /** Empties the directories of deleted partitions, stray ones included. `all` ignores their deletion delay. */
  purge(which: 'due' | 'all' = 'due'): void {
    const { env, directory, image } = this.#options
    for (const step of [() => this.#strays.sweep(image()), () => directory.purge(which)]) {
      const error = catchDiskError(step)
      if (error !== null)
        env.log.warn(
          { error },
          'a deleted or stray directory could not be read or emptied; it will be tried again',
        )
    }
  }

  /** Renames the directories of partitions deleted while the shard was down, so that new topics can reuse their names. */
  async setDeletedDirsAside({ index }: ShardSlot): Promise<void> {
    try {
      await this.setStraysAside(() => {
        const leaving = this.#options.map.pendingRemovalsOf(index)
        return (dirName) => leaving.has(dirName)
      })
      this.#options.map.allDirectoriesRemoved(index)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      this.#options.env.log.error(
        { shard: index, error },
        'could not remove the directories of deleted partitions',
      )
    }
  }

  /**
   * Renames the directories of partitions that the metadata does not assign to this broker.
   * @param unused returns a filter that accepts a directory's name if no shard has that directory open
   */
  async setStraysAside(unused: () => (dirName: string) => boolean): Promise<ReadonlySet<string>> {
    for (;;) {
      const image = this.#options.image()
      const claimed = await this.#strays.setAside(this.#options.directory.listPartitions(unused()), image)
      // Repeat if the image changed meanwhile. More partitions may have been deleted, and nothing else would remove
      // their directories.
      if (image !== this.#options.image()) continue
      this.purge()
      return claimed
    }
  }

  /**
   * For the logs of a shard that has died. It has written to them since the clean-shutdown marker was read, and may have left
   * directories of deleted topics, so they are scanned and their topic ids are checked.
   */
  checkpointsAfterCrash(): RecoveryCheckpoint[] {
    return this.recoveryCheckpoints(new Set()).map((point) => ({
      ...point,
      cleanShutdown: false,
    }))
  }

  /** @param claimed the names of the directories whose topic id has been verified against the metadata */
  recoveryCheckpoints(claimed: ReadonlySet<string>): RecoveryCheckpoint[] {
    const { directory, map } = this.#options
    return map.allPlacements().map(({ topicId, partition }) => {
      const { name: topic } = this.#options.image().topics.byId(topicId)!
      const input = directory.recoveryInput({ topic, partition, topicId }, DEFAULT_LOG_CONFIG)
      const { recoveryPoint, logStartOffset, cleanShutdown } = input
      const highWatermark = directory.highWatermark(topic, partition)
      const owedEndOffset = directory.owedEndOffset(topic, partition)
      const dirName = partitionName({ topic, partition })
      const journals = this.#options.journals.pendingJournalsFor(dirName)
      const cleanedEndOffset = directory.cleanedEndOffset(topic, partition)
      const offsets = { recoveryPoint, logStartOffset, highWatermark, owedEndOffset, cleanedEndOffset }
      return { topic, partition, isClaimed: claimed.has(dirName), cleanShutdown, journals, ...offsets }
    })
  }
}
