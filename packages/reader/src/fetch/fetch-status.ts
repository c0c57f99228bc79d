/** Reports a fetcher's waits and resets: each gets one warning, and shows in `status()` while it lasts. */
import { messageOf } from '@millrace/base'
import { BrokerError, partitionName } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import { WARN_AFTER_MS } from '../wait-timeout.ts'
import { monotonicToWallMs } from '../reader-status.ts'
import type { ReaderReset, ReaderWait } from '../reader-status.ts'
import type { PartitionCursor } from './partition-cursor.ts'
import type { RepairWait } from './repair-wait.ts'

type FetchPosition = Pick<PartitionCursor, 'topic' | 'partition' | 'fetchOffset'>

const RESET_REMEDY =
  ". If retention has deleted unread records, they are skipped: raise the topic's retention.ms or retention.bytes, or set offsetReset: 'error' to stop instead"

export class FetchStatus {
  /** The time at which a broker last responded to a fetch; null before the first response. */
  answeredAtMs: number | null = null
  lastReset: ReaderReset | null = null
  readonly #cluster: Cluster
  /** If true, this class does not warn about missing topics, because the group member does. */
  readonly #isInGroup: boolean

  constructor(cluster: Cluster, isInGroup: boolean) {
    this.#cluster = cluster
    this.#isInGroup = isInGroup
  }

  /**
   * Called for each fetch response. The first call warns if no broker is in the consumer's `rack`. Without the warning, the only
   * sign of a misspelled rack would be cross-rack traffic.
   */
  onResponse(rack: string): void {
    const { env, metadata, warnings } = this.#cluster
    const isFirst = this.answeredAtMs === null
    this.answeredAtMs = env.clock.monoMs()
    if (!isFirst || rack === '') return
    const racks = new Set(metadata.brokers.flatMap((broker) => broker.rack ?? []))
    if (racks.size === 0 || racks.has(rack)) return
    const message = `no running broker is in rack ${rack}, so the consumer reads from leaders. The brokers' racks are ${[...racks].sort().join(', ')}`
    warnings.warn('rack', message, { rack })
  }

  /** Records a failure that will be retried. */
  onFailure(cursor: PartitionCursor, error: Error, nowMs: number): void {
    cursor.lastError = error
    if (nowMs - cursor.failingSinceMs < WARN_AFTER_MS) return
    const wait = this.#describeFailureWait(cursor, error)
    if (wait.for === 'topic' && this.#isInGroup) return
    const { topic, partition } = cursor
    const cause = wait.for === 'broker' ? 'outage' : `${wait.for}:${topic}`
    this.#cluster.warnings.warn(cause, `the consumer is waiting: ${wait.message}`, {
      topic,
      partition,
      error,
    })
  }

  /** Records a corrupt batch that will be fetched again. */
  onCorrupt(cursor: PartitionCursor, wait: RepairWait, nowMs: number): void {
    if (nowMs - wait.sinceMs < WARN_AFTER_MS) return
    const { topic, partition, message } = this.#describeRepairWait(cursor, wait)
    const cause = `repair:${cursor.name}:${wait.offset}`
    this.#cluster.warnings.warn(cause, `the consumer is waiting: ${message}`, { topic, partition })
  }

  /** Clears the partition's warnings. Must be called before the cursor resets its failure count. */
  onSuccess(cursor: PartitionCursor): void {
    if (cursor.failures === 0) return
    const { warnings } = this.#cluster
    for (const cause of ['outage', `topic:${cursor.topic}`, `leader:${cursor.topic}`]) warnings.clear(cause)
  }

  onOutOfRange(cursor: FetchPosition, to: 'earliest' | 'latest'): void {
    this.onReset(cursor, to, `has no offset ${cursor.fetchOffset} (any more)`, RESET_REMEDY)
  }

  /** Records an offset reset and warns about it. @param reason why the old position is no longer valid @param remedy ends the warning */
  onReset(cursor: FetchPosition, to: ReaderReset['to'], reason: string, remedy = ''): void {
    const { env, events, warnings } = this.#cluster
    const { topic, partition, fetchOffset: offset } = cursor
    this.lastReset = { at: env.clock.wallMs(), topic, partition, offset, to }
    if (typeof to === 'string') events.publish('offset-reset', { topic, partition, offset, to })
    const name = partitionName(cursor)
    const target = typeof to === 'string' ? `the ${to} offset` : `offset ${to}`
    warnings.warn(
      `reset:${name}:${offset}`,
      `${name} ${reason}: reading goes on at ${target}${remedy}`,
      this.lastReset,
    )
  }

  listWaits(cursors: Iterable<PartitionCursor>): ReaderWait[] {
    return [...cursors].flatMap((cursor) => {
      if (cursor.isPaused) return []
      const { failures, lastError, repairWait } = cursor
      if (failures === 0 && repairWait?.offset === cursor.position)
        return this.#describeRepairWait(cursor, repairWait)
      return failures === 0 || lastError === null
        ? this.#transactionWaits(cursor)
        : this.#describeFailureWait(cursor, lastError)
    })
  }

  #describeRepairWait(
    { topic, partition, name }: PartitionCursor,
    { offset, sinceMs }: RepairWait,
  ): ReaderWait {
    const message = `${name} has a corrupt batch at offset ${offset}, which the broker may still repair`
    return {
      for: 'leader',
      since: monotonicToWallMs(this.#cluster.env.clock, sinceMs),
      topic,
      partition,
      message,
    }
  }

  /** Reports an open transaction that has blocked the partition for `WARN_AFTER_MS`. Shorter waits are normal. */
  #transactionWaits({
    topic,
    partition,
    fetchOffset,
    readableEnd,
    endOffset,
    heldBack,
  }: PartitionCursor): ReaderWait[] {
    const { clock } = this.#cluster.env
    const { offset, count, sinceMs } = heldBack
    const isBlocked = offset === readableEnd && fetchOffset >= offset && offset < endOffset
    if (!isBlocked || clock.monoMs() - sinceMs < WARN_AFTER_MS) return []
    const message = `an open transaction holds back ${partitionName({ topic, partition })} from offset ${offset} to ${offset + count - 1}: millrace transaction list names it`
    return [{ for: 'transaction', since: monotonicToWallMs(clock, sinceMs), topic, partition, message }]
  }

  #describeFailureWait({ topic, partition, failingSinceMs }: PartitionCursor, error: Error): ReaderWait {
    const { env, metadata } = this.#cluster
    const location = { since: monotonicToWallMs(env.clock, failingSinceMs), topic, partition }
    if (metadata.isMissing(topic, partition))
      return { for: 'topic', ...location, message: `${partitionName(location)} does not exist` }
    return { for: error instanceof BrokerError ? 'leader' : 'broker', ...location, message: messageOf(error) }
  }
}
