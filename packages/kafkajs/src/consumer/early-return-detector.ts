/**
 * Detects an `eachBatch` handler that returned early after being told to stop. kafkajs would skip the rest of its batch.
 *
 * A handler counts as having returned early if it omitted something that it normally does: resolving offsets, or reading the last
 * message's value. Until it has finished one batch, its normal behaviour is unknown, so weaker evidence counts too, such as never
 * reading `batch.messages`.
 */
import type { EachBatchPayload } from '../types/consumer.ts'

const INSPECT = Symbol.for('nodejs.util.inspect.custom')
const WATCH = Symbol('watch')

interface WatchedObject {
  readonly [WATCH]: { value: unknown; readonly report: () => void }
}

/**
 * Shared accessors instead of per-property closures. V8 allocates accessors in its old generation, where a closure would retain a
 * whole fetch response until the next full garbage collection.
 */
const ACCESSORS = {
  get(this: WatchedObject): unknown {
    this[WATCH].report()
    return this[WATCH].value
  },
  set(this: WatchedObject, value: unknown): void {
    this[WATCH].value = value
  },
}

export class EarlyReturnDetector {
  /** Whether the handler has called `resolveOffset`, and so reports its own progress. */
  resolvesOffsets = false
  /** Whether the handler has ever returned without having been told to stop. */
  hasFinished = false
  /** Whether the application was warned that its handler returns early without having been told to stop. */
  hasWarned = false
  #readsValues = false

  /** Watches a non-empty payload. Returns a function that says whether the handler seems to have returned early. */
  watch(payload: EachBatchPayload): () => boolean {
    if (this.resolvesOffsets) return () => true
    const { messages } = payload.batch
    let hasReadLast = false
    if (!this.#readsValues && messages.length > 1)
      watchPropertyRead(messages[0]!, 'value', () => (this.#readsValues = true))
    watchPropertyRead(messages.at(-1)!, 'value', () => (this.#readsValues = hasReadLast = true))
    const seemsUnfinished = (): boolean => this.resolvesOffsets || (this.#readsValues && !hasReadLast)
    if (this.hasFinished) return seemsUnfinished
    let [mayResolve, hasReadMessages, hasReadFirst] = [false, false, false]
    watchPropertyRead(payload, 'resolveOffset', () => (mayResolve = true))
    watchPropertyRead(payload.batch, 'messages', () => (hasReadMessages = true))
    watchPropertyRead(messages, 0, () => (hasReadFirst = true))
    return () => seemsUnfinished() || mayResolve || !hasReadMessages || (hasReadFirst && !hasReadLast)
  }
}

/** Calls `report` whenever `target[key]` is read. Only one property per object can be watched. */
function watchPropertyRead<Target extends object>(
  target: Target,
  key: keyof Target,
  report: () => void,
): void {
  Object.defineProperty(target, WATCH, { value: { value: target[key], report }, configurable: true })
  Object.defineProperty(target, key, ACCESSORS)
  // Make `console.log` show the value instead of the accessor.
  Object.defineProperty(target, INSPECT, { value: plainCopy })
}

function plainCopy(this: object): object {
  return Array.isArray(this) ? [...this] : { ...this }
}
