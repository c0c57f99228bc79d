/** Finds offsets by position or time: ListOffsets at the leaders of the partitions. */
import { leaderEpoch, timestampMs } from '@millrace/base'
import type { LeaderEpoch, Offset, TimestampMs } from '@millrace/base'
import { ConfigError, MillraceError } from '../errors.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { requestByLeader } from './by-leader.ts'
import { partitionName } from './topic-partition.ts'
import type { TopicPartition } from './topic-partition.ts'
import type { Cluster } from './cluster.ts'
import { versionOf } from './link.ts'
import { resultOrError } from './batch-operation.ts'
import { requireArray } from '../admin/require-list.ts'

/**
 * `read_committed` ignores the records of open and aborted transactions. The log then ends at its last stable offset,
 * where the first open transaction begins. `read_uncommitted` counts all records.
 */
export type IsolationLevel = 'read_committed' | 'read_uncommitted'

/**
 * `earliest`: the first record in the log. `latest`: just after the last record that may be read. `maxTimestamp`: the
 * record with the greatest timestamp (KIP-734). A timestamp: the first record that is not older than that time, given
 * in ms since 1970 or a Date.
 */
export type OffsetSpec = 'earliest' | 'latest' | 'maxTimestamp' | { readonly timestamp: number | Date }

export interface OffsetQuery extends TopicPartition {
  readonly at: OffsetSpec
  /**
   * For each of these offsets, the broker counts the transaction markers and aborted records between it and the offset that the
   * query finds. To leave them out of a group's lag, pass the group's committed offset here, with `at: 'latest'`.
   */
  readonly skippedFrom?: readonly number[] | undefined
}

/**
 * The offsets in a range that readers skip: the markers of transactions, and aborted records. Only Millrace counts
 * them, and only in about the first 256 KiB of the range. So `count` may be too low, but never too high.
 */
export interface SkippedOffsets {
  readonly count: number
  /**
   * The first offset in the range that may hold a readable record. All earlier offsets in the range are
   * transaction markers or aborted records.
   */
  readonly nextOffset: number
}

export interface FoundOffset extends TopicPartition {
  /** The offset found; −1 if a lookup by time found no record at or after that time. */
  readonly offset: Offset
  /** Timestamp of the record, for a lookup by time; −1 otherwise. */
  readonly timestamp: TimestampMs
  readonly leaderEpoch: LeaderEpoch
  /**
   * One entry for each `skippedFrom` offset of the query. It covers the range from there to `offset`, or to the
   * log end if `offset` is −1.
   */
  readonly skipped?: readonly SkippedOffsets[]
}

const LATEST = -1
const EARLIEST = -2
const MAX_TIMESTAMP = -3
/** The first version with `MAX_TIMESTAMP` (KIP-734). Older ones treat −3 as a time and return the first record. */
const MAX_TIMESTAMP_VERSION = 7
const MAX_TIMESTAMP_ERROR_TEXT =
  'the broker is too old to find the record with the greatest timestamp: that takes Apache Kafka 3.0 or newer'
const ISOLATION_LEVEL_IDS: Readonly<Record<IsolationLevel, number>> = {
  read_uncommitted: 0,
  read_committed: 1,
}

/** @returns the level's number in requests @throws ConfigError for an unknown level */
export function isolationLevelId(level: IsolationLevel): number {
  if (Object.hasOwn(ISOLATION_LEVEL_IDS, level)) return ISOLATION_LEVEL_IDS[level]
  const given = JSON.stringify(level)
  throw new ConfigError(`isolationLevel must be 'read_committed' or 'read_uncommitted', not ${given}`)
}

/** Looks up offsets at the partition leaders. Results are in the order of `queries`. */
export async function listOffsets(
  cluster: Cluster,
  queries: readonly OffsetQuery[],
  scope: CallScope,
  isolationLevel: IsolationLevel = 'read_committed',
): Promise<FoundOffset[]> {
  requireArray('listOffsets', queries, { topic: 'orders', partition: 0, at: 'latest' })
  const isolation = isolationLevelId(isolationLevel)
  if (queries.some(({ at }) => at === undefined || !Number.isSafeInteger(toWireTimestamp(at))))
    throw new ConfigError(
      "at must be 'earliest', 'latest', 'maxTimestamp' or { timestamp } with a valid time",
    )
  if (queries.some(({ skippedFrom }) => skippedFrom?.every(Number.isSafeInteger) === false))
    throw new ConfigError('skippedFrom must be a list of offsets')
  const found: FoundOffset[] = []
  const requests = splitIntoRounds(queries).map(async (indexes) => {
    const asked = indexes.map((index) => queries[index]!)
    const results = await listOffsetsRound(cluster, asked, scope, isolation)
    for (const [at, index] of indexes.entries()) found[index] = fillSkippedCounts(results[at]!, asked[at]!)
  })
  await Promise.all(requests)
  return found
}

/** Defaults missing counts to zero. A broker omits them if no offsets are skipped, or if it does not support counting. */
function fillSkippedCounts(
  { skipped = [], ...found }: FoundOffset,
  { skippedFrom }: OffsetQuery,
): FoundOffset {
  if (skippedFrom === undefined) return found
  return { ...found, skipped: skippedFrom.map((nextOffset, i) => skipped[i] ?? { count: 0, nextOffset }) }
}

/** Splits the queries' indexes into rounds, because a request can name each partition only once. */
function splitIntoRounds(queries: readonly OffsetQuery[]): number[][] {
  const together: number[][] = []
  const timesAsked = new Map<string, number>()
  for (const [index, query] of queries.entries()) {
    const name = partitionName(query)
    const round = timesAsked.get(name) ?? 0
    timesAsked.set(name, round + 1)
    ;(together[round] ??= []).push(index)
  }
  return together
}

async function listOffsetsRound(
  cluster: Cluster,
  queries: readonly OffsetQuery[],
  scope: CallScope,
  isolationLevel: number,
): Promise<FoundOffset[]> {
  return await requestByLeader(cluster, 'list offsets', scope, queries, async (leader, asked, signal) => {
    const request = {
      isolationLevel,
      topics: [...Map.groupBy(asked, (query) => query.topic)].map(([name, partitions]) => ({
        name,
        partitions: partitions.map((query) => ({
          partitionIndex: query.partition,
          currentLeaderEpoch:
            cluster.metadata.partition(name, query.partition)?.leaderEpoch ?? leaderEpoch(-1),
          timestamp: timestampMs(toWireTimestamp(query.at)),
          skippedFrom: (query.skippedFrom ?? []) as readonly Offset[],
        })),
      })),
    }
    const link = await cluster.link(leader, { signal })
    if (
      asked.some(({ at }) => at === 'maxTimestamp') &&
      versionOf(link, 'ListOffsets') < MAX_TIMESTAMP_VERSION
    )
      throw new MillraceError('UNSUPPORTED_VERSION', MAX_TIMESTAMP_ERROR_TEXT)
    const timeoutMs = cluster.options.requestTimeoutMs
    const response = await link.request('ListOffsets', request, { signal, timeoutMs })
    return new Map(
      response.topics.flatMap(({ name: topic, partitions }) =>
        partitions.map(
          ({ partitionIndex: partition, errorCode, offset, timestamp, leaderEpoch: epoch, skipped }) => {
            const name = partitionName({ topic, partition })
            const found = { topic, partition, offset, timestamp, leaderEpoch: epoch, skipped }
            return [
              name,
              resultOrError(
                errorCode,
                `list offsets of ${name}`,
                null,
                () => found,
                cluster.needs('describe', { topic }),
              ),
            ] as const
          },
        ),
      ),
    )
  })
}

function toWireTimestamp(at: OffsetSpec): number {
  switch (at) {
    case 'earliest':
      return EARLIEST
    case 'latest':
      return LATEST
    case 'maxTimestamp':
      return MAX_TIMESTAMP
    default:
      // Clamp to 0, because ListOffsets gives negative timestamps special meanings, such as −1 for the log end.
      return Math.max(0, Math.ceil(Number(at.timestamp)))
  }
}
