/** Checks a consumer group after all faults have ended. */
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { GroupMembers } from '../workload/group-members.ts'
import type { History, Stored } from '../workload/history.ts'
import { isReadableIn } from './end-checks.ts'

const GROUPS_TOPIC = '__consumer_offsets'
/** Time for dead members to expire, for a rebalance, and for reading everything once more. */
const PROCESSED_MS = 120_000
/** Time for the members' last requests to arrive. */
const SETTLED_MS = 2000
const LOOK_MS = 250

/**
 * Every acknowledged record must be processed by a member in time. This fails if a commit skipped a record, or if the
 * group is stuck.
 * @throws Violation
 */
export function requireProcessed(cluster: SimCluster, history: History, members: GroupMembers): void {
  if (members.count === 0) return
  const { world, checks } = cluster
  const endMs = world.nowMs + PROCESSED_MS
  let missing: Stored | undefined
  while (isCoordinated(cluster) && (missing = unprocessed(cluster, history, members)) !== undefined) {
    if (world.nowMs >= endMs) {
      const { topic, partition, offset, value } = missing
      checks.violate('group-skips', `"${value}" at ${offset} of ${topic}-${partition} came to no member`)
    }
    if (world.scheduler.violation !== null) throw world.scheduler.violation
    world.runFor(LOOK_MS)
  }
  members.stop()
  world.runFor(SETTLED_MS)
  if (world.scheduler.violation !== null) throw world.scheduler.violation
}

/** Whether all partitions of the offsets topic work, or it does not exist yet. If not, members can't join. */
function isCoordinated(cluster: SimCluster): boolean {
  const image = cluster.active?.quorum?.image
  const partitions = image?.topics.byName(GROUPS_TOPIC)?.partitions ?? []
  return (
    image !== undefined &&
    partitions.every((_, partition) => isReadableIn(cluster, image, { topic: GROUPS_TOPIC, partition }))
  )
}

function unprocessed(cluster: SimCluster, history: History, { processed }: GroupMembers): Stored | undefined {
  const image = cluster.active?.quorum?.image
  if (image === undefined) return undefined
  return history.acknowledged.find(
    (stored) =>
      !processed.has(stored.value) &&
      !history.expires(stored.topic) &&
      history.isKept(stored) &&
      stored.offset >= history.mayBeGoneBefore(stored) &&
      isReadableIn(cluster, image, stored),
  )
}
