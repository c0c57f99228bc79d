/**
 * Runs handlers for up to `partitionsConsumedConcurrently` partitions at once, and retries those that throw.
 *
 * Invariant: two handlers never run for one partition, even if the member has lost it and got it back meanwhile.
 */
import type { ClientEnv, TimerId } from '@millrace/base'
import { partitionName, toLoggedError } from '@millrace/client'
import type { PartitionBuffer, BatchSlice } from './slices/partition-buffer.ts'
import { KafkaJSError } from '../errors/error-classes.ts'
import { toKafkaJSError } from '../errors/to-kafkajs-error.ts'
import { retryTimeMs } from '../retry.ts'
import { asError, toCrashError, isMembershipError } from './failure-rules.ts'
import { decodeSlice } from './fetched-batch.ts'
import { SliceHandler } from './slice-handler.ts'
import type { HandlerHost } from './slice-handler.ts'
import { HandlerWatchdog } from './handler-watchdog.ts'

export interface DispatcherHost extends HandlerHost {
  readonly env: ClientEnv
  onDelivery(buffer: PartitionBuffer): void
  onComplete(slice: BatchSlice): void
  onFatal(error: Error): void
}

/** How often `drain` checks whether a handler is stuck. */
const DRAIN_POLL_MS = 1000

export class Dispatcher {
  readonly watchdog: HandlerWatchdog
  readonly #host: DispatcherHost
  /** The names of the partitions that have a handler running. */
  readonly #running = new Set<string>()
  /** The partitions that wait for a retry, by name. */
  readonly #retryTimers = new Map<string, TimerId>()
  /** How often each partition's first unfinished message has failed. */
  readonly #failures = new Map<string, { readonly offset: number; readonly count: number }>()
  #isOpen = false
  #isScheduled = false
  #onIdle: (() => void) | null = null

  constructor(host: DispatcherHost) {
    this.#host = host
    this.watchdog = new HandlerWatchdog(host.settings, host.env)
  }

  open(): void {
    this.#isOpen = true
    this.dispatchSoon()
  }

  /** Dispatches asynchronously, so that handlers never start inside `resume` or a group member callback. */
  dispatchSoon(): void {
    const { settings, member } = this.#host
    if (!this.#isOpen || this.#isScheduled || this.#running.size >= settings.concurrency) return
    this.#isScheduled = true
    void (member.turn.isOver() ? member.yieldToEventLoop() : Promise.resolve()).then(() => {
      this.#isScheduled = false
      return this.#dispatch()
    })
  }

  /** Waits for running handlers, but gives up after `stopWaitMs` without progress: a handler may be awaiting `stop()`. */
  async drain(): Promise<void> {
    const { env, member, settings } = this.#host
    const { stopWaitMs } = settings.member
    const sinceMs = env.clock.monoMs()
    this.watchdog.clear()
    for (const timer of this.#retryTimers.values()) env.timers.cancel(timer)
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
      const slice = member.takeSlice(this.#canDispatch)
      if (slice === null) return
      void this.#runHandler(slice)
    }
  }

  readonly #canDispatch = (buffer: PartitionBuffer): boolean => {
    const name = partitionName(buffer)
    return !this.#running.has(name) && !this.#retryTimers.has(name)
  }

  /** Never rejects. */
  async #runHandler(slice: BatchSlice): Promise<void> {
    const host = this.#host
    const name = partitionName(slice.buffer)
    this.#running.add(name)
    host.onDelivery(slice.buffer)
    this.watchdog.add(slice)
    try {
      const handler = new SliceHandler(host, slice, decodeSlice(slice))
      await handler.run().then(
        () => this.#failures.delete(name),
        (thrown: unknown) => this.#onHandlerError(slice, asError(thrown)),
      )
    } catch (error) {
      // Decoding failed on a corrupt record.
      host.onFatal(toKafkaJSError(error))
    }
    this.watchdog.delete(slice)
    host.member.completeSlice(slice)
    host.onComplete(slice)
    host.commits.onBatchEnd()
    this.#running.delete(name)
    this.#onIdle?.()
    this.dispatchSoon()
  }

  #onHandlerError({ buffer, nextOffset: offset }: BatchSlice, error: Error): void {
    const host = this.#host
    const { env, settings } = host
    const { topic, partition } = buffer
    if (buffer.isStopped && isMembershipError(error)) return
    if (!(error instanceof KafkaJSError)) {
      const text = `Error when calling ${settings.eachMessage === null ? 'eachBatch' : 'eachMessage'}`
      const logged = toLoggedError(error)
      settings.loggers.runner.error(text, {
        topic,
        partition,
        offset: String(offset),
        stack: (logged as Error).stack,
        error: logged,
      })
    }
    if (!host.isRunning) return
    const name = partitionName(buffer)
    const earlier = this.#failures.get(name)
    const retryCount = earlier?.offset === offset ? earlier.count : 0
    const retryTime = retryTimeMs(settings.retry, retryCount, env.rng.u32())
    const crash = toCrashError(error, settings.retry, retryCount, retryTime)
    if (crash !== null) return host.onFatal(crash)
    this.#failures.set(name, { offset, count: retryCount + 1 })
    const timer = env.timers.after(retryTime, () => {
      this.#retryTimers.delete(name)
      this.dispatchSoon()
    })
    this.#retryTimers.set(name, timer)
  }
}
