/**
 * Runs handlers for up to `partitionsConsumedConcurrently` partitions at once, and retries those that throw.
 *
 * Invariant: two handlers never run for one partition, even if the member has lost it and got it back meanwhile.
 */
import type { ClientEnv, TimerId } from '@millrace/base'
import { partitionName } from '@millrace/client'
import type { PartitionShelf, Portion } from './portions/partition-shelf.ts'
import { KafkaJSError } from '../errors/error-classes.ts'
import { toKafkaJSError } from '../errors/to-kafkajs-error.ts'
import { retryTimeMs } from '../retry.ts'
import { asError, crashAfter, isAboutMembership } from './failure-rules.ts'
import { decode } from './fetched-batch.ts'
import { PortionHandler } from './portion-handler.ts'
import type { HandlerHost } from './portion-handler.ts'
import { SilenceWatch } from './silence-watch.ts'

export interface DispatcherHost extends HandlerHost {
  readonly env: ClientEnv
  onDelivery(shelf: PartitionShelf): void
  onPutDown(portion: Portion): void
  onFatal(error: Error): void
}

/** How often `drain` looks whether a handler is stuck. */
const DRAIN_POLL_MS = 1000

export class Dispatcher {
  readonly silence: SilenceWatch
  readonly #host: DispatcherHost
  /** The names of the partitions that have a handler running. */
  readonly #running = new Set<string>()
  /** The partitions that wait for a retry, by name. */
  readonly #delayed = new Map<string, TimerId>()
  /** How often each partition's first unfinished message has failed. */
  readonly #failures = new Map<string, { readonly offset: number; readonly count: number }>()
  #isOpen = false
  #isScheduled = false
  #onIdle: (() => void) | null = null

  constructor(host: DispatcherHost) {
    this.#host = host
    this.silence = new SilenceWatch(host.settings, host.env)
  }

  open(): void {
    this.#isOpen = true
    this.dispatchSoon()
  }

  /** Handlers never start inside the call that made them due, such as `resume` or a step of the member. */
  dispatchSoon(): void {
    const { settings, member } = this.#host
    if (!this.#isOpen || this.#isScheduled || this.#running.size >= settings.concurrency) return
    this.#isScheduled = true
    void (member.turn.isOver() ? member.nextTurn() : Promise.resolve()).then(() => {
      this.#isScheduled = false
      return this.#dispatch()
    })
  }

  /**
   * Waits for the running handlers. It gives up on one that has shown no sign of life for `stopWaitMs`, because that handler
   * may be waiting for this very call.
   */
  async drain(): Promise<void> {
    const { env, member, settings } = this.#host
    const { stopWaitMs } = settings.member
    const sinceMs = env.clock.monoMs()
    this.silence.clear()
    for (const timer of this.#delayed.values()) env.timers.cancel(timer)
    while (this.#running.size > 0) {
      if (Math.min(member.busyMs, env.clock.monoMs() - sinceMs) >= stopWaitMs) {
        const text = `The consumer stops although a handler has not returned within ${stopWaitMs} ms, so its message will come again. Don't await stop() or disconnect() inside a handler`
        return settings.logger.warn(text, { groupId: settings.groupId, partitions: [...this.#running] })
      }
      const { promise, resolve } = Promise.withResolvers<void>()
      const timer = env.timers.after(DRAIN_POLL_MS, resolve)
      this.#onIdle = resolve
      await promise
      env.timers.cancel(timer)
    }
  }

  #dispatch(): void {
    const host = this.#host
    const { member, settings } = host
    if (settings.eachMessage === null && settings.eachBatch === null) return
    while (host.isRunning && this.#running.size < settings.concurrency) {
      const portion = member.take(this.#isFree)
      if (portion === null) return
      void this.#work(portion)
    }
  }

  readonly #isFree = (shelf: PartitionShelf): boolean => {
    const name = partitionName(shelf)
    return !this.#running.has(name) && !this.#delayed.has(name)
  }

  /** Never rejects. */
  async #work(portion: Portion): Promise<void> {
    const host = this.#host
    const name = partitionName(portion.shelf)
    this.#running.add(name)
    host.onDelivery(portion.shelf)
    this.silence.add(portion)
    try {
      const handler = new PortionHandler(host, portion, decode(portion))
      await handler.run().then(
        () => this.#failures.delete(name),
        (thrown: unknown) => this.#onThrown(portion, asError(thrown)),
      )
    } catch (error) {
      // A record is broken.
      host.onFatal(toKafkaJSError(error))
    }
    this.silence.delete(portion)
    host.member.putDown(portion)
    host.onPutDown(portion)
    host.commits.onBatchEnd()
    this.#running.delete(name)
    this.#onIdle?.()
    this.dispatchSoon()
  }

  #onThrown({ shelf, nextOffset: offset }: Portion, error: Error): void {
    const host = this.#host
    const { env, settings } = host
    const { topic, partition } = shelf
    if (shelf.isStopped && isAboutMembership(error)) return
    if (!(error instanceof KafkaJSError)) {
      const text = `Error when calling ${settings.eachMessage === null ? 'eachBatch' : 'eachMessage'}`
      settings.loggers.runner.error(text, {
        topic,
        partition,
        offset: String(offset),
        stack: error.stack,
        error,
      })
    }
    if (!host.isRunning) return
    const name = partitionName(shelf)
    const earlier = this.#failures.get(name)
    const retryCount = earlier?.offset === offset ? earlier.count : 0
    const retryTime = retryTimeMs(settings.retry, retryCount, env.rng.u32())
    const crash = crashAfter(error, settings.retry, retryCount, retryTime)
    if (crash !== null) return host.onFatal(crash)
    this.#failures.set(name, { offset, count: retryCount + 1 })
    const timer = env.timers.after(retryTime, () => {
      this.#delayed.delete(name)
      this.dispatchSoon()
    })
    this.#delayed.set(name, timer)
  }
}
