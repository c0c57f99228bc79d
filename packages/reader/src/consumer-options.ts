/** How a consumer fetches, and where a reader starts and stops. */
import {
  CLIENT_OPTION_NAMES,
  ConfigError,
  isolationLevelId,
  requireBetween,
  withDefaults,
} from '@millrace/client'
import type { ClientOptions, IsolationLevel, TracingOptions } from '@millrace/client'
import type { GroupOptions } from './group/group-options.ts'
import type { PartitionOffsets } from './start-offsets.ts'
import type { Position } from './position.ts'
import type { Unfinished } from './delivery/unfinished.ts'

/** Only `bootstrap` is required; the defaults are for throughput. */
export interface ConsumerOptions extends ClientOptions, GroupOptions, TracingOptions {
  /** A broker responds to a fetch once it has this many bytes, or after `maxWaitMs`. Default 1: as soon as it has anything. */
  readonly minBytes?: number | undefined
  /** How long a broker may wait for `minBytes`. Default 500. */
  readonly maxWaitMs?: number | undefined
  /**
   * Marks the readers of internal topics, which are mostly idle. On the native wire, they share their connections, and wait longer
   * than `maxWaitMs` while no records come. Default false.
   * @unpublished
   */
  readonly isBackground?: boolean | undefined
  /** Maximum bytes per fetch, except that a batch is never split. Default 2,031,616; raise it on high-latency networks. */
  readonly maxBytes?: number | undefined
  /** Maximum bytes per partition in one fetch response. Default 1,048,576. */
  readonly partitionMaxBytes?: number | undefined
  /** Memory limit of each reader for records that were fetched ahead or are being fetched. Default 8,388,608. */
  readonly prefetchBytes?: number | undefined
  /**
   * Where to continue when the next offset is not in the log. By default, a run or loop skips nothing, and fails with an
   * OffsetOutOfRangeError. If the log was truncated after a failure, a group resumes at the truncation point, unless this is `error`.
   * With `earliest` or `latest`, so do `read` and `assign`.
   */
  readonly offsetReset?: OffsetReset | undefined
  /**
   * `read_committed`, the default, skips records of aborted transactions. It holds back an open transaction's records,
   * and everything after them. `read_uncommitted` delivers everything as soon as it is replicated.
   */
  readonly isolationLevel?: IsolationLevel | undefined
  /**
   * This consumer's rack, as named in `broker.rack`. It then reads from replicas in that rack (follower fetching,
   * KIP-392). Apache Kafka needs a `replica.selector.class` for that. Default: none, so it reads from leaders.
   */
  readonly rack?: string | undefined
  /** Whether each batch's checksum is verified. Default true. */
  readonly checkCrc?: boolean | undefined
  /** A compressed batch that decompresses to more bytes than this is rejected. Default 134,217,728. */
  readonly decompressedBytesMax?: number | undefined
  /** Whether the consumer's runs also send the scheduled messages of their topics, and where they keep them. Default true. Workers always schedule their own retries. */
  readonly scheduler?: boolean | SchedulerOptions | undefined
}

/** Where a worker keeps its share of a topic's scheduled messages. */
export interface SchedulerOptions {
  /** Memory for scheduled messages; beyond it, they move to disk. Default 10,485,760. */
  readonly stateBytesMax?: number | undefined
  /** The directory for them, which is only a cache. Default: a subdirectory of the system's temporary directory. */
  readonly stateDirectory?: string | undefined
}

/** What a reader does when its offset is not in the log. */
export type OffsetReset = 'earliest' | 'latest' | 'error'

/** The consumer's own options, with the defaults filled in. */
export type ResolvedConsumerOptions = {
  readonly [
    Key in Exclude<
      keyof ConsumerOptions,
      keyof ClientOptions | keyof GroupOptions | keyof TracingOptions | 'scheduler' | 'offsetReset'
    >
  ]-?: NonNullable<ConsumerOptions[Key]>
} & { readonly offsetReset: OffsetReset | null }

/** Options of `consumer.read`. */
export interface ReadOptions {
  /** Set to `false` to disable the consumer's tracing for this reader, for example when replaying old records. */
  readonly tracing?: false | undefined
  /**
   * Where each partition starts. A time after the last record means the end. Also takes an offset per partition, as
   * `reader.positions` returns them; partitions without one start at their beginning.
   */
  readonly from: Position | PartitionOffsets
  /**
   * Where each partition stops, looked up when reading starts. Iteration ends once all partitions have stopped.
   * Default: never; the reader waits for new records. If a partition loses its last records meanwhile, reading stops at
   * its new end. That can happen to an unreplicated partition with `log.flush.policy=os`. If `until` is an explicit
   * offset, the reader still waits for that offset.
   */
  readonly until?: Position | 'end' | undefined
  /** Reads only these partitions, of a single topic. Default: all; partitions added later are read from their beginning. */
  readonly partitions?: readonly number[] | undefined
  /**
   * What to do if a topic does not exist. `wait`, the default without `until`: wait for it, then read from its
   * beginning unless `from` is an offset or a time. `error`: iteration throws after `unknownTopicTimeoutMs`.
   */
  readonly missingTopic?: MissingTopic | undefined
  /**
   * Where a new loop continues after a loop has exited by `break` or by an error. `again`: at that loop's message. `done`: after it.
   * Default: the new loop throws, and so do `position` and `positions`.
   */
  readonly unfinished?: Unfinished | undefined
  /** Aborting makes iteration throw the signal's reason. */
  readonly signal?: AbortSignal | undefined
}

/** What a reader does about a topic that does not exist. */
export type MissingTopic = 'wait' | 'error'

/** One partition to read, for `Consumer.assign`. */
export interface Assignment {
  readonly topic: string
  readonly partition: number
  readonly from: Position
  readonly until?: Position | 'end' | undefined
}

const DEFAULTS: ResolvedConsumerOptions = {
  minBytes: 1,
  maxWaitMs: 500,
  isBackground: false,
  // With its header, a response of this size fits a buffer of 2 MiB. Larger responses were slower in benchmarks with
  // client and broker on one machine.
  maxBytes: 2 * 1024 * 1024 - 64 * 1024,
  partitionMaxBytes: 1024 * 1024,
  prefetchBytes: 8 * 1024 * 1024,
  offsetReset: null,
  isolationLevel: 'read_committed',
  rack: '',
  checkCrc: true,
  decompressedBytesMax: 128 * 1024 * 1024,
}

/** The option names, except those for groups. */
export const CONSUMER_OPTION_NAMES: readonly string[] = [
  ...CLIENT_OPTION_NAMES,
  ...Object.keys({ tracing: true, scheduler: true, ...DEFAULTS } satisfies Record<
    Exclude<keyof ConsumerOptions, keyof ClientOptions | keyof GroupOptions>,
    unknown
  >),
]

export const READ_OPTION_NAMES: readonly string[] = Object.keys({
  tracing: true,
  from: true,
  until: true,
  partitions: true,
  missingTopic: true,
  unfinished: true,
  signal: true,
} satisfies Record<keyof ReadOptions, true>)

const INT32_MAX = 2 ** 31 - 1

export function resolveConsumerOptions(options: ConsumerOptions): ResolvedConsumerOptions {
  const resolved = withDefaults(DEFAULTS, { ...options, offsetReset: parseOffsetReset(options.offsetReset) })
  requireBetween('minBytes', resolved.minBytes, 0, INT32_MAX)
  requireBetween('maxWaitMs', resolved.maxWaitMs, 0, INT32_MAX)
  requireBetween('maxBytes', resolved.maxBytes, 1, INT32_MAX)
  requireBetween('partitionMaxBytes', resolved.partitionMaxBytes, 1, INT32_MAX)
  requireBetween('prefetchBytes', resolved.prefetchBytes, 1, Number.MAX_SAFE_INTEGER)
  requireBetween('decompressedBytesMax', resolved.decompressedBytesMax, 1, INT32_MAX)
  isolationLevelId(resolved.isolationLevel)
  if (typeof resolved.rack !== 'string')
    throw new ConfigError(`rack must be a name such as 'eu-west-1a', not ${JSON.stringify(resolved.rack)}`)
  return resolved
}

function parseOffsetReset(given: ConsumerOptions['offsetReset']): OffsetReset | undefined {
  if (given === undefined || ['earliest', 'latest', 'error'].includes(given)) return given
  throw new ConfigError(`offsetReset must be 'earliest', 'latest' or 'error', not ${JSON.stringify(given)}`)
}

/** Whether the application has chosen to go on if records are missing. */
export function skipsGaps({ offsetReset }: ResolvedConsumerOptions): boolean {
  return offsetReset === 'earliest' || offsetReset === 'latest'
}

/** Whether to wait for a missing topic to be created. @throws ConfigError if `missingTopic` is invalid */
export function shouldWaitForTopics(missingTopic: MissingTopic | undefined, isEndless: boolean): boolean {
  if (missingTopic === undefined) return isEndless
  if (missingTopic === 'wait' || missingTopic === 'error') return missingTopic === 'wait'
  throw new ConfigError(`missingTopic must be 'wait' or 'error', not ${JSON.stringify(missingTopic)}`)
}
