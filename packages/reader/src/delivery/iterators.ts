/** Async iterators over messages and batches. Data that is already fetched costs one resolved promise per item. */
import type { Message } from '../message.ts'
import { MessageBatch } from '../message-batch.ts'
import { isCalledByStream } from '../stream/stream-caller.ts'
import type { Delivery } from './delivery.ts'
import type { LoopState } from './in-progress-messages.ts'
import type { OpenBatch } from './open-batch.ts'

export interface IterationHooks {
  /** The message or batch that this loop is working on. */
  readonly loop: LoopState
  /** Called if the caller asks for messages before it has processed the earlier ones. If it throws, iteration ends. */
  readonly onReadAhead?: (() => void) | undefined
  /** Called before each wait. Returns the setup that must finish before the first item, or null once it is done. */
  readonly prepare: () => Promise<void> | null
  /** Called each time the application asks for the next item. If it throws, iteration ends. */
  readonly onNext: () => void
  /** Called when the loop exits early, runs to its end, or fails. */
  readonly onEnd: () => void
}

/** Capturing a stack is slow. A stream shows in the first calls, even behind generators. */
const INSPECTED_CALLS = 4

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
  #callsToInspect: number

  constructor(delivery: Delivery<Key, Value>, hooks: IterationHooks, take: TakeItem<Key, Value, Item>) {
    this.#delivery = delivery
    this.#hooks = hooks
    this.#take = take
    this.#callsToInspect = hooks.onReadAhead === undefined ? 0 : INSPECTED_CALLS
  }

  next(): Promise<IteratorResult<Item>> {
    try {
      if (this.#pendingNext !== null || (this.#callsToInspect > 0 && this.#inspectCaller()))
        this.#hooks.onReadAhead?.()
      const item = this.#isDone || this.#pendingNext !== null ? null : this.#takeNow()
      if (item !== null) return Promise.resolve({ done: false, value: item })
    } catch (error) {
      return Promise.reject(this.#endWithError(error))
    }
    return this.#enqueueNext()
  }

  return(): Promise<IteratorResult<Item>> {
    this.#isDone = true
    this.#hooks.onEnd()
    return Promise.resolve({ done: true, value: undefined })
  }

  throw(error: unknown): Promise<IteratorResult<Item>> {
    return Promise.reject(this.#endWithError(error))
  }

  #inspectCaller(): boolean {
    this.#callsToInspect--
    return isCalledByStream()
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
