/** Share groups without a client library: a member, stored offsets, and a session that holds records. */
import { setTimeout as delay } from 'node:timers/promises'
import { leaderEpoch, offset, type Uuid } from '@millrace/base'
import { ErrorCode, type RequestInputOf, ShareSessionEpoch } from '@millrace/protocol'
import { RecordBatchBuilder } from '@millrace/record'
import type { RawConnection } from '../../rig/raw-connection.ts'
import { WAIT_MS } from '../../rig/time-limits.ts'

export interface ShareTopic {
  readonly topic: string
  readonly topicId: Uuid
}

/** A session whose member holds `HELD_RECORDS` records of partition 0. */
export interface ShareSession {
  readonly groupId: string
  readonly memberId: string
  /** The epoch of its next request. */
  readonly epoch: number
  readonly firstOffset: number
}

/** The default of `group.share.partition.max.record.locks`. */
export const HELD_RECORDS = 2000
const RETRY_MS = 20

export function buildBatch(records: number): Uint8Array {
  const builder = new RecordBatchBuilder({ maxBytes: 1_000_000 })
  for (let i = 0; i < records; i++) builder.tryAppend(Date.now(), null, 'job')
  return builder.build()
}

/** Creates the group if it is missing. @returns the first error code */
export async function setStartOffsets(
  connection: RawConnection,
  groupId: string,
  topicName: string,
  partitions: number,
  startOffset = 0,
): Promise<number> {
  const starts = Array.from({ length: partitions }, (_, partitionIndex) => ({
    partitionIndex,
    startOffset: offset(startOffset),
  }))
  const request = { groupId, topics: [{ topicName, partitions: starts }] }
  const { errorCode, responses } = await connection.request('AlterShareGroupOffsets', 0, request)
  return errorCode || (responses[0]!.partitions.find((each) => each.errorCode !== 0)?.errorCode ?? 0)
}

/** Creates a group without members. @returns the state epoch of partition 0 */
export async function createEmptyShareGroup(
  connection: RawConnection,
  groupId: string,
  { topic, topicId }: ShareTopic,
  partitions: number,
): Promise<{ groupId: string; stateEpoch: number }> {
  requireNone('a new share group', await setStartOffsets(connection, groupId, topic, partitions))
  const request = { groupId, partitions: [{ topicId, partition: 0, leaderEpoch: leaderEpoch(0) }] }
  const [state] = (await connection.request('ReadShareState', 0, request)).partitions
  requireNone('a read of its state', state!.errorCode)
  return { groupId, stateEpoch: state!.stateEpoch }
}

/** Joins an empty group, and waits for partitions. */
export async function joinShareGroup(connection: RawConnection, groupId: string, topic: string) {
  const member = { groupId, memberId: 'sharer', memberEpoch: 0 }
  for (;;) {
    const response = await connection.request('ShareGroupHeartbeat', 1, {
      ...member,
      subscribedTopicNames: [topic],
    })
    requireNone('a new member of a share group', response.errorCode)
    member.memberEpoch = response.memberEpoch
    if (response.assignment?.topicPartitions.length === 1) return member
    await delay(RETRY_MS)
  }
}

/** Writes records, and acquires them in a new group. The session lasts as long as the connection. */
export async function openShareSession(
  connection: RawConnection,
  groupId: string,
  { topic, topicId }: ShareTopic,
): Promise<ShareSession> {
  const topicData = [{ name: topic, partitionData: [{ index: 0, records: buildBatch(HELD_RECORDS) }] }]
  const produce = { transactionalId: null, acks: -1, timeoutMs: WAIT_MS, topicData }
  const { responses } = await connection.request('Produce', 7, produce)
  const firstOffset = responses[0]!.partitionResponses[0]!.baseOffset
  requireNone('a new share group', await setStartOffsets(connection, groupId, topic, 1, firstOffset))
  const member = { groupId, memberId: 'holder' }
  const endMs = performance.now() + WAIT_MS
  for (let epoch: number = ShareSessionEpoch.OPEN; performance.now() < endMs; epoch++) {
    const fetched = await connection.request('ShareFetch', 2, shareFetchOf(member, epoch, topicId, [0]))
    requireNone('a new share session', fetched.errorCode)
    if (fetched.responses[0]?.partitions[0]?.acquiredRecords.length)
      return { ...member, epoch: epoch + 1, firstOffset }
  }
  throw new Error('a new share session gets no records')
}

export function shareFetchOf(
  member: Pick<ShareSession, 'groupId' | 'memberId'>,
  shareSessionEpoch: number,
  topicId: Uuid,
  indexes: readonly number[],
): RequestInputOf<'ShareFetch'> {
  const partitions = indexes.map((partitionIndex) => ({ partitionIndex, acknowledgementBatches: [] }))
  const limits = { maxWaitMs: 50, minBytes: 1, maxRecords: HELD_RECORDS, batchSize: HELD_RECORDS }
  return { ...member, ...limits, shareSessionEpoch, topics: [{ topicId, partitions }] }
}

function requireNone(what: string, errorCode: number): void {
  if (errorCode !== ErrorCode.NONE) throw new Error(`${what} got the error ${errorCode}`)
}
