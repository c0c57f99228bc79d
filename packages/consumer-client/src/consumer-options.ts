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

/** Only `bootstrap` is required; the defaults are for throughput. */
export interface ConsumerOptions extends ClientOptions, GroupOptions, TracingOptions {
  /** A broker answers when it has this much, or after `maxWaitMs`. Default 1: at once when there is anything. */
  readonly minBytes?: number | undefined
  /** How long a broker may wait for `minBytes`. Default 500. */
  readonly maxWaitMs?: number | undefined
  /** Most that one answer carries; a batch is always whole, however large. Default 2,031,616; more for far networks. */
  readonly maxBytes?: number | undefined
  /** Most that one answer carries of one partition. Default 1,048,576. */
  readonly partitionMaxBytes?: number | undefined
  /** Memory of a reader for what was fetched ahead or is being fetched. Default 8,388,608. */
  readonly prefetchBytes?: number | undefined
  /**
   * Where to go on when the next offset is not there. With `error`, iteration throws an OffsetOutOfRangeError. With `earliest` or
   * `latest`, a log that was cut back after a failure is read on from there. Default: `error` for `read` and `assign`; for
   * `subscribe`, `latest` with `from: 'end'`, else `earliest`.
   */
  readonly offsetReset?: OffsetReset | undefined
  /**
   * `read_committed`, the default: records of aborted transactions are passed over, and those of open ones waited for, with all
   * that stands behind them. `read_uncommitted`: everything is delivered as soon as it is replicated.
   */
  readonly isolationLevel?: IsolationLevel | undefined
  /**
   * Where this consumer runs, in the words of `broker.rack`. Apache Kafka with a `replica.selector.class` then lets it read from a
   * replica there (KIP-392). Default: none, leaders are read.
   */
  readonly rack?: string | undefined
  /** Whether the checksum of each batch is compared. Default true. */
  readonly checkCrc?: boolean | undefined
  /** A compressed batch that unpacks to more is refused. Default 134,217,728. */
  readonly decompressedBytesMax?: number | undefined
}

/** What becomes of the message that a loop had when it was left, by `break` or by an error. */
export type Unfinished = 'done' | 'again'

export type OffsetReset = 'earliest' | 'latest' | 'error'

/** `ConsumerOptions` of its own, with the defaults filled in. */
export type ResolvedConsumerOptions = {
  readonly [
    Key in Exclude<keyof ConsumerOptions, keyof ClientOptions | keyof GroupOptions | keyof TracingOptions>
  ]-?: NonNullable<ConsumerOptions[Key]>
}

/** An offset, the first record that is not older than a time, or one of the ends of the log. */
export type Position =
  | 'beginning'
  | 'end'
  | { readonly offset: number }
  | { readonly timestamp: number | Date }

export interface ReadOptions {
  /** `false`: this reader makes no spans, although its consumer has `tracing`. For replays of old records. */
  readonly tracing?: false | undefined
  /**
   * Where each partition starts. A time beyond the last record means the end. Or an offset for each partition, as
   * `reader.positions` gives them: those without one start at their beginning.
   */
  readonly from: Position | PartitionOffsets
  /**
   * Where each partition stops, as it is when reading starts; iteration ends when all have. Default: never, new records
   * are waited for. Where a partition has lost its end since then, as a leader without a replica may that does not flush
   * (`log.flush.policy=os`), it stops where it ends now; an offset is waited for all the same.
   */
  readonly until?: Position | undefined
  /** Only these partitions, of one topic; default: all, and those that are added later from their beginning. */
  readonly partitions?: readonly number[] | undefined
  /**
   * What to do about a topic that does not exist. `wait`: until it does, and then from its beginning unless `from` has an
   * offset or a time; the default without `until`. `error`: iteration throws after `unknownTopicTimeoutMs`.
   */
  readonly missingTopic?: MissingTopic | undefined
  /** The message that a loop had when it was left: with `done`, the default, a new loop goes on behind it; `again` delivers it again. */
  readonly unfinished?: Unfinished | undefined
  /** Aborting makes iteration throw the signal's reason. */
  readonly signal?: AbortSignal | undefined
}

export type MissingTopic = 'wait' | 'error'

/** One partition to read, for `Consumer.assign`. */
export interface Assignment {
  readonly topic: string
  readonly partition: number
  readonly from: Position
  readonly until?: Position | undefined
}

const DEFAULTS: ResolvedConsumerOptions = {
  minBytes: 1,
  maxWaitMs: 500,
  // With its header, an answer fits a buffer of 2 MiB; larger ones measured slower on the same machine.
  maxBytes: 2 * 1024 * 1024 - 64 * 1024,
  partitionMaxBytes: 1024 * 1024,
  prefetchBytes: 8 * 1024 * 1024,
  offsetReset: 'error',
  isolationLevel: 'read_committed',
  rack: '',
  checkCrc: true,
  decompressedBytesMax: 128 * 1024 * 1024,
}

/** Without those of groups. */
export const CONSUMER_OPTION_NAMES: readonly string[] = [
  ...CLIENT_OPTION_NAMES,
  'tracing',
  ...Object.keys(DEFAULTS),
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

/** @throws ConfigError naming the option and what it accepts */
export function resolveConsumerOptions(options: ConsumerOptions): ResolvedConsumerOptions {
  const resolved = withDefaults(DEFAULTS, options)
  requireBetween('minBytes', resolved.minBytes, 0, INT32_MAX)
  requireBetween('maxWaitMs', resolved.maxWaitMs, 0, INT32_MAX)
  requireBetween('maxBytes', resolved.maxBytes, 1, INT32_MAX)
  requireBetween('partitionMaxBytes', resolved.partitionMaxBytes, 1, INT32_MAX)
  requireBetween('prefetchBytes', resolved.prefetchBytes, 1, Number.MAX_SAFE_INTEGER)
  requireBetween('decompressedBytesMax', resolved.decompressedBytesMax, 1, INT32_MAX)
  isolationLevelId(resolved.isolationLevel)
  if (typeof resolved.rack !== 'string')
    throw new ConfigError(`rack must be a name such as 'eu-west-1a', not ${JSON.stringify(resolved.rack)}`)
  if (!['earliest', 'latest', 'error'].includes(resolved.offsetReset)) {
    const given = JSON.stringify(resolved.offsetReset)
    throw new ConfigError(`offsetReset must be 'earliest', 'latest' or 'error', not ${given}`)
  }
  return resolved
}

/** @throws ConfigError for a position that cannot be one */
export function requirePosition(option: string, position: Position): void {
  if (position === 'beginning' || position === 'end') return
  if (typeof position === 'object' && position !== null) {
    if ('offset' in position && Number.isSafeInteger(position.offset) && position.offset >= 0) return
    if ('timestamp' in position && Number.isSafeInteger(Number(position.timestamp))) return
  }
  const given = JSON.stringify(position)
  throw new ConfigError(`${option} must be 'beginning', 'end', { offset } or { timestamp }, not ${given}`)
}

/** @throws ConfigError for another value @returns whether a topic that does not exist is waited for */
export function waitsForTopics(missingTopic: MissingTopic | undefined, isEndless: boolean): boolean {
  if (missingTopic === undefined) return isEndless
  if (missingTopic === 'wait' || missingTopic === 'error') return missingTopic === 'wait'
  throw new ConfigError(`missingTopic must be 'wait' or 'error', not ${JSON.stringify(missingTopic)}`)
}

/** @throws ConfigError for another value */
export function requireUnfinished(unfinished: Unfinished | undefined): void {
  if (unfinished === undefined || unfinished === 'done' || unfinished === 'again') return
  throw new ConfigError(`unfinished must be 'done' or 'again', not ${JSON.stringify(unfinished)}`)
}
