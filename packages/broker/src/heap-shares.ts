/**
 * How groups and idempotent producers share one budget: half of a shard's heap. Members of known groups may add a tenth of the heap.
 * The rest is for partitions, requests and garbage.
 */
const BOTH_SHARE = 0.5
/** Groups and producers each get at least this share of the heap, so that neither can lock the other out. */
const SHARE_MIN = 0.1
const SHARE_MAX = BOTH_SHARE - SHARE_MIN

/**
 * @returns the bytes that groups may use while producers use `otherBytes`. The same limit applies with the roles
 *   swapped
 */
export function stateBytesMax(heapBytes: number, otherBytes: number): number {
  const leftBytes = heapBytes * BOTH_SHARE - otherBytes
  return Math.floor(Math.min(heapBytes * SHARE_MAX, Math.max(heapBytes * SHARE_MIN, leftBytes)))
}
