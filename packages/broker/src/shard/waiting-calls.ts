/** Reads the calls of a schedule topic that has no scheduler yet, so that metrics can tell waiting messages from overdue ones. */
import { callWaitsUntilMs, SCHEDULE_CALL_HEADER, WAITING_CALLS_MAX } from '@millrace/base'
import type { NodeId, Offset, Uuid } from '@millrace/base'
import { ErrorCode, withDefaults } from '@millrace/protocol'
import { isBatchError, readRecords } from '@millrace/record'
import type { BrokerRequests } from '../context/broker-requests.ts'

export interface WaitingCallsQuery {
  readonly topicId: Uuid
  /** By partition. */
  readonly leaders: readonly NodeId[]
}

export interface WaitingCalls {
  /** The messages that are not cancelled. */
  readonly count: number
  /** When the first of them needs a scheduler; Infinity if there is none. */
  readonly untilMs: number
}

const READ_TIMEOUT_MS = 500
/** Leaves room for the batch headers of the most calls that may wait. */
const READ_BYTES = 2 * WAITING_CALLS_MAX.bytes

/** @returns null if calls were deleted or are too many to wait @throws if a leader can't be reached, or a record is corrupt */
export async function readWaitingCalls(
  requests: BrokerRequests,
  { topicId, leaders }: WaitingCallsQuery,
): Promise<WaitingCalls | null> {
  const untilMsById = new Map<string, number>()
  let callCount = 0
  for (const [partition, leader] of leaders.entries()) {
    const partitions = [{ partition, fetchOffset: 0 as Offset, partitionMaxBytes: READ_BYTES }]
    const request = withDefaults('Fetch', { maxWaitMs: 0, minBytes: 0, topics: [{ topicId, partitions }] })
    const found = (await requests.send(leader, 'Fetch', request, READ_TIMEOUT_MS)).responses[0]?.partitions[0]
    if (found === undefined || (found.errorCode ?? ErrorCode.NONE) !== ErrorCode.NONE) return null
    // The cast is safe: records are file ranges only in responses that are written to a socket.
    const records = (found.records as Uint8Array | null | undefined) ?? new Uint8Array()
    const bytes = Buffer.from(records.buffer, records.byteOffset, records.length)
    let endOffset = 0
    for (let position = 0; position < bytes.length;) {
      const reader = readRecords(bytes, { position, maxDecompressedBytes: READ_BYTES })
      if (isBatchError(reader)) return null
      position += reader.batch.sizeInBytes
      endOffset = reader.batch.lastOffset + 1
      if (reader.batch.isControl) continue
      for (const { key, headers, timestamp } of reader) {
        if (++callCount >= WAITING_CALLS_MAX.count) return null
        const header = headers.findLast((each) => each.key === SCHEDULE_CALL_HEADER)?.value
        untilMsById.set(toText(key), callWaitsUntilMs(toText(header), timestamp))
      }
    }
    if (endOffset < found.highWatermark) return null
  }
  const times = [...untilMsById.values()].filter((untilMs) => untilMs < Infinity)
  return { count: times.length, untilMs: Math.min(...times) }
}

function toText(bytes: Uint8Array | null | undefined): string {
  return Buffer.from(bytes ?? []).toString('latin1')
}
