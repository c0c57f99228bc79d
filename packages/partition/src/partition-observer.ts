/** Follows a partition's leadership and high watermark. Observers are notified in the order in which they were added. */
import type { Offset } from '@millrace/base'

export interface PartitionObserver {
  /** A leader epoch has begun here, and the partition takes appends. */
  onLed?(): void
  /** The leader epoch has ended, or another is about to begin. May be called without an earlier `onLed`. */
  onLedNoMore?(): void
  /**
   * The high watermark moved, on a leader or a follower. Never use this to acknowledge a write: after a truncation the same
   * offset may hold other records (KAFKA-20634). Use a `CommitWaiter`, which fails when the leadership ends.
   */
  onHighWatermark?(offset: Offset): void
}
