/** Reads the leader's log for a follower's fetch, and converts failures to error codes. */
import { DiskError } from '@millrace/base'
import type { BufferPool, LeaderEpoch, Logger } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { Log } from '@millrace/storage'
import type { ReplicaRead } from './replica-fetch.ts'
import type { ReadRange, SharedReads } from './shared-reads.ts'

interface ReplicaLog {
  readonly topic: string
  readonly index: number
  readonly log: Log
}

export function readForFollower(
  reads: SharedReads,
  replica: ReplicaLog,
  logger: Logger,
  {
    leaderEpoch,
    range,
    pool,
  }: { readonly leaderEpoch: LeaderEpoch; readonly range: ReadRange; readonly pool: BufferPool },
): ReplicaRead {
  const { log, topic, index } = replica
  try {
    const arrivedMs = Math.ceil(log.arrivedMs(range.offset))
    const read = reads.read(leaderEpoch, range, pool)
    if (read.kind === 'ok') {
      const { droppedTombstonesEnd, deletedKeysEnd } = log.compaction
      return {
        kind: 'ok',
        records: read.records,
        droppedTombstonesEnd,
        ...(deletedKeysEnd < droppedTombstonesEnd && { tombstonesStartOffset: deletedKeysEnd }),
        arrivedMs,
        release: () => read.release(),
      }
    }
    if (read.kind === 'out-of-range') return { kind: 'failed', errorCode: ErrorCode.OFFSET_OUT_OF_RANGE }
  } catch (error) {
    if (!(error instanceof DiskError)) throw error
    logger.error({ topic, partition: index, error }, 'read failed')
    log.integrity.reportCorruption(range.offset)
  }
  return { kind: 'failed', errorCode: ErrorCode.KAFKA_STORAGE_ERROR }
}
