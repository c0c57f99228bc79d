/**
 * Holds the running instance of one shard, and queues the calls to it.
 *
 * Invariants: a shard's calls run one after another. A call returns null if the shard is absent or dies meanwhile, so no
 * caller waits for a dead shard.
 */
import { nullIfPortClosed } from '../thread/rpc-channel.ts'
import type { ShardUpdate } from '../context/shard-start.ts'
import { CrashLoopDetector } from './crash-loop.ts'
import type { LaunchedShard } from './shard-launcher.ts'

export class ShardSlot {
  readonly index: number
  /** Determines the restart backoff. It is reset when the shard has stayed up for a while. */
  deathsInARow = 0
  readonly crashLoop = new CrashLoopDetector()
  /** What the operator can do about the shard's last death; null if its cause is unknown. */
  crashRemedy: string | null = null
  startedAtMs = 0
  /** When the shard was told to end; null unless its thread is still running since then. */
  killedAtMs: number | null = null
  /** How many metadata updates the shard has got, and how many of them it has finished. */
  readonly updates = { sent: 0, finished: 0 }
  ownPort = 0
  /** The shard has recovered its partitions and serves them. */
  isServing = false
  /** The shard was restarted, and has not opened its partitions yet. */
  isOpening = false
  #shard: LaunchedShard | null = null
  #lastQueuedCall: Promise<unknown> = Promise.resolve()
  #lastPublished: Promise<unknown> = Promise.resolve()

  constructor(index: number) {
    this.index = index
  }

  get shard(): LaunchedShard | null {
    return this.#shard
  }

  attach(shard: LaunchedShard): void {
    this.#shard = shard
    this.isServing = false
    this.#lastQueuedCall = Promise.resolve()
  }

  /** Forgets the shard. Its pending calls return null. */
  detach(): void {
    this.#shard = null
    this.isServing = false
    this.ownPort = 0
  }

  /** Runs `call` once all earlier calls have finished. */
  callQueued<T>(call: (shard: LaunchedShard) => Promise<T>): Promise<T | null> {
    const shard = this.#shard
    if (shard === null) return Promise.resolve(null)
    const result = this.#lastQueuedCall
      .then(() => (this.#shard === shard ? call(shard) : null))
      .catch(nullIfPortClosed)
    this.#lastQueuedCall = result.catch(() => {
      // The caller gets the error. Later calls are not affected.
    })
    return result
  }

  /** Runs `call` at once, bypassing the queue, so that a slow call does not block the others. */
  async callUnqueued<T>(call: (shard: LaunchedShard) => Promise<T>): Promise<T | null> {
    return this.#shard === null ? null : call(this.#shard).catch(nullIfPortClosed)
  }

  /** Sends a metadata update. Rejects if the shard can't apply it. */
  publish(update: ShardUpdate): Promise<unknown> {
    const published = this.callQueued((shard) => shard.publish(update))
    const onFinished = (): void => void this.updates.finished++
    this.updates.sent++
    // The caller of `publish` handles the error by killing the shard, so `whenMetadataApplied` can just resolve.
    this.#lastPublished = published.then(onFinished, onFinished)
    return published
  }

  /**
   * Resolves when every update published so far is applied. It must not wait for calls that were queued later, such as
   * `drain`. That could deadlock: `drain` waits for the shard's requests, and a request may be waiting for this
   * promise.
   */
  async whenMetadataApplied(): Promise<void> {
    await this.#lastPublished
  }
}

export class ShardDiedError extends Error {
  override readonly name = 'ShardDiedError'
}

export async function throwIfShardDied<T>(result: Promise<T | null>): Promise<T> {
  const value = await result
  if (value === null) throw new ShardDiedError('the shard died while it was starting')
  return value
}
