/** The components of an open log, bundled so that they can reach each other. */
import type { DiskError, Offset } from '@millrace/base'
import type { CompactionHistory } from '../compaction/compaction-history.ts'
import type { Corruption } from '../files/corruption.ts'
import type { LogConfig } from './log-config.ts'
import type { CheckpointedLog, LogOptions } from './log-options.ts'
import type { LogReader } from './log-reader.ts'
import type { LogAppender } from './log-appender.ts'
import type { DroppedSegments } from './dropped-segments.ts'
import type { Segment } from '../segment/segment.ts'
import type { SegmentList } from './segment-list.ts'
import type { Flusher } from '../flush/flusher.ts'
import type { LeaderEpochCache } from '../files/leader-epoch-cache.ts'
import type { LogProducers } from '../producer/log-producers.ts'
import type { ProducerEntry } from '../producer/producer-entry.ts'

/** The read-only view of a `Log` that its components use. */
interface LogState extends CheckpointedLog {
  readonly config: LogConfig
  readonly logEndOffset: Offset
  readonly sizeBytes: number
  readonly isClaimed: boolean
  readonly failure: DiskError | null
  readonly corruption: Corruption | null
  readonly integrity: {
    readonly ranges: readonly Corruption[]
    beforeLoad(segment: Segment, position: number): void
  }
  readonly producers: readonly ProducerEntry[]
}

export interface LogComponents {
  readonly log: LogState
  readonly options: LogOptions
  readonly segments: SegmentList
  readonly epochs: LeaderEpochCache
  readonly compactions: CompactionHistory
  readonly reader: LogReader
  readonly appender: LogAppender
  readonly flusher: Flusher
  readonly dropped: DroppedSegments
  readonly producers: LogProducers
  config(): LogConfig
  isClosed(): boolean
  /** Whether the log is open, no write or fsync has failed, and no corruption has stopped it. */
  isHealthy(): boolean
}
