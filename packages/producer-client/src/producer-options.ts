/** How a producer batches, compresses and retries. */
import { CLIENT_OPTION_NAMES, ConfigError, requireBetween, withDefaults } from '@millrace/client'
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

const PARTITIONERS = ['default', 'round-robin']

type NonSendingOption =
  | keyof ClientOptions
  | keyof TracingOptions
  | 'transactionalId'
  | 'transactionTimeoutMs'

export type ResolvedProducerOptions = {
  readonly [Key in Exclude<keyof ProducerOptions, NonSendingOption>]-?: NonNullable<ProducerOptions[Key]>
}

const DEFAULTS: ResolvedProducerOptions = {
  acks: 'all',
  enableIdempotence: true,
  lingerMs: 5,
  batchBytes: 64 * 1024,
  // Small enough that two full batches fit in one request.
  batchBytesMax: 512_000,
  bufferBytes: 64 * 1024 * 1024,
  maxBlockMs: 60_000,
  waitingRecordsMax: 1_000_000,
  requestBytesMax: 1024 * 1024,
  inFlightMax: 5,
  deliveryTimeoutMs: 120_000,
  compression: 'none',
  partitioner: 'default',
  allowAutoTopicCreation: true,
}

export const PRODUCER_OPTION_NAMES: readonly string[] = [
  ...CLIENT_OPTION_NAMES,
  ...Object.keys({
    tracing: true,
    transactionalId: true,
    transactionTimeoutMs: true,
    ...DEFAULTS,
  } satisfies Record<Exclude<keyof ProducerOptions, keyof ClientOptions>, unknown>),
]

const INT32_MAX = 2 ** 31 - 1

/** @throws ConfigError naming the option and what it accepts */
export function resolveProducerOptions(options: ProducerOptions): ResolvedProducerOptions {
  if (typeof options !== 'object')
    throw new ConfigError("Producer takes options: new Producer({ bootstrap: '127.0.0.1:9092' })")
  const idempotent = options.enableIdempotence ?? (options.acks ?? DEFAULTS.acks) === 'all'
  const resolved = { ...withDefaults(adjustDefaultSizes(options), options), enableIdempotence: idempotent }
  requireBetween('lingerMs', resolved.lingerMs, 0, INT32_MAX)
  requireBetween('requestBytesMax', resolved.requestBytesMax, 1024, 2 ** 30)
  requireBetween('batchBytesMax', resolved.batchBytesMax, 1, resolved.requestBytesMax)
  requireBetween('batchBytes', resolved.batchBytes, 1, resolved.batchBytesMax)
  requireBetween('bufferBytes', resolved.bufferBytes, resolved.requestBytesMax, Number.MAX_SAFE_INTEGER)
  requireBetween('maxBlockMs', resolved.maxBlockMs, 1, INT32_MAX)
  requireBetween('waitingRecordsMax', resolved.waitingRecordsMax, 1, INT32_MAX)
  requireBetween('inFlightMax', resolved.inFlightMax, 1, 1_000)
  requireBetween('deliveryTimeoutMs', resolved.deliveryTimeoutMs, 1, INT32_MAX)
  if (![0, 1, 'all'].includes(resolved.acks)) {
    throw new ConfigError(`acks must be 0, 1 or 'all', not ${JSON.stringify(resolved.acks)}`)
  }
  if (resolved.enableIdempotence && resolved.acks !== 'all') {
    throw new ConfigError(`enableIdempotence needs acks: 'all', not ${JSON.stringify(resolved.acks)}`)
  }
  if (!COMPRESSIONS.includes(resolved.compression)) {
    const known = COMPRESSIONS.join(', ')
    throw new ConfigError(`compression must be one of ${known}, not ${JSON.stringify(resolved.compression)}`)
  }
  if (typeof resolved.partitioner !== 'function' && !PARTITIONERS.includes(resolved.partitioner)) {
    const given = JSON.stringify(resolved.partitioner)
    throw new ConfigError(`partitioner must be 'default', 'round-robin' or a function, not ${given}`)
  }
  return resolved
}

/** Adapts the default sizes to those given, so that setting one size does not require setting the others. */
function adjustDefaultSizes({
  requestBytesMax,
  batchBytesMax,
  batchBytes,
}: ProducerOptions): ResolvedProducerOptions {
  const ofRequest = requestBytesMax ?? DEFAULTS.requestBytesMax
  const ofBatch = batchBytesMax ?? Math.min(ofRequest, Math.max(DEFAULTS.batchBytesMax, batchBytes ?? 0))
  return {
    ...DEFAULTS,
    batchBytesMax: ofBatch,
    batchBytes: Math.min(ofBatch, DEFAULTS.batchBytes),
    bufferBytes: Math.max(ofRequest, DEFAULTS.bufferBytes),
  }
}
