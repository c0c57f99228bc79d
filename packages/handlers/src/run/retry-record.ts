/** Turns a record of a retry topic back into the message that it is a copy of. */
import type { Offset, TimestampMs } from '@millrace/base'
import { MillraceError, partitionName, rawTopic } from '@millrace/client'
import { Message, needsValidation, validatedMessage } from '@millrace/reader'
import { readFailure } from '../failures/failure-headers.ts'
import type { Treatment } from './message-job.ts'
import type { AnyMessage, Route } from './route.ts'

export interface Restored {
  /** A promise while an asynchronous validator runs. It never rejects. */
  readonly message: AnyMessage | Promise<AnyMessage>
  readonly kind: Treatment
  readonly deliveryCount: number
}

/** How long a message waits for its topic's run. A program starts and closes its runs one after another. */
const RUN_WAIT_MS = 60_000
const MISSING_TOPICS_MAX = 100

export class RetryRecords {
  /** The time at which each topic without a run was first met. */
  readonly #missingSinceMs = new Map<string, number>()
  readonly #own: Route
  readonly #find: (topic: string) => Route | undefined
  /** One object for each route and `delayCount`, so that such messages can share a batch. */
  readonly #treatments = new WeakMap<Route, Map<number, Treatment>>()

  /** @param find the route for a topic, among all runs of the consumer */
  constructor(own: Route, find: (topic: string) => Route | undefined) {
    this.#own = own
    this.#find = find
  }

  /**
   * @param isRedriven whether it was a dead letter, which starts again with its first attempt
   * @returns null if the consumer has no run for the message's topic now, but may still start one
   */
  restore(copy: AnyMessage, isRedriven: boolean, nowMs: number): Restored | null {
    const { failure, headers } = readFailure(copy.headers)
    if (failure === null)
      return this.#refused(
        copy,
        'has no headers that name its origin. Only runs and redrive should write to this topic',
      )
    const { topic, partition, offset } = failure.origin
    const route = this.#find(topic)
    if (route !== undefined) this.#missingSinceMs.delete(topic)
    else if (this.#isAwaited(topic, nowMs)) return null
    const { key, value } = route?.serdesOf(topic) ?? rawTopic(topic)
    const source = { topic, partition, key, value, lost: copy.signal }
    const { raw } = copy
    const record = {
      offset: offset as Offset,
      timestamp: (failure.timestamp ?? copy.timestamp) as TimestampMs,
      headers,
      keyBuffer: () => raw.key,
      keyLatin1: () => Message.keyBytes(copy),
      valueBuffer: () => raw.value,
    }
    if (route === undefined) {
      const reason = `comes from topic ${topic}, for which this consumer has had no run for a minute. All members of a group share its retry topics: start the same runs in each, or give each service a group of its own`
      return { ...this.#refused(copy, reason), message: new Message<unknown, unknown>(source, record) }
    }
    return {
      message: needsValidation(source)
        ? validatedMessage<unknown, unknown>(source, record)
        : new Message<unknown, unknown>(source, record),
      kind: this.#treatment(route, isRedriven ? 0 : Math.max(1, failure.delayCount)),
      deliveryCount: isRedriven ? 0 : failure.deliveryCount,
    }
  }

  /** Each topic is waited for once, not once for each of its messages. */
  #isAwaited(topic: string, nowMs: number): boolean {
    const missing = this.#missingSinceMs
    if (!missing.has(topic) && missing.size < MISSING_TOPICS_MAX) missing.set(topic, nowMs)
    return nowMs - (missing.get(topic) ?? -Infinity) < RUN_WAIT_MS
  }

  /** Such a message is never skipped, because no handler has seen it. */
  #refused(copy: AnyMessage, reason: string): Restored {
    const error = new MillraceError(
      'NO_HANDLER',
      `the record at offset ${copy.offset} of ${partitionName(copy)} ${reason}`,
    )
    const kind = { route: this.#own, delayCount: 0, problem: { error, mayBeSkipped: false } }
    return { message: copy, kind, deliveryCount: 0 }
  }

  #treatment(route: Route, delayCount: number): Treatment {
    const byCount = this.#treatments.get(route) ?? new Map<number, Treatment>()
    this.#treatments.set(route, byCount)
    // A header can hold any number, and all beyond the last delay mean the same.
    const count = Math.min(delayCount, route.settings.delaysMs.length + 1)
    if (!byCount.has(count)) byCount.set(count, { route, delayCount: count, problem: null })
    return byCount.get(count)!
  }
}
