/**
 * The topics that the services read: one that all know, and one more that only a canary may know. The judge numbers their
 * partitions in one series, in which those of the canary's topic begin at `EXTRA_FROM`.
 */
import type { TopicPartition } from '@millrace/client'

export const EXTRA_FROM = 100
export const EXTRA_PARTITIONS = 2

export class SourceTopics {
  readonly main: string
  readonly extra: string

  constructor(main: string) {
    this.main = main
    this.extra = `${main}-extra`
  }

  /** @returns null for a retry topic */
  numberOf({ topic, partition }: TopicPartition): number | null {
    if (topic === this.extra) return EXTRA_FROM + partition
    return topic === this.main ? partition : null
  }

  placeOf(number: number): TopicPartition {
    if (number < EXTRA_FROM) return { topic: this.main, partition: number }
    return { topic: this.extra, partition: number - EXTRA_FROM }
  }
}
