/** Captures the async context in which `Consumer.run` or a similar method was called, and runs handlers in it. */
import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks'
import { platform } from '@millrace/base/node/platform'

const ASYNC_RESOURCE_TYPE = 'MillraceHandler'
let enterWithLeaks: boolean | undefined

/** Whether a store set with `enterWith` leaks into the next call in the same async resource, as it does before Node 24. */
function doesEnterWithLeak(): boolean {
  const [storage, resource] = [new AsyncLocalStorage<true>(), new AsyncResource(ASYNC_RESOURCE_TYPE)]
  resource.runInAsyncScope(() => storage.enterWith(true))
  const isKept = resource.runInAsyncScope(() => storage.getStore() === true)
  storage.disable()
  return isKept
}

function callInNewResource<A, B, Result>(handler: (a: A, b: B) => Result, a: A, b: B): Result {
  return new AsyncResource(ASYNC_RESOURCE_TYPE).runInAsyncScope(handler, undefined, a, b)
}

export class CallerContext {
  readonly #resource = new AsyncResource(ASYNC_RESOURCE_TYPE)
  readonly #needsOwnResource = (enterWithLeaks ??= platform.hasFullAsyncLocalStorage && doesEnterWithLeak())

  /** Runs `handler` in the captured context. A store that it sets with `enterWith` doesn't leak to any other code. */
  call<A, B, Result>(handler: (a: A, b: B) => Result, a: A, b: B): Result {
    return this.#needsOwnResource
      ? this.#resource.runInAsyncScope(callInNewResource<A, B, Result>, undefined, handler, a, b)
      : this.#resource.runInAsyncScope(handler, undefined, a, b)
  }
}
