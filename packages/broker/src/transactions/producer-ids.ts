/**
 * Hands out one shard's producer ids, from blocks that the controller reserves for it (KIP-730).
 *
 * Owns: the current block, and the next one, which is requested when 90% are used. Must not know: the producers.
 * Invariant: no id is given out twice, by any shard, broker or process. The rest of a block is lost when the shard ends.
 */
import { messageOf, type ProducerId } from '@millrace/base'
import type { Clock, Logger } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { ResponseInputOf } from '@millrace/protocol'

export interface ProducerIdsOptions {
  readonly clock: Pick<Clock, 'monoMs'>
  readonly logger: Logger
  /** Sends one request to the active controller, and rejects if no response arrives. */
  allocate(): Promise<ResponseInputOf<'AllocateProducerIds'>>
}

interface ProducerIdBlock {
  next: number
  readonly length: number
  readonly endId: number
}

/** No id is available now. The caller may retry later. */
export class NoProducerIdError extends Error {
  override readonly name = 'NoProducerIdError'
}

/** The next block is requested when this fraction of the current one is left. */
const PREFETCH_RATIO = 0.1
const PREFETCH_BACKOFF_MS = 50

export class ProducerIds {
  readonly #options: ProducerIdsOptions
  #block: ProducerIdBlock = { next: 0, length: 0, endId: 0 }
  #nextBlock: ProducerIdBlock | null = null
  #pendingRequest: Promise<void> | null = null
  #retryAtMs = -Infinity

  constructor(options: ProducerIdsOptions) {
    this.#options = options
  }

  /** Returns a unique id. Rejects with NoProducerIdError if the controller provides no block. */
  async take(): Promise<ProducerId> {
    // A loop, because other waiters may use up the new block first.
    while (this.#remainingIds === 0 && this.#nextBlock === null) await this.#maybeRequestBlock()
    if (this.#remainingIds === 0) {
      this.#block = this.#nextBlock!
      this.#nextBlock = null
    }
    const id = this.#block.next++
    if (this.#remainingIds <= this.#block.length * PREFETCH_RATIO && this.#nextBlock === null)
      this.#prefetch()
    return id as ProducerId
  }

  get #remainingIds(): number {
    return this.#block.endId - this.#block.next
  }

  #prefetch(): void {
    if (this.#pendingRequest !== null || this.#options.clock.monoMs() < this.#retryAtMs) return
    this.#maybeRequestBlock().catch((error: unknown) => {
      this.#options.logger.debug({ error }, 'no block of producer ids yet')
    })
  }

  #maybeRequestBlock(): Promise<void> {
    this.#pendingRequest ??= this.#requestBlock().finally(() => (this.#pendingRequest = null))
    return this.#pendingRequest
  }

  async #requestBlock(): Promise<void> {
    try {
      const { errorCode, producerIdStart = -1, producerIdLen = 0 } = await this.#options.allocate()
      const isGiven =
        (errorCode ?? ErrorCode.NONE) === ErrorCode.NONE && producerIdStart >= 0 && producerIdLen > 0
      if (!isGiven) throw new NoProducerIdError(`the controller responded with ${String(errorCode)}`)
      const endId = producerIdStart + producerIdLen
      this.#nextBlock = { next: producerIdStart, length: producerIdLen, endId }
    } catch (error) {
      this.#retryAtMs = this.#options.clock.monoMs() + PREFETCH_BACKOFF_MS
      if (error instanceof NoProducerIdError) throw error
      const reason = messageOf(error)
      throw new NoProducerIdError(`the controller could not be asked: ${reason}`, { cause: error })
    }
  }
}
