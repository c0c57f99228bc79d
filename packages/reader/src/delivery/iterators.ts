/** Async iterators over messages and batches. Data that is already fetched costs one resolved promise per item. */
import type { Message } from '../message.ts'
import { MessageBatch } from '../message-batch.ts'
import type { ReadAheadWatch } from '../stream/read-ahead-watch.ts'
import type { Delivery } from './delivery.ts'
import type { LoopState } from './in-progress-messages.ts'
import type { OpenBatch } from './open-batch.ts'

export interface IterationHooks {
  /** The message or batch that this loop is working on. */
  readonly loop: LoopState
  /** Set if reading ahead would make a group commit unprocessed messages. */
  readonly readAhead?: ReadAheadWatch | undefined
  /** Called before each wait. Returns the setup that must finish before the first item, or null once it is done. */
  readonly prepare: () => Promise<void> | null
  /** Called each time the application asks for the next item. If it throws, iteration ends. */
  readonly onNext: () => void
  /** Called when the loop exits early, runs to its end, or fails. */
  readonly onEnd: () => void
}

/** Takes the next item out of a batch; null after the last one. */
type TakeItem<Key, Value, Item> = (
  batch: OpenBatch<Key, Value>,
  delivery: Delivery<Key, Value>,
) => Item | null

export function messageIterator<Key, Value>(
  delivery: Delivery<Key, Value>,
  hooks: IterationHooks,
): AsyncIterableIterator<Message<Key, Value>> {
  return new DeliveryIterator(delivery, hooks, takeMessage<Key, Value>)
}

export function batchIterator<Key, Value>(
  delivery: Delivery<Key, Value>,
  hooks: IterationHooks,
): AsyncIterableIterator<MessageBatch<Key, Value>> {
  return new DeliveryIterator(delivery, hooks, takeBatch<Key, Value>)
}

/**
 * Returns an iterator that passes one batch to `take` at each step. `take` is called synchronously when the partition's position
 * moves past the batch. Otherwise a commit could run between the two, and skip the batch.
 * @param wholeResponses whether each step passes all of a partition's batches from one fetch response, instead of one batch
 */
export function transferIterator<Key, Value>(
  delivery: Delivery<Key, Value>,
  hooks: IterationHooks,
  take: (batch: OpenBatch<Key, Value>) => void,
  wholeResponses: boolean,
): AsyncIterableIterator<true> {
  return new DeliveryIterator(delivery, hooks, (first) => {
    let batch: OpenBatch<Key, Value> | null = first
    while (batch !== null) {
      delivery.finishBatch(batch)
      if (batch.nextOffset < batch.endOffset) take(batch)
      batch = wholeResponses ? delivery.pollSamePartition(first.cursor) : null
    }
    return true
  })
}

function takeMessage<Key, Value>(
  batch: OpenBatch<Key, Value>,
  delivery: Delivery<Key, Value>,
): Message<Key, Value> | null {
  const message = batch.next()
  if (message === null) {
    if (batch.isWanted) batch.cursor.skipTo(batch.endOffset, batch.leaderEpoch)
    delivery.finishBatch(batch)
  } else batch.cursor.advanceTo(batch.nextOffset, batch.leaderEpoch)
  return message
}

function takeBatch<Key, Value>(
  batch: OpenBatch<Key, Value>,
  delivery: Delivery<Key, Value>,
): MessageBatch<Key, Value> | null {
  // A message iterator may already have consumed some or all of this batch.
  const taken = batch.nextOffset < batch.endOffset ? new MessageBatch(batch) : null
  delivery.finishBatch(batch)
  return taken
}

class DeliveryIterator<Key, Value, Item> implements AsyncIterableIterator<Item> {
  readonly #delivery: Delivery<Key, Value>
  readonly #hooks: IterationHooks
  readonly #take: TakeItem<Key, Value, Item>
  /** The most recent `next` call that is still pending. Later calls wait for it. */
  #pendingNext: Promise<IteratorResult<Item>> | null = null
  #isDone = false

  constructor(delivery: Delivery<Key, Value>, hooks: IterationHooks, take: TakeItem<Key, Value, Item>) {
    this.#delivery = delivery
    this.#hooks = hooks
    this.#take = take
  }

  next(): Promise<IteratorResult<Item>> {
    const { readAhead } = this.#hooks
    if (readAhead?.isActive === true) readAhead.onNext()
    if (this.#pendingNext === null) {
      try {
        const item = this.#isDone ? null : this.#takeNow()
        if (item !== null) return Promise.resolve({ done: false, value: item })
      } catch (error) {
        return Promise.reject(this.#endWithError(error))
      }
    } else readAhead?.onReadAhead()
    return this.#enqueueNext()
  }

  return(): Promise<IteratorResult<Item>> {
    return this.#exit(undefined)
  }

  /** `Readable.from` calls this method when its stream is destroyed with an error. */
  async throw(error: unknown): Promise<IteratorResult<Item>> {
    await this.#exit(error)
    throw error
  }

  #exit(error: unknown): Promise<IteratorResult<Item>> {
    if (!this.#isDone) this.#hooks.readAhead?.onExit(error)
    this.#isDone = true
    this.#hooks.onEnd()
    return Promise.resolve({ done: true, value: undefined })
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  #takeNow(): Item | null {
    const { loop } = this.#hooks
    this.#hooks.onNext()
    for (;;) {
      const batch = this.#delivery.poll()
      if (batch === null) return null
      const { nextOffset } = batch
      const item = this.#take(batch, this.#delivery)
      if (item === null) continue
      loop.batch = batch
      loop.offset = nextOffset
      loop.endOffset = this.#take === takeBatch ? batch.endOffset : batch.nextOffset
      return item
    }
  }

  /** The slow path of `next`. It is a separate method so that `next` allocates no closure context per message. */
  #enqueueNext(): Promise<IteratorResult<Item>> {
    const waiting = this.#nextAfter(this.#pendingNext).finally(() => {
      if (this.#pendingNext === waiting) this.#pendingNext = null
    })
    this.#pendingNext = waiting
    return waiting
  }

  async #nextAfter(before: Promise<unknown> | null): Promise<IteratorResult<Item>> {
    // Ignore a failure of the previous `next` call, because that call's own promise reports it.
    if (before !== null) await before.catch(() => undefined)
    try {
      while (!this.#isDone) {
        const preparing = this.#hooks.prepare()
        if (preparing !== null) {
          await preparing
          // Check again: this loop or another one may have exited during the wait.
          continue
        }
        const item = this.#takeNow()
        if (item !== null) return { done: false, value: item }
        if (await this.#delivery.waitForMessages()) continue
        this.#hooks.onEnd()
        break
      }
    } catch (error) {
      throw this.#endWithError(error)
    }
    return { done: true, value: undefined }
  }

  #endWithError(error: unknown): Error {
    this.#isDone = true
    this.#hooks.onEnd()
    return error as Error
  }
}
