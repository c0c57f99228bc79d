/**
 * Lets the directory stores of all threads use at most two of the four threads of Node's pool. The others stay free for log
 * flushes, however many shards wait for a slow network share.
 *
 * Each lock is a cell in shared memory. It holds 0 if free, or else its holder's thread id plus 1.
 *
 * Invariant: a lock is never taken from a thread that may still occupy the pool. A terminated thread exits only when its file
 * calls have returned, and its locks are released then. With an expiry, each restarted shard would lose one more thread of the pool.
 */
import { getEnvironmentData, setEnvironmentData, threadId } from 'node:worker_threads'

const NAME = 'millrace.pool-lanes'
const LOCK_COUNT = 2
/** Index of the shared cell that counts instances, which are assigned to the locks round-robin. */
const INSTANCE_COUNT_INDEX = LOCK_COUNT
/** How often a waiter looks at its signal. */
const POLL_MS = 1000
/** How long the previous holder waits before it locks again, so that a woken waiter can go first. */
const HAND_OVER_MS = 2

let watchesWorkers = false

/** Returns the shared locks, creating them if needed. Worker threads started after this call inherit them. */
export function shareThreadPoolLocks(): Int32Array<SharedArrayBuffer> {
  const inherited = getEnvironmentData(NAME) as SharedArrayBuffer | undefined
  const cells = new Int32Array(inherited ?? new SharedArrayBuffer(4 * (LOCK_COUNT + 1)))
  if (inherited === undefined) setEnvironmentData(NAME, cells.buffer)
  if (!watchesWorkers) {
    process.on('worker', (worker) => {
      const holder = worker.threadId + 1
      worker.once('exit', () => releaseLocksOf(cells, holder))
    })
  }
  watchesWorkers = true
  return cells
}

export class ThreadPoolLock {
  readonly #cells: Int32Array<SharedArrayBuffer>
  readonly #lockIndex: number
  #hasWokenWaiter = false

  constructor(cells: Int32Array<SharedArrayBuffer> = shareThreadPoolLocks()) {
    this.#cells = cells
    this.#lockIndex = Atomics.add(cells, INSTANCE_COUNT_INDEX, 1) % LOCK_COUNT
  }

  /** Runs `work` under the lock, unless `signal` aborts first. Waiting does not keep the process alive. */
  async runExclusive(signal: AbortSignal, work: () => Promise<void>): Promise<void> {
    const [cells, lockIndex] = [this.#cells, this.#lockIndex]
    if (this.#hasWokenWaiter) await Atomics.waitAsync(cells, lockIndex, 0, HAND_OVER_MS).value
    for (;;) {
      if (signal.aborted) return
      const holder = Atomics.compareExchange(cells, lockIndex, 0, threadId + 1)
      if (holder === 0) break
      await Atomics.waitAsync(cells, lockIndex, holder, POLL_MS).value
    }
    try {
      await work()
    } finally {
      Atomics.store(cells, lockIndex, 0)
      this.#hasWokenWaiter = Atomics.notify(cells, lockIndex, 1) > 0
    }
  }
}

function releaseLocksOf(cells: Int32Array<SharedArrayBuffer>, holder: number): void {
  for (let index = 0; index < LOCK_COUNT; index++)
    if (Atomics.compareExchange(cells, index, holder, 0) === holder) Atomics.notify(cells, index)
}
