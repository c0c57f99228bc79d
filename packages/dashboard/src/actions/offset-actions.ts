/**
 * Plans and executes a reset of a group's offsets in one topic.
 *
 * Invariant: only offsets that the user reviewed are committed, and only if the group's offsets haven't changed since.
 */
import { type Admin, BrokerError, type GroupDescription } from '@millrace/client'
import { movesBack, resetGroupOffsets } from '@millrace/client/group-state'
import { groupPositions, planOffsetChanges } from '@millrace/client/offset-plan'
import type { GroupPosition, ResetTarget } from '@millrace/client/offset-plan'
import { HttpError, RequestFields } from '@millrace/http'
import { formatCommitMetadata, parseCommitMetadata } from '@millrace/protocol'
import { fetchApplication } from '@millrace/operations/applications'
import { decodeRawRecord, type RawRecord } from '@millrace/operations/search'
import type { Clients } from '../clients.ts'
import { readFirstRecord } from '../records/one-record.ts'
import { toRecordPreview } from '../records/record-fields.ts'
import type {
  OffsetPlan,
  AlterOffsetsRequest,
  OffsetTarget,
  OffsetPlanQuery,
  RecordLocation,
} from '../shared/action-view.ts'
import { bidiIsolate } from '../shared/plain-text.ts'
import { plural } from '../shared/quantities.ts'
import type { Action } from './action.ts'
import { guardApplications } from './application-guard.ts'
import { requireSameTopic, describeTopic, parseTopicIdentity } from './known-topic.ts'

export const alterOffsets: Action<AlterOffsetsRequest> = {
  parse(body) {
    const fields = new RequestFields(body)
    const changes = fields.list('changes').map((each) => ({
      partition: each.integer('partition'),
      from: each.integerOrNull('from'),
      to: each.integer('to'),
    }))
    if (new Set(changes.map(({ partition }) => partition)).size < changes.length)
      throw new HttpError(400, 'changes must name each partition once')
    const kind = (body as AlterOffsetsRequest).kind === 'skip' ? 'skip' : 'reset'
    if (kind === 'skip' && (changes.length !== 1 || changes[0]!.from !== changes[0]!.to - 1))
      throw new HttpError(400, 'a skip moves one partition by one offset')
    return { ...parseTopicIdentity(fields), group: fields.text('group'), changes, kind }
  },
  async run(clients, request) {
    const { admin } = clients
    const { group, topic, topicId, changes } = request
    const partitions = changes.map(({ partition }) => partition)
    requirePartitions(topic, partitions, (await requireSameTopic(admin, request)).partitions.length)
    const members = await listGroupMembers(admin, group)
    if (members.length > 0)
      throw new HttpError(
        409,
        `group ${bidiIsolate(group)} has ${plural(members.length, 'member')}: stop its consumers first`,
      )
    const positions = await fetchGroupPositions(admin, group, topic, partitions)
    for (const [index, { partition, from, to }] of changes.entries()) {
      const { committed, startOffset, endOffset } = positions[index]!
      if (committed !== from) throw stalePlanError(`the group’s offset in partition ${partition} has changed`)
      if (to < startOffset || to > endOffset)
        throw stalePlanError(`partition ${partition} has no offset ${to}`)
    }
    const moves = changes.map((change) => ({ ...change, topic }))
    const acceptsLoss = request.kind === 'skip'
    const warnings = await guardApplications(clients, { action: 'move-offsets', group, moves, acceptsLoss })
    const { partition, to } = changes[0]!
    const offsets = changes.map((change) => ({
      topic,
      topicId,
      partition: change.partition,
      offset: change.to,
    }))
    if (request.kind === 'skip') {
      const metadata = await buildSkipMetadata(admin, group, { topic, partition, offset: to - 1 })
      await admin.alterGroupOffsets(group, offsets, { metadata })
    } else await resetGroupOffsets(admin, group, offsets)
    const where =
      changes.length === 1
        ? `to offset ${to} of ${topic}-${partition}`
        : `in ${changes.length} partitions of ${topic}`
    return `Moved group ${bidiIsolate(group)} ${where}${warnings}`
  },
}

export function parsePlanQuery(fields: RequestFields): OffsetPlanQuery {
  const [partition, to] = [fields.integerOrNull('partition'), parseTarget(fields.object('to'))]
  if (to.kind === 'skip' && partition === null) throw new HttpError(400, 'a skip needs a partition')
  return { group: fields.text('group'), topic: fields.text('topic'), partition, to }
}

/** A dry run. Offsets are clamped to the log's start and end, as `millrace group reset-offsets` does. */
export async function planOffsets(clients: Clients, query: OffsetPlanQuery): Promise<OffsetPlan> {
  const { admin } = clients
  const { group, topic, partition: only, to: target } = query
  const described = await describeTopic(admin, topic)
  const partitions = only === null ? described.partitions.map(({ partition }) => partition) : [only]
  requirePartitions(topic, partitions, described.partitions.length)
  const members = await listGroupMembers(admin, group)
  const positions = await fetchGroupPositions(admin, group, topic, partitions)
  const skipped =
    target.kind === 'skip' ? await readRecordToSkip(clients, positions[0]!, target.offset) : null
  if (skipped !== null)
    await buildSkipMetadata(admin, group, { topic, partition: only!, offset: skipped.offset })
  const wanted = skipped === null ? toResetTarget(target) : { offset: skipped.offset + 1 }
  const changes = await planChangesWithLag(admin, positions, wanted)
  const { topicId } = described
  const preview = skipped && toRecordPreview(await decodeRawRecord(clients.schemas, topic, skipped))
  const rewindsStores =
    movesBack(changes) && (await fetchApplication(admin, group, await admin.listTopics())).hasState
  return { group, topic, topicId, changes, members, rewindsStores, skipped: preview }
}

/**
 * Plans each partition's new offset. `distance` is how many offsets the group moves. `lag` is how many records are then left to
 * consume, not counting transaction markers and aborted records.
 */
async function planChangesWithLag(
  admin: Admin,
  positions: readonly GroupPosition[],
  target: ResetTarget,
): Promise<OffsetPlan['changes']> {
  const changes = await planOffsetChanges(admin, positions, target)
  const ends = await admin.listOffsets(
    changes.map(({ topic, partition, to }) => ({ topic, partition, at: 'latest', skippedFrom: [to] })),
  )
  return changes.map(({ partition, from, to }, index) => {
    const end = ends[index]!
    const distance = from === null ? null : to - Math.max(from, positions[index]!.startOffset)
    return { partition, from, to, distance, lag: end.offset - to - end.skipped![0]!.count }
  })
}

function parseTarget(fields: RequestFields): OffsetTarget {
  const kind = fields.text('kind')
  if (kind === 'earliest' || kind === 'latest') return { kind }
  if (kind === 'time') return { kind, time: fields.integer('time') }
  if (kind === 'offset' || kind === 'skip') return { kind, offset: fields.integer('offset') }
  throw new HttpError(400, 'kind must be earliest, latest, time, offset or skip')
}

function requirePartitions(topic: string, partitions: readonly number[], count: number): void {
  const missing = partitions.find((partition) => partition >= count)
  if (missing !== undefined) throw new HttpError(400, `${topic} has no partition ${missing}`)
}

function stalePlanError(reason: string): HttpError {
  return new HttpError(
    409,
    `the plan is out of date, because ${reason}. Nothing was changed: check the new plan`,
  )
}

/** @throws HttpError if the group does not exist, because committing offsets would create it */
async function listGroupMembers(admin: Admin, group: string): Promise<string[]> {
  return (await describeGroup(admin, group)).members.map(({ clientId, host }) => `${clientId} (${host})`)
}

/** @throws HttpError if there is no such group */
export async function describeGroup(admin: Admin, group: string): Promise<GroupDescription> {
  try {
    return (await admin.describeGroups([group]))[0]!
  } catch (error) {
    if (!(error instanceof BrokerError) || error.code !== 'GROUP_ID_NOT_FOUND') throw error
    throw new HttpError(404, `there is no group ${bidiIsolate(group)}`)
  }
}

async function fetchGroupPositions(
  admin: Admin,
  group: string,
  topic: string,
  partitions: readonly number[],
): Promise<GroupPosition[]> {
  const topicPartitions = partitions.map((partition) => ({ topic, partition }))
  return await groupPositions(
    admin,
    topicPartitions,
    await admin.listGroupOffsets(group, { includeExpired: true }),
  )
}

/**
 * Builds the commit metadata for a skip, keeping the consumer's progress so that finished messages aren't reprocessed.
 * @throws HttpError unless the current commit metadata says that a consumer stopped at this record
 */
async function buildSkipMetadata(
  admin: Admin,
  group: string,
  { topic, partition, offset }: RecordLocation,
): Promise<string> {
  const commit = (await admin.listGroupOffsets(group, { includeExpired: true })).find(
    (each) => each.topic === topic && each.partition === partition,
  )
  const { stopped, ...others } = parseCommitMetadata(commit?.metadata)
  if (commit?.offset !== offset || stopped !== offset)
    throw new HttpError(
      409,
      `no consumer says that it has stopped at offset ${offset}, so the record may be healthy. To pass it anyway, reset the offsets`,
    )
  if (others.parts !== undefined)
    throw new HttpError(
      409,
      `offset ${offset} may hold healthy records too. To pass only the failing one, set the pipeline's onFailure`,
    )
  return formatCommitMetadata({ ...others, skipped: offset })
}

/** Reads the next record that the group would consume. @throws HttpError if the group is no longer at `offset` */
async function readRecordToSkip(
  { consumer }: Clients,
  { topic, partition, committed, startOffset, endOffset }: GroupPosition,
  offset: number,
): Promise<RawRecord> {
  const from = Math.max(committed ?? Infinity, startOffset)
  const isWaiting = from <= offset && from < endOffset
  const record = isWaiting
    ? await readFirstRecord(consumer, { topic, partition, offset: from }, endOffset)
    : null
  // Markers and aborted records may lie between the group's offset and its next record.
  if (from > offset || (record !== null && record.offset < offset))
    throw new HttpError(409, `the group no longer waits at offset ${offset}, so there is nothing to skip`)
  if (record === null) throw new HttpError(409, `no record waits in partition ${partition}`)
  return record
}

function toResetTarget(target: OffsetTarget): ResetTarget {
  if ('offset' in target) return { offset: target.offset }
  if (target.kind === 'time') return { timestamp: target.time }
  return target.kind
}
