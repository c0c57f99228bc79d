/**
 * Sets aside the directories of partitions that this broker has no replica of. They are kept, under a name that no partition
 * can have. Such a directory is left when:
 *
 * - its topic was deleted or its replica was moved while this broker or shard was down;
 * - the data directory and the metadata don't belong together;
 * - records survived a power cut without their `partition.metadata`.
 */
import { type Env, type NodeId, ZERO_UUID } from '@millrace/base'
import type { MetadataImage } from '@millrace/metadata'
import { partitionName, retiredDirectoryPath } from '@millrace/storage'
import type { PartitionDirInfo } from '@millrace/storage'
import type { SupervisorCalls } from '../context/supervisor-calls.ts'

export interface UnusedDirectories extends Pick<SupervisorCalls, 'forgetPartition'> {
  readonly nodeId: NodeId
  /** The data directory. */
  readonly path: string
  /** Directories that no shard has open. */
  readonly partitions: readonly PartitionDirInfo[]
}

/** @returns the names of the remaining directories whose topic id matches the metadata. @throws DiskError */
export async function renameStrayDirectories(
  { disk, log }: Pick<Env, 'disk' | 'log'>,
  unused: UnusedDirectories,
  image: MetadataImage,
): Promise<ReadonlySet<string>> {
  const claimed = new Set<string>()
  for (const { topic, partition, topicId, isUnclaimed, escapedName } of unused.partitions) {
    const name = partitionName({ topic, partition })
    if (isReplicaAssigned(image, unused.nodeId, { topic, partition, topicId }) && !isUnclaimed) {
      if (topicId !== null && image.topics.byId(topicId)?.name === topic) claimed.add(name)
      continue
    }
    const directory = `${unused.path}/${escapedName ?? name}`
    const aside = retiredDirectoryPath(directory, topicId ?? ZERO_UUID, 'stray', (path) => disk.exists(path))
    await unused.forgetPartition({ topic, partition })
    disk.rename(directory, aside)
    log.warn(
      { folder: aside },
      'a directory of a partition that has no replica here was set aside: delete it if its records are not needed. If nobody has deleted or moved the partition, keep it: the controllers have lost metadata, as after a restore from an older backup',
    )
  }
  return claimed
}

/** Whether the metadata assigns this partition to the broker. The topic is looked up by name if `topicId` is null. */
export function isReplicaAssigned(
  image: MetadataImage,
  nodeId: NodeId,
  { topic, partition, topicId }: Omit<PartitionDirInfo, 'isUnclaimed'>,
): boolean {
  const owner = topicId === null ? image.topics.byName(topic) : image.topics.byId(topicId)
  return owner?.partitions[partition]?.replicas.includes(nodeId) === true
}
