/**
 * Holds records that cannot enter the accumulator yet. A record waits if its topic's partitions are unknown, if memory
 * is full, while a validator runs, or while its schema's id is looked up. Keeps one queue per topic, in the order of
 * sending. Pure: the caller passes the times, and the function that moves a record into the accumulator.
 *
 * Invariant: a record enters only when no earlier record of its topic is waiting.
 */
import type { RecordData, RecordHeaderInput } from '@millrace/record'
import type { DeliverySink } from './accumulator/delivery-sink.ts'
import type { RecordValidation } from './record-validation.ts'
import type { SchemaIds } from './schema-ids.ts'

/** A serialized record that has not entered the accumulator yet. */
export interface PendingRecord {
  readonly key: RecordData
  readonly value: RecordData
  readonly headers: readonly RecordHeaderInput[] | undefined
  /** The partition that the application chose; −1 lets the partitioner choose. */
  readonly partition: number
  readonly timestamp: number
  readonly sink: DeliverySink
  /** The result of asynchronous validation; null if there is none. */
  readonly check: RecordValidation | null
  /** Fields that replace those above. They are final once `check` has passed. */
  readonly late?: Pick<PendingRecord, 'value' | 'headers'> | undefined
  /** Set if the record still lacks a schema's id. */
  readonly ids?: SchemaIds | undefined
  /** Called when the record leaves the queue, whether it entered the accumulator or failed. */
  readonly onLeft: (() => void) | null
}

interface QueuedRecord {
  readonly record: PendingRecord
  readonly deadlineMs: number
  /** The record's arrival order, counted over all topics. */
  readonly sequence: number
}

export class AdmissionQueue {
  readonly #queues = new Map<string, QueuedRecord[]>()
  #size = 0
  #nextSequence = 0

  get size(): number {
    return this.#size
  }

  get nextSequence(): number {
    return this.#nextSequence
  }

  hasWaiting(topic: string): boolean {
    return this.#size > 0 && this.#queues.has(topic)
  }

  /** The first waiting record of each topic. */
  firstRecords(): [topic: string, record: PendingRecord][] {
    return [...this.#queues].map(([topic, queue]) => [topic, queue[0]!.record])
  }

  enqueue(topic: string, record: PendingRecord, deadlineMs: number): void {
    const waiting = { record, deadlineMs, sequence: this.#nextSequence++ }
    const queue = this.#queues.get(topic)
    if (queue === undefined) this.#queues.set(topic, [waiting])
    else queue.push(waiting)
    this.#size++
  }

  /**
   * Passes each topic's waiting records to `tryAdmit` in order, until one has to keep waiting.
   *
   * @param tryAdmit returns false if the record must keep waiting, or an error if it is rejected
   */
  admitWaiting(tryAdmit: (topic: string, record: PendingRecord) => boolean | Error): void {
    // Iterate over a copy, because the loop moves each served topic to the end of the map for fairness.
    for (const [topic, queue] of Array.from(this.#queues)) {
      let dequeuedCount = 0
      while (dequeuedCount < queue.length) {
        const { record } = queue[dequeuedCount]!
        const outcome = tryAdmit(topic, record)
        if (outcome === false) break
        dequeuedCount++
        if (outcome !== true) record.sink.onFailed(outcome, 1)
        record.onLeft?.()
      }
      if (dequeuedCount > 0) this.#dequeueAndRotate(topic, queue, dequeuedCount)
    }
  }

  failExpired(nowMs: number, errorFor: (topic: string, first: PendingRecord) => Error): void {
    for (const [topic, queue] of this.#queues) {
      const alive = queue.findIndex(({ deadlineMs }) => deadlineMs > nowMs)
      const expired = alive === -1 ? queue.length : alive
      if (expired > 0) this.#failOldest(topic, queue, expired, errorFor(topic, queue[0]!.record))
    }
  }

  /** Fails all records that wait for one topic, or for any topic. */
  fail(error: Error, topic?: string): void {
    for (const [name, queue] of this.#queues) {
      if (topic === undefined || name === topic) this.#failOldest(name, queue, queue.length, error)
    }
  }

  /** Removes a record from its queue if it is still there, without notifying its sink. */
  removeRecord(topic: string, sink: DeliverySink): void {
    const queue = this.#queues.get(topic)
    const index = queue?.findIndex((waiting) => waiting.record.sink === sink) ?? -1
    if (queue === undefined || index === -1) return
    queue.splice(index, 1)
    this.#size--
    if (queue.length === 0) this.#queues.delete(topic)
  }

  /** Infinity if no record waits. */
  nextDeadlineMs(): number {
    return Math.min(...this.#queueHeads().map(({ deadlineMs }) => deadlineMs))
  }

  /** Infinity if no record waits. */
  oldestSequence(): number {
    return Math.min(...this.#queueHeads().map(({ sequence }) => sequence))
  }

  #queueHeads(): QueuedRecord[] {
    return [...this.#queues.values()].map((queue) => queue[0]!)
  }

  #failOldest(topic: string, queue: QueuedRecord[], count: number, error: Error): void {
    const failed = queue.splice(0, count)
    this.#size -= count
    if (queue.length === 0) this.#queues.delete(topic)
    for (const { record } of failed) {
      record.sink.onFailed(error, 1)
      record.onLeft?.()
    }
  }

  #dequeueAndRotate(topic: string, queue: QueuedRecord[], dequeuedCount: number): void {
    queue.splice(0, dequeuedCount)
    this.#size -= dequeuedCount
    this.#queues.delete(topic)
    if (queue.length > 0) this.#queues.set(topic, queue)
  }
}
