/**
 * Runs all end-of-turn callbacks of a shard in one go, including those that they schedule. So a response that a replica
 * session builds at the end of a turn leaves in the same turn. A separate round of the event loop for each step from append
 * to socket would cost more than the step itself.
 *
 * Owns: the pending callbacks. Must not know: what they do.
 * Invariants: callbacks run in the order of scheduling, never inside the call that schedules them. One that throws does not
 * stop the others. Long work that should let other events run first must use a timer.
 */
import type { Timers } from '@millrace/base'

export function withBatchedEndOfTurn(timers: Timers): Timers {
  let due: (() => void)[] = []
  const schedule = (): void => timers.endOfTurn(runPendingCallbacks)

  function runPendingCallbacks(): void {
    let done = 0
    try {
      while (done < due.length) due[done++]!()
    } finally {
      due = due.slice(done)
      if (due.length > 0) schedule()
    }
  }

  return {
    after: (delayMs, callback) => timers.after(delayMs, callback),
    cancel: (timer) => timers.cancel(timer),
    endOfTurn(callback) {
      if (due.push(callback) === 1) schedule()
    },
  }
}
