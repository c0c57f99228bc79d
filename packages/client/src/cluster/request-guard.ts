/**
 * In Cloudflare Workers, sockets and timers belong to the HTTP request that created them, and stop without an event when it ends.
 * A later request that used the same client would wait forever, so this module makes its calls fail instead. On other runtimes
 * there is no guard, and no method is wrapped.
 */
import { platform } from '@millrace/base/node/platform'
import { ConfigError } from '../errors.ts'

interface Type {
  readonly prototype: object
}

const REMEDY =
  'Create the client in the handler of each request, and close it there: await using producer = new Producer(options)'

export class RequestGuard {
  /** The runtime rejects this function in other requests. All requests of one Durable Object count as the same. */
  readonly #runInOwner = process.getBuiltinModule('node:async_hooks').AsyncLocalStorage.snapshot()

  /** @returns null if clients may outlive a request @throws ConfigError outside a request */
  static ofThisRequest(): RequestGuard | null {
    if (!platform.tiesIoToRequests) return null
    if (!platform.tiesSnapshotsToRequests)
      throw new ConfigError(
        `the clients need a newer version of ${platform.runtime}: set compatibility_date to 2025-09-15 or later`,
      )
    try {
      crypto.getRandomValues(new Uint8Array(1))
    } catch {
      // The runtime forbids random values, like all I/O, while it evaluates the modules.
      throw new ConfigError(
        `in ${platform.runtime}, a client can't be created in the global scope. ${REMEDY}`,
      )
    }
    return new RequestGuard()
  }

  /** @throws ConfigError if the caller runs in another request than the one that created the client */
  check(): void {
    try {
      this.#runInOwner(() => undefined)
    } catch {
      // The runtime's own message names no remedy.
      throw new ConfigError(`in ${platform.runtime}, requests can't share a client or its readers. ${REMEDY}`)
    }
  }

  /** Makes the methods of `type`, which all return promises, reject in other requests. */
  guardAsyncMethods(client: object, type: Type): void {
    wrapMethods(client, type, async (call) => await this.#checkAndCall(call))
  }

  /** Makes the methods of `type`, and of the readers, runs and tables that they return, throw in other requests. */
  guardMethods(client: object, type: Type): void {
    wrapMethods(client, type, (call) => {
      const result = this.#checkAndCall(call)
      if (result instanceof Object && !(result instanceof Promise))
        wrapMethods(result, result.constructor, this.#checkAndCall)
      return result
    })
  }

  readonly #checkAndCall = (call: () => unknown): unknown => {
    this.check()
    return call()
  }
}

function wrapMethods(target: object, { prototype }: Type, around: (call: () => unknown) => unknown): void {
  for (const name of Reflect.ownKeys(prototype)) {
    const isMethod = typeof Object.getOwnPropertyDescriptor(prototype, name)!.value === 'function'
    if (!isMethod || name === 'constructor') continue
    // An application's subclass may override the method.
    const method = Reflect.get(target, name) as (...args: unknown[]) => unknown
    const value = (...args: unknown[]): unknown => around(() => method.apply(target, args))
    Object.defineProperty(target, name, { value, writable: true, configurable: true })
  }
}
