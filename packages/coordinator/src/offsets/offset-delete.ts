/**
 * OffsetDelete v0: deletes offsets of partitions that no member subscribes to (KIP-496). A partition without an offset
 * is not an error. Pending offsets are deleted too, so their transaction's commit does not bring an offset back.
 */
import { ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import type { LiveGroups } from '../live-groups.ts'
import type { TopicsView } from '../message.ts'
import { toCoordinatorError } from '../error-responses.ts'
import { NO_COMMIT_WAIT, type CoordinatorStep } from '../coordinator-step.ts'
import { Tombstones } from './tombstones.ts'

export function handleOffsetDelete(
  live: LiveGroups,
  known: TopicsView,
  turn: CoordinatorStep,
  requestId: number,
  request: RequestOf<'OffsetDelete'>,
): void {
  const { groupId } = request
  const stored = live.store.get(groupId)
  const group = live.getNonEmptyGroup(groupId)
  const isEmpty = group === undefined
  const reject = (nextTurn: CoordinatorStep, errorCode: ErrorCode) =>
    nextTurn.respond(requestId, { errorCode, topics: [] })
  const former = live.store.former.ofGroup(groupId)
  if (stored?.share || ((stored ?? former) === undefined && isEmpty))
    return reject(turn, ErrorCode.GROUP_ID_NOT_FOUND)
  if (!isEmpty && group.protocolType !== 'consumer') return reject(turn, ErrorCode.NON_EMPTY_GROUP)
  const subscribed = isEmpty ? new Set<string>() : group.subscribedTopics()
  const validatePartition = (topic: string, partition: number): ErrorCode => {
    if (partition < 0 || partition >= (known.byName(topic)?.partitions.length ?? 0))
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    return subscribed === null || subscribed.has(topic) ? ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC : ErrorCode.NONE
  }
  const topics = request.topics.map(({ name, partitions }) => ({
    name,
    partitions: partitions.map(({ partitionIndex }) => ({
      partitionIndex,
      errorCode: validatePartition(name, partitionIndex),
    })),
  }))
  const tombstones = new Tombstones()
  const seen = new Set<unknown>()
  let isUnfinished = false
  for (const { name, partitions } of topics) {
    for (const { partitionIndex, errorCode } of partitions) {
      if (errorCode !== ErrorCode.NONE) continue
      const formerOffset = former?.get(name)?.get(partitionIndex)
      if (formerOffset !== undefined && !seen.has(formerOffset)) {
        seen.add(formerOffset)
        isUnfinished ||= !tombstones.setFormerOffset(
          { group: groupId, topic: name, partition: partitionIndex },
          null,
        )
      }
      const offset =
        stored?.offsets.get(name)?.get(partitionIndex) ??
        live.store.pending.forPartition({ group: groupId, topic: name, partition: partitionIndex })[0]
      if (offset === undefined || seen.has(offset)) continue
      seen.add(offset)
      isUnfinished ||= !tombstones.addOffset(groupId, name, partitionIndex)
    }
  }
  const { records } = tombstones
  // If the tombstones don't all fit into one write, return a retriable error. The client's retry deletes more.
  const response: ResponseInputOf<'OffsetDelete'> = isUnfinished
    ? { errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, topics: [] }
    : { errorCode: ErrorCode.NONE, topics }
  if (records.length === 0) return turn.respond(requestId, response, stored?.endOffset ?? NO_COMMIT_WAIT)
  turn.write({
    records,
    onAppended: (nextTurn, endOffset) => nextTurn.respond(requestId, response, endOffset),
    onRefused: (nextTurn, errorCode) => reject(nextTurn, toCoordinatorError('OffsetDelete', errorCode)),
  })
}
