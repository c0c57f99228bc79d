/**
 * The directories of partitions that this broker has no replica of. Such a directory is left when:
 *
 * - its topic was deleted or its replica was moved while this broker or shard was down;
 * - the data directory and the metadata don't belong together;
 * - records survived a power cut without their `partition.metadata`.
 *
 * Owns: the sizes of the stray directories. Must not know: shards.
 * Invariant: a directory is deleted only if the metadata log shows the deletion of its topic id. Any other is kept, under a name
 * that no partition can have. That includes a moved replica: metadata that was rolled back to before the replica came here
 * looks the same, and the directory may then have the only copy.
 */
import { type Env, type NodeId, type Uuid, ZERO_UUID } from '@millrace/base'
import { isTopicDeleted, type MetadataImage } from '@millrace/metadata'
import { directoryBytes, parseStrayTopicId, partitionName, retiredDirectoryPath } from '@millrace/storage'
import type { LogDirectory, PartitionDirInfo } from '@millrace/storage'
import type { SupervisorCalls } from '../context/supervisor-calls.ts'

export interface StrayUsage {
  readonly count: number
  readonly bytes: number
}

interface StrayDirectoriesOptions extends Pick<SupervisorCalls, 'forgetPartition'> {
  readonly env: Pick<Env, 'disk' | 'log'>
  readonly nodeId: NodeId
  readonly directory: Pick<LogDirectory, 'path' | 'scheduleDirDeletion'>
}

export class StrayDirectories {
  readonly #options: StrayDirectoriesOptions
  /** As of the last sweep. Nothing writes to a stray directory, so each is measured once. */
  #bytesByPath = new Map<string, number>()

  constructor(options: StrayDirectoriesOptions) {
    this.#options = options
  }

  get usage(): StrayUsage {
    const sizes = [...this.#bytesByPath.values()]
    return { count: sizes.length, bytes: sizes.reduce((sum, bytes) => sum + bytes, 0) }
  }

  /**
   * Renames the directories that the metadata does not assign to this broker.
   * @param unused directories that no shard has open
   * @returns the names of the remaining directories whose topic id matches the metadata. @throws DiskError
   */
  async setAside(unused: readonly PartitionDirInfo[], image: MetadataImage): Promise<ReadonlySet<string>> {
    const { env, nodeId, directory } = this.#options
    const claimed = new Set<string>()
    for (const { topic, partition, topicId, isUnclaimed, escapedName } of unused) {
      const name = partitionName({ topic, partition })
      if (isReplicaAssigned(image, nodeId, { topic, partition, topicId }) && !isUnclaimed) {
        if (topicId !== null && image.topics.byId(topicId)?.name === topic) claimed.add(name)
        continue
      }
      const path = `${directory.path}/${escapedName ?? name}`
      await this.#options.forgetPartition({ topic, partition })
      if (topicId !== null && this.#maybeDelete(path, topicId, image)) continue
      env.log.warn({ folder: this.#retire(path, topicId ?? ZERO_UUID, 'stray') }, SET_ASIDE_MESSAGE)
    }
    return claimed
  }

  /** Schedules the deletion of the stray directories of deleted topics, and measures the others. @throws DiskError */
  sweep(image: MetadataImage): void {
    const { env, directory } = this.#options
    const kept = new Map<string, number>()
    for (const { name, kind } of env.disk.list(directory.path)) {
      const topicId = kind === 'directory' ? parseStrayTopicId(name) : null
      const path = `${directory.path}/${name}`
      if (topicId === null || this.#maybeDelete(path, topicId, image)) continue
      kept.set(path, this.#bytesByPath.get(path) ?? directoryBytes(env.disk, path))
    }
    this.#bytesByPath = kept
  }

  /** There is no deletion delay, because nothing has the files open. @returns whether the next purge deletes the directory */
  #maybeDelete(path: string, topicId: Uuid, image: MetadataImage): boolean {
    if (!isTopicDeleted(image, topicId)) return false
    const { env, directory } = this.#options
    directory.scheduleDirDeletion(this.#retire(path, topicId, 'delete'), 0)
    env.log.info({ folder: path, topicId }, 'deleting a directory of a deleted topic')
    return true
  }

  /** @returns the new path */
  #retire(path: string, topicId: Uuid, why: 'delete' | 'stray'): string {
    const { disk } = this.#options.env
    const retired = retiredDirectoryPath(path, topicId, why, (taken) => disk.exists(taken))
    disk.rename(path, retired)
    return retired
  }
}

const SET_ASIDE_MESSAGE =
  'a directory of a partition that has no replica here was set aside: delete it if its records are not needed. If nobody has deleted or moved the partition, keep it: the controllers have lost metadata, as after a restore from an older backup'

/** Whether the metadata assigns this partition to the broker. The topic is looked up by name if `topicId` is null. */
export function isReplicaAssigned(
  image: MetadataImage,
  nodeId: NodeId,
  { topic, partition, topicId }: Omit<PartitionDirInfo, 'isUnclaimed'>,
): boolean {
  const owner = topicId === null ? image.topics.byName(topic) : image.topics.byId(topicId)
  return owner?.partitions[partition]?.replicas.includes(nodeId) === true
}
