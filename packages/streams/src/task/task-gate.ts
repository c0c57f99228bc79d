/** Drives the `DueGate` of a scheduler's stream task: reads the clocks and the input's position, and looks up its high watermark. */
import { messageOf } from '@millrace/base'
import { isRetriable, listOffsets } from '@millrace/client'
import type { OutcomeSinkHost } from '@millrace/handlers'
import { DueGate } from '../core/due-gate.ts'
import type { ReferenceClock } from '../core/reference-clock.ts'
import type { StateTable } from '../core/state-table.ts'
import { IDLE_TICK_MS } from '../time/event-time.ts'
import type { TimedInput } from '../time/timed-input.ts'

export interface TaskGateOptions extends Pick<OutcomeSinkHost, 'cluster' | 'stop'> {
  readonly input: TimedInput
  readonly tables: readonly StateTable[]
  readonly reference: ReferenceClock
  readonly signal: AbortSignal
  readonly onCleared: () => void
}

const LOOKUP_TIMEOUT_MS = 5000
/** An idle task commits this often, because only a commit brings a sample of the broker's clock. */
const IDLE_COMMIT_INTERVAL_MS = 60_000

export class TaskGate {
  readonly core = new DueGate()
  readonly #options: TaskGateOptions

  constructor(options: TaskGateOptions) {
    this.#options = options
  }

  /** Changes when the task should commit even without a new record. */
  get report(): string {
    const { monoMs, requestCount } = this.#options.reference
    return `${Math.floor(monoMs / IDLE_COMMIT_INTERVAL_MS)},${requestCount}`
  }

  /** Whether all calls are processed, and no entry can be due before the next idle tick. @throws StateFileError */
  isIdle(): boolean {
    const { input, tables, reference } = this.#options
    const { earliestMs } = reference
    return (
      earliestMs !== null &&
      input.options.feed.unfinishedOffset === Infinity &&
      !tables.some((table) => table.mayHaveDue(earliestMs + 2 * IDLE_TICK_MS))
    )
  }

  /** @throws StateFileError */
  onTick(): void {
    const { cluster, input, tables, reference } = this.#options
    const { earliestMs, monoMs } = reference
    if (earliestMs === null) return
    const nowMs = Math.floor(earliestMs)
    this.#checkProgress()
    const hasDue = tables.some((table) => table.firstDue(nowMs) !== undefined)
    const isCaughtUp = input.isCaughtUp && input.options.feed.unfinishedOffset === Infinity
    const { isFastForwarded = false } = cluster.env.clock
    if (this.core.onTick({ nowMs, monoMs, hasDue, isCaughtUp, isFastForwarded })) void this.#lookUpEndOffset()
  }

  #checkProgress(): void {
    const { input, reference, onCleared } = this.#options
    const { unfinishedOffset, cursor } = input.options.feed
    if (this.core.onProcessed(Math.min(unfinishedOffset, cursor.position), reference.monoMs)) onCleared()
  }

  /** Takes the high watermark, not the last stable offset: an acknowledged cancellation may lie behind an open transaction. */
  async #lookUpEndOffset(): Promise<void> {
    const { cluster, input, signal, stop } = this.#options
    const { topic, partition } = input.options.feed
    const scope = cluster.scope({ signal, timeoutMs: LOOKUP_TIMEOUT_MS })
    try {
      const query = { topic, partition, at: 'latest' } as const
      const [end] = await listOffsets(cluster, [query], scope, 'read_uncommitted')
      this.core.onLookup(end!.offset)
    } catch (error) {
      this.core.onLookup(null)
      if (signal.aborted) return
      // The next tick tries again, and the reader reports an outage of the brokers.
      if (isRetriable(error))
        cluster.env.log.debug({ error }, `can't find the end of ${topic}: ${messageOf(error)}`)
      else stop(error as Error)
    }
    if (!signal.aborted) this.#checkProgress()
  }
}
