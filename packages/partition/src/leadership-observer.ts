/** Notifies a coordinator of its partition's leadership changes. */
import type { ErrorCode } from '@millrace/protocol'
import type { Partition } from './partition.ts'

export interface LeadershipObserver {
  /** A leader epoch has begun here, and the partition takes appends. */
  onLed(partition: Partition): void
  /** The leader epoch has ended, or another is about to begin. May be called without an earlier `onLed`. */
  onLedNoMore(): void
}

/** Called once: `succeed` when the records are committed, `fail` when their outcome has become unknown. */
export interface CommitWaiter {
  succeed(): void
  fail(errorCode: ErrorCode): void
}
