/**
 * Limits the total number of list entries in one request. A one-byte entry grows to several hundred bytes of objects in
 * the decoder, the handler and the answer. While they are built, all other clients of the thread wait.
 *
 * So a request gets a fixed number of entries, plus more in proportion to its size. Requests with real names and
 * partitions stay within that limit. There is also an absolute maximum. An API's declaration can change both limits.
 */
import { type ApiName, apiOf } from './apis.ts'
import { DecodeError } from './decode-error.ts'
import type { TypeSpec } from './schema/field.ts'

const FREE_ENTRIES = 20_000
const BYTES_PER_ENTRY = 16
const ENTRIES_MAX = 50_000
/** Entries of replica lists count for less, because the response has no entry for each of them. */
const REPLICA_LISTS = /^(brokerIds|replicas|newIsr|newIsrWithEpochs)$/
/** Entries of config lists also count for less, because the response has no entry for each of them. */
const CONFIG_LISTS = /^(configs|configurationKeys)$/

/** @returns how much of the budget one entry of this list uses */
export function entryWeight(name: string, element: TypeSpec): number {
  if (REPLICA_LISTS.test(name)) return element.kind === 'struct' ? 1 / 8 : 1 / 16
  if (CONFIG_LISTS.test(name)) return 1 / 4
  return element.kind === 'int32' ? 1 / 2 : 1
}

export class EntryBudget {
  /** Responses and log records have no limit. */
  static readonly UNLIMITED: EntryBudget = new EntryBudget(Infinity)
  readonly #max: number
  #left: number

  private constructor(max: number) {
    this.#max = max
    this.#left = max
  }

  static ofRequest(api: ApiName, frameBytes: number): EntryBudget {
    const { max = ENTRIES_MAX, share = 1 } = apiOf(api).entries
    const paidFor = Math.floor(share * (FREE_ENTRIES + frameBytes / BYTES_PER_ENTRY))
    return new EntryBudget(Math.min(paidFor, max))
  }

  /** To be called before a list is read. @throws DecodeError */
  take(entries: number): void {
    this.#left -= entries
    if (this.#left < 0)
      throw new DecodeError(
        `the arrays have too many elements: split the request, which may have ${this.#max}`,
      )
  }
}
