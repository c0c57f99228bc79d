/**
 * A task is work that a coordinator's state machine asks the broker to do, such as sending transaction markers. A task may have
 * to wait until the records that it depends on are committed.
 */
import type { Offset } from '@millrace/base'
import type { CommitWaiter, Deadlines, Partition } from '@millrace/partition'

export interface CoreTask {
  readonly kind: 'task'
  /** The task starts once the log is committed up to here. */
  readonly committedOffset: Offset
}

export interface TaskOwner<Outcome> {
  /** The leader epoch of the coordinator's partition. */
  readonly coordinatorEpoch: number
  /** True once the coordinator is unloaded. The task should then stop, because the next coordinator restarts it. */
  hasEnded(): boolean
  /** Whether another broker may have become the coordinator, although this coordinator is still loaded. */
  mayBeReplaced(): boolean
  /** Reports the task's outcome, unless the coordinator was unloaded. Never call this before `runTask` has returned. */
  report(outcome: Outcome): void
}

/** Backoff before waiting for the commit again after a failure, such as too few in-sync replicas. */
const RETRY_MS = 100

/** Returns a commit waiter that retries after each failure, until the records are committed or the owner has ended. */
export function retryingCommitWaiter(
  partition: Partition,
  deadlines: Deadlines,
  owner: Pick<TaskOwner<never>, 'hasEnded'>,
  onCommitted: () => void,
): CommitWaiter {
  const waiter: CommitWaiter = {
    succeed: () => {
      if (!owner.hasEnded()) onCommitted()
    },
    fail: () => {
      deadlines.after(RETRY_MS, () => {
        if (!owner.hasEnded()) partition.own.whenCommitted(waiter)
      })
    },
  }
  return waiter
}
