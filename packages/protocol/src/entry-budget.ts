/**
 * Limits the total number of list entries in one request. A one-byte entry becomes objects of several hundred bytes in
 * the decoder, the handler and the answer, and all other clients of the thread wait meanwhile. So beyond a free
 * allowance, a request gets entries only in proportion to its size, as real names and partitions do. There is also a
 * maximum. An API's declaration can change both limits.
 */
import { type ApiName, apiOf } from './apis.ts'
import { DecodeError } from './decode-error.ts'
import type { TypeSpec } from './schema/field.ts'

const FREE_ENTRIES = 20_000
const BYTES_PER_ENTRY = 16
const ENTRIES_MAX = 50_000
/** Lists of replicas get no answer for each entry. */
const REPLICA_LISTS = /^(brokerIds|replicas|newIsr|newIsrWithEpochs)$/
/** A topic's settings, and the names of requested settings, get no answer for each entry either. */
const CONFIG_LISTS = /^(configs|configurationKeys)$/

/** @returns what one entry of this list counts for */
export function entryWeight(name: string, element: TypeSpec): number {
  if (REPLICA_LISTS.test(name)) return element.kind === 'struct' ? 1 / 8 : 1 / 16
  if (CONFIG_LISTS.test(name)) return 1 / 4
  return element.kind === 'int32' ? 1 / 2 : 1
}

export class EntryBudget {
  /** For answers and records. */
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
