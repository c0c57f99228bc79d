/**
 * Limits the total number of list entries in one request. A one-byte entry grows to several hundred bytes of objects in
 * the decoder, the handler and the response. While they are built, all other clients of the thread wait.
 *
 * So a request gets a fixed number of entries, plus more in proportion to its size. Requests with real names and
 * partitions stay within that limit. There is also an absolute maximum. An API's declaration can change both limits.
 * A receiver with a small heap lowers the maximum, and also limits the request's text.
 */
import { type ApiName, apiOf } from './apis.ts'
import { DecodeError } from './decode-error.ts'
import type { TypeSpec } from './schema/field.ts'

const BASE_ENTRIES = 20_000
const BYTES_PER_ENTRY = 16
const ENTRIES_MAX = 50_000
/** A receiver with at least this heap size uses the full limits. */
const FULL_HEAP_BYTES = 512 * 2 ** 20
/**
 * However small the heap is, the limits are never scaled below this fraction. That is still enough for the requests that nodes
 * send to each other.
 */
const SCALE_MIN = 1 / 8
/**
 * The limit on a request's string bytes, before scaling by `limitScale`. It applies only to heaps below `FULL_HEAP_BYTES`.
 * Strings are costly because they are copied onto the heap, and again into the response.
 */
const TEXT_BYTES = 8 * 2 ** 20
/**
 * An element of a replica list is charged as only a fraction of an entry, because the response does not contain
 * a result per replica.
 */
const REPLICA_LISTS = /^(brokerIds|replicas|newIsr|newIsrWithEpochs)$/
/**
 * An element of a config list is also charged as only a fraction of an entry, because the response does not
 * contain a result per element.
 */
const CONFIG_LISTS = /^(configs|configurationKeys)$/
/**
 * A share consumer may send one byte for each record that it has acquired. Rejecting that would release the records again and
 * again, until they reach the delivery limit.
 */
const ACKNOWLEDGE_TYPES = 'acknowledgeTypes'

/** @returns the fraction of the full limits that a receiver with this heap has */
export function limitScale(heapBytes: number): number {
  return Math.min(1, Math.max(SCALE_MIN, heapBytes / FULL_HEAP_BYTES))
}

/** Checks the total size of a request's strings, or of its whole header in the native protocol. @throws DecodeError */
export function checkTextBytes(textBytes: number, scale: number): void {
  if (scale < 1 && textBytes > scale * TEXT_BYTES)
    throw new DecodeError(
      `the request has too much text for this heap: split the request, which may have ${Math.floor(scale * TEXT_BYTES)} bytes of it`,
    )
}

/** @returns how much of the budget one entry of this list uses */
export function entryWeight(name: string, element: TypeSpec): number {
  if (REPLICA_LISTS.test(name)) return element.kind === 'struct' ? 1 / 8 : 1 / 16
  if (CONFIG_LISTS.test(name)) return 1 / 4
  if (name === ACKNOWLEDGE_TYPES) return 1 / 8
  return element.kind === 'int32' ? 1 / 2 : 1
}

export class EntryBudget {
  /** Responses and log records have no limit. */
  static readonly UNLIMITED: EntryBudget = new EntryBudget(Infinity, 1)
  readonly #max: number
  readonly #scale: number
  #left: number
  #textBytes = 0

  private constructor(max: number, scale: number) {
    this.#scale = scale
    this.#max = max
    this.#left = max
  }

  /** @param scale from `limitScale` */
  static forRequest(api: ApiName, frameBytes: number, scale: number): EntryBudget {
    const { max = ENTRIES_MAX, share = 1 } = apiOf(api).entries
    const allowedBySize = Math.floor(share * (BASE_ENTRIES + frameBytes / BYTES_PER_ENTRY))
    return new EntryBudget(Math.min(allowedBySize, Math.floor(scale * max)), scale)
  }

  /** To be called before a string is read. @throws DecodeError */
  chargeTextBytes(bytes: number): void {
    if (this.#scale < 1) checkTextBytes((this.#textBytes += bytes), this.#scale)
  }

  /** To be called before a list is read. @throws DecodeError */
  chargeEntries(entries: number): void {
    this.#left -= entries
    if (this.#left < 0)
      throw new DecodeError(
        `the arrays have too many elements: split the request, which may have ${this.#max}`,
      )
  }
}
