/** How a producer batches, compresses and retries. */
import {
  anything,
  applyDefaults,
  callback,
  either,
  flag,
  int,
  INT_MAX,
  oneOf,
  type OptionTable,
  type OptionValues,
  text,
  withDefault,
} from '@millrace/base'
import { checkClientOptions, CLIENT_OPTIONS, ConfigError, requireBetween } from '@millrace/client'
import type { ClientOptions, TracingOptions } from '@millrace/client'
import type { PartitionerOption } from './partitioner/partitioner.ts'

/** Only `bootstrap` is required; the defaults are for throughput at a few milliseconds of latency. */
export interface ProducerOptions extends ClientOptions, TracingOptions {
  /**
   * When a record counts as stored. `all`: once every in-sync replica has it (default). 1: once the leader has it.
   * 0: once it has been handed to the connection; results have no offsets, and losses go unnoticed.
   */
  readonly acks?: Acks | undefined
  /**
   * Whether brokers recognize a resent batch, and store it only once and in order (KIP-98). Needs `acks: 'all'`, and is
   * the default with it. Turn it off for brokers without producer ids (Kafka before 0.11), or every record fails.
   */
  readonly enableIdempotence?: boolean | undefined
  /**
   * How long a batch waits for more records. With 0, it is sent at the end of the event loop iteration. Default 5.
   *
   * If you don't set this option, the producer uses 0 in transactions. It also uses 0 when it finds that waiting does not make
   * batches larger, for example because you await each `send`.
   */
  readonly lingerMs?: number | undefined
  /** A batch of this size is sent without waiting. Default 65,536. */
  readonly batchBytes?: number | undefined
  /**
   * A batch grows up to this size while the partition's previous one is in flight, so a busy partition sends fewer and
   * larger requests. Keep it below the topics' `max.message.bytes`. Default 512,000.
   */
  readonly batchBytesMax?: number | undefined
  /** Memory for records that are not acknowledged yet; beyond it `send` waits (backpressure). Default 67,108,864. */
  readonly bufferBytes?: number | undefined
  /** How long `send` waits for memory or metadata before it rejects. Default 60,000. */
  readonly maxBlockMs?: number | undefined
  /** `send` rejects at once when this many records wait for memory or metadata. Default 1,000,000. */
  readonly waitingRecordsMax?: number | undefined
  /**
   * The maximum size of a request, which also limits the size of a record. Default 1,048,576.
   *
   * A request that combines several batches has a second limit: 1,040,000 bytes, which is the limit of Azure Event Hubs, or twice
   * `batchBytesMax` if that is more.
   */
  readonly requestBytesMax?: number | undefined
  /** Requests in flight per broker. Default 5. One partition has at most 5 in flight, and 1 without idempotence. */
  readonly inFlightMax?: number | undefined
  /**
   * Timeout for delivering a batch, retries included. As in Kafka, it counts from the batch's first record, so later
   * records get less time. No attempt starts after the limit, but an attempt in flight gets up to `requestTimeoutMs` to
   * finish, and as much again if it needs a new connection. Default 120,000.
   */
  readonly deliveryTimeoutMs?: number | undefined
  /** `none` (default), `gzip`, `snappy`, `lz4` or `zstd`. `zstd` is the best choice for text and JSON. */
  readonly compression?: Compression | undefined
  /**
   * Chooses the partition of a record that names none. `default`: by key, as Kafka's Java client does; records without
   * a key go to one partition until its batch is full, and then to another. `round-robin` ignores keys. A function gets
   * `{ topic, key, value, partitionCount }`.
   */
  readonly partitioner?: PartitionerOption | undefined
  /** Whether a send to an unknown topic may create it, if the brokers allow that too. Default true. */
  readonly allowAutoTopicCreation?: boolean | undefined
  /**
   * Identifies the producer in transactions (Kafka's `transactional.id`). Its first transaction fences any earlier
   * producer with this id, and aborts that producer's open transaction. So keep the id across restarts, and give each
   * running instance its own. `send` and `sendMany` ignore it.
   */
  readonly transactionalId?: string | undefined
  /** A transaction that takes longer is aborted. After a crash, readers wait for up to this long. Default 60,000. */
  readonly transactionTimeoutMs?: number | undefined
}

/** Which replicas must have a record before it counts as sent: none, the leader, or all that are in sync. */
export type Acks = 0 | 1 | 'all'

/** The values of the option `compression`. */
export const COMPRESSIONS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const
/** The codec that compresses a producer's batches. */
export type Compression = (typeof COMPRESSIONS)[number]

const SENDING_OPTIONS = {
  acks: oneOf([0, 1, 'all'], 'all'),
  enableIdempotence: flag(true),
  lingerMs: int(0, INT_MAX, 5),
  batchBytes: int(1, 2 ** 30, 64 * 1024),
  // The default is small enough that two full batches fit in one request.
  batchBytesMax: int(1, 2 ** 30, 512_000),
  bufferBytes: int(1024, Number.MAX_SAFE_INTEGER, 64 * 1024 * 1024),
  maxBlockMs: int(1, INT_MAX, 60_000),
  waitingRecordsMax: int(1, INT_MAX, 1_000_000),
  requestBytesMax: int(1024, 2 ** 30, 1024 * 1024),
  inFlightMax: int(1, 1_000, 5),
  deliveryTimeoutMs: int(1, INT_MAX, 120_000),
  compression: oneOf(COMPRESSIONS, 'none'),
  partitioner: withDefault(either(oneOf(['default', 'round-robin']), callback()), 'default'),
  allowAutoTopicCreation: flag(true),
  transactionalId: text(),
  transactionTimeoutMs: int(1, INT_MAX - 1, 60_000),
  tracing: anything(),
} satisfies OptionTable<Omit<ProducerOptions, keyof ClientOptions>>

export type ResolvedProducerOptions = OptionValues<typeof SENDING_OPTIONS, ProducerOptions>

/** @throws ConfigError naming the option and what it accepts */
export function resolveProducerOptions(options: ProducerOptions): ResolvedProducerOptions {
  if (typeof options !== 'object')
    throw new ConfigError("Producer takes options: new Producer({ bootstrap: '127.0.0.1:9092' })")
  checkClientOptions('Producer', { ...CLIENT_OPTIONS, ...SENDING_OPTIONS }, options)
  const values = applyDefaults(SENDING_OPTIONS, options)
  const { acks, requestBytesMax } = values
  // The default sizes adapt to those given, so that setting one size does not require setting the others.
  const {
    enableIdempotence = acks === 'all',
    batchBytesMax = Math.min(requestBytesMax, Math.max(values.batchBytesMax, values.batchBytes)),
    batchBytes = Math.min(batchBytesMax, values.batchBytes),
    bufferBytes = Math.max(requestBytesMax, values.bufferBytes),
  } = options
  requireBetween('batchBytesMax', batchBytesMax, 1, requestBytesMax)
  requireBetween('batchBytes', batchBytes, 1, batchBytesMax)
  requireBetween('bufferBytes', bufferBytes, requestBytesMax, Number.MAX_SAFE_INTEGER)
  if (enableIdempotence && acks !== 'all')
    throw new ConfigError(`enableIdempotence needs acks: 'all', not ${JSON.stringify(acks)}`)
  return { ...values, enableIdempotence, batchBytesMax, batchBytes, bufferBytes }
}
