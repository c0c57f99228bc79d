/** What the partitions of a run's source topics know together, from this member's clocks and the other members' commits. */
import type { CommittedWatermark } from '@millrace/protocol'
import type { NewestRecord } from './input-clock.ts'
import { IDLE_MS_DEFAULT } from './producer-clock.ts'

export type PartitionTimes = Pick<
  CommittedWatermark,
  'inputMs' | 'producerMs' | 'newestMs' | 'delayMs' | 'writers' | 'unprovenWriters'
>

export interface TopicSummary extends NewestRecord {
  readonly hasProducers: boolean
  /** The groups that a record of the topic has named as its writer. */
  readonly provenWriters: ReadonlySet<string>
}

const EMPTY_TOPIC: TopicSummary = {
  newestMs: -Infinity,
  delayMs: 0,
  hasProducers: false,
  provenWriters: new Set(),
}

export class InputSummary {
  /** The time of the newest record that is not a table's row, but at most the wall clock. */
  readonly newestMs: number = -Infinity
  /** The watermark that this record's partition has, or would have if it were idle. */
  readonly presentMs: number = -Infinity
  /** The highest watermark that is ahead of its partition's records, and so rests on idleness, here or upstream. */
  readonly presumedMs: number = -Infinity
  readonly #topics = new Map<string, TopicSummary>()

  constructor(
    partitions: Iterable<{
      readonly topic: string
      readonly isTable: boolean
      readonly times: PartitionTimes
    }>,
    wallMs: number,
  ) {
    for (const { topic, isTable, times } of partitions) {
      const { inputMs, producerMs, newestMs, delayMs, writers, unprovenWriters } = times
      const known = this.of(topic)
      const proven = writers.filter((group) => !unprovenWriters?.includes(group))
      this.#topics.set(topic, {
        ...known,
        ...(newestMs > known.newestMs && { newestMs, delayMs }),
        hasProducers: known.hasProducers || producerMs > -Infinity,
        provenWriters: new Set([...known.provenWriters, ...proven]),
      })
      if (inputMs > newestMs) this.presumedMs = Math.max(this.presumedMs, inputMs)
      if (isTable || newestMs <= this.newestMs) continue
      this.newestMs = Math.min(newestMs, wallMs)
      this.presentMs = Math.max(this.newestMs, wallMs - delayMs - IDLE_MS_DEFAULT)
    }
  }

  of(topic: string): TopicSummary {
    return this.#topics.get(topic) ?? EMPTY_TOPIC
  }
}
