/** Logs failed logins at a bounded rate. The first line after a pause says how many were left out. */
import type { Env } from '@millrace/base'

const WINDOW_MS = 10_000
const LINES_PER_WINDOW = 10

export class FailureLog {
  readonly #env: Pick<Env, 'clock' | 'log'>
  #windowEndMs = -Infinity
  #lines = 0
  #leftOut = 0

  constructor(env: Pick<Env, 'clock' | 'log'>) {
    this.#env = env
  }

  warn(fields: object, message: string): void {
    const nowMs = this.#env.clock.monoMs()
    if (nowMs >= this.#windowEndMs) {
      this.#windowEndMs = nowMs + WINDOW_MS
      this.#lines = 0
    }
    this.#lines += 1
    if (this.#lines > LINES_PER_WINDOW) {
      this.#leftOut += 1
      return
    }
    this.#env.log.warn(this.#leftOut === 0 ? fields : { ...fields, linesLeftOut: this.#leftOut }, message)
    this.#leftOut = 0
  }
}
