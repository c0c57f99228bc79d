/** The `tx` object that `Producer.transaction` passes to its callback. */
import type { CallOptions, GroupOffsets, Topic, TopicName } from '@millrace/client'
import type { RecordFor, RecordResult, RecordsFor, SendManyResult } from '../producer-record.ts'
import type { ScheduleOptions, ScheduleResult } from '../schedule/schedule-options.ts'

/**
 * An open transaction. Once its callback has ended or timed out, every method fails with `TRANSACTION_ENDED`. A late send to an
 * aborted transaction never causes an unhandled rejection.
 */
export interface Transaction {
  /** Aborts when the transaction has failed or timed out. Pass it to slow calls inside the transaction's callback. */
  readonly signal: AbortSignal
  /** Like `Producer.send`. It need not be awaited. A failure aborts the transaction, even if you catch the error. */
  send<Key, Value, Named = never>(
    topic: TopicName<Named> | Topic<unknown, unknown, Key, Value>,
    record: RecordFor<Named, Key, Value>,
    options?: CallOptions,
  ): Promise<RecordResult>
  /** Like `Producer.sendMany`. It need not be awaited, and a failure aborts the transaction. */
  sendMany<Key, Value, Named = never>(
    topic: TopicName<Named> | Topic<unknown, unknown, Key, Value>,
    records: RecordsFor<Named, Key, Value>,
    options?: Pick<CallOptions, 'signal'>,
  ): Promise<SendManyResult>
  /** Like `Producer.schedule`. It need not be awaited, and a failure aborts the transaction. */
  schedule<Key, Value, Named = never>(
    topic: TopicName<Named> | Topic<unknown, unknown, Key, Value>,
    record: RecordFor<Named, Key, Value>,
    options: ScheduleOptions,
  ): Promise<ScheduleResult>
  /** Like `Producer.cancelScheduled`. It takes effect when the transaction commits. */
  cancelScheduled(topic: string | { readonly name: string }, id: string, options?: CallOptions): Promise<void>
  /**
   * Commits a group's offsets if and only if the transaction commits.
   * @example tx.addOffsets(reader.offsets())
   */
  addOffsets(offsets: GroupOffsets): void
}
