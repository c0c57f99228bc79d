/**
 * The inputs of the coordinator for one partition of `__consumer_offsets`. With `effect.ts`, this is the core's whole
 * interface. A core lives for one leader epoch. It first loads the log, and returns COORDINATOR_LOAD_IN_PROGRESS until
 * it has every record that existed at its start.
 */
import type { LeaderEpoch, Offset, ProducerId, Uuid } from '@millrace/base'
import type { CoordinatorRecord, ErrorCode } from '@millrace/protocol'
import type { GroupCoordinatorConfig } from './coordinator-config.ts'
import type { GroupRequest, MarkerRequest, Requester, TopicsView } from './message.ts'

export interface ClockReading {
  /** Monotonic time, used for sessions, timeouts and deadlines. */
  readonly monoMs: number
  /** Wall-clock time, used for timestamps. It may jump. */
  readonly wallMs: number
  /** The time by which a loaded transaction times out. It lags `wallMs` while the wall clock is not trusted. Default: `wallMs`. */
  readonly expiryMs?: number
  /** The time by which offsets and transactional ids expire. It follows a jump ahead only after an hour. Default: `wallMs`. */
  readonly settledMs?: number
}

export interface LoadedRecord<Stored = CoordinatorRecord> {
  readonly offset: Offset
  readonly record: Stored
  /** Set if the record is in a transactional batch. */
  readonly producerId?: ProducerId
}

export interface LoadedMarker {
  readonly offset: Offset
  readonly producerId: ProducerId
  readonly isCommit: boolean
}

export interface IncomingGroupRequest {
  readonly request: GroupRequest | MarkerRequest
  readonly requester: Requester
  /** A random suffix for a new member's id, generated for each join request. Empty for other requests. */
  readonly memberUuid: string
}

/** The result of an `EndOffsetsTask`. It lacks the partitions whose end offsets are not known. */
export interface EndOffsetsListed {
  readonly kind: 'end-offsets'
  readonly groupId: string
  readonly partitions: readonly {
    readonly topicId: Uuid
    readonly partition: number
    readonly offset: Offset
    readonly leaderEpoch: LeaderEpoch
  }[]
}

export type CoordinatorEvent =
  | EndOffsetsListed
  | CoreEvent<IncomingGroupRequest, CoordinatorRecord>
  | { readonly kind: 'config'; readonly config: GroupCoordinatorConfig }

/** The events shared by all coordinators, parameterized by the request type and the log record type. */
export type CoreEvent<Call, Stored> =
  /**
   * The next records of the log, in order, without those of unknown types. An unreadable record must fail the load, so
   * that partial state is never served.
   */
  | {
      readonly kind: 'loaded'
      readonly records: readonly LoadedRecord<Stored>[]
      /** The transaction markers in the same log range as `records`, in offset order. */
      readonly markers?: readonly LoadedMarker[]
      readonly isLast: boolean
      /** The log comes from a backup, and nothing has been written to it since. */
      readonly isRestored?: boolean
    }
  /** A client's request. It eventually gets exactly one `respond` effect, unless its connection closes. */
  | ({ readonly kind: 'request'; readonly requestId: number } & Call)
  /** The connection closed. Its parked requests get no response; the oldest had waited for `unansweredMs`. */
  | { readonly kind: 'connection-closed'; readonly connectionId: number; readonly unansweredMs?: number }
  /** The deadline of the latest `timer` effect has passed. An early event is harmless. */
  | { readonly kind: 'timer' }
  /** Topics were created, deleted or got more partitions. */
  | { readonly kind: 'metadata'; readonly topics: TopicsView }
  /** This broker no longer leads the partition. Parked and later requests get NOT_COORDINATOR. */
  | { readonly kind: 'resign' }

  // The two results of an `append` or `append-marker`. One of them must be the next event after it.

  /** The records are in the log, not yet committed. `endOffset` is the offset after the last of them. */
  | { readonly kind: 'appended'; readonly endOffset: Offset }
  /** If `isRefused`, nothing was written. Otherwise the outcome is unknown, and the coordinator requests a `reload`. */
  | { readonly kind: 'append-failed'; readonly errorCode: ErrorCode; readonly isRefused: boolean }
