/** Asks a broker where the records of a topic's partition 0 are: on disk or in the bucket. */
import type { TimestampMs } from '@millrace/base'
import { RawConnection, type RawWire } from './raw-connection.ts'

/** The special timestamps of ListOffsets. */
export const At = {
  end: -1,
  start: -2,
  maxTimestamp: -3,
  localStart: -4,
  lastTiered: -5,
  firstPendingUpload: -6,
} as const

const LIST_OFFSETS_VERSION = 11

export interface ListedOffset {
  readonly errorCode: number
  readonly offset: number
  readonly timestamp: number
}

/** @param port of the partition's leader */
export async function listOffset(
  port: number,
  topic: string,
  at: number,
  wire: RawWire = 'native',
): Promise<ListedOffset> {
  using connection = await RawConnection.open(port, wire)
  const { topics } = await connection.request('ListOffsets', LIST_OFFSETS_VERSION, {
    timeoutMs: 60_000,
    topics: [{ name: topic, partitions: [{ partitionIndex: 0, timestamp: at as TimestampMs }] }],
  })
  const { errorCode, offset, timestamp } = topics[0]!.partitions[0]!
  return { errorCode, offset, timestamp }
}
