/**
 * Lets the small appends of a shard's leaders share one round of replication (`replica.linger.ms`). A round costs about the same
 * for one batch as for several: a response to each follower, a flush on each replica, and the acknowledgements.
 *
 * Rounds begin when the wall clock reaches a multiple of the linger time. So a follower gets the records of all its leaders at
 * about the same time, and flushes them together. If the brokers' clocks disagree, the only harm is that fewer flushes are
 * shared.
 *
 * Owns: the list of leaders that wait, and one timer. Must not know: what they have appended.
 * Invariant: no append waits for longer than the linger time.
 */
import type { Clock, Env, LeaderEpoch, TimerId, Timers } from '@millrace/base'
import type { ReplicationEvent } from '@millrace/replication'
import { AdaptiveLinger } from './adaptive-linger.ts'

/** Lingering ends early at this many batches or bytes, because collecting more would save little. */
const LINGER_BATCHES_MAX = 16
const LINGER_BYTES_MAX = 64 * 1024
const BYPASSES_LINGER = new Set<ReplicationEvent['kind']>([
  'flush-report',
  'flushed',
  'tick',
  'tell-high-watermark',
])

export interface LingeringLeader {
  /** Starts replicating the lingering appends, if there are still any. */
  endLinger(): void
}

export class ReplicaLinger {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #linger: Pick<AdaptiveLinger, 'lingerMsFor'>
  #leaders: LingeringLeader[] = []
  #timer: TimerId | null = null
  /** The scheduled wall time of the last replication round that the timer started. */
  #lastRoundMs = 0
  #batches = 0
  #bytes = 0

  /** @param lingerMs −1 to adapt the linger to the load */
  constructor({ clock, timers }: Pick<Env, 'clock' | 'timers'>, lingerMs: number) {
    this.#clock = clock
    this.#timers = timers
    this.#linger = lingerMs < 0 ? new AdaptiveLinger(clock) : { lingerMsFor: () => lingerMs }
  }

  /** Calls `leader.endLinger` when the next round begins, which may be now. */
  add(leader: LingeringLeader, batches: number, bytes: number): void {
    const lingerMs = this.#linger.lingerMsFor(batches)
    this.#leaders.push(leader)
    this.#batches += batches
    this.#bytes += bytes
    if (lingerMs === 0 || this.#batches >= LINGER_BATCHES_MAX || this.#bytes >= LINGER_BYTES_MAX)
      return this.#beginRound()
    this.#timer ??= this.#scheduleRound(lingerMs)
  }

  /** Call this after the replicas have stopped. */
  close(): void {
    this.#beginRound()
  }

  #scheduleRound(lingerMs: number): TimerId {
    const nowMs = this.#clock.wallMs()
    const roundMs = (Math.floor(nowMs / lingerMs) + 1) * lingerMs
    // If the last timer fired early, `roundMs` is the round that has just run, so wait a full linger instead.
    return this.#timers.after(roundMs === this.#lastRoundMs ? lingerMs : roundMs - nowMs, () => {
      this.#timer = null
      this.#lastRoundMs = roundMs
      this.#beginRound()
    })
  }

  #beginRound(): void {
    const leaders = this.#leaders
    if (this.#timer !== null) this.#timers.cancel(this.#timer)
    this.#timer = null
    this.#leaders = []
    this.#batches = 0
    this.#bytes = 0
    for (const leader of leaders) leader.endLinger()
  }
}

/** Whether an event may be processed ahead of lingering appends, because it can't end the leadership or truncate the log. */
export function bypassesLinger(event: ReplicationEvent, leaderEpoch: LeaderEpoch): boolean {
  // A follower whose last record is from an older epoch may have more records than the leader, which then steps down.
  return event.kind === 'fetch'
    ? event.fetch.lastFetchedEpoch === leaderEpoch
    : BYPASSES_LINGER.has(event.kind)
}
