/**
 * Keeps `lag()` accurate. Fetches report where a partition ends, but a partition that is paused or prefetched far ahead
 * of the application is not fetched. For such a partition, this class asks the leader for the end offset every few
 * seconds.
 */
import type { TimerId } from '@millrace/base'
import { formatEndpoint, listOffsets } from '@millrace/client'
import type { Cluster, IsolationLevel } from '@millrace/client'
import { alignedDelayMs } from '../aligned-delay.ts'
import { IDLE_WAIT_MS } from './fetch-request.ts'
import type { PartitionCursor } from './partition-cursor.ts'

const POLL_MS = 2_000
/** An idle fetch of a background reader has reported by then. */
const IDLE_FETCH_MS = IDLE_WAIT_MS + 500

export interface EndOffsetPollerOptions {
  readonly cluster: Cluster
  readonly isolationLevel: IsolationLevel
  readonly isBackground: boolean
  readonly cursors: () => Iterable<PartitionCursor>
  /** Whether the application may still read the lag. If not, polling stops until the next `start`. */
  readonly isNeeded: () => boolean
}

export class EndOffsetPoller {
  readonly #options: EndOffsetPollerOptions
  readonly #stopping = new AbortController()
  readonly #inFlight = new Set<PartitionCursor>()
  #timer: TimerId | null = null

  constructor(options: EndOffsetPollerOptions) {
    this.#options = options
  }

  start(): void {
    if (this.#timer !== null || this.#stopping.signal.aborted) return
    const { cluster, isBackground } = this.#options
    const { clock, timers } = cluster.env
    this.#timer = timers.after(isBackground ? alignedDelayMs(clock.monoMs(), POLL_MS) : POLL_MS, () => {
      this.#timer = null
      if (!this.#options.isNeeded()) return
      this.#pollLeaders()
      this.start()
    })
  }

  suspend(): void {
    if (this.#timer !== null) this.#options.cluster.env.timers.cancel(this.#timer)
    this.#timer = null
  }

  stop(): void {
    this.#stopping.abort()
    this.suspend()
  }

  /** Queries each leader separately, so that an unreachable leader doesn't fail the lookup for the others. */
  #pollLeaders(): void {
    const { cluster, cursors, isBackground } = this.#options
    const nowMs = cluster.env.clock.monoMs()
    const stale = [...cursors()].filter(
      (cursor) =>
        nowMs - cursor.readableEndAtMs >=
          (isBackground && cursor.request !== null ? IDLE_FETCH_MS : POLL_MS) &&
        (cursor.failures === 0 || cursor.isPaused) &&
        !this.#inFlight.has(cursor),
    )
    const byLeader = Map.groupBy(stale, ({ topic, partition }) => {
      const leader = cluster.route(topic, partition)
      return leader && formatEndpoint(leader)
    })
    for (const [leader, led] of byLeader)
      void (leader === undefined ? cluster.refreshSoon() : this.#fetchEndOffsets(led, nowMs))
  }

  async #fetchEndOffsets(cursors: readonly PartitionCursor[], askedAtMs: number): Promise<void> {
    const { cluster, isolationLevel } = this.#options
    for (const cursor of cursors) this.#inFlight.add(cursor)
    try {
      const queries = cursors.map(({ topic, partition }) => ({ topic, partition, at: 'latest' as const }))
      const scope = cluster.scope({ timeoutMs: POLL_MS, signal: this.#stopping.signal })
      const ends = await listOffsets(cluster, queries, scope, isolationLevel)
      for (const [index, cursor] of cursors.entries()) cursor.onReadableEnd(ends[index]!.offset, askedAtMs)
    } catch (error) {
      // Only log the error. The application notices the failure anyway, because `lag()` returns null once the end offsets of
      // these partitions are stale.
      cluster.env.log.debug({ error }, 'the ends of partitions could not be looked up')
    } finally {
      for (const cursor of cursors) this.#inFlight.delete(cursor)
    }
  }
}
