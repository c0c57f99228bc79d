/**
 * The messages that group members have processed, and their acknowledged commits. No member may resume below an
 * acknowledged commit.
 *
 * Must not know: how groups work inside.
 */
import type { TopicPartition } from '@millrace/client'
import type { Stored } from './history.ts'

export interface GroupHistoryOptions {
  violate(invariant: string, details: string): void
  /** False if faults may have lost acknowledged records of this partition. */
  isKept(topic: string, partition: number): boolean
}

/** The topic for committed offsets, and its number of partitions in simulated clusters. */
export const GROUPS_TOPIC = '__consumer_offsets'
const GROUPS_PARTITIONS = 2

export class GroupHistory {
  readonly #options: GroupHistoryOptions
  readonly #processed = new Set<string>()
  /** The highest acknowledged commit, by group and partition. */
  readonly #committed = new Map<string, number>()

  constructor(options: GroupHistoryOptions) {
    this.#options = options
  }

  /** The application has finished with a message. */
  process(group: string, { topic, partition, offset, value }: Stored): void {
    this.#processed.add(`${group} ${topic}-${partition}@${offset} ${value}`)
  }

  isProcessed(group: string, { topic, partition, offset, value }: Stored): boolean {
    return this.#processed.has(`${group} ${topic}-${partition}@${offset} ${value}`)
  }

  /** @param offset the offset of the next message to process */
  acknowledgeCommit(group: string, { topic, partition }: TopicPartition, offset: number): void {
    const key = `${group} ${topic}-${partition}`
    this.#committed.set(key, Math.max(offset, this.#committed.get(key) ?? 0))
  }

  /** Offset up to which commits are acknowledged; 0: there are none. */
  committed(group: string, { topic, partition }: TopicPartition): number {
    return this.#committed.get(`${group} ${topic}-${partition}`) ?? 0
  }

  /**
   * @param offset the offset at which the group resumes; 0 if it has none
   * @param least the highest commit that was acknowledged before that
   */
  checkCommitted(group: string, place: TopicPartition, offset: number, least: number): void {
    if (offset >= least || !this.areCommitsKept() || !this.#options.isKept(place.topic, place.partition))
      return
    const name = `${place.topic}-${place.partition}`
    this.#options.violate(
      'commit-stays',
      `${group} had committed ${least} of ${name}, and goes on at ${offset}`,
    )
  }

  areCommitsKept(): boolean {
    for (let partition = 0; partition < GROUPS_PARTITIONS; partition += 1)
      if (!this.#options.isKept(GROUPS_TOPIC, partition)) return false
    return true
  }
}
