/** Turns a record of a retry topic back into the message that it is a copy of. */
import type { Offset, TimestampMs } from '@millrace/base'
import { MillraceError, partitionName, rawTopic } from '@millrace/client'
import { needsValidation, validatedMessage } from '../delivery/validated-messages.ts'
import { readFailure } from '../failures/failure-headers.ts'
import { Message } from '../message.ts'
import type { Treatment } from './message-job.ts'
import type { AnyMessage, Route } from './route.ts'

export interface Restored {
  /** A promise while an asynchronous validator runs. It never rejects. */
  readonly message: AnyMessage | Promise<AnyMessage>
  readonly kind: Treatment
  readonly deliveryCount: number
}

export class RetryRecords {
  readonly #own: Route
  readonly #find: (topic: string) => Route | undefined
  /** One object for each route and `delayCount`, so that such messages can share a batch. */
  readonly #treatments = new WeakMap<Route, Map<number, Treatment>>()

  /** @param find the route for a topic, among all runs of the consumer */
  constructor(own: Route, find: (topic: string) => Route | undefined) {
    this.#own = own
    this.#find = find
  }

  /** @param isRedriven whether it was a dead letter, which starts again with its first attempt */
  restore(copy: AnyMessage, isRedriven: boolean): Restored {
    const { failure, headers } = readFailure(copy.headers)
    if (failure === null)
      return this.#refused(
        copy,
        'has no headers that name its origin. Only runs and redrive should write to this topic',
      )
    const { topic, partition, offset } = failure.origin
    const route = this.#find(topic)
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
      const reason = `comes from topic ${topic}, for which this consumer has no run. All members of a group share its retry topics: give each service a group of its own`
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
