/** Plans another replication factor for some partitions. Their other replicas stay where they are. */
import type { PlacedBroker, PlacedPartition, Placement } from './layout.ts'
import type { PlannedMove } from './plan.ts'

interface ResizedPartition extends PlacedPartition {
  readonly isr: readonly number[]
}

/**
 * A new replica goes to the rack with the fewest of the partition's replicas, and there to the open broker with the fewest
 * replicas. The first replicas to be removed are those on closed brokers, then those out of sync, then the reverse of the above.
 * @param selected some of `placement.partitions`
 * @returns the partitions that change; null if too few brokers are open
 */
export function planReplicationFactor(
  { brokers, partitions }: Placement,
  selected: readonly ResizedPartition[],
  factor: number,
): PlannedMove[] | null {
  const byId = new Map<number, PlacedBroker>(brokers.map((broker) => [broker.id, broker]))
  const open = brokers.flatMap(({ id, isClosed }) => (isClosed ? [] : id)).toSorted((a, b) => a - b)
  const counts = new Map<number, number>()
  const countOf = (id: number): number => counts.get(id) ?? 0
  const count = (id: number, change: number): void => void counts.set(id, countOf(id) + change)
  for (const { replicas } of partitions) for (const id of replicas) count(id, 1)
  const moves: PlannedMove[] = []
  for (const { topic, partition, bytes, replicas: before, isr } of selected) {
    const replicas = [...before]
    const inRack = (id: number): number =>
      replicas.filter((other) => byId.get(other)?.rack === byId.get(id)?.rack).length
    const byCrowding = (a: number, b: number): number => inRack(a) - inRack(b) || countOf(a) - countOf(b)
    const weakness = (id: number): number => 2 * Number(!open.includes(id)) + Number(!isr.includes(id))
    while (replicas.length < factor) {
      const [added] = open.filter((id) => !replicas.includes(id)).toSorted(byCrowding)
      if (added === undefined) return null
      replicas.push(added)
      count(added, 1)
    }
    while (replicas.length > factor) {
      const removed = replicas.toSorted((a, b) => weakness(a) - weakness(b) || byCrowding(a, b)).at(-1)!
      replicas.splice(replicas.indexOf(removed), 1)
      count(removed, -1)
    }
    if (before.length !== factor) moves.push({ topic, partition, bytes, replicas, before })
  }
  return moves
}
