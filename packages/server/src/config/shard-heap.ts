/** How large a shard's heap may grow when `shard.heap.max.bytes` is not set. */
import { availableParallelism, totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'

const HEAP_BYTES_MIN = 512 * 1024 * 1024

/**
 * The shards share half of the memory. The other half is for buffers and the page cache.
 * @param shards a negative number means one shard per core, minus one
 * @param memoryBytes default: the container's limit, or the machine's memory
 */
export function defaultShardHeapBytes(shards = -1, memoryBytes = availableMemoryBytes()): number {
  const count = Math.max(1, shards >= 0 ? shards : availableParallelism() - 1)
  return Math.max(HEAP_BYTES_MIN, Math.floor(memoryBytes / 2 / count))
}

function availableMemoryBytes(): number {
  // Without a memory limit, `constrainedMemory` returns 0 or a huge number, depending on the system.
  return Math.min(totalmem(), process.constrainedMemory() || Infinity)
}

/** The young generation and the other parts of the node. They matter only in a small heap. */
const OTHERS_BYTES = 24 * 2 ** 20

/** The heap of the main thread, for a controller or a shard that runs on it. */
export function mainHeapBytes(): number {
  const { heap_size_limit: limit } = getHeapStatistics()
  return limit >= HEAP_BYTES_MIN ? limit : Math.max(OTHERS_BYTES, limit - OTHERS_BYTES)
}
