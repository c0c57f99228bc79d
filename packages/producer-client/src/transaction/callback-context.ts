/** Runs a transaction's callback in an async context, so that nested `transaction()` calls can be detected. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { platform } from '@millrace/base/node/platform'

export class CallbackContext {
  readonly #storage = new AsyncLocalStorage<object>()
  #current: object | null = null

  get isInsideCallback(): boolean {
    return this.#current !== null && this.#storage.getStore() === this.#current
  }

  async run(body: () => unknown): Promise<unknown> {
    const call = (this.#current = {})
    try {
      const result = this.#storage.run(call, body)
      // Don't await a synchronous result, so that `AsyncLocalStorage` is disabled before any other code runs.
      return result instanceof Object && 'then' in result ? await (result as PromiseLike<unknown>) : result
    } finally {
      if (this.#current === call) this.end()
    }
  }

  /** Ends the context. `isInsideCallback` is false afterwards, even if the callback is still running. */
  end(): void {
    this.#current = null
    // Before Node 24, an enabled `AsyncLocalStorage` slows down every promise of the process.
    if (platform.hasFullAsyncLocalStorage) this.#storage.disable()
  }
}
