/**
 * Runs a member's callbacks, and tells whether the current code is part of one. A callback that awaits `close()` or `connect()` would
 * otherwise wait for itself.
 */
import { AsyncLocalStorage } from 'node:async_hooks'

export class RunningCallback {
  readonly #storage = new AsyncLocalStorage<object>()
  #current: object | null = null

  get isCaller(): boolean {
    return this.#current !== null && this.#storage.getStore() === this.#current
  }

  async run(callback: () => unknown): Promise<void> {
    const call = (this.#current = {})
    try {
      await this.#storage.run(call, callback)
    } finally {
      if (this.#current === call) {
        this.#current = null
        // Before Node 24, an enabled `AsyncLocalStorage` slows down every promise of the process.
        this.#storage.disable()
      }
    }
  }
}
