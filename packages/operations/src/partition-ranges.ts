/** Finds the start and end offsets of partitions. During an outage, unavailable partitions are left out of the result. */
import { type Admin, MillraceError, partitionName, type TopicPartition } from '@millrace/client'
import { notDueTimestamp, type RangeEnd } from './lag.ts'

export interface PartitionRange {
  readonly startOffset: number
  readonly endOffset: number
  /**
   * The number of transaction markers and aborted records at or after the query's `readOffset`. Set only if the
   * query has a `readOffset`.
   */
  readonly skipped?: number
  /**
   * The number of offsets from `endOffset` to the high watermark. `read_committed` consumers can't read them yet, because a
   * transaction is open. Set only if the query has a `readOffset`.
   */
  readonly held?: number
  /** In a retry topic, the end of the records whose retry delay has passed. Set only if the query has a `delayMs`. */
  readonly dueEnd?: RangeEnd | undefined
}

export interface PartitionQuery extends TopicPartition {
  readonly leader: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  /** The offset that a group has committed. */
  readonly readOffset?: number | undefined
  /** The retry delay, if the topic is a retry topic of the group that committed `readOffset`. */
  readonly delayMs?: number | null
}

/** Long enough for a new leader to learn its high watermark, provided that it has enough in-sync replicas. */
const UNDER_REPLICATED_TIMEOUT_MS = 5000

/** @returns ranges by `partitionName`, without the partitions that have no leader or timed out */
export async function fetchOffsetRanges(
  admin: Admin,
  partitions: readonly PartitionQuery[],
  timeoutMs: number,
): Promise<Map<string, PartitionRange>> {
  const { found } = await queryLeaders(partitions, timeoutMs, (targets, limitMs) =>
    listOffsetRanges(admin, targets, limitMs),
  )
  return new Map(found)
}

/**
 * A new leader reports no end offset until `min.insync.replicas` are in sync, which can take as long as the outage. So
 * under-replicated partitions are queried separately, grouped by ISR size, and with a short timeout.
 *
 * @returns the responses, and the partitions that have no leader or timed out
 */
export async function queryLeaders<Found>(
  partitions: readonly PartitionQuery[],
  timeoutMs: number,
  query: (targets: readonly PartitionQuery[], timeoutMs: number) => Promise<Found[]>,
): Promise<{ readonly found: Found[]; readonly unseen: PartitionQuery[] }> {
  const led = partitions.filter(({ leader }) => leader >= 0)
  let unseen = partitions.filter(({ leader }) => leader < 0)
  const bySize = Map.groupBy(led, ({ isr, replicas }) => (isr.length < replicas.length ? isr.length : 'all'))
  const asked = [...bySize].map(async ([inSync, targets]) => {
    if (inSync === 'all') return await query(targets, timeoutMs)
    try {
      return await query(targets, Math.min(timeoutMs, UNDER_REPLICATED_TIMEOUT_MS))
    } catch (error) {
      if (!(error instanceof MillraceError) || error.code !== 'TIMEOUT') throw error
      unseen = unseen.concat(targets)
      return []
    }
  })
  const found = (await Promise.all(asked)).flat()
  return { found, unseen }
}

async function listOffsetRanges(
  admin: Admin,
  targets: readonly PartitionQuery[],
  timeoutMs: number,
): Promise<[string, PartitionRange][]> {
  const offsetsAt = (at: 'earliest' | 'latest') =>
    admin.listOffsets(
      targets.map(({ topic, partition, readOffset }) => {
        const skippedFrom = at === 'latest' && readOffset !== undefined ? [readOffset] : undefined
        return { topic, partition, at, skippedFrom }
      }),
      { timeoutMs },
    )
  // Fetch high watermarks before last stable offsets, or records written in between would look like an open transaction.
  const read = targets.filter(({ readOffset }) => readOffset !== undefined)
  const queries = read.map(({ topic, partition }) => ({ topic, partition, at: 'latest' as const }))
  const written =
    read.length === 0
      ? []
      : await admin.listOffsets(queries, { timeoutMs, isolationLevel: 'read_uncommitted' })
  const highWatermarks = new Map(written.map((found) => [partitionName(found), found.offset]))
  const [starts, ends] = await Promise.all([offsetsAt('earliest'), offsetsAt('latest')])
  const dueEnds = await listDueEndOffsets(admin, read, timeoutMs)
  return targets.map((target, index) => {
    const { offset: endOffset, skipped } = ends[index]!
    const range = { startOffset: starts[index]!.offset, endOffset }
    const name = partitionName(target)
    const highWatermark = highWatermarks.get(name)
    if (highWatermark === undefined) return [name, range]
    // `skipped` is a Millrace extension, so it is missing in Apache Kafka's responses.
    return [
      name,
      {
        ...range,
        skipped: skipped?.[0]!.count ?? 0,
        held: Math.max(0, highWatermark - endOffset),
        dueEnd: dueEnds.get(name),
      },
    ]
  })
}

async function listDueEndOffsets(
  admin: Admin,
  targets: readonly PartitionQuery[],
  timeoutMs: number,
): Promise<Map<string, RangeEnd>> {
  const queries = targets.flatMap(({ topic, partition, readOffset = 0, delayMs }) =>
    delayMs
      ? {
          topic,
          partition,
          at: { timestamp: notDueTimestamp(Date.now(), delayMs) },
          skippedFrom: [readOffset],
        }
      : [],
  )
  const found = queries.length === 0 ? [] : await admin.listOffsets(queries, { timeoutMs })
  return new Map(
    found.map((end) => [partitionName(end), { offset: end.offset, skipped: end.skipped![0]!.count }]),
  )
}
