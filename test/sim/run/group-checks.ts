/** What a consumer group must have done when everything is well again. */
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { GroupMembers } from '../workload/group-members.ts'
import type { History, Stored } from '../workload/history.ts'
import { isReadableIn } from './end-checks.ts'

const GROUPS_TOPIC = '__consumer_offsets'
/** Sessions of the dead end, somebody joins, an assignment is made, and everything may have to be read once more. */
const PROCESSED_MS = 120_000
/** What members still had under way arrives. */
const SETTLED_MS = 2000
const LOOK_MS = 250

/**
 * Every acknowledged record was, or is soon, processed by a member: nothing was committed that was not, no commit replaced a
 * later one by something further on, and no group stands still.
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

/** Else nobody can join, and the group waits for a broker that stays dead. Where the topic is missing, it is to be created. */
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
