/** Looks up where partitions start and stop, and updates their cursors. */
import {
  BrokerError,
  formatEndpoint,
  PartialFailureError,
  partitionName,
  TimeoutError,
} from '@millrace/client'
import type { CallScope, Cluster, IsolationLevel } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import type { PartitionCursor } from './partition-cursor.ts'
import { resolvePositions } from './start-positions.ts'

export interface StartLookupsOptions {
  readonly cluster: Cluster
  readonly isolationLevel: IsolationLevel
  /** How long a lookup may fail before the application gets the error; Infinity: forever. */
  readonly giveUpMs: number
  readonly signal: AbortSignal
  /** Called when the cursor's position is known. `isBeyondEnd`: the reader stops at the log end, and the position is past it. */
  readonly onFound: (cursor: PartitionCursor, isBeyondEnd: boolean) => void
  /** Called when a leader has responded for the partition, even if a seek has made the response obsolete. */
  readonly onAnswered: (cursor: PartitionCursor) => void
  readonly onFailed: (cursor: PartitionCursor, error: Error, askedAtMs: number) => void
  /** Called when a large lookup has timed out because the leader is unavailable. The lookup should be tried again. */
  readonly onUnavailable: StartLookupsOptions['onFailed']
}

/** Timeout for a lookup of several partitions. Longer than most elections take. */
const MULTI_PARTITION_TIMEOUT_MS = 3000
/** A broker that has just started may have to open each log. */
const TIMEOUT_MS_PER_PARTITION = 2
/** A lookup that has timed out is split into this many. Thousands of single lookups would overload the client and the broker. */
const SPLIT_COUNT = 16
/**
 * The timeout of one lookup attempt, for a reader that retries forever. Each attempt must end so that the reader can report that
 * it is still waiting.
 */
const SINGLE_PARTITION_TIMEOUT_MS = 5000

export class StartLookups {
  readonly #cluster: Cluster
  readonly #options: StartLookupsOptions

  constructor(options: StartLookupsOptions) {
    this.#cluster = options.cluster
    this.#options = options
  }

  /**
   * Forms one lookup for each leader, as far as `lookupSizeMax` allows. Partitions without a leader are looked up separately, so
   * that they don't delay the others.
   * @returns the lookups, each with its leader's address as `key`, or with another unique key if it is a part or has no leader
   */
  split(cursors: readonly PartitionCursor[]): { key: string; cursors: PartitionCursor[] }[] {
    const groups = Map.groupBy(cursors, ({ topic, partition, lookupSizeMax }) => {
      const leader = this.#cluster.route(topic, partition)
      return leader === undefined
        ? ''
        : formatEndpoint(leader) + (lookupSizeMax === Infinity ? '' : ` ${lookupSizeMax}`)
    })
    return [...groups].flatMap(([key, group]) => {
      const leaderlessMax = group.length > SPLIT_COUNT ? group.length : 1
      const sizeMax = key === '' ? leaderlessMax : group[0]!.lookupSizeMax
      if (sizeMax === Infinity) return { key, cursors: group }
      const lookups = []
      for (let at = 0; at < group.length; at += sizeMax)
        lookups.push({ key: group[at]!.name, cursors: group.slice(at, at + sizeMax) })
      return lookups
    })
  }

  /** Looks up the start and stop offsets of partitions that have the same leader. Never rejects. */
  async resolve(cursors: readonly PartitionCursor[]): Promise<void> {
    // Copy each cursor's start and stop, because a seek may change the cursors before the responses arrive.
    const targets = cursors.map((cursor) => {
      const { generation, unresolvedStart: start, unresolvedEnd: until } = cursor
      return { cursor, generation, start, until }
    })
    for (const cursor of cursors) cursor.request = targets
    const askedAtMs = this.#cluster.env.clock.monoMs()
    try {
      const scope = this.#lookupScope(cursors)
      const queries = cursors.flatMap(({ topic, partition, unresolvedStart }) =>
        unresolvedStart === null ? [] : [{ topic, partition, at: unresolvedStart }],
      )
      const endQueries = cursors.flatMap(({ topic, partition, unresolvedEnd }) =>
        unresolvedEnd === null ? [] : [{ topic, partition, at: unresolvedEnd }],
      )
      const { isolationLevel } = this.#options
      const starts = await resolvePositions(this.#cluster, queries, scope, isolationLevel)
      const ends = await resolvePositions(this.#cluster, endQueries, scope, isolationLevel)
      for (const { cursor, generation, start, until } of targets) {
        const offset = start === null ? undefined : starts.shift()
        const end = until === null ? undefined : ends.shift()
        if (end !== undefined) this.#onEndResolved(cursor, end)
        if (cursor.generation === generation) {
          if (offset !== undefined) cursor.onStartResolved(offset)
          // A position beyond the end must be reported. Otherwise it would look as if everything had been read.
          this.#options.onFound(cursor, until === 'latest' && end !== undefined && cursor.position > end)
        }
        this.#options.onAnswered(cursor)
      }
    } catch (error) {
      if (cursors.length > 1 && error instanceof TimeoutError) {
        this.#onTimeout(cursors, error, askedAtMs)
      } else if (!this.#options.signal.aborted) {
        for (const { cursor, generation } of targets) {
          const failure = errorForPartition(cursor, error as Error)
          if (failure !== null && cursor.generation === generation)
            this.#options.onFailed(cursor, failure, askedAtMs)
        }
      }
    } finally {
      for (const cursor of cursors) cursor.onRequestEnd(targets)
    }
  }

  /** Makes the next lookups smaller, unless the partitions are many and their leader is unavailable, so that it wouldn't help. */
  #onTimeout(cursors: readonly PartitionCursor[], error: TimeoutError, askedAtMs: number): void {
    const isUnreachable =
      error.cause instanceof BrokerError && error.cause.errorCode === ErrorCode.NETWORK_EXCEPTION
    for (const cursor of cursors) {
      const isUnavailable = isUnreachable || this.#cluster.route(cursor.topic, cursor.partition) === undefined
      if (isUnavailable && cursors.length > SPLIT_COUNT) this.#options.onUnavailable(cursor, error, askedAtMs)
      else cursor.lookupSizeMax = Math.ceil(cursors.length / SPLIT_COUNT)
    }
  }

  /** A lookup for several partitions gets a short timeout, because one unavailable partition may hold up the others. */
  #lookupScope(cursors: readonly PartitionCursor[]): CallScope {
    const { giveUpMs } = this.#options
    const isBrief = cursors.length > 1 || giveUpMs === Infinity
    const multiMs = MULTI_PARTITION_TIMEOUT_MS + cursors.length * TIMEOUT_MS_PER_PARTITION
    const timeoutMs = isBrief
      ? Math.min(giveUpMs, cursors.length > 1 ? multiMs : SINGLE_PARTITION_TIMEOUT_MS)
      : giveUpMs
    return this.#cluster.scope({ timeoutMs, signal: this.#options.signal })
  }

  /** A leader never reports a stale end offset (KIP-207), so a lower end than before means that records were lost. */
  #onEndResolved(cursor: PartitionCursor, endOffset: number): void {
    const { topic, partition, endOffset: known } = cursor
    if (!cursor.onEndResolved(endOffset)) return
    const message = 'the log ends before the end that was to be read up to: its records were lost'
    this.#cluster.warnings.warn(`end:${partitionName(cursor)}:${known}`, message, {
      topic,
      partition,
      endOffset,
      formerEndOffset: known,
    })
  }
}

/** Extracts this partition's error from a failed lookup. @returns null if only other partitions failed */
function errorForPartition(cursor: PartitionCursor, error: Error): Error | null {
  if (!(error instanceof PartialFailureError)) return error
  return error.failures.get(partitionName(cursor)) ?? null
}
