/** Finds the start and end offsets of partitions, as far as they are available during an outage. */
import { type Admin, MillraceError, type TopicPartition, partitionName } from '@millrace/client'

export interface PartitionRange {
  readonly startOffset: number
  readonly endOffset: number
}

export interface PlacedPartition extends TopicPartition {
  readonly leader: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
}

/**
 * Timeout for under-replicated partitions. A new leader with enough replicas learns its high watermark sooner
 * than this.
 */
const PATIENCE_MS = 5000

/**
 * A new leader reports no end offset until `min.insync.replicas` are in sync, which can take as long as the outage. So
 * under-replicated partitions are queried separately, grouped by ISR size, and with a short timeout.
 *
 * @returns ranges by `partitionName`, without the partitions that have no leader or timed out
 */
export async function partitionRanges(
  admin: Admin,
  partitions: readonly PlacedPartition[],
  timeoutMs: number,
): Promise<Map<string, PartitionRange>> {
  const led = partitions.filter(({ leader }) => leader >= 0)
  const bySize = Map.groupBy(led, ({ isr, replicas }) => (isr.length < replicas.length ? isr.length : 'all'))
  const found = [...bySize].map(async ([inSync, places]) => {
    if (inSync === 'all') return await rangesOf(admin, places, timeoutMs)
    try {
      return await rangesOf(admin, places, Math.min(timeoutMs, PATIENCE_MS))
    } catch (error) {
      if (error instanceof MillraceError && error.code === 'TIMEOUT') return []
      throw error
    }
  })
  return new Map((await Promise.all(found)).flat())
}

async function rangesOf(
  admin: Admin,
  places: readonly TopicPartition[],
  timeoutMs: number,
): Promise<[string, PartitionRange][]> {
  const offsetsAt = (at: 'beginning' | 'end') =>
    admin.listOffsets(
      places.map(({ topic, partition }) => ({ topic, partition, at })),
      { timeoutMs },
    )
  const [starts, ends] = await Promise.all([offsetsAt('beginning'), offsetsAt('end')])
  return places.map((place, index) => [
    partitionName(place),
    { startOffset: starts[index]!.offset, endOffset: ends[index]!.offset },
  ])
}
