/**
 * The promises of `send` calls whose records are neighbours in one batch and have the same time. They all derive from one promise with one handler, which
 * takes a third of the memory that promises with functions of their own do.
 *
 * Invariant: reactions run in the order of `add`, so the n-th call of the handler belongs to the n-th record.
 */
import type { Delivered, DeliverySink } from '../accumulator/delivery-sink.ts'
import type { RecordResult } from '../producer-record.ts'
import { RecordDelivery, recordResult } from './record-delivery.ts'

export class SendRun implements DeliverySink {
  readonly timestamp: number
  readonly #settled = Promise.withResolvers<void>()
  #recordCount = 0
  #delivered: Delivered | null = null
  #firstIndex = 0
  /** One for each record, where the run was not stored as a whole: gives its result or throws its error. */
  readonly #outcomes: (() => Promise<RecordResult>)[] = []
  #toldCount = 0

  constructor(timestamp: number) {
    this.timestamp = timestamp
  }

  /** @returns the promise of the record that the batch has just taken */
  add(): Promise<RecordResult> {
    this.#recordCount++
    return this.#settled.promise.then(this.#nextResult)
  }

  onDelivered(delivered: Delivered, firstIndex: number): void {
    this.#delivered = delivered
    this.#firstIndex = firstIndex
    this.#settled.resolve()
  }

  onFailed(error: Error, count: number): void {
    const fail = (): never => {
      throw error
    }
    for (let left = count; left > 0; left--) this.#addOutcome(fail)
  }

  /** The parts of a batch may end in any order, so each record gets a promise of its own. */
  onSplit(): DeliverySink {
    const delivery = new RecordDelivery(this.timestamp)
    this.#addOutcome(() => delivery.result)
    return delivery
  }

  #addOutcome(outcome: () => Promise<RecordResult>): void {
    if (this.#outcomes.push(outcome) === this.#recordCount) this.#settled.resolve()
  }

  readonly #nextResult = (): RecordResult | Promise<RecordResult> => {
    const index = this.#toldCount++
    const delivered = this.#delivered
    return delivered === null
      ? this.#outcomes[index]!()
      : recordResult(delivered, this.#firstIndex + index, this.timestamp)
  }
}
