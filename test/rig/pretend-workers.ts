/** Imitates, until the test ends, what the clients see of Cloudflare Workers. test/platforms runs them in the real runtime. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { onTestFinished, vi } from 'vitest'

/** @returns a function that ends the current request, and starts another */
export function pretendWorkers({ isRecent = true } = {}): () => void {
  let request = 0
  vi.stubGlobal('navigator', { userAgent: 'Cloudflare-Workers' })
  vi.stubGlobal('Cloudflare', {
    compatibilityFlags: { bind_asynclocalstorage_snapshot_to_request: isRecent },
  })
  const snapshot = vi.spyOn(AsyncLocalStorage, 'snapshot').mockImplementation(() => {
    const owner = request
    return (work, ...args) => {
      if (request !== owner) throw new Error('outside of the request in which it was created')
      return work(...args)
    }
  })
  onTestFinished(() => {
    snapshot.mockRestore()
    vi.unstubAllGlobals()
  })
  return () => void request++
}
