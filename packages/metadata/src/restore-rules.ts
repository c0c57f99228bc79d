/** What a restore needs of a cluster. The controller decides by it, and a broker uses it for a trial run. */
import { featureLevel, needsLevel } from './feature-level.ts'
import type { MetadataImage } from './image/metadata-image.ts'
import type { PartitionImage } from './image/topic-image.ts'

/** The old cluster went on after the backup, and its clients may remember the leader epochs of that time. */
export const RESTORE_EPOCHS_SKIPPED = 100_000

const NAMES_MAX = 3
const ADVICE = 'Start it again with empty disks, and keep applications away until the restore is done.'
const SAME_ADVICE =
  'They are those of the backup. If a restore was interrupted, it goes on by itself: see `millrace backup status`. To go back to the backup, start a cluster with empty disks.'

/** @returns why the backup can't be restored into this cluster; null if it can */
export function restoreProblem(image: MetadataImage, backup: MetadataImage): string | null {
  const names = [...image.topics.values()].map(({ name }) => name).sort()
  if (names.length > 0) {
    const listed = names.slice(0, NAMES_MAX).join(', ') + (names.length > NAMES_MAX ? ', …' : '')
    const isSame = [...backup.topics.values()].some(({ name, id }) => image.topics.byName(name)?.id === id)
    return `A restore needs an empty cluster, and this one has topics: ${listed}. ${isSame ? SAME_ADVICE : ADVICE}`
  }
  // The partitions would take such a producer's batches for repeats of an earlier producer's.
  if (image.nextProducerId > 0)
    return `A restore needs an empty cluster, and a producer has used this one. ${ADVICE}`
  const level = featureLevel(backup)
  return level > featureLevel(image) ? needsLevel('The records of this backup', level) : null
}

/** A topic's replication factor, as it will be once its reassignments are done. */
export function settledReplicas(partitions: readonly PartitionImage[]): number {
  return partitions.reduce(
    (most, one) => Math.max(most, one.replicas.length - one.removingReplicas.length),
    1,
  )
}
