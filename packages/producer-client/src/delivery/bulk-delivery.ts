/**
 * Tracks all records of one `sendMany`: counts those stored, merges adjacent ones into ranges, and keeps the first
 * failure.
 *
 * Invariant: `#accepted` counts the records that the producer has taken; each of them ends as delivered or failed.
 */
import { KIND, type Offset } from '@millrace/base'
import { MillraceError } from '@millrace/client'
import type { BatchMetadata, DeliverySink } from '../accumulator/delivery-sink.ts'
import type { SendManyResult, StoredRange } from '../producer-record.ts'

/** A `sendMany` call failed for some records, or their outcome is unknown. `stored` lists the acknowledged records. */
export class SendManyError extends MillraceError {
  static override readonly [KIND] = 'SendManyError'
  override readonly name = 'SendManyError'
  readonly stored: SendManyResult
  readonly failedCount: number

  /** @param cause the first failure */
  constructor(stored: SendManyResult, failedCount: number, cause: Error) {
    const code = cause instanceof MillraceError ? cause.code : 'SEND_MANY'
    const retriable = cause instanceof MillraceError && cause.retriable
    const { recordCount } = stored
    const counts = `${recordCount} record${recordCount === 1 ? ' was' : 's were'} stored and acknowledged, ${failedCount} failed`
    super(code, `${cause.message} (${counts})`, retriable, cause)
    this.stored = stored
    this.failedCount = failedCount
  }
}

export class BulkDelivery implements DeliverySink {
  /** Resolves with the error of the first record that fails, if any does. */
  readonly failure = Promise.withResolvers<Error>()
  readonly #topic: string
  readonly #ranges: StoredRange[] = []
  /** Index in `#ranges` of the last range of a partition. */
  readonly #lastRange = new Map<number, number>()
  #accepted = 0
  #delivered = 0
  #failed = 0
  #error: Error | null = null
  readonly #stopping = new AbortController()
  #settled: PromiseWithResolvers<SendManyResult> | null = null

  constructor(topic: string) {
    this.#topic = topic
  }

  /** The error that stopped the call from accepting records; null if there is none. */
  get error(): Error | null {
    return this.#error
  }

  /** Aborts when the `sendMany` call stops accepting records. */
  get stopSignal(): AbortSignal {
    return this.#stopping.signal
  }

  onAccepted(): void {
    this.#accepted++
  }

  onDelivered({ partition, baseOffset }: BatchMetadata, firstIndex: number, count: number): void {
    this.#delivered += count
    this.#addRange(partition, (baseOffset < 0 ? baseOffset : baseOffset + firstIndex) as Offset, count)
    this.#maybeSettle()
  }

  onFailed(error: Error, count: number): void {
    this.#failed += count
    this.failure.resolve(error)
    this.stop(error)
    this.#maybeSettle()
  }

  /** Stops `sendMany` from reading more input. Called on the first failure, on abort, or when the producer closes. */
  stop(error: Error): void {
    this.#error ??= error
    this.#stopping.abort(error)
  }

  /** Marks the end of the input, and waits for the outcomes of all accepted records. */
  finish(): Promise<SendManyResult> {
    this.#settled = Promise.withResolvers<SendManyResult>()
    this.#maybeSettle()
    return this.#settled.promise
  }

  #maybeSettle(): void {
    if (this.#settled === null || this.#delivered + this.#failed < this.#accepted) return
    const result = { topic: this.#topic, recordCount: this.#delivered, ranges: this.#ranges }
    if (this.#error === null) this.#settled.resolve(result)
    else this.#settled.reject(new SendManyError(result, this.#failed, this.#error))
  }

  #addRange(partition: number, baseOffset: Offset, recordCount: number): void {
    const index = this.#lastRange.get(partition)
    const last = index === undefined ? undefined : this.#ranges[index]!
    const isContiguous =
      last !== undefined && (baseOffset < 0 || last.baseOffset + last.recordCount === baseOffset)
    if (isContiguous) this.#ranges[index!] = { ...last, recordCount: last.recordCount + recordCount }
    else this.#lastRange.set(partition, this.#ranges.push({ partition, baseOffset, recordCount }) - 1)
  }
}
