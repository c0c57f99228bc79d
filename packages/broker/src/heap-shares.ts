/**
 * How a shard divides its heap.
 *
 * Groups, transactional ids and producers share one budget. Each has a guaranteed minimum, so that none can starve another.
 * With the margins for existing state and the reserves for other principals, groups may exceed the budget by a fifth of the heap, and
 * transactional ids by 9%. The rest of the heap is for partitions, requests, work in flight and garbage.
 * All shares together exceed the heap, so a shard's thread has headroom beyond it (`BrokerConfig.shardHeapLimitBytes`).
 *
 * When memory is short, producers whose transactions have ended are evicted first, then idle transactional ids. When the limit
 * for one kind of state is computed, memory that could be freed for it by eviction counts as available.
 */
import type { SharedLimit } from '@millrace/base'

const STATE_SHARE = 0.55
const SHARE_MIN = { groups: 0.1, producers: 0.1, transactions: 0.05 } as const
const CODE_BYTES = 16 * 2 ** 20
const REPLICA_BYTES = 14_000

export type StateKind = keyof typeof SHARE_MIN
export type StateBytes = Readonly<Partial<Record<StateKind, number>>>

const KINDS = Object.keys(SHARE_MIN) as StateKind[]

/** @returns the bytes that `kind` may use while the other kinds use `others` */
export function stateBytesMax(heapBytes: number, kind: StateKind, others: StateBytes = {}): number {
  if (heapBytes === Infinity) return Infinity
  let leftBytes = heapBytes * STATE_SHARE
  for (const other of KINDS)
    if (other !== kind) leftBytes -= Math.max(heapBytes * SHARE_MIN[other], others[other] ?? 0)
  return Math.round(Math.max(heapBytes * SHARE_MIN[kind], leftBytes))
}

/**
 * The newest idle transactional ids are protected from eviction, up to this many bytes, because most of them will be used again.
 * The newest producers whose transactions have ended get the same amount of protected memory.
 */
export function idleBytesMin(heapBytes: number): number {
  return heapBytes * 0.01
}

/** How many replicas fit in the heap left after coordinator state, producer state and code. */
export function replicasMax(heapBytes: number): number {
  return Math.max(500, Math.floor((heapBytes * (1 - STATE_SHARE) - CODE_BYTES) / REPLICA_BYTES))
}

/**
 * The hard limit on open replicas, assuming little other state. Every partition in the cluster also costs up to 2 KB, and more
 * while it is deleted. A deletion is the remedy for a full shard, so it must fit.
 */
export function openReplicasMax(heapBytes: number, clusterPartitions: number): number {
  return Math.floor((heapBytes * 0.8 - CODE_BYTES - clusterPartitions * 3000) / REPLICA_BYTES)
}

/** How many transaction markers may wait for their response. Each takes about 1 KB, at the sender and the receiver together. */
export function markersInFlightMax(heapBytes: number): number {
  return clamp((heapBytes * 0.02) / 1000, 1000, 20_000)
}

/** How many batches may wait for a transaction coordinator. Each takes about 2.5 KB besides its records. */
export function verificationsMax(heapBytes: number): number {
  return clamp((heapBytes * 0.05) / 2500, 1000, 100_000)
}

/**
 * How many partitions the consumers' fetches may have while they wait, and in the sessions that are kept between requests. Each
 * takes about 400 bytes. A wait can end at any time, so waiting fetches give way when other state fills the heap.
 * @param otherBytes the heap that producers, coordinators and share groups use
 */
export function fetchPartitionLimits(
  heapBytes: number,
  otherBytes = 0,
): {
  readonly waiting: Required<SharedLimit>
  readonly cached: SharedLimit
} {
  const count = (share: number): number => clamp((heapBytes * share) / 400, 0, 1_000_000)
  const leftShare = otherBytes >= heapBytes ? 0 : 0.75 - otherBytes / heapBytes
  return {
    waiting: { limit: count(Math.min(0.25, Math.max(0.03, leftShare))), reserve: count(0.01) },
    cached: { limit: count(0.05), reserve: count(0.005) },
  }
}

/** The memory for share sessions, and for the share-partitions of the partitions that the shard leads. */
export function shareBytesMax(heapBytes: number): {
  readonly sessions: number
  readonly sharePartitions: number
} {
  return {
    sessions: clamp(heapBytes * 0.04, 0, 256 * 2 ** 20),
    sharePartitions: clamp(heapBytes * 0.06, 0, 512 * 2 ** 20),
  }
}

/** How many closed segments the shard's logs may have. Each takes about 3 KB. */
export function closedSegmentsMax(heapBytes: number): number {
  return clamp((heapBytes * 0.1) / 3000, 1000, Infinity)
}

/** The memory for indexes of aborted transactions. Their entries lie outside the heap. */
export function txnIndexBytesMax(heapBytes: number): number {
  return Math.min(heapBytes * 0.1, 256 * 2 ** 20)
}

function clamp(count: number, min: number, max: number): number {
  return Math.min(max, Math.max(min, Math.floor(count)))
}
