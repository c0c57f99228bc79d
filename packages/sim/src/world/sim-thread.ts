/** A further thread of a simulated process. It has its own events, sockets and open files, and can end or be slow alone. */
import type { Env, SimulatedThread } from '@millrace/base'
import type { Incarnation } from '../kernel/incarnation.ts'
import type { Scheduler } from '../kernel/scheduler.ts'

export class SimThread implements SimulatedThread {
  readonly name: string
  readonly env: Env
  readonly incarnation: Incarnation
  readonly #scheduler: Scheduler

  constructor(name: string, env: Env, incarnation: Incarnation, scheduler: Scheduler) {
    this.name = name
    this.env = env
    this.incarnation = incarnation
    this.#scheduler = scheduler
  }

  terminate(): void {
    this.#scheduler.kill(this.incarnation)
  }

  pause(): void {
    this.#scheduler.pause(this.incarnation)
  }

  resume(): void {
    this.#scheduler.resume(this.incarnation)
  }

  /** Each event keeps the thread busy for `eventMs`. 0 is normal speed. */
  setEventMs(eventMs: number): void {
    this.incarnation.eventMs = eventMs
  }
}
