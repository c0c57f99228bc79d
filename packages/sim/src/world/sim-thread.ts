/** A further thread of a simulated process. It has its own events, sockets and open files, and can end or be slow alone. */
import type { Env, SimulatedThread } from '@millrace/base'
import type { Incarnation } from '../kernel/incarnation.ts'
import type { Scheduler } from '../kernel/scheduler.ts'

export class SimThread implements SimulatedThread {
  readonly name: string
  readonly env: Env
  readonly incarnation: Incarnation
  readonly #scheduler: Scheduler
  /** The process's main thread. */
  readonly #process: Incarnation
  #hang: { mustEnd: boolean } | null = null

  constructor(name: string, env: Env, incarnation: Incarnation, process: Incarnation, scheduler: Scheduler) {
    this.#process = process
    this.name = name
    this.env = env
    this.incarnation = incarnation
    this.#scheduler = scheduler
  }

  terminate(): void {
    if (this.#hang === null) this.#scheduler.kill(this.incarnation)
    else this.#hang.mustEnd = true
  }

  /** Like `pause`, but the thread can't end before `resume` either, as in a file call that does not return. */
  hang(): void {
    this.#hang ??= { mustEnd: false }
    this.pause()
  }

  pause(): void {
    this.#scheduler.pause(this.incarnation)
  }

  /** In a paused process, the thread goes on only with the process. */
  resume(): void {
    const mustEnd = this.#hang?.mustEnd === true
    this.#hang = null
    if (mustEnd && this.incarnation.alive) this.terminate()
    else if (!this.#process.paused) this.#scheduler.resume(this.incarnation)
  }

  /** Each event keeps the thread busy for `eventMs`. 0 is normal speed. */
  setEventMs(eventMs: number): void {
    this.incarnation.eventMs = eventMs
  }
}
