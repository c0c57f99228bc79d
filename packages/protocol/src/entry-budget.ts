/**
 * Limits the total number of list entries in one request. A one-byte entry becomes objects of several hundred bytes in
 * the decoder, the handler and the answer, and all other clients of the thread wait meanwhile. So beyond a free
 * allowance, a request gets entries only in proportion to its size, as real names and partitions do. Each API also has
 * a maximum.
 */
import type { ApiName } from './apis.ts'
import { DecodeError } from './decode-error.ts'
import type { TypeSpec } from './schema/field.ts'

const FREE_ENTRIES = 20_000
const BYTES_PER_ENTRY = 16
const ENTRIES_MAX = 50_000
const ENTRIES_MAX_BY_API: Partial<Record<ApiName, number>> = {
  // There is one quorum.
  DescribeQuorum: 1000,
  // Each topic comes with a partition at least.
  DeleteRecords: 100_000,
  // These name every partition of a large broker or group, and do little for each.
  Produce: 150_000,
  Fetch: 150_000,
  ListOffsets: 150_000,
  OffsetForLeaderEpoch: 150_000,
  OffsetCommit: 150_000,
  OffsetFetch: 150_000,
  AlterPartition: 150_000,
}
const SHARE_BY_API: Partial<Record<ApiName, number>> = {
  // A topic with a short name and one partition has too few bytes to pay for its entries.
  OffsetFetch: 5 / 4,
  DeleteRecords: 5 / 4,
  // The broker passes these on, so each entry and its error message are encoded twice.
  CreateTopics: 3 / 4,
  DeleteTopics: 3 / 4,
  CreatePartitions: 1 / 2,
  AlterConfigs: 1 / 2,
  IncrementalAlterConfigs: 1 / 2,
  AlterPartitionReassignments: 3 / 4,
}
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
    const share = SHARE_BY_API[api] ?? 1
    const paidFor = Math.floor(share * (FREE_ENTRIES + frameBytes / BYTES_PER_ENTRY))
    return new EntryBudget(Math.min(paidFor, ENTRIES_MAX_BY_API[api] ?? ENTRIES_MAX))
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
