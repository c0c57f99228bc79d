/**
 * The admin's group offset methods. kafkajs resets a group by committing −1 (latest) or −2 (earliest), but its consumer treats
 * both as "no offset" and follows `fromBeginning`. A reset to −2 could thus skip records, so we commit the log start offset
 * instead.
 */
import type { Admin as Client } from '@millrace/client'
import { hasTopicTag, parseCommitMetadata } from '@millrace/protocol'
import type { Admin, FetchOffsetsPartition, SeekEntry } from '../types/admin.ts'
import type { AdminContext } from './admin-session.ts'
import { checkArgument, checkName, parseOffsets } from './arguments.ts'
import { describeGroup } from './group-methods.ts'
import { EARLIEST, LATEST, listOffsetsAt, fetchPartitionIds } from './topic-offset-methods.ts'

interface PartitionOffset {
  readonly partition: number
  readonly offset: number
  /** The id of the topic in which the offset was looked up; absent if the application gave the offset. */
  readonly topicId?: string
}

type CommittedOffset = PartitionOffset & { readonly metadata: string }

export async function fetchOffsets(
  { client }: AdminContext,
  { groupId, topics, resolveOffsets = false }: Parameters<Admin['fetchOffsets']>[0],
): ReturnType<Admin['fetchOffsets']> {
  checkName('groupId', groupId)
  const names = topics ?? []
  checkArgument(Array.isArray(names), 'Expected topics array to be set')
  const committed = await fetchCommittedOffsets(client, groupId, [...new Set(names)])
  const results = [...committed].map(async ([topic, positions]) => {
    const shown = resolveOffsets ? await resolveAndCommit(client, groupId, topic, positions) : positions
    return { topic, partitions: shown.map(toKafkaJSOffset) }
  })
  return await Promise.all(results)
}

function toKafkaJSOffset({ partition, offset, metadata }: CommittedOffset): FetchOffsetsPartition {
  return {
    partition,
    offset: String(offset),
    metadata: metadata === '' || hasTopicTag(parseCommitMetadata(metadata)) ? null : metadata,
  }
}

/** Returns offsets for all partitions of `topics`, or for all partitions with a committed offset if `topics` is empty. */
async function fetchCommittedOffsets(
  client: Client,
  groupId: string,
  topics: readonly string[],
): Promise<Map<string, CommittedOffset[]>> {
  const described = await client.describeTopics(topics)
  const all = Map.groupBy(
    await client.listGroupOffsets(groupId, { includeNegative: true, includeExpired: true, type: 'classic' }),
    ({ topic }) => topic,
  )
  if (topics.length === 0) return all
  return new Map(
    described.map(({ name, partitions }) => {
      const known = new Map(all.get(name)?.map((position) => [position.partition, position]))
      return [
        name,
        partitions.map(
          ({ partition }) => known.get(partition) ?? { partition, offset: LATEST, metadata: '' },
        ),
      ]
    }),
  )
}

/** Replaces −1 and −2 by real offsets. Commits only the changed offsets, so that the others keep their metadata. */
async function resolveAndCommit(
  client: Client,
  groupId: string,
  topic: string,
  positions: readonly CommittedOffset[],
): Promise<CommittedOffset[]> {
  const resolved = await resolveSentinelOffsets(
    client,
    topic,
    await resolveSentinelOffsets(client, topic, positions, LATEST),
    EARLIEST,
  )
  await commitGroupOffsets(
    client,
    groupId,
    topic,
    resolved.filter(({ offset }, index) => offset !== positions[index]!.offset),
  )
  return resolved
}

/** Replaces each offset that equals `sentinel` by the partition's end offset (for −1) or start offset (for −2). */
async function resolveSentinelOffsets<Each extends PartitionOffset>(
  client: Client,
  topic: string,
  positions: readonly Each[],
  sentinel: typeof LATEST | typeof EARLIEST,
): Promise<Each[]> {
  const partitionsToResolve = positions
    .filter(({ offset }) => offset === sentinel)
    .map(({ partition }) => partition)
  if (partitionsToResolve.length === 0) return [...positions]
  const { topicId } = (await client.describeTopics([topic]))[0]!
  const offsets = await listOffsetsAt(
    client,
    topic,
    partitionsToResolve,
    sentinel === LATEST ? 'latest' : 'earliest',
  )
  const resolved = new Map(partitionsToResolve.map((partition, index) => [partition, offsets[index]]))
  return positions.map((position) => {
    const offset = resolved.get(position.partition)
    return offset === undefined ? position : { ...position, offset, topicId }
  })
}

async function commitGroupOffsets(
  client: Client,
  groupId: string,
  topic: string,
  positions: readonly PartitionOffset[],
): Promise<void> {
  const { state } = await describeGroup(client, groupId)
  checkArgument(
    state === 'Empty' || state === 'Dead',
    `The consumer group must have no running instances, current state: ${state}`,
  )
  const resolved = await resolveSentinelOffsets(client, topic, positions, EARLIEST)
  await client.alterGroupOffsets(
    groupId,
    resolved.map(({ partition, offset, topicId }) => ({ topic, topicId, partition, offset })),
    { allowNegative: true, type: 'classic' },
  )
}

export async function setOffsets(
  { client }: AdminContext,
  { groupId, topic, partitions }: { groupId: string; topic: string; partitions: SeekEntry[] },
): Promise<void> {
  checkName('groupId', groupId)
  checkName('topic', topic)
  const positions = parseOffsets(partitions)
  checkArgument(
    positions.every(({ offset }) => offset >= EARLIEST),
    'Offset must not be a negative number',
  )
  await commitGroupOffsets(client, groupId, topic, positions)
}

export async function resetOffsets(
  { client }: AdminContext,
  { groupId, topic, earliest = false }: { groupId: string; topic: string; earliest?: boolean },
): Promise<void> {
  checkName('groupId', groupId)
  checkName('topic', topic)
  const offset = earliest ? EARLIEST : LATEST
  const partitions = await fetchPartitionIds(client, topic)
  await commitGroupOffsets(
    client,
    groupId,
    topic,
    partitions.map((partition) => ({ partition, offset })),
  )
}
