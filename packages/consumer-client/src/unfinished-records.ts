/**
 * Counts and reads the records of a topic that a share group has not finished, for one call of `Jobs`. It reads with plain
 * fetches, so it acquires nothing.
 */
import { BrokerError, describeShareProgress, listOffsets, MillraceError } from '@millrace/client'
import type { IsolationLevel, ShareProgress, ShareProgressQuery } from '@millrace/client'
import type { DeadLetterHost } from '@millrace/handlers'
import type { Message } from '@millrace/reader'

export type RawRecord = Message<Buffer | null, Buffer | null>
type RecordState = 'waiting' | 'active' | 'unknown'

interface UnfinishedRange {
  readonly firstOffset: number
  readonly endOffset: number
  readonly state: RecordState
}

export interface UnfinishedPartition {
  readonly topic: string
  readonly partition: number
  /** Includes the active records if their number is unknown. */
  readonly waiting: number
  readonly active: number | null
  /** In ascending order. They may contain transaction markers and aborted records. */
  readonly ranges: readonly UnfinishedRange[]
}

/** To get past more unwanted offsets than this, a new fetch is cheaper than reading them. */
const SKIPPED_OFFSETS_MAX = 1000
const READER_OPTIONS = { offsetReset: 'earliest', minBytes: 1, prefetchBytes: 1024 * 1024 } as const

export class UnfinishedRecords {
  readonly #host: DeadLetterHost
  readonly #group: string
  readonly #signal: AbortSignal
  readonly #isolationLevel: IsolationLevel

  constructor(host: DeadLetterHost, group: string, signal: AbortSignal) {
    this.#host = host
    this.#group = group
    this.#signal = signal
    this.#isolationLevel = host.options.isolationLevel ?? 'read_committed'
  }

  /** @returns no partitions if the topic does not exist @throws BrokerError if it is hidden from this client */
  async describe(
    topic: string,
    {
      rangesMax,
      rangesFrom = 0,
      only,
    }: Pick<ShareProgressQuery, 'rangesMax'> & { rangesFrom?: number; only?: number },
  ): Promise<UnfinishedPartition[]> {
    const { cluster } = this.#host
    const scope = cluster.scope({ signal: this.#signal })
    await cluster.retrying(`look up topic ${topic}`, scope, () => cluster.refresh([topic]))
    const errorCode = cluster.metadata.topicError(topic)
    const error =
      errorCode && new BrokerError(errorCode, `topic ${topic}`, null, cluster.needs('read', { topic }))
    if (error && error.code === 'TOPIC_AUTHORIZATION_FAILED') throw error
    const all = cluster.metadata.topic(topic)?.partitions.map(({ partition }) => partition) ?? []
    const partitions = all.filter((partition) => partition === (only ?? partition))
    if (partitions.length === 0) return []
    const query = { group: this.#group, topic, partitions, rangesMax, rangesFrom }
    const progress = await describeShareProgress(cluster, query, scope)
    const unreadFrom = progress.map(({ inFlight, startOffset }) =>
      Math.max(rangesFrom, inFlight?.endOffset ?? startOffset),
    )
    const bounds = await listOffsets(
      cluster,
      partitions.flatMap((partition, at) => [
        { topic, partition, at: 'earliest' as const },
        { topic, partition, at: 'latest' as const, skippedFrom: [unreadFrom[at]!] },
      ]),
      scope,
      this.#isolationLevel,
    )
    return progress.map((each, at) => {
      const [start, end] = [bounds[2 * at]!, bounds[2 * at + 1]!]
      const log = { startOffset: start.offset, endOffset: end.offset, skippedCount: end.skipped![0]!.count }
      return { topic, partition: each.partition, ...summarize(each, unreadFrom[at]!, log) }
    })
  }

  /** Yields the records of the partition's ranges in the order of their offsets. Leave the loop when you have enough. */
  async *read({ topic, partition, ranges }: UnfinishedPartition): AsyncGenerator<[RawRecord, RecordState]> {
    for (let first = 0, last = 0; first < ranges.length; first = last = last + 1) {
      while ((ranges[last + 1]?.firstOffset ?? Infinity) - ranges[last]!.endOffset <= SKIPPED_OFFSETS_MAX)
        last++
      const span = {
        from: { offset: ranges[first]!.firstOffset },
        until: { offset: ranges[last]!.endOffset },
      }
      await using reader = this.#host.read(
        topic,
        { ...span, partitions: [partition], tracing: false, signal: this.#signal },
        { ...READER_OPTIONS, isolationLevel: this.#isolationLevel },
      )
      let at = first
      for await (const batch of reader.batches()) {
        for (const record of batch) {
          while (at < last && ranges[at]!.endOffset <= record.offset) at++
          if (record.offset >= ranges[at]!.firstOffset) yield [record, ranges[at]!.state]
        }
      }
    }
  }
}

/** Keeps the ranges that belong in a list of this state. @throws MillraceError if the broker does not tell which are active */
export function selectRanges(
  partition: UnfinishedPartition,
  state: 'waiting' | 'active',
): UnfinishedPartition {
  const isUnknown = partition.ranges.some((range) => range.state === 'unknown')
  if (state === 'active' && isUnknown && partition.active !== 0)
    throw new MillraceError(
      'UNSUPPORTED_VERSION',
      `the brokers don't tell which jobs of ${partition.topic} are active, as on Apache Kafka. The list of waiting jobs includes them, with the state 'unknown'`,
    )
  const isWanted = (range: UnfinishedRange): boolean => (range.state === 'active') === (state === 'active')
  return { ...partition, ranges: partition.ranges.filter(isWanted) }
}

/** @param unreadFrom the end of the in-flight records, or their start if the broker does not describe them */
function summarize(
  { inFlight, lag, acquiredCount: active }: ShareProgress,
  unreadFrom: number,
  log: { readonly startOffset: number; readonly endOffset: number; readonly skippedCount: number },
): Pick<UnfinishedPartition, 'waiting' | 'active' | 'ranges'> {
  const tail = { firstOffset: Math.max(unreadFrom, log.startOffset), endOffset: log.endOffset }
  const tailCount = Math.max(0, tail.endOffset - tail.firstOffset - log.skippedCount)
  if (inFlight === null) {
    const unfinished = Math.min(tailCount, lag ?? tailCount)
    const ranges = unfinished === 0 ? [] : [{ ...tail, state: 'unknown' as const }]
    return { waiting: Math.max(0, unfinished - (active ?? 0)), active, ranges }
  }
  const ranges = [...inFlight.ranges, { ...tail, isAcquired: false }]
    .map(({ firstOffset, endOffset, isAcquired }) => ({
      firstOffset: Math.max(firstOffset, log.startOffset),
      endOffset: Math.min(endOffset, log.endOffset),
      state: isAcquired ? ('active' as const) : ('waiting' as const),
    }))
    .filter(({ firstOffset, endOffset }) => firstOffset < endOffset)
  const retainedCount = Math.max(0, Math.min(inFlight.endOffset, log.endOffset) - log.startOffset)
  return { waiting: Math.min(inFlight.availableCount, retainedCount) + tailCount, active, ranges }
}
