/** The promise behind a `send` whose record has a time of its own, has to wait, or was in a batch that was split. */
import type { Offset, TimestampMs } from '@millrace/base'
import type { Delivered, DeliverySink } from '../accumulator/delivery-sink.ts'
import type { RecordResult } from '../producer-record.ts'

export class RecordDelivery implements DeliverySink {
  readonly #timestamp: number
  readonly #settled = Promise.withResolvers<RecordResult>()

  constructor(timestamp: number) {
    this.#timestamp = timestamp
  }

  get result(): Promise<RecordResult> {
    return this.#settled.promise
  }

  onDelivered(delivered: Delivered, firstIndex: number): void {
    this.#settled.resolve(recordResult(delivered, firstIndex, this.#timestamp))
  }

  onFailed(error: Error): void {
    this.#settled.reject(error)
  }
}

/** @param index of the record in its batch */
export function recordResult(
  { topic, partition, baseOffset, logAppendTime }: Delivered,
  index: number,
  timestamp: number,
): RecordResult {
  // Not a literal: V8 sees thousands of these survive a collection, and would put all later ones into the old generation.
  const result = {} as { -readonly [Field in keyof RecordResult]: RecordResult[Field] }
  result.topic = topic
  result.partition = partition
  result.offset = (baseOffset < 0 ? baseOffset : baseOffset + index) as Offset
  result.timestamp = (logAppendTime < 0 ? timestamp : logAppendTime) as TimestampMs
  return result
}
