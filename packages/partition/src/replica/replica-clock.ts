/**
 * Sends ticks to the replicas that need them: leaders with followers that may be falling behind or don't know the high
 * watermark yet, and followers with a failed fetch or a flush that they wait for.
 *
 * Owns: one timer. It runs only while some replica needs it, so idle replicas cost nothing.
 */
import type { Clock, TimerId, Timers } from '@millrace/base'
import type { TickScheduler, TickedReplica } from './replica-dependencies.ts'

/** A failed fetch is retried within this time. Once a dead leader is detected, this is most of the failover time. */
const TICK_MS = 20
/**
 * The delay of the first tick while replicas only wait for a flush or for followers. Each append causes such a wait, which
 * nearly always ends within milliseconds. At `TICK_MS`, nearly every record of a light load would wake the thread once more.
 */
const FIRST_TICK_MS = 100
/**
 * Followers learn a new high watermark with the partition's next records. Sending it alone costs a round trip, so it waits
 * until the shard has committed nothing for `QUIET_MS`, or until it is `HIGH_WATERMARK_AGE_MS_MAX` old. With the wait for the
 * next tick, that is Kafka's default of `replica.fetch.wait.max.ms`.
 */
const QUIET_MS = 80
const HIGH_WATERMARK_AGE_MS_MAX = 500 - FIRST_TICK_MS
/** This many younger high watermarks share the round trip of those that are due. More would delay other requests. */
const EARLY_HIGH_WATERMARKS_MAX = 64

interface ReplicaSchedule {
  readonly replica: TickedReplica
  wantsTick: boolean
  /** Infinity while the followers know the high watermark. */
  unsentSinceMs: number
  /** Whether it is in `#listed`. */
  isListed: boolean
}

export class ReplicaClock implements TickScheduler {
  readonly #clock: Clock
  readonly #timers: Timers
  readonly #schedules = new WeakMap<TickedReplica, ReplicaSchedule>()
  /** Includes every replica that has work. The others stay until the next tick, because most have work again by then. */
  #listed: ReplicaSchedule[] = []
  #lastCommitMs = -Infinity
  #timer: TimerId | null = null
  #timerDueMs = Infinity

  constructor(clock: Clock, timers: Timers) {
    this.#clock = clock
    this.#timers = timers
  }

  reschedule(replica: TickedReplica): void {
    let schedule = this.#schedules.get(replica)
    if (schedule === undefined) {
      schedule = { replica, wantsTick: false, unsentSinceMs: Infinity, isListed: false }
      this.#schedules.set(replica, schedule)
    }
    const { tickNeed } = replica
    schedule.wantsTick = tickNeed !== 'none'
    if (!replica.hasUnsentHighWatermark) schedule.unsentSinceMs = Infinity
    else if (schedule.unsentSinceMs === Infinity)
      schedule.unsentSinceMs = this.#lastCommitMs = this.#clock.monoMs()
    if (!hasWork(schedule)) return
    if (!schedule.isListed) this.#listed.push(schedule)
    schedule.isListed = true
    if (tickNeed === 'prompt') this.#tickWithin(this.#promptDelayMs)
    else if (this.#timer === null) this.#tickWithin(FIRST_TICK_MS)
  }

  forget(replica: TickedReplica): void {
    const schedule = this.#schedules.get(replica)
    if (schedule === undefined) return
    schedule.wantsTick = false
    schedule.unsentSinceMs = Infinity
  }

  close(): void {
    if (this.#timer !== null) this.#timers.cancel(this.#timer)
    this.#timer = null
    this.#timerDueMs = Infinity
    for (const { replica } of this.#listed) this.forget(replica)
  }

  /** A running timer keeps its phase, so that a busy shard retries after half of `TICK_MS` on average. */
  get #promptDelayMs(): number {
    const leftMs = this.#timerDueMs - this.#clock.monoMs()
    return this.#timer === null || leftMs <= TICK_MS ? TICK_MS : leftMs % TICK_MS || TICK_MS
  }

  #tickWithin(delayMs: number): void {
    const dueMs = this.#clock.monoMs() + delayMs
    if (dueMs >= this.#timerDueMs) return
    if (this.#timer !== null) this.#timers.cancel(this.#timer)
    this.#timerDueMs = dueMs
    this.#timer = this.#timers.after(delayMs, () => this.#tick())
  }

  #tick(): void {
    this.#timer = null
    this.#timerDueMs = Infinity
    for (const { replica } of this.#listed.filter(({ wantsTick }) => wantsTick)) replica.tick()
    this.#maybeSendHighWatermarks()
    this.#listed = this.#listed.filter((schedule) => (schedule.isListed = hasWork(schedule)))
    if (this.#listed.length === 0) return
    this.#tickWithin(this.#listed.some(({ wantsTick }) => wantsTick) ? TICK_MS : FIRST_TICK_MS)
  }

  #maybeSendHighWatermarks(): void {
    const nowMs = this.#clock.monoMs()
    const dueBeforeMs = nowMs - this.#lastCommitMs >= QUIET_MS ? nowMs : nowMs - HIGH_WATERMARK_AGE_MS_MAX
    if (!this.#listed.some(({ unsentSinceMs }) => unsentSinceMs <= dueBeforeMs)) return
    let early = 0
    for (const { replica, unsentSinceMs } of this.#listed) {
      if (unsentSinceMs === Infinity) continue
      if (unsentSinceMs <= dueBeforeMs || early++ < EARLY_HIGH_WATERMARKS_MAX) replica.sendHighWatermark()
    }
  }
}

function hasWork({ wantsTick, unsentSinceMs }: ReplicaSchedule): boolean {
  return wantsTick || unsentSinceMs !== Infinity
}
