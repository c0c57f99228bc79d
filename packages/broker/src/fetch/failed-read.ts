/** The results of partitions that can't be read. */
import { NO_OFFSET } from '@millrace/base'
import { type FetchSlice, NO_RECORDS, type PartitionResponse, type SliceRead } from './fetch-source.ts'

export function partitionError(partitionIndex: number, errorCode: number): PartitionResponse {
  return { partitionIndex, errorCode, highWatermark: NO_OFFSET, records: NO_RECORDS }
}

/** A read in which all partitions have the same error, and no records. */
export function failedRead({ positions }: Pick<FetchSlice, 'positions'>, errorCode: number): SliceRead {
  return {
    responses: positions.map(({ partition }) => partitionError(partition, errorCode)),
    isCacheable: positions.map(() => false),
    extents: positions.map(() => null),
    bytes: 0,
    mustAnswer: true,
    isBlockedOnMemory: false,
    nodeEndpoints: [],
    onSent() {},
    release() {},
  }
}
