/** The conditions for restoring a backup into a cluster. The controller enforces them, and brokers check them in a dry run. */
import { featureLevel, formatLevelRequired } from './feature-level.ts'
import type { MetadataImage } from './image/metadata-image.ts'
import type { PartitionImage, TopicImage } from './image/topic-image.ts'
import { pendingReplicationFactor } from './replication-defaults.ts'

/** A restore skips this many leader epochs, because clients may remember epochs from after the backup. */
export const RESTORE_EPOCHS_SKIPPED = 100_000

const LISTED_TOPICS_MAX = 3
const EMPTY_CLUSTER_ADVICE =
  'Start it again with empty disks, and keep applications away until the restore is done.'
const ALREADY_RESTORED_ADVICE =
  'They are those of the backup. If a restore was interrupted, it goes on by itself: see `millrace backup status`. To go back to the backup, start a cluster with empty disks.'

/** @returns why the backup can't be restored into this cluster; null if it can */
export function validateRestore(image: MetadataImage, backup: MetadataImage): string | null {
  const names = [...image.topics.values()].map(({ name }) => name).sort()
  if (names.length > 0) {
    const listed =
      names.slice(0, LISTED_TOPICS_MAX).join(', ') + (names.length > LISTED_TOPICS_MAX ? ', …' : '')
    const isSame = [...backup.topics.values()].some(({ name, id }) => image.topics.byName(name)?.id === id)
    return `A restore needs an empty cluster, and this one has topics: ${listed}. ${isSame ? ALREADY_RESTORED_ADVICE : EMPTY_CLUSTER_ADVICE}`
  }
  // A producer id that this cluster issued may also occur in the backup. Its batches would then be dropped as duplicates.
  if (image.nextProducerId > 0)
    return `A restore needs an empty cluster, and a producer has used this one. ${EMPTY_CLUSTER_ADVICE}`
  const level = featureLevel(backup)
  return level > featureLevel(image) ? formatLevelRequired('The records of this backup', level) : null
}

/** A topic's replication factor, as it will be once its reassignments are done. */
export function targetReplicationFactor(partitions: readonly PartitionImage[]): number {
  return partitions.reduce(
    (most, one) => Math.max(most, one.replicas.length - one.removingReplicas.length),
    1,
  )
}

/** The replication factor that a topic of the backup should get. It may have been waiting for more brokers. */
export function restoredReplicationFactor(backup: MetadataImage, { name, partitions }: TopicImage): number {
  return Math.max(targetReplicationFactor(partitions), pendingReplicationFactor(backup, name) ?? 1)
}
