/** The actions that the coordinator asks its driver to perform. The driver runs them in order and decides nothing. */
import type { Offset, Uuid } from '@millrace/base'
import type { CoordinatorRecord } from '@millrace/protocol'
import type { GroupResponse, TransactionalProducer, TransactionMarker } from './message.ts'

export type CoordinatorEffect =
  | CoreEffect<GroupResponse, CoordinatorRecord>
  | EndOffsetsTask
  | DroppedDeadLettersTask

/** Warn that these numbers of records were waiting for their dead letters, and will get none. No event follows. */
export interface DroppedDeadLettersTask {
  readonly kind: 'task'
  readonly committedOffset: Offset
  readonly dropped: readonly {
    readonly groupId: string
    readonly topicId: Uuid
    readonly partition: number
    readonly count: number
  }[]
}

/** Ask the partitions' leaders for their end offsets, and then send one `end-offsets` event, even if they fail. */
export interface EndOffsetsTask {
  readonly kind: 'task'
  readonly committedOffset: Offset
  /** The share group whose isolation level applies. */
  readonly groupId: string
  readonly partitions: readonly { readonly topicId: Uuid; readonly partition: number }[]
}

/** The effects shared by all coordinators, parameterized by the response type and the log record type. */
export type CoreEffect<Response, Stored> =
  /**
   * Append these records now, in one batch if `isAtomic`, and report `appended` or `append-failed` before any other
   * event. Always the last effect of its step. With a `producer`, the records are one batch of its open transaction.
   */
  | {
      readonly kind: 'append'
      readonly records: readonly Stored[]
      readonly isAtomic?: boolean
      readonly producer?: TransactionalProducer
    }
  /** Like `append`, for a transaction marker. */
  | { readonly kind: 'append-marker'; readonly marker: TransactionMarker }
  /**
   * Send the response once the log is committed up to `committedOffset` (0: at once). If that fails or times out, send an error
   * response instead. The core is not told about such a failure, and the records stay in the log.
   */
  | {
      readonly kind: 'respond'
      readonly requestId: number
      readonly response: Response
      readonly committedOffset: Offset
    }
  /** Send a `timer` event at this monotonic time, replacing the earlier timer. Null cancels it. */
  | { readonly kind: 'timer'; readonly atMonoMs: number | null }
  /** Replace this coordinator with a freshly loaded one, as its state may differ from the log. No requests are pending. */
  | { readonly kind: 'reload' }
