/** What applications pass to `Consumer.transform`. */
import { ConfigError, requireBetween, withDefaults } from '@millrace/client'
import type { RawInput, Topic } from '@millrace/client'
import type { Compression, PartitionerOption, ProducerRecord } from '@millrace/producer-client'
import type { Message } from '@millrace/reader'
import type { Attempt, RunOptions } from '../run/run-options.ts'

/** Collects the records of one attempt. They are written only if the attempt succeeds. */
export interface Output {
  /**
   * Encodes and copies the record at once.
   * @throws SerdeError; MillraceError `OUTPUT_ENDED` after the handler has returned or thrown
   */
  send(topic: string, record: ProducerRecord<RawInput, RawInput>): void
  send<Key, Value>(
    topic: Topic<unknown, unknown, Key, Value>,
    record: NoInfer<ProducerRecord<Key, Value>>,
  ): void
}

/** Returning or resolving is success. Throwing or rejecting is failure. */
export type TransformHandler<Key, Value, Item = Message<Key, Value>> = (
  message: Item,
  output: Output,
  attempt: Attempt,
) => unknown

export interface OutputOptions {
  /** How often a transaction writes the output and the offsets. It replaces the consumer's own interval. Default 100. */
  readonly commitIntervalMs?: number | undefined
  /** After a crash, readers of the output and the partitions' next owner wait for up to this long. Default 10,000. */
  readonly transactionTimeoutMs?: number | undefined
  /** Memory for output that is not committed yet, and its messages; beyond it, messages wait. Default 16,777,216. */
  readonly outputBytesMax?: number | undefined
  /** How the output is compressed, as for a producer. Default `none`. */
  readonly compression?: Compression | undefined
  /** Chooses the partition of an output record, as for a producer. */
  readonly partitioner?: PartitionerOption | undefined
  /** Whether output to an unknown topic may create it, if the brokers allow that too. If not, commits wait for the topic. Default true. */
  readonly allowAutoTopicCreation?: boolean | undefined
}

/** Options of `consumer.transform`. */
export interface TransformOptions<Key, Value, Item = Message<Key, Value>>
  extends RunOptions<Key, Value, Item>, OutputOptions {}

export type TransformSettings = Pick<
  OutputOptions,
  'compression' | 'partitioner' | 'allowAutoTopicCreation'
> &
  typeof DEFAULTS

const DEFAULTS = { commitIntervalMs: 100, transactionTimeoutMs: 10_000, outputBytesMax: 16 * 1024 * 1024 }

export const TRANSFORM_OPTION_NAMES: readonly string[] = [
  ...Object.keys(DEFAULTS),
  'compression',
  'partitioner',
  'allowAutoTopicCreation',
]

const INT32_MAX = 2 ** 31 - 1

/** @throws ConfigError that names the option */
export function resolveTransformSettings(options: OutputOptions): TransformSettings {
  const limits = withDefaults(DEFAULTS, options)
  const { compression, partitioner, allowAutoTopicCreation } = options
  requireBetween('commitIntervalMs', limits.commitIntervalMs, 1, INT32_MAX)
  requireBetween('transactionTimeoutMs', limits.transactionTimeoutMs, 1, INT32_MAX - 1)
  requireBetween('outputBytesMax', limits.outputBytesMax, 1, Number.MAX_SAFE_INTEGER)
  if ('transactionalId' in options)
    throw new ConfigError(
      "transform makes its own transactional id, which begins with the group's name: leave out transactionalId",
    )
  return { ...limits, compression, partitioner, allowAutoTopicCreation }
}
