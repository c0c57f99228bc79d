/** What the body of `Producer.transaction` gets. */
import type { CallOptions, GroupOffsets, RawInput, Topic } from '@millrace/client'
import type { BulkRecords, ProducerRecord, RecordResult, SendManyResult } from '../producer-record.ts'

/**
 * After the body has ended or timed out, every method fails with `TRANSACTION_ENDED`. If the transaction is aborted, such a
 * send is never an unhandled rejection.
 */
export interface Transaction {
  /** Aborts when the transaction has failed or timed out. Pass it to slow calls in the body. */
  readonly signal: AbortSignal
  /** As `Producer.send`. It need not be awaited. If it fails, the transaction is aborted, even if the body catches the error. */
  send(
    topic: string,
    record: ProducerRecord<RawInput, RawInput>,
    options?: CallOptions,
  ): Promise<RecordResult>
  send<Key, Value>(
    topic: Topic<unknown, unknown, Key, Value>,
    record: NoInfer<ProducerRecord<Key, Value>>,
    options?: CallOptions,
  ): Promise<RecordResult>
  /** As `Producer.sendMany`, with the same rules as `send`. */
  sendMany(
    topic: string,
    records: BulkRecords<RawInput, RawInput>,
    options?: Pick<CallOptions, 'signal'>,
  ): Promise<SendManyResult>
  sendMany<Key, Value>(
    topic: Topic<unknown, unknown, Key, Value>,
    records: NoInfer<BulkRecords<Key, Value>>,
    options?: Pick<CallOptions, 'signal'>,
  ): Promise<SendManyResult>
  /**
   * Commits a group's offsets if and only if the transaction commits.
   * @example `tx.addOffsets(reader.offsets())`
   */
  addOffsets(offsets: GroupOffsets): void
}
