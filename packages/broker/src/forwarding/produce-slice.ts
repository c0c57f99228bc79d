/**
 * The form in which a slice of a Produce request, and its response, cross to another thread: flat arrays, and all batches in one
 * piece of memory. A structured clone costs time for each object and property name. Cloned objects also have other hidden classes than
 * decoded ones, which would make the handler's code polymorphic.
 */
import type { Offset, TimestampMs, Uuid } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import { alignedBytes } from './batch-ring.ts'

type ProduceRequest = RequestOf<'Produce'>
type ProduceResponse = ResponseInputOf<'Produce'>

/** The request's own fields. For each topic follow its name, id and partition count, and each partition's index and size. */
export type FlatRequest = [
  transactionalId: string | null,
  acks: number,
  timeoutMs: number,
  ...(string | number)[],
]
/** Each partition's base offset, log append time and log start offset. A response with an error is not flattened. */
export type FlatResponse = number[] | ProduceResponse

const NULL_RECORDS = -1

/** The memory that `flattenRequest` needs. */
export function recordBytesOf({ topicData }: ProduceRequest): number {
  let bytes = 0
  for (const { partitionData } of topicData) {
    for (const { records } of partitionData) bytes += alignedBytes(records?.length ?? 0)
  }
  return bytes
}

/** Copies the batches into `memory`, one after another. */
export function flattenRequest(request: ProduceRequest, memory: Buffer, start: number): FlatRequest {
  const flat: FlatRequest = [request.transactionalId, request.acks, request.timeoutMs]
  let position = start
  for (const { name, topicId, partitionData } of request.topicData) {
    flat.push(name, topicId, partitionData.length)
    for (const { index, records } of partitionData) {
      flat.push(index, records?.length ?? NULL_RECORDS)
      if (records === null) continue
      // `set` is several times slower on shared memory.
      records.copy(memory, position)
      position += alignedBytes(records.length)
    }
  }
  return flat
}

/** @returns a request whose batches are views of `memory` */
export function restoreRequest(flat: FlatRequest, memory: Buffer, start: number): ProduceRequest {
  const topicData: ProduceRequest['topicData'][number][] = []
  let position = start
  for (let at = 3; at < flat.length;) {
    const name = flat[at++] as string
    const topicId = flat[at++] as Uuid
    const partitionData: { index: number; records: Buffer | null }[] = []
    for (let count = flat[at++] as number; count > 0; count--) {
      const index = flat[at++] as number
      const size = flat[at++] as number
      const records = size === NULL_RECORDS ? null : memory.subarray(position, position + size)
      position += alignedBytes(records?.length ?? 0)
      partitionData.push({ index, records })
    }
    topicData.push({ name, topicId, partitionData })
  }
  return { transactionalId: flat[0], acks: flat[1], timeoutMs: flat[2], topicData }
}

export function flattenResponse(response: ProduceResponse): FlatResponse {
  const flat: number[] = []
  for (const { partitionResponses } of response.responses) {
    for (const { errorCode, baseOffset, logAppendTimeMs, logStartOffset } of partitionResponses) {
      if (errorCode !== ErrorCode.NONE) return response
      flat.push(baseOffset, logAppendTimeMs!, logStartOffset!)
    }
  }
  return flat
}

/** The Produce handler lists the partitions in the order of the request, so the request supplies their names. */
export function restoreResponse(flat: FlatResponse, { topicData }: ProduceRequest): ProduceResponse {
  if (!Array.isArray(flat)) return flat
  let at = 0
  return {
    responses: topicData.map(({ name, topicId, partitionData }) => ({
      name,
      topicId,
      partitionResponses: partitionData.map(({ index }) => ({
        index,
        errorCode: ErrorCode.NONE,
        baseOffset: flat[at++] as Offset,
        logAppendTimeMs: flat[at++] as TimestampMs,
        logStartOffset: flat[at++] as Offset,
        recordErrors: [],
        errorMessage: null,
      })),
    })),
  }
}
