/** How applications write a transform's output. */
import type { Topic, TopicName } from '@millrace/client'
import type { Compression, PartitionerOption } from '@millrace/producer-client'
import type { RecordFor } from '@millrace/producer-client'

/** Collects the records of one attempt. They are written only if the attempt succeeds. */
export interface Output {
  /**
   * Encodes and copies the record at once.
   * @throws SerdeError; MillraceError `OUTPUT_ENDED` after the handler has returned or thrown
   */
  send<Key, Value, Named = never>(
    topic: TopicName<Named> | Topic<unknown, unknown, Key, Value>,
    record: RecordFor<Named, Key, Value>,
  ): void
}

export interface OutputOptions {
  /** How often a transaction writes the output and the offsets. It replaces the consumer's own interval. Default 100. */
  readonly commitIntervalMs?: number | undefined
  /**
   * The transaction timeout. After a crash, the open transaction blocks readers of the output and the partitions' next owner for
   * up to this long. Default 10,000.
   */
  readonly transactionTimeoutMs?: number | undefined
  /** The memory limit for uncommitted output and its input messages. At the limit, handling pauses. Default 16,777,216. */
  readonly outputBytesMax?: number | undefined
  /** How the output is compressed, as for a producer. Default `none`. */
  readonly compression?: Compression | undefined
  /** Chooses the partition of an output record, as for a producer. */
  readonly partitioner?: PartitionerOption | undefined
  /**
   * Whether sending output to a missing topic creates that topic. The brokers must allow auto-creation too. Without
   * auto-creation, commits wait until the topic exists. Default true.
   */
  readonly allowAutoTopicCreation?: boolean | undefined
}
