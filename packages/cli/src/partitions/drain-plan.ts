/**
 * Plans where a leaving broker's replicas go. Each goes to a broker that lacks the partition. A rack without a replica
 * of it is preferred, then the broker with the fewest replicas. Pure.
 */
import type { OngoingReassignment, TopicDescription } from '@millrace/client'
import type { Reassignment } from './reassignment-file.ts'

export interface DrainInput {
  /** The broker that leaves. */
  readonly leaving: number
  /** Brokers that may take replicas; the leaving one is ignored. */
  readonly brokers: readonly { readonly nodeId: number; readonly rack: string | null }[]
  readonly topics: readonly TopicDescription[]
  readonly ongoing: readonly OngoingReassignment[]
  /** Bytes by `topic-partition`, if known. Large partitions are placed first, and size breaks ties between brokers. */
  readonly sizes?: ReadonlyMap<string, number>
}

export type DrainPlan =
  | { readonly kind: 'moves'; readonly moves: readonly Reassignment[] }
  /** A topic has more replicas than there would be brokers left. */
  | { readonly kind: 'too-few-brokers'; readonly topic: string; readonly replicas: number }

interface Hosted {
  readonly topic: string
  readonly partition: number
  /** Its replicas once any ongoing reassignment is done. */
  readonly target: readonly number[]
  /** Whether an ongoing reassignment already removes this partition from the leaving broker. */
  readonly isLeaving: boolean
  readonly bytes: number
}

interface Load {
  readonly nodeId: number
  readonly rack: string | null
  replicas: number
  /** Number of partitions that have this broker as their preferred leader. */
  preferred: number
  bytes: number
}

/** Ongoing moves off the broker are included unchanged, because they too must finish before it can leave. */
export function planDrain({ leaving, brokers, topics, ongoing, sizes = new Map() }: DrainInput): DrainPlan {
  const removing = new Map(ongoing.map((move) => [nameOf(move.topic, move.partition), move.removingReplicas]))
  const all: Hosted[] = topics.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ partition, replicas }) => {
      const name = nameOf(topic, partition)
      const going: readonly number[] = removing.get(name) ?? []
      const target = replicas.filter((id) => !going.includes(id))
      const isLeaving = replicas.some((id) => id === leaving) && !target.some((id) => id === leaving)
      return { topic, partition, target, isLeaving, bytes: sizes.get(name) ?? 0 }
    }),
  )
  const loads = loadsOf(brokers, leaving, all)
  const racks = new Map(brokers.map(({ nodeId, rack }) => [nodeId, rack]))
  const moves: Reassignment[] = all
    .filter(({ isLeaving }) => isLeaving)
    .map(({ topic, partition, target: replicas }) => ({ topic, partition, replicas }))
  for (const hosted of inOrder(all.filter(({ target }) => target.includes(leaving)))) {
    const { topic, partition, target, bytes } = hosted
    const position = target.indexOf(leaving)
    const staying = target.filter((id) => id !== leaving)
    const takenRacks = new Set(staying.map((id) => racks.get(id) ?? null))
    const chosen = lightest([...loads.values()], staying, takenRacks, position === 0)
    if (chosen === null) return { kind: 'too-few-brokers', topic, replicas: target.length }
    chosen.replicas++
    chosen.bytes += bytes
    if (position === 0) chosen.preferred++
    moves.push({ topic, partition, replicas: target.with(position, chosen.nodeId) })
  }
  return { kind: 'moves', moves: moves.toSorted(byPlace) }
}

function loadsOf(brokers: DrainInput['brokers'], leaving: number, all: readonly Hosted[]): Map<number, Load> {
  const loads = new Map<number, Load>()
  for (const { nodeId, rack } of brokers) {
    if (nodeId !== leaving) loads.set(nodeId, { nodeId, rack, replicas: 0, preferred: 0, bytes: 0 })
  }
  for (const { target, bytes } of all) {
    for (const [position, id] of target.entries()) {
      const load = loads.get(id)
      if (load === undefined) continue
      load.replicas++
      load.bytes += bytes
      if (position === 0) load.preferred++
    }
  }
  return loads
}

/**
 * Large partitions are placed first, so that small ones can even out the rest. Ties go by name, so that the
 * plan is repeatable.
 */
function inOrder(hosted: readonly Hosted[]): Hosted[] {
  return hosted.toSorted((a, b) => b.bytes - a.bytes || byPlace(a, b))
}

function lightest(
  loads: readonly Load[],
  staying: readonly number[],
  takenRacks: ReadonlySet<string | null>,
  leads: boolean,
): Load | null {
  const candidates = loads.filter(({ nodeId }) => !staying.includes(nodeId))
  const sharesRack = ({ rack }: Load): number => (rack !== null && takenRacks.has(rack) ? 1 : 0)
  return (
    candidates.toSorted(
      (a, b) =>
        sharesRack(a) - sharesRack(b) ||
        a.replicas - b.replicas ||
        (leads ? a.preferred - b.preferred : 0) ||
        a.bytes - b.bytes ||
        a.nodeId - b.nodeId,
    )[0] ?? null
  )
}

function byPlace(a: Reassignment | Hosted, b: Reassignment | Hosted): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1
  return a.partition - b.partition
}

export function nameOf(topic: string, partition: number): string {
  return `${topic}-${partition}`
}
