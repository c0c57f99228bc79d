/** How long a reader waits when brokers don't respond. By default, a reader without `until` waits forever, with a warning. */
import { TimeoutError } from '@millrace/client'
import type { CallScope, Cluster } from '@millrace/client'
import type { ReaderWait } from './reader-status.ts'

export const WARN_AFTER_MS = 5_000

export class WaitTimeout {
  /** How long the reader retries before it throws the error to the application. Infinity means forever. */
  readonly giveUpMs: number
  /** What the reader is waiting for while it starts; null if it is not waiting. */
  wait: (Omit<ReaderWait, 'since'> & { readonly sinceMs: number }) | null = null

  constructor(giveUpMs: number) {
    this.giveUpMs = giveUpMs
  }

  /** Runs a call during the reader's start. If the reader may wait forever, retries the call after each timeout. */
  async runWithRetries<T>(
    cluster: Cluster,
    signal: AbortSignal,
    call: (scope: CallScope) => Promise<T>,
  ): Promise<T> {
    const { clock, timers } = cluster.env
    const sinceMs = clock.monoMs()
    const previousWait = this.wait
    const reportWait = (error: Error): void => {
      this.wait = { for: 'broker', sinceMs, message: error.message }
      cluster.waits.warn(error)
    }
    // Don't warn about unresponsive brokers if the reader is waiting for a topic to be created. That call may take long even
    // though the brokers respond.
    const timer = timers.after(WARN_AFTER_MS + 1_000, () => {
      if (previousWait === null)
        reportWait(cluster.waits.findCause() ?? new TimeoutError('no broker has responded'))
    })
    try {
      for (;;) {
        try {
          return await call(cluster.scope({ signal }))
        } catch (error) {
          if (!(error instanceof TimeoutError) || this.giveUpMs !== Infinity || signal.aborted) throw error
          reportWait((error.cause as Error | undefined) ?? error)
        }
      }
    } finally {
      timers.cancel(timer)
      this.wait = previousWait
    }
  }
}

/** Even with unlimited retries, fails after `noBrokerTimeoutMs` if no broker was ever reached: the address is likely wrong. */
export function connectWithRetries(
  cluster: Cluster,
  waitTimeout: WaitTimeout,
  signal: AbortSignal,
): Promise<void> {
  return waitTimeout.runWithRetries(cluster, signal, (scope) => cluster.connect(scope))
}
