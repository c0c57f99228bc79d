/**
 * Limits the steps of a node's shutdown, so that the steps after a hung one still run. A file call can't be cancelled, so a step
 * that is given up may go on later.
 *
 * Owns: the names of the steps that hung. Must not know: what a step does.
 * Invariant: a step that makes progress is never given up, however long it takes.
 */
import type { Env } from '@millrace/base'
import type { FlushMonitor } from '@millrace/storage'
import { endsWithin } from '../thread/ends-within.ts'

export const DEFAULT_SHUTDOWN_STALL_MS = 15_000

/** Waits are counted in checks, so that a pause of the whole process is no hang. */
const CHECKS_PER_TIMEOUT = 15
/** After a hang, later steps probably wait for the same disk, and the shutdown can't be clean anyway. */
const CHECKS_AFTER_HANG = 3
/** How long threads may take to end once they have no logs open. */
const THREAD_END_MS = 2000

/** A shutdown has given up on some steps. They may still use the data directory. */
export class ShutdownHangError extends Error {
  override readonly name = 'ShutdownHangError'
}

type Flushes = Pick<FlushMonitor, 'sample' | 'progress'>

interface StepOptions {
  /** How long the step may wait by design, before it can count as stalled. */
  readonly graceMs?: number
  /** Returns a number that changes with progress, or null. It may never resolve. Default: that of this thread's syncs. */
  readonly progress?: (() => Promise<number | null>) | undefined
}

export class ShutdownWatch {
  readonly #env: Pick<Env, 'timers' | 'log'>
  readonly #checkIntervalMs: number
  readonly #ownProgress: () => Promise<number | null>
  readonly #hungSteps: string[] = []

  constructor(
    env: Pick<Env, 'timers' | 'log'>,
    flushes?: Flushes,
    stallTimeoutMs = DEFAULT_SHUTDOWN_STALL_MS,
  ) {
    this.#env = env
    this.#checkIntervalMs = stallTimeoutMs / CHECKS_PER_TIMEOUT
    // The metadata log may go on syncing for ever, so that is no progress while another sync hangs.
    this.#ownProgress = async () =>
      flushes !== undefined && flushes.sample().stalledMs < stallTimeoutMs ? flushes.progress : null
  }

  get hasHung(): boolean {
    return this.#hungSteps.length > 0
  }

  /**
   * @param step says what `work` does, such as "closing the metadata log"
   * @returns the result of `work`; null if it was given up
   */
  async run<T>(
    step: string,
    work: Promise<T>,
    { graceMs = 0, progress }: StepOptions = {},
  ): Promise<T | null> {
    const { timers, log } = this.#env
    const checksMax = Math.max(
      this.hasHung ? CHECKS_AFTER_HANG : CHECKS_PER_TIMEOUT,
      graceMs / this.#checkIntervalMs + CHECKS_AFTER_HANG,
    )
    let stalledChecks = 0
    let lastProgress: number | null = null
    const onProgress = (value: number | null): void => {
      if (value !== null && value !== lastProgress) [lastProgress, stalledChecks] = [value, 0]
    }
    while (stalledChecks < checksMax) {
      void (progress ?? this.#ownProgress)().then(onProgress)
      if (await endsWithin(timers, this.#checkIntervalMs, [work])) return work
      stalledChecks++
    }
    this.#hungSteps.push(step)
    log.error({ step }, `${step} hangs, so the shutdown goes on without it. Check the disk`)
    return null
  }

  /** Waits briefly for threads that have been told to end. If one stays, the shutdown can still be clean. */
  async awaitThreadEnd(thread: string, ended: Promise<unknown>): Promise<void> {
    const { timers, log } = this.#env
    if (await endsWithin(timers, THREAD_END_MS, [ended])) return
    log.warn(
      { thread },
      `${thread} has not ended, probably because a file call hangs. Check the disk, and the share of remote.storage.url`,
    )
  }

  /**
   * @param onHung is called first, because an earlier error of the shutdown may hide this one
   * @throws ShutdownHangError if a step was given up
   */
  throwIfHung(onHung?: () => void): void {
    if (!this.hasHung) return
    onHung?.()
    throw new ShutdownHangError(`the shutdown gave up ${this.#hungSteps.join(', and ')}`)
  }
}
