/**
 * The final checks of consumer groups that operations have started. All members come back, share the partitions and
 * process the remaining records. Then they leave, and the committed offsets must match what was acknowledged.
 */
import { partitionName, type TopicPartition } from '@millrace/client'
import type { MetadataImage } from '@millrace/metadata'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import type { GroupWatch } from '../groups/group-watch.ts'
import { type GroupHistory, GROUPS_TOPIC } from '../workload/group-history.ts'
import type { History, Stored } from '../workload/history.ts'
import { minInsyncReplicas } from '../workload/operation.ts'
import type { SimClient } from '../workload/sim-client.ts'
import { REBALANCE_MS, SESSION_MS, type SimMember } from '../workload/sim-member.ts'
import { isReadableIn } from './end-checks.ts'

export interface GroupParts {
  readonly cluster: SimCluster
  readonly history: History
  readonly groups: GroupHistory
  readonly members: readonly SimMember[]
  /** Fetches the committed offsets. */
  readonly client: SimClient
  readonly watch: GroupWatch | null
}

/** Time for former members to expire, for a rebalance, and for the retry of a lost request. */
const WHOLE_MS = SESSION_MS + REBALANCE_MS + 20_000
/** A run writes at most a few hundred messages, and each takes at most 200 ms. */
const PROCESSED_MS = 600_000
const LEAVE_MS = 60_000
const FETCH_MS = 60_000

/** @throws Violation */
export function checkMemberships(parts: GroupParts): void {
  const { cluster, members } = parts
  const { world } = cluster
  const joined = members.filter(({ membership }) => membership !== null)
  if (joined.length === 0) return
  for (const member of joined) member.start()
  waitFor(parts, 'group-whole', WHOLE_MS, () => brokenGroup(parts, joined))
  waitFor(parts, 'group-settles', WHOLE_MS, () => unsettledGroup(parts, joined))
  waitFor(parts, 'group-skips-nothing', PROCESSED_MS, () => missedMessage(parts, joined))
  // Without a coordinator, a leaving member would search for one for a minute.
  const isServed = areGroupsServed(parts)
  const owed = owedCommits(joined)
  for (const member of joined) {
    if (isServed) member.leave()
    else member.machine.kill()
  }
  world.runUntil(() => joined.every(({ machine }) => !machine.isAlive), LEAVE_MS, 'the end of all members')
  checkCommitted(parts, joined, owed)
  waitFor({ ...parts, members: [] }, 'group-empties', WHOLE_MS, () => unsettledGroup(parts, joined))
}

/**
 * How far the current members have processed their partitions, by group and partition. They need not commit what only a
 * crashed process has processed, because they may leave before they have read it again.
 */
function owedCommits(members: readonly SimMember[]): ReadonlyMap<string, number> {
  return new Map(
    members.flatMap((member) =>
      member.partitions.map(
        (place) =>
          [`${member.membership!.group} ${partitionName(place)}`, member.processedEnd(place)] as const,
      ),
    ),
  )
}

/** Acknowledged commits must still be there, and auto-committing members must have committed everything on leaving. */
function checkCommitted(
  parts: GroupParts,
  members: readonly SimMember[],
  owed: ReadonlyMap<string, number>,
): void {
  const { cluster, groups, client } = parts
  const { world, checks } = cluster
  if (!areGroupsServed(parts)) return
  for (const [group, { topics, commitsItself }] of byGroup(members)) {
    const found = world.perform(client.machine, () => client.admin.listGroupOffsets(group), FETCH_MS)
    const offsets = new Map(found.map((place) => [partitionName(place), place.offset]))
    for (const place of placesOf(parts, topics)) {
      const offset = offsets.get(partitionName(place)) ?? 0
      groups.checkCommitted(group, place, offset, groups.committed(group, place))
      const processedEnd = owed.get(`${group} ${partitionName(place)}`) ?? 0
      const end = commitsItself ? Math.min(endOf(parts, place), processedEnd) : 0
      if (offset >= end) continue
      checks.violate(
        'commits-on-leaving',
        `${group} has processed ${partitionName(place)} up to ${end}, and committed ${offset}`,
      )
    }
  }
  if (world.scheduler.violation !== null) throw world.scheduler.violation
}

/** The offset after the last message that had to be processed. */
function endOf(parts: GroupParts, { topic, partition }: TopicPartition): number {
  const image = parts.cluster.active!.quorum!.image
  const offsets = parts.history.acknowledged
    .filter(
      (stored) =>
        stored.topic === topic && stored.partition === partition && mustBeRead(parts, image, stored),
    )
    .map(({ offset }) => offset + 1)
  return Math.max(0, ...offsets)
}

function placesOf({ cluster }: GroupParts, topics: readonly string[]): TopicPartition[] {
  const image = cluster.active?.quorum?.image
  return topics.flatMap((topic) =>
    (image?.topics.byName(topic)?.partitions ?? []).map((_, partition) => ({ topic, partition })),
  )
}

/** @param find describes a problem; null if there is none */
function waitFor(
  { cluster, members }: GroupParts,
  invariant: string,
  limitMs: number,
  find: () => string | null,
): void {
  const { world, checks } = cluster
  const endMs = world.nowMs + limitMs
  let wrong: string | null
  while ((wrong = find()) !== null) {
    if (world.nowMs >= endMs) checks.violate(invariant, wrong)
    if (world.scheduler.violation !== null) throw world.scheduler.violation
    // A member may still have been closing when the checks began.
    for (const member of members) member.returnIfLeft()
    world.runFor(100)
  }
}

/** Groups work if the offsets topic accepts writes. If it does not exist yet, its first use creates it. */
function areGroupsServed({ cluster }: GroupParts): boolean {
  const image = cluster.active?.quorum?.image
  const partitions = image?.topics.byName(GROUPS_TOPIC)?.partitions
  if (image === undefined || partitions === undefined) return true
  return partitions.every((partition) => {
    const node = cluster.nodes.find(({ id }) => id === partition.leader)
    if (node === undefined || node.running === null || node.isDiskTouched) return false
    return partition.isr.length >= minInsyncReplicas(image, GROUPS_TOPIC, partition)
  })
}

/** Describes a partition that does not have exactly one owner; null if there is none. */
function brokenGroup(parts: GroupParts, members: readonly SimMember[]): string | null {
  if (!areGroupsServed(parts)) return null
  for (const [group, { topics, ownedBy }] of byGroup(members)) {
    for (const place of placesOf(parts, topics)) {
      const name = partitionName(place)
      const owners = ownedBy.get(name) ?? []
      if (owners.length !== 1) return `${name} belongs to [${owners.join()}] in ${group}`
    }
  }
  return null
}

/** Describes a group that still rebalances, or has other members than the running ones; null if there is none. */
function unsettledGroup(parts: GroupParts, members: readonly SimMember[]): string | null {
  if (parts.watch === null || !areGroupsServed(parts)) return null
  for (const group of byGroup(members).keys()) {
    const running = members.filter(
      ({ membership, machine }) => membership!.group === group && machine.isAlive,
    )
    const problem = parts.watch.unsettled(group, running.length)
    if (problem !== null) return `${group}: ${problem}`
  }
  return null
}

interface GroupParticulars {
  readonly topics: readonly string[]
  readonly commitsItself: boolean
  /** Names of members, by partition. */
  readonly ownedBy: Map<string, string[]>
}

function byGroup(members: readonly SimMember[]): ReadonlyMap<string, GroupParticulars> {
  const groups = new Map<string, GroupParticulars>()
  for (const { membership, partitions, machine } of members) {
    const { group, topics, commitEvery } = membership!
    const found = groups.get(group) ?? { topics, commitsItself: commitEvery === 0, ownedBy: new Map() }
    groups.set(group, found)
    for (const partition of partitions) {
      const name = partitionName(partition)
      found.ownedBy.set(name, [...(found.ownedBy.get(name) ?? []), machine.name])
    }
  }
  return groups
}

function missedMessage(parts: GroupParts, members: readonly SimMember[]): string | null {
  const { cluster, history, groups } = parts
  const image = cluster.active?.quorum?.image
  if (image === undefined || !areGroupsServed(parts)) return null
  const memberships = byGroup(members)
  for (const stored of history.acknowledged) {
    if (!mustBeRead(parts, image, stored)) continue
    for (const [group, { topics }] of memberships) {
      if (!topics.includes(stored.topic) || groups.isProcessed(group, stored)) continue
      return `${group} has not processed ${stored.topic}-${stored.partition}@${stored.offset} "${stored.value}"`
    }
  }
  return null
}

function mustBeRead({ cluster, history }: GroupParts, image: MetadataImage, stored: Stored): boolean {
  if (history.expires(stored.topic) || stored.offset < history.mayBeGoneBefore(stored)) return false
  return isReadableIn(cluster, image, stored) && history.isKept(stored)
}
