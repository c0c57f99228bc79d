/**
 * Runs the application's rebalance callbacks, and detects calls that are made from inside them. Without that, a callback that
 * awaits `close()` or `connect()` would deadlock.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { platform } from '@millrace/base/node/platform'

export class CallbackRunner {
  readonly #storage = new AsyncLocalStorage<object>()
  #current: object | null = null

  get isInsideCallback(): boolean {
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
        if (platform.hasFullAsyncLocalStorage) this.#storage.disable()
      }
    }
  }
}
