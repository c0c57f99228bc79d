/**
 * Rebuilds the original message from a retry topic's record.
 *
 * During a deploy, a member may get a retry from a source topic that only newer members handle. It forwards the record to the
 * next retry partition, which another member may own, so that the record neither fails nor blocks later records.
 */
import type { Offset, TimestampMs } from '@millrace/base'
import { MillraceError, partitionName, rawTopic } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import { Message } from '@millrace/reader'
import { readFailure } from '../failures/failure-headers.ts'
import type { Failure } from '../failures/failure-headers.ts'
import type { JobHandling } from './message-job.ts'
import { restoreMessage } from './restore-message.ts'
import { hasNoFailureTopics } from './retry-topic-watch.ts'
import type { AnyMessage, Route } from './route.ts'

export interface RestoredMessage {
  readonly message: ReturnType<typeof restoreMessage>
  readonly kind: JobHandling
  readonly deliveryCount: number
}

/**
 * If this consumer has no run for a retry record, it forwards the record to another member once the record is this old. The wait
 * gives the application time to start its other runs, and keeps members from passing the record around rapidly. It is short
 * because the record blocks its partition meanwhile.
 */
const FORWARD_AFTER_MS = 30_000
/** A forwarded record fails if no member handles it for this long, unless the run has no retry or dead-letter topics. */
const FORWARD_TIMEOUT_MS = 24 * 3_600_000
/**
 * How long a retry record waits for the application to start a run for its source topic, if ACLs forbid forwarding it to another
 * member. After that, the record fails.
 */
const RUN_WAIT_MS = 60_000
const REMEDY =
  'All members of a group share its retry topics: start the same runs in each, or give each service a group of its own'
/** The time at which a record was first forwarded. */
const FORWARDED_SINCE_HEADER = '__dlq.errors.passed.since'
/** Marks a record that a worker has moved here because its deliveries kept ending without an acknowledgement. */
export const SUSPECT_HEADER = '__dlq.errors.suspect'

export class RetryRecords {
  readonly #cluster: Cluster
  readonly #ownRoute: Route
  readonly #findRoute: (topic: string) => Route | undefined
  readonly #mayWrite: (topic: string) => boolean
  /** The time at which the run first met a record that it can neither handle nor forward. */
  #stuckSinceMs: number | null = null
  /**
   * Caches one `JobHandling` per route and `delayCount`. Jobs can go into the same batch only if they have the
   * same `JobHandling` object.
   */
  readonly #handlings = new WeakMap<Route, Map<number, JobHandling>>()

  /** @param find looks up a topic's route among all runs of the consumer */
  constructor(
    cluster: Cluster,
    own: Route,
    find: (topic: string) => Route | undefined,
    mayWrite: (topic: string) => boolean,
  ) {
    this.#cluster = cluster
    this.#mayWrite = mayWrite
    this.#ownRoute = own
    this.#findRoute = find
  }

  /**
   * Rebuilds the original message from its copy in a retry topic.
   * @param delayMs the retry topic's delay; 0 for a redriven dead letter, which starts again with its first attempt
   * @param waitedMs the time since the copy's delay ended
   * @returns null if the caller should wait: the consumer has no run for the message's source topic yet, but may still start one
   */
  restore(copy: AnyMessage, delayMs: number, waitedMs: number, wallMs: number): RestoredMessage | null {
    const isRedriven = delayMs === 0
    const { failure, headers: all } = readFailure(copy.headers)
    if (failure === null)
      return this.#rejectUnhandled(
        copy,
        'has no headers that name its origin. Only runs and redrive should write to this topic',
      )
    const { topic, partition, offset } = failure.origin
    const route = this.#findRoute(topic)
    if (route === undefined && this.#shouldWaitForRun(copy, delayMs + waitedMs, wallMs)) return null
    const headers = all.filter(({ key }) => key !== FORWARDED_SINCE_HEADER && key !== SUSPECT_HEADER)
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
      const message = new Message<unknown, unknown>(source, record)
      const forwardedSinceMs = Number(
        all.findLast(({ key }) => key === FORWARDED_SINCE_HEADER)?.value?.toString(),
      )
      return {
        ...this.#forwardOrReject(
          copy,
          failure,
          forwardedSinceMs <= wallMs ? forwardedSinceMs : wallMs,
          wallMs,
        ),
        message,
      }
    }
    // A run without retry or dead-letter topics can't delay the message again. Reset the delay count, so that the message gets
    // all of its attempts in this run.
    const kind = this.#handlingFor(
      route,
      isRedriven || hasNoFailureTopics(route) ? 0 : Math.max(1, failure.delayCount),
    )
    return {
      message: restoreMessage(this.#cluster, source, record),
      kind: isRedriven && all.some(({ key }) => key === SUSPECT_HEADER) ? { ...kind, isSuspect: true } : kind,
      deliveryCount: isRedriven ? 0 : failure.deliveryCount,
    }
  }

  #shouldWaitForRun(copy: AnyMessage, ageMs: number, wallMs: number): boolean {
    if (ageMs < FORWARD_AFTER_MS) return true
    if (this.#mayWrite(copy.topic)) return false
    // A run without retry delays or dead letters keeps waiting, because it is about to stop reading this retry topic.
    return hasNoFailureTopics(this.#ownRoute) || wallMs - (this.#stuckSinceMs ??= wallMs) < RUN_WAIT_MS
  }

  #forwardOrReject(copy: AnyMessage, failure: Failure, sinceMs: number, wallMs: number): RestoredMessage {
    const from = `comes from topic ${failure.origin.topic}, for which`
    if (!this.#mayWrite(copy.topic))
      return this.#rejectUnhandled(
        copy,
        `${from} this consumer has no run. It can't be passed on to another member, because this client may not write to ${copy.topic}. ${REMEDY}`,
      )
    const hasForwardTimeout = !hasNoFailureTopics(this.#ownRoute)
    if (hasForwardTimeout && wallMs - sinceMs >= FORWARD_TIMEOUT_MS)
      return this.#rejectUnhandled(copy, `${from} no member that got it has had a run for a day. ${REMEDY}`)
    const limit = hasForwardTimeout ? ', and fails if none takes it within a day' : ''
    const reason = `${from} this consumer has no run. It is passed on for another member${limit}. That is normal during a deploy. ${REMEDY}`
    const rejected = this.#rejectUnhandled(copy, reason)
    const headers = [{ key: FORWARDED_SINCE_HEADER, value: Buffer.from(String(Math.floor(sinceMs))) }]
    const passOn = { to: copy.topic, partition: copy.partition + 1, headers, failure }
    return { ...rejected, kind: { ...rejected.kind, passOn } }
  }

  /** Fails the record with `NO_HANDLER`. `onFailure: 'skip'` does not apply, because no handler has seen the record. */
  #rejectUnhandled(copy: AnyMessage, reason: string): RestoredMessage {
    const error = new MillraceError(
      'NO_HANDLER',
      `the record at offset ${copy.offset} of ${partitionName(copy)} ${reason}`,
    )
    const kind = { route: this.#ownRoute, delayCount: 0, problem: { error, mayBeSkipped: false } }
    return { message: copy, kind, deliveryCount: 0 }
  }

  #handlingFor(route: Route, delayCount: number): JobHandling {
    const byCount = this.#handlings.get(route) ?? new Map<number, JobHandling>()
    this.#handlings.set(route, byCount)
    // The header can hold any number. All counts beyond the last delay mean the same, so cap the count.
    const count = Math.min(delayCount, route.settings.delaysMs.length + 1)
    if (!byCount.has(count)) byCount.set(count, { route, delayCount: count, problem: null })
    return byCount.get(count)!
  }
}
