/** A machine's two clocks: a monotonic one that may run a little fast or slow, and a wall clock that may jump. */
import type { Clock } from '@millrace/base'
import type { Scheduler } from './scheduler.ts'

/** 2026-01-01T00:00:00Z: the day on which every simulation begins. */
const WALL_START_MS = 1_767_225_600_000

export class SimClock implements Clock {
  isFastForwarded = false
  readonly #scheduler: Scheduler
  #rate = 1
  /** The elapsed local time at the last rate change. `#sinceMs` is the simulation time of that change. */
  #countedMs = 0
  #sinceMs: number
  #monoOffsetMs: number
  #wallOffsetMs = 0

  /** @param startMs the initial value of `monoMs` */
  constructor(scheduler: Scheduler, startMs: number) {
    this.#scheduler = scheduler
    this.#sinceMs = scheduler.nowMs
    this.#monoOffsetMs = startMs
  }

  monoMs(): number {
    return this.#monoOffsetMs + this.#elapsedMs()
  }

  wallMs(): number {
    return Math.floor(WALL_START_MS + this.#wallOffsetMs + this.#elapsedMs())
  }

  /** Converts a duration on this machine's drifting clock to simulation time. */
  toSimulationMs(localMs: number): number {
    return localMs / this.#rate
  }

  jumpWall(deltaMs: number): void {
    this.#wallOffsetMs += deltaMs
  }

  fastForward(ms: number): void {
    this.isFastForwarded ||= ms > 0
    this.jumpWall(ms)
  }

  /** @param rate the clock's speed relative to simulation time, 1 ± 0.05. Pending timers keep their due time. */
  setRate(rate: number): void {
    this.#countedMs = this.#elapsedMs()
    this.#sinceMs = this.#scheduler.nowMs
    this.#rate = rate
  }

  /** Restarts the monotonic clock. */
  reboot(startMs: number): void {
    this.#monoOffsetMs = startMs - this.#elapsedMs()
  }

  #elapsedMs(): number {
    return this.#countedMs + (this.#scheduler.nowMs - this.#sinceMs) * this.#rate
  }
}
