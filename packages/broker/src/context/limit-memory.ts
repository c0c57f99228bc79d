/** The memory in which all shards of a broker keep the state of its limits. docs/reference/shards.md lists the limits. */
import { newCountMemory } from './shared-counts.ts'

export interface LimitMemory {
  /** For `SharedCounts`. */
  readonly counts: SharedArrayBuffer
  /** For `RequestRotations`. */
  readonly fetchRotations: SharedArrayBuffer
  /** For the `RateLimiter` of uploads, and that of downloads. */
  readonly uploadRate: SharedArrayBuffer
  readonly downloadRate: SharedArrayBuffer
}

const FETCH_ROTATION_BYTES = 128 * 1024

/** @param shards the setting, in which 0 stands for one shard */
export function newLimitMemory(shards: number): LimitMemory {
  return {
    counts: newCountMemory(Math.max(1, shards)),
    fetchRotations: new SharedArrayBuffer(FETCH_ROTATION_BYTES),
    uploadRate: new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT),
    downloadRate: new SharedArrayBuffer(BigInt64Array.BYTES_PER_ELEMENT),
  }
}
