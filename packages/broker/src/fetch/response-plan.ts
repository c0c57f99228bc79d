/**
 * Fills one fetch response from several shards, with exactly the records that one shard would read from all partitions in turn.
 *
 * A partition's byte limit depends on what the partitions before it return, but the shards read at the same time. So each shard is
 * told how many bytes the others' partitions will probably take. The results are then checked in order, and those that the real
 * limit would have changed are read again in another round. Estimates decide only how much is read twice, never the response.
 *
 * Must not know: how a slice is read, waiting, sessions.
 * Invariant: each round reads the first unsettled partition with its real limit.
 */
import { getOrInsert } from '@millrace/base'
import { chargedBytes, NO_RECORDS } from './fetch-source.ts'
import type { PartitionResponse, ReadExtent, SliceLimits, SliceResult } from './fetch-source.ts'

export interface PlannedPartition {
  readonly partitionMaxBytes: number
  /** An estimate of the bytes that the partition has for this consumer. */
  expectedBytes: number
}

/** One shard's part of a round. */
export interface PlannedSlice<P> extends SliceLimits {
  readonly shard: number
  readonly positions: P[]
  readonly reservedBytes: number[]
  shareBytes: number
}

/** The place of a partition's latest result. */
export interface PartitionResult<P, R> {
  readonly partition: P
  readonly shard: number
  readonly read: R
  readonly at: number
  /** It has no records if they were read in vain. */
  response: PartitionResponse
}

/** Later rounds read without estimates, because wrong ones could cost a round for each partition. */
const ESTIMATED_ROUNDS_MAX = 3

export class ResponsePlan<P extends PlannedPartition, R extends SliceResult> {
  /** The final results so far, in the order of the partitions. */
  readonly settled: PartitionResult<P, R>[] = []
  /** The record bytes of `settled`. */
  bytes = 0
  /** Whether a partition has more records than the response. */
  hasMoreRecords = false
  readonly #partitions: readonly P[]
  readonly #results = new Map<P, PartitionResult<P, R>>()
  #bytesLeft: number
  #estimatedRoundsLeft = ESTIMATED_ROUNDS_MAX

  /** @param partitions in the order in which they get their turn */
  constructor(partitions: readonly P[], maxBytes: number) {
    this.#partitions = partitions
    this.#bytesLeft = Math.max(0, maxBytes)
  }

  get #unsettled(): readonly P[] {
    return this.#partitions.slice(this.settled.length)
  }

  planRound(shardOf: (partition: P) => number): PlannedSlice<P>[] {
    const usesEstimates = this.#estimatedRoundsLeft-- > 0
    const maxBytes = this.#bytesLeft
    const slices = new Map<number, PlannedSlice<P>>()
    let plannedBytes = 0
    let count = 0
    for (const partition of this.#unsettled) {
      const limitBytes = limitOf(partition, maxBytes - plannedBytes)
      const extent = this.#extentOf(partition)
      const verdict = judge(extent, limitBytes, this.bytes + plannedBytes === 0)
      if (verdict !== 'read') {
        if (verdict === 'keep' && extent) plannedBytes += chargedBytes(extent, limitBytes)
        continue
      }
      const shard = shardOf(partition)
      const mayExceed = this.bytes === 0 && count === 0
      const slice = getOrInsert(slices, shard, () => newSlice<P>(shard, maxBytes, mayExceed))
      const expectedBytes = Math.min(
        limitBytes,
        usesEstimates ? partition.expectedBytes : (extent?.bytes ?? 0),
      )
      slice.positions.push(partition)
      slice.reservedBytes.push(plannedBytes - slice.shareBytes)
      slice.shareBytes += expectedBytes
      plannedBytes += expectedBytes
      count++
    }
    const spareBytes = Math.max(0, maxBytes - plannedBytes)
    const planned = [...slices.values()]
    for (const [at, slice] of planned.entries()) {
      const shareBytes = slice.shareBytes + Math.ceil((spareBytes * slice.positions.length) / count)
      const firstBytes = at === 0 ? limitOf(slice.positions[0]!, maxBytes) : 0
      slice.shareBytes = usesEstimates ? Math.max(shareBytes, firstBytes) : maxBytes
    }
    return planned
  }

  onRead({ shard, positions }: PlannedSlice<P>, read: R): void {
    for (const [at, partition] of positions.entries()) {
      const extent = read.extents[at]!
      partition.expectedBytes = extent === null ? 0 : extent.bytes + extent.unreadBytes
      this.#results.set(partition, { partition, shard, read, at, response: read.responses[at]! })
    }
  }

  /** Call when all reads of a round have arrived. @returns false if another round is needed */
  settle(): boolean {
    for (const partition of this.#unsettled) {
      const limitBytes = limitOf(partition, this.#bytesLeft)
      const extent = this.#extentOf(partition)
      const verdict = judge(extent, limitBytes, this.bytes === 0)
      if (verdict === 'read') return false
      const result = this.#results.get(partition)!
      this.settled.push(result)
      if (!extent) continue
      this.hasMoreRecords ||= verdict === 'drop' || extent.unreadBytes > 0
      if (verdict === 'drop') {
        result.response = withoutRecords(result.response)
        continue
      }
      // No estimate shows that a batch is too large for the rest of the response, and the following partitions may be alike.
      if (extent.bytes === 0 && limitBytes > 0) this.#estimatedRoundsLeft = 0
      this.#bytesLeft = Math.max(0, this.#bytesLeft - chargedBytes(extent, limitBytes))
      this.bytes += result.response.records!.length
    }
    return true
  }

  /** @returns undefined before the partition's first read */
  #extentOf(partition: P): ReadExtent | null | undefined {
    const result = this.#results.get(partition)
    return result?.read.extents[result.at]
  }
}

function newSlice<P>(shard: number, maxBytes: number, mayExceed: boolean): PlannedSlice<P> {
  return { shard, positions: [], reservedBytes: [], shareBytes: 0, maxBytes, mayExceed }
}

function limitOf({ partitionMaxBytes }: PlannedPartition, bytesLeft: number): number {
  return Math.max(0, Math.min(partitionMaxBytes, bytesLeft))
}

/**
 * Whether a read with these limits would repeat an earlier one (`keep`), would return nothing (`drop`), or has to be made.
 * @param mayExceed whether the response has no records yet, so that a batch may exceed the limit (KIP-74)
 */
function judge(
  extent: ReadExtent | null | undefined,
  limitBytes: number,
  mayExceed: boolean,
): 'keep' | 'drop' | 'read' {
  if (extent === undefined) return 'read'
  if (extent === null || (extent.limitBytes === limitBytes && extent.mayExceed === mayExceed)) return 'keep'
  if (extent.bytes > limitBytes) return limitBytes === 0 && !mayExceed ? 'drop' : 'read'
  if (extent.unreadBytes === 0) return 'keep'
  const lacksFirstBatch = extent.bytes === 0 && mayExceed && !extent.mayExceed
  return limitBytes <= extent.limitBytes && !lacksFirstBatch ? 'keep' : 'read'
}

function withoutRecords(response: PartitionResponse): PartitionResponse {
  return { ...response, records: NO_RECORDS, abortedTransactions: response.abortedTransactions ? [] : null }
}
