/**
 * Worker threads for shards. A thread takes longer to load than the rest of a node takes to start, so a process that knows that it
 * will need some starts them first.
 *
 * Owns: threads that wait for a shard. Must not know: shards. Invariant: a thread that waits never keeps the process alive.
 */
import { Worker } from 'node:worker_threads'
import { moduleBeside } from '@millrace/base'

/** For a broker whose configuration names no heap limit. */
const HEAP_BYTES = 512 * 1024 * 1024

/**
 * Small, because a shard's garbage dies young: a large young generation is only touched memory. V8 grows it when much
 * survives, which is when thousands of partitions are opened; that took a hundred collections, each with all of the stack
 * and half of the young generation to look at, when it was not allowed to.
 */
const YOUNG_GENERATION_MB_MAX = 12

/** By the number of their shard. */
const waiting = new Map<number, Worker>()
/** The heap limit of the threads that wait. A thread's limit can't be changed after its start. */
let waitingHeapBytes = 0

/** Has threads wait for the next broker of this process: for its shards 0 to `count` − 1, and no others. */
export function prepareShardWorkers(count: number, heapBytes = HEAP_BYTES): void {
  for (const [shard, worker] of waiting) {
    if (shard < count && heapBytes === waitingHeapBytes) continue
    waiting.delete(shard)
    void worker.terminate()
  }
  waitingHeapBytes = heapBytes
  for (let shard = 0; shard < count; shard++) if (!waiting.has(shard)) startWaiting(shard)
}

function startWaiting(shard: number): void {
  const worker = newWorker(shard, waitingHeapBytes)
  // If it fails, its shard starts another thread and reports what is wrong with that one.
  const forget = (): void => {
    if (waiting.get(shard) === worker) waiting.delete(shard)
  }
  worker.on('error', forget).on('exit', forget).unref()
  waiting.set(shard, worker)
}

/** @returns a thread that makes its shard when it is posted the `ShardWorkerData` */
export function takeShardWorker(shard: number, heapBytes = HEAP_BYTES): Worker {
  if (heapBytes !== waitingHeapBytes) prepareShardWorkers(0, heapBytes)
  const worker = waiting.get(shard) ?? newWorker(shard, heapBytes)
  waiting.delete(shard)
  worker.ref()
  return worker
}

function newWorker(shard: number, heapBytes: number): Worker {
  return new Worker(new URL(moduleBeside('shard.worker', import.meta.url)), {
    name: `shard ${shard}`,
    resourceLimits: {
      // Beyond it the thread ends and is started again, instead of taking the process with it.
      maxOldGenerationSizeMb: Math.ceil(heapBytes / 2 ** 20),
      maxYoungGenerationSizeMb: YOUNG_GENERATION_MB_MAX,
    },
  })
}
