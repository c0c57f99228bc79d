/** Sizes the shard (worker thread) count, heaps and buffers to fit the process's CPU and memory limits. */
import { getHeapStatistics } from 'node:v8'
import { platform } from '@millrace/base/node/platform'
import { type ProcessLimits, processLimits, runtimeMemoryBytes } from './process-limits.ts'

const MIB = 2 ** 20
export const SHARD_HEAP_BYTES_MIN = 64 * MIB
/** By default, a broker starts at most one shard per this many bytes of memory. */
const SHARD_BYTES = 1024 * MIB
/** The memory per shard at which buffers get their full default size. With less, they are scaled down. */
const FULL_BUFFERS_BYTES = 2048 * MIB
/** The memory for the process's code and its main thread. */
const PROCESS_BYTES = 96 * MIB
/** With all of its tables full, a shard was measured to hold 1.3 times its planned heap, plus 40 MiB. Garbage needs room too. */
const FULL_TABLES_FACTOR = 1.5
/** For the tables whose limits don't depend on the heap, such as the cluster's group configs. */
const FIXED_TABLES_BYTES = 64 * MIB
/** A shard with a larger heap than this takes more connections by default. */
const BASE_CONNECTIONS_HEAP_BYTES = 512 * MIB
const IO_THREADS_PER_SHARD = 3
const IO_THREADS_MAX = 128

/** Takes the values of the config keys `shards` and `shards.max`. */
export function shardCount(shards: number, shardsMax = -1, { cores, memoryBytes } = processLimits()): number {
  if (shards >= 0) return shards
  const count = Math.min(cores / 2, memoryBytes / SHARD_BYTES, shardsMax < 0 ? Infinity : shardsMax)
  return Math.max(1, Math.floor(count))
}

/**
 * The size of libuv's thread pool, which runs the flushes of all shards. Each shard's flush journal counts on one thread for its
 * commits, and two for segments. libuv's default of four threads would make the shards wait for each other's flushes.
 */
export function ioThreadCount(shards: number): number {
  return Math.min(IO_THREADS_MAX, 1 + IO_THREADS_PER_SHARD * Math.max(1, shards))
}

/** The shards share half of the memory. The other half is for buffers and the page cache. */
export function defaultShardHeapBytes(shards: number, limits = processLimits()): number {
  return Math.max(SHARD_HEAP_BYTES_MIN, Math.floor(bytesPerShard(shards, limits) / 2))
}

/**
 * The heap at which a shard's thread is ended. The shard's tables are sized so that one or two full ones fit `heapBytes`, but a
 * client can fill them all. No table can give way for that: a shard can't reject replicas or metadata, nor drop stored state.
 * The headroom ends at three quarters of the memory, because the kernel would end the whole process instead of one thread.
 */
export function shardHeapLimitBytes(shards: number, heapBytes?: number, limits = processLimits()): number {
  const plannedBytes = heapBytes ?? defaultShardHeapBytes(shards, limits)
  const wantedBytes = plannedBytes * FULL_TABLES_FACTOR + FIXED_TABLES_BYTES
  return Math.floor(Math.max(plannedBytes, Math.min(wantedBytes, bytesPerShard(shards, limits) * 0.75)))
}

/** Scales down an off-heap buffer's default size if a shard has little memory, but never below a sixteenth. */
export function scaleBufferBytes(defaultBytes: number, shards: number, limits = processLimits()): number {
  const share = Math.min(1, Math.max(1 / 16, bytesPerShard(shards, limits) / FULL_BUFFERS_BYTES))
  return Math.floor(defaultBytes * share)
}

/**
 * A broker's default for a connection limit: `perShard` for each shard. A large heap raises it in proportion, but only to half of
 * the process's file descriptors, because the logs can't be written without the other half.
 */
export function scaleConnections(
  perShard: number,
  shards: number,
  heapBytes: number,
  openFilesMax: number,
): number {
  const base = perShard * Math.max(1, shards)
  const scaled = Math.min((base * heapBytes) / BASE_CONNECTIONS_HEAP_BYTES, openFilesMax / 2)
  return Math.floor(Math.max(base, scaled))
}

function bytesPerShard(shards: number, limits: ProcessLimits): number {
  return limits.memoryBytes / Math.max(1, shards)
}

/** @returns null if the heaps of this many shards fit into the memory */
export function memoryWarning(shards: number, heapBytes: number, limits = processLimits()): string | null {
  const neededBytes = shards * heapBytes + PROCESS_BYTES
  if (neededBytes <= limits.memoryBytes) return null
  return (
    `with full heaps this broker needs ${Math.ceil(neededBytes / MIB)} MiB, but it may use only ` +
    `${Math.floor(limits.memoryBytes / MIB)} MiB, so the kernel may kill it: give it more memory, or lower shards or shard.heap.max.bytes`
  )
}

/** Heap reserved for V8's young generation and the rest of the node. It is subtracted only from a small heap. */
const RESERVED_HEAP_BYTES = 24 * MIB
const SMALL_HEAP_BYTES = 512 * MIB
/** If the runtime has no heap limit, assume half of the memory up to this cap, like Node's default. */
const UNLIMITED_HEAP_BYTES = 4096 * MIB

/** The heap of the main thread, for a controller or a shard that runs on it. */
export function mainHeapBytes(): number {
  const { memoryBytes } = processLimits()
  const allowed = platform.limitsHeap ? getHeapStatistics().heap_size_limit : UNLIMITED_HEAP_BYTES
  // The runtime's own limit fits the memory only if it knows every cgroup limit. An operator's explicit limit always applies.
  const fits = platform.limitsHeap && (runtimeMemoryBytes() <= memoryBytes || maxOldSpaceBytes() < Infinity)
  const limit = fits ? allowed : Math.min(allowed, Math.floor(memoryBytes / 2))
  return limit >= SMALL_HEAP_BYTES ? limit : Math.max(RESERVED_HEAP_BYTES, limit - RESERVED_HEAP_BYTES)
}

/** The part of the main thread's heap that can hold long-lived data. V8's limit also includes the young generation. */
export function oldGenerationBytes(): number {
  return Math.min(mainHeapBytes(), maxOldSpaceBytes())
}

function maxOldSpaceBytes(): number {
  const flags = [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv].join(' ')
  const megabytes = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1] ?? 0)
  return megabytes > 0 ? megabytes * MIB : Infinity
}
