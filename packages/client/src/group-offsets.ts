/** What a group member hands to a transaction, so that its progress is committed together with the records. */
import type { TopicPartition } from './cluster/topic-partition.ts'

export interface GroupOffset extends TopicPartition {
  /** Offset of the next message to read. */
  readonly offset: number
  /** Leader epoch of the message before `offset`. Default −1: unknown. */
  readonly leaderEpoch?: number | undefined
  readonly metadata?: string | undefined
  /** Aborts when the member no longer has the partition. The transaction is then aborted too. */
  readonly signal?: AbortSignal | undefined
}

/** With member and generation, the group refuses the offsets of a former owner (KIP-447). */
export interface GroupOffsets {
  readonly group: string
  readonly memberId: string
  readonly generationId: number
  readonly groupInstanceId: string | null
  readonly offsets: readonly GroupOffset[]
  /** Gives the member's present epoch in the consumer protocol, or −1 if it is out of the group. @unpublished */
  readonly currentEpoch?: (() => Promise<number>) | undefined
}
