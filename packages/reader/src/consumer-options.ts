/** How a consumer fetches, and where a reader starts and stops. */
import {
  abortSignal,
  anything,
  applyDefaults,
  either,
  flag,
  int,
  INT_MAX,
  listOf,
  nested,
  oneOf,
  type OptionTable,
  type OptionValues,
  required,
  text,
  withDefault,
} from '@millrace/base'
import { checkClientOptions, CLIENT_OPTIONS } from '@millrace/client'
import type { ClientOptions, IsolationLevel, TracingOptions } from '@millrace/client'
import { GROUP_OPTIONS, nonEmptyText, SUBSCRIBE_OPTIONS } from './group/group-options.ts'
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

export const SCHEDULER_OPTIONS = {
  // The default is small, because V8 lets its heap grow to four times the live data.
  stateBytesMax: withDefault(either(int(0, Number.MAX_SAFE_INTEGER), oneOf([Infinity])), 10 * 1024 * 1024),
  stateDirectory: nonEmptyText('the path of a directory'),
} satisfies OptionTable<SchedulerOptions>

const FETCH_OPTIONS = {
  minBytes: int(0, INT_MAX, 1),
  maxWaitMs: int(0, INT_MAX, 500),
  isBackground: flag(false),
  // With its header, a response of this size fits a buffer of 2 MiB. Larger responses were slower in benchmarks with
  // client and broker on one machine.
  maxBytes: int(1, INT_MAX, 2 * 1024 * 1024 - 64 * 1024),
  partitionMaxBytes: int(1, INT_MAX, 1024 * 1024),
  prefetchBytes: int(1, Number.MAX_SAFE_INTEGER, 8 * 1024 * 1024),
  offsetReset: withDefault(oneOf(['earliest', 'latest', 'error']), null),
  isolationLevel: oneOf(['read_committed', 'read_uncommitted'], 'read_committed'),
  rack: text(''),
  checkCrc: flag(true),
  decompressedBytesMax: int(1, INT_MAX, 128 * 1024 * 1024),
}

const CONSUMER_OPTIONS = {
  ...CLIENT_OPTIONS,
  ...GROUP_OPTIONS,
  ...FETCH_OPTIONS,
  tracing: anything(),
  scheduler: either(flag(), nested(SCHEDULER_OPTIONS, 'an object such as { stateDirectory }')),
} satisfies OptionTable<ConsumerOptions>

/** Other libraries' names for the options of a consumer and its readers. */
export const OTHER_CONSUMER_NAMES = {
  group: 'groupId',
  maxWaitMs: 'maxWaitTimeInMs fetchMaxWaitMs',
  partitionMaxBytes: 'maxBytesPerPartition maxPartitionFetchBytes',
  maxPollIntervalMs: 'rebalanceTimeout',
  isolationLevel: 'readUncommitted',
  assignors: 'partitionAssigners partitionAssignmentStrategy',
  autoCommit: 'enableAutoCommit',
  commitIntervalMs: 'autoCommitInterval autoCommitIntervalMs',
  offsetReset: 'autoOffsetReset',
  "from: 'earliest'": 'fromBeginning autoOffsetReset offsetReset',
}

/** What a reader does when its offset is not in the log. */
export type OffsetReset = 'earliest' | 'latest' | 'error'

/** The consumer's own options, with the defaults filled in. */
export type ResolvedConsumerOptions = OptionValues<typeof FETCH_OPTIONS, ConsumerOptions>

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

export const ASSIGN_OPTIONS = {
  missingTopic: oneOf(['wait', 'error']),
  unfinished: SUBSCRIBE_OPTIONS.unfinished,
  signal: abortSignal(),
} satisfies OptionTable<Pick<ReadOptions, 'missingTopic' | 'unfinished' | 'signal'>>

export const READ_OPTIONS = {
  ...ASSIGN_OPTIONS,
  tracing: oneOf([false]),
  from: anything(),
  until: anything(),
  partitions: listOf(anything()),
} satisfies OptionTable<ReadOptions>

/** What a reader does about a topic that does not exist. */
export type MissingTopic = 'wait' | 'error'

/** One partition to read, for `Consumer.assign`. */
export interface Assignment {
  readonly topic: string
  readonly partition: number
  readonly from: Position
  readonly until?: Position | 'end' | undefined
}

export const ASSIGNMENT_OPTIONS = {
  topic: required(text()),
  partition: anything(),
  from: anything(),
  until: anything(),
} satisfies OptionTable<Assignment>

/** Checks all options, also those of the group. @throws ConfigError */
export function resolveConsumerOptions(options: ConsumerOptions): ResolvedConsumerOptions {
  checkClientOptions('Consumer', CONSUMER_OPTIONS, options, OTHER_CONSUMER_NAMES)
  return applyDefaults(FETCH_OPTIONS, options)
}

/** Whether the application has chosen to go on if records are missing. */
export function skipsGaps({ offsetReset }: ResolvedConsumerOptions): boolean {
  return offsetReset === 'earliest' || offsetReset === 'latest'
}

/** Whether to wait for a missing topic to be created. */
export function shouldWaitForTopics(missingTopic: MissingTopic | undefined, isEndless: boolean): boolean {
  return missingTopic === undefined ? isEndless : missingTopic === 'wait'
}
