/** The tables of `group describe`. Each is null if it would have no rows. */
import type { GroupMemberDescription, TopicPartition } from '@millrace/client'
import type { GroupProgress, MemberIdentity } from '@millrace/operations/groups'
import { formatAge } from '@millrace/operations/phrases'
import { type Cell, type Column, formatTable } from '../terminal/table.ts'

/** How many characters of a random member id are shown: enough to tell a group's members apart. */
const SHORT_ID_LENGTH = 8
/** The epoch of a static member that has left and may come back. */
const STATIC_LEAVE_EPOCH = -2

export function formatPartitionTable({ partitions, memberList }: GroupProgress): string | null {
  if (partitions.length === 0) return null
  const nameOf = createMemberNamer(memberList)
  const moves = partitions.map(({ member, target = null }) =>
    target === null || target.memberId === member?.memberId ? [] : [nameOf(target)],
  )
  const rows = partitions.map(({ topic, partition, offset, endOffset, lag, member, isExpired }, at) => [
    topic,
    partition,
    offset ?? '-',
    endOffset ?? '-',
    lag ?? '-',
    (member === null ? 'nobody' : nameOf(member)) + (isExpired ? ' (offset expired)' : ''),
    member?.host ?? '',
    ...moves[at]!,
  ])
  const columns: Column[] = [
    { title: 'TOPIC' },
    { title: 'PARTITION', align: 'right' },
    { title: 'OFFSET', align: 'right' },
    { title: 'END', align: 'right' },
    { title: 'LAG', align: 'right' },
    { title: 'READ BY' },
    { title: 'HOST' },
  ]
  if (moves.some((cells) => cells.length > 0)) columns.push({ title: 'MOVES TO' })
  return formatTable(columns, rows)
}

export function formatSharePartitionTable({ partitions }: GroupProgress): string | null {
  if (partitions.length === 0) return null
  const numbers = ['PARTITION', 'START', 'END', 'LAG', 'ACTIVE', 'DISCARDED']
  return formatTable(
    [{ title: 'TOPIC' }, ...numbers.map((title) => ({ title, align: 'right' }) as const)],
    partitions.map(({ topic, partition, offset, endOffset, lag, active, discarded }) => [
      topic,
      partition,
      offset ?? '-',
      ...[endOffset, lag, active, discarded].map((count) => count ?? '?'),
    ]),
  )
}

export function formatMemberTable({ type, memberList }: GroupProgress): string | null {
  if (memberList.length === 0) return null
  const nameOf = createMemberNamer(memberList)
  const titles = ['MEMBER', 'HOST', 'STATIC', 'PARTITIONS']
  if (type === 'consumer') titles.push('TARGET', 'PROTOCOL', 'EPOCH', 'WAITED FOR')
  const rows = memberList.map((member) => [
    nameOf(member),
    member.host,
    member.groupInstanceId === null ? 'no' : 'yes',
    formatPartitionRanges(member.partitions),
    ...(type === 'consumer' ? consumerProtocolCells(member) : []),
  ])
  return formatTable(
    titles.map((title) => ({ title })),
    rows,
  )
}

function consumerProtocolCells(member: GroupMemberDescription): Cell[] {
  const { targetPartitions = [], protocol, memberEpoch = 0, waitedForMs = null } = member
  return [
    formatPartitionRanges(targetPartitions),
    protocol ?? '-',
    memberEpoch === STATIC_LEAVE_EPOCH ? 'away' : memberEpoch,
    waitedForMs === null ? '-' : formatAge(waitedForMs),
  ]
}

/** Formats partitions without spaces, such as `flights:0-2,5;trips:1`. */
function formatPartitionRanges(partitions: readonly TopicPartition[]): string {
  const topics = [...Map.groupBy(partitions, ({ topic }) => topic)].map(([topic, inTopic]) => {
    const runs: [first: number, last: number][] = []
    for (const { partition } of inTopic.toSorted((one, other) => one.partition - other.partition)) {
      const run = runs.at(-1)
      if (run?.[1] === partition - 1) run[1] = partition
      else runs.push([partition, partition])
    }
    return `${topic}:${runs.map(([first, last]) => (first === last ? first : `${first}-${last}`)).join()}`
  })
  return topics.toSorted().join(';') || '-'
}

/**
 * Names a member by its group.instance.id, or else by its client id. If several members have the same client id, part of the
 * member id is appended.
 */
function createMemberNamer(members: readonly MemberIdentity[]): (member: MemberIdentity) => string {
  const byClientId = Map.groupBy(members, ({ clientId }) => clientId)
  return ({ memberId, groupInstanceId, clientId }) => {
    if (groupInstanceId !== null) return groupInstanceId
    if (byClientId.get(clientId)!.length === 1) return clientId
    // Only the ids of classic members begin with the client id.
    const random = memberId.startsWith(`${clientId}-`) ? memberId.slice(clientId.length + 1) : memberId
    return `${clientId}-${random.slice(0, SHORT_ID_LENGTH)}`
  }
}
