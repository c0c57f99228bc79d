/**
 * What a thread does once its start is behind it: it keeps what V8 compiled for the next start, and gives back the memory that
 * starting took: module sources, parse trees, half-empty pages of the heap. Of its own accord Node writes its compile cache
 * only when a thread ends, which a server does when it is killed, and V8 collects only when the heap grows.
 */
import { flushCompileCache } from 'node:module'
import { performance } from 'node:perf_hooks'
import { getHeapStatistics } from 'node:v8'
import type { Logger } from '../env.ts'
import { silentLog } from './log.ts'

/** How long this thread has to have been calm, and what share of that it may have worked. */
const CALM_MS = 2000
const CALM_UTILIZATION_MAX = 0.05
/** A larger heap is left alone: the pause would be noticed, and what a start took is little of it. */
const HEAP_BYTES_MAX = 256 * 2 ** 20

/**
 * Runs `work` once, as soon as this thread has next to nothing to do: two collections of the whole heap in the middle of a
 * start with thousands of partitions cost more processor than what they free is worth, and delay whoever waits for it. Does
 * not keep the process alive.
 */
export function whenCalm(work: () => void): void {
  let since = performance.eventLoopUtilization()
  const timer = setInterval(() => {
    const now = performance.eventLoopUtilization()
    const { utilization } = performance.eventLoopUtilization(now, since)
    since = now
    if (utilization > CALM_UTILIZATION_MAX) return
    clearInterval(timer)
    work()
  }, CALM_MS)
  timer.unref()
}

/** Once, when this thread is calm after its start. Blocks it for some 10 ms then. */
export function tidyUpWhenCalm(log: Logger = silentLog): void {
  whenCalm(() => {
    flushCompileCache()
    // Nobody depends on it: a thread that can't give memory back goes on with what it has.
    trimMemory().catch((error: unknown) => log.warn({ error }, 'memory of the start could not be given back'))
  })
}

/**
 * Collects this thread's whole heap. V8's own `gc` would need `--expose-gc`, and V8's flags belong to the process: a thread
 * that sets one changes it under the feet of all others. The inspector's command concerns this thread alone.
 */
export async function trimMemory(): Promise<void> {
  if (!process.features.inspector || getHeapStatistics().used_heap_size > HEAP_BYTES_MAX) return
  const { Session } = await import('node:inspector/promises')
  const session = new Session()
  session.connect()
  try {
    await session.post('HeapProfiler.collectGarbage')
  } finally {
    session.disconnect()
  }
}
