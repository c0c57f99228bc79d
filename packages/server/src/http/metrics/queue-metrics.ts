/**
 * Writes the message counts of the share groups and schedulers that this broker coordinates. They are defined as in
 * `@millrace/operations/queues`, but can't come from there: a secured broker has no credentials to act as a client.
 *
 * Owns: the start time of each stall. It is only in memory, so a new coordinator counts from 0.
 */
import { setTimeout as delay } from 'node:timers/promises'
import {
  groupTopicName,
  parseJobRetryTopic,
  SCHEDULE_STORES,
  sumField,
  targetOfScheduleTopic,
} from '@millrace/base'
import type { ShardMetrics } from '@millrace/broker'
import { type OffsetStall, partitionLag, sharePartitionLag, updateStall } from '@millrace/operations/lag'
import { retriedTopicOf } from '@millrace/operations/lag'
import { ErrorCode } from '@millrace/protocol'
import type { NodeView } from '../../node/node.ts'
import { formatLabels, type LabelText, type PrometheusWriter } from './prometheus-writer.ts'
import { queueMetrics } from './queue-metric-table.ts'
import {
  type PartitionTable,
  type ReadableRange,
  type ReadableRangeFetcher,
  setPartition,
} from './readable-range-fetcher.ts'
import type { UnstartedScheduler } from './unstarted-schedulers.ts'

interface TopicOffsets {
  readonly group: string
  readonly topic: string
  /** A count is −1 if it is unknown. */
  readonly partitions: readonly Readonly<
    Record<'partition' | 'offset' | 'lag' | 'acquired' | 'discarded', number>
  >[]
}

interface SchedulerFigures {
  readonly group: string
  readonly count: number
  /** Infinity if nothing is scheduled. */
  readonly dueMs: number
}

/** No sample is written for an absent value. */
type QueueValues = Partial<Record<'waiting' | 'active' | 'retrying' | 'discarded' | 'stalled', number>>

/** If the partitions' leaders take longer than this, the share groups are left out of the metrics. */
const TIMEOUT_MS = 2000

export class QueueMetrics {
  readonly #node: NodeView
  readonly #rangeFetcher: ReadableRangeFetcher
  readonly #wallMs: () => number
  /** The start offsets that had unfinished records at the last scrape, keyed by topic, partition and group. */
  #stalls = new Map<string, OffsetStall>()

  constructor(node: NodeView, rangeFetcher: ReadableRangeFetcher, wallMs: () => number) {
    this.#node = node
    this.#rangeFetcher = rangeFetcher
    this.#wallMs = wallMs
  }

  async write(
    out: PrometheusWriter,
    shards: readonly ShardMetrics[],
    unstarted: readonly UnstartedScheduler[],
  ): Promise<void> {
    const groups = shards.flatMap(({ commits }) => commits.shareGroups)
    const schedulers = shards
      .flatMap(({ commits }) => commits.figures)
      .filter(({ group }) => targetOfScheduleTopic(group) !== null)
      .map(({ group, stores, nextDueAt }): SchedulerFigures => ({
        group,
        count: stores.get(SCHEDULE_STORES.timers)?.keys ?? 0,
        dueMs: nextDueAt ?? Infinity,
      }))
      .concat(
        unstarted.flatMap(({ name, calls }) =>
          calls === null ? [] : { group: name, count: calls.count, dueMs: calls.untilMs },
        ),
      )
    const offsets = await this.#describeOffsets(groups)
    const deadLetterTopics = [...groups, ...schedulers.map(({ group }) => group)].map((group) => {
      const topic = groupTopicName('dlq.', group)
      // The first dead letter may create this topic. A counter that began at 1 would hide that one from alerts.
      const partitions = this.#node.quorum.image.topics.byName(topic)?.partitions ?? []
      return { group, topic, partitions: partitions.map((_, partition) => ({ partition, offset: 0 })) }
    })
    const ranges = await this.#fetchRanges([...(offsets ?? []), ...deadLetterTopics])
    const before = this.#stalls
    if (offsets !== null) this.#stalls = new Map()
    const rows = new Map<LabelText, QueueValues>()
    for (const each of offsets ?? []) {
      const retried = retriedTopicOf(each.group, each.topic)
      const labels = formatLabels({ consumergroup: each.group, topic: retried ?? each.topic })
      const values = this.#measure(each, ranges, before)
      rows.set(labels, mergeValues(rows.get(labels) ?? {}, retried === null ? values : asRetries(values)))
    }
    for (const name of ['waiting', 'active', 'retrying', 'discarded', 'stalled'] as const) {
      out.begin(queueMetrics[name])
      for (const [labels, { [name]: value }] of rows) {
        if (value !== undefined) out.add(queueMetrics[name], value, labels)
        await out.maybeYield()
      }
    }
    out.begin(queueMetrics.deadLetters)
    for (const { group: consumergroup, topic, partitions } of deadLetterTopics) {
      const ends = [...(ranges.get(topic)?.values() ?? [])].map(({ end }) => end)
      // A partial sum would look like a reset of the counter.
      if (ends.length === partitions.length)
        out.add(queueMetrics.deadLetters, sumField(ends, 'offset'), formatLabels({ consumergroup }))
    }
    this.#writeSchedules(out, schedulers)
    out.begin(queueMetrics.holds)
    const holds = shards.flatMap(({ scheduleHolds = [] }) => scheduleHolds)
    for (const [labels, same] of Map.groupBy(holds, ({ topic, reason }) => formatLabels({ topic, reason })))
      out.add(queueMetrics.holds, sumField(same, 'count'), labels)
  }

  #writeSchedules(out: PrometheusWriter, schedulers: readonly SchedulerFigures[]): void {
    const nowMs = this.#wallMs()
    const { topics } = this.#node.quorum.image
    const rows = schedulers.map(({ group, count, dueMs }) => {
      const target = targetOfScheduleTopic(group)!
      const overdue = Math.round(Math.max(0, nowMs - dueMs)) / 1000
      // Another broker may coordinate the share group, so only its topic can confirm the name.
      const queue = parseJobRetryTopic(target, (_, topic) => topics.byName(topic) !== undefined)
      if (queue === null) return { labels: formatLabels({ topic: target }), scheduled: count, overdue }
      const labels = formatLabels({ consumergroup: queue.group, topic: queue.topic })
      return { labels, delayed: count, retryOverdue: overdue }
    })
    for (const name of ['scheduled', 'overdue', 'delayed', 'retryOverdue'] as const) {
      out.begin(queueMetrics[name])
      for (const { labels, [name]: value } of rows)
        if (value !== undefined) out.add(queueMetrics[name], value, labels)
    }
  }

  /** @returns null if there is no response in time */
  async #describeOffsets(groups: readonly string[]): Promise<TopicOffsets[] | null> {
    if (groups.length === 0) return []
    const request = {
      groups: groups.map((groupId) => ({ groupId, topics: null, rangesMax: -1, rangesFrom: 0 })),
    }
    const response = await Promise.race([
      this.#node.describeShareOffsets(request),
      delay(TIMEOUT_MS, null, { ref: false }),
    ])
    if (response === null) return null
    return response.groups.flatMap(({ groupId: group, topics = [] }) =>
      topics.map(({ topicName: topic, partitions }) => ({
        group,
        topic,
        partitions: partitions.flatMap(
          ({
            partitionIndex: partition,
            errorCode = ErrorCode.NONE,
            startOffset: offset = -1,
            ...counts
          }) => {
            if (errorCode !== ErrorCode.NONE || offset < 0) return []
            const { lag = -1, acquiredCount: acquired = -1, discardedCount: discarded = -1 } = counts
            return { partition, offset, lag, acquired, discarded }
          },
        ),
      })),
    )
  }

  async #fetchRanges(
    topics: readonly {
      readonly topic: string
      readonly partitions: readonly { readonly partition: number; readonly offset: number }[]
    }[],
  ): Promise<PartitionTable<ReadableRange>> {
    const wanted: PartitionTable<Set<number>> = new Map()
    for (const { topic, partitions } of topics)
      for (const { partition, offset } of partitions)
        setPartition(
          wanted,
          topic,
          partition,
          (wanted.get(topic)?.get(partition) ?? new Set<number>()).add(offset),
        )
    const ranges: PartitionTable<ReadableRange> = new Map()
    await this.#rangeFetcher.fetchMissing(ranges, wanted)
    return ranges
  }

  #measure(
    { group, topic, partitions }: TopicOffsets,
    ranges: PartitionTable<ReadableRange>,
    before: ReadonlyMap<string, OffsetStall>,
  ): QueueValues {
    const nowMs = performance.now()
    const values: QueueValues = {}
    const add = (name: keyof QueueValues, count: number): void =>
      void (values[name] = (values[name] ?? 0) + count)
    for (const { partition, offset, lag: reported, acquired, discarded } of partitions) {
      const range = ranges.get(topic)?.get(partition)
      const end = range && { offset: range.end.offset, skipped: range.end.skipped?.get(offset) ?? 0 }
      const unread = end === undefined ? null : partitionLag(offset, range!.startOffset, end).lag
      const lag = sharePartitionLag(reported < 0 ? null : reported, unread)
      if (discarded >= 0) add('discarded', discarded)
      if (lag !== null) {
        const active = Math.min(lag, Math.max(0, acquired))
        add('waiting', lag - active)
        if (acquired >= 0) add('active', active)
      }
      const key = `${topic} ${partition} ${group}`
      const stall = updateStall(before.get(key), offset, lag, nowMs)
      if (stall !== undefined) this.#stalls.set(key, stall)
      values.stalled = Math.max(values.stalled ?? 0, Math.round(nowMs - (stall?.sinceMs ?? nowMs)) / 1000)
    }
    return values
  }
}

/** Turns the values of a job retry topic into its part of the queue's values. */
function asRetries({ waiting, active = 0, ...rest }: QueueValues): QueueValues {
  return waiting === undefined ? rest : { ...rest, retrying: waiting + active }
}

function mergeValues(one: QueueValues, other: QueueValues): QueueValues {
  const merged = { ...one, ...other }
  if (one.discarded !== undefined) merged.discarded = one.discarded + (other.discarded ?? 0)
  if (one.stalled !== undefined) merged.stalled = Math.max(one.stalled, other.stalled ?? 0)
  return merged
}
