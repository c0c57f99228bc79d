/**
 * Says what a client is waiting for: in the message of a timeout, and in a warning once a wait outlasts an ordinary failover.
 *
 * Owns: one timer, which runs only while something waits. Must not know: what the waiting calls and records do.
 */
import type { ClientEnv, Endpoint, TimerId } from '@millrace/base'
import type { ConnectionPool } from '../cluster/connection-pool.ts'
import { BrokerError, ConnectionError, MillraceError, TimeoutError } from '../errors.ts'
import type { Warnings } from '../observe/warnings.ts'

/** A call or a batch that has not finished. */
export interface Wait {
  /** Identifies the wait from one check to the next. */
  readonly item: object
  /** What delays the item, as far as its owner knows. */
  readonly error?: Error | undefined
  /** The address that the item waits for, if it waits for only one. */
  readonly endpoint?: Endpoint | undefined
  /** Whether the wait is configured, as lingering and quotas are. It then explains a timeout, but causes no warning. */
  readonly isExpected?: boolean
}

/** Lists the waits of one owner. */
export type WaitSource = () => readonly Wait[]

export interface WaitsOptions {
  readonly env: Pick<ClientEnv, 'timers'>
  readonly warnings: Warnings
  /** The client's name in a warning, such as `producer`. */
  readonly subject: string
  /** True for a consumer's own admin clients and transactional producers. The consumer reports their failures, and knows what they delay. */
  readonly isQuiet: boolean
  readonly pool: Pick<ConnectionPool, 'findSilence' | 'findDialFailure'>
  /** Returns an address that the cluster advertises, and that the client has tried but never reached. */
  readonly findUnreachedBroker: () => string | undefined
}

const CHECK_INTERVAL_MS = 1000
/**
 * A wait is reported when this many checks have seen it. That is after `noBrokerTimeoutMs` and `unknownTopicTimeoutMs`, which fail the
 * call anyway. Counting checks instead of time keeps a stall of this process from causing a warning.
 */
const CHECKS_BEFORE_WARNING = 7
/** A call that has timed out blames a broker that has been silent for this long. A warning needs a whole interval of silence. */
const BLAMED_SILENCE_MS = 50

export class Waits {
  readonly #options: WaitsOptions
  readonly #sources = new Set<WaitSource>()
  /** The running calls, each with its last failure. */
  readonly #calls = new Set<{ error?: Error | undefined }>()
  readonly #listCalls: WaitSource = () => [...this.#calls].map((item) => ({ item, error: item.error }))
  /** The causes to clear when no wait is overdue any more. */
  readonly #warned = new Set<string>()
  #checkCounts = new Map<object, number>()
  #timer: TimerId | null = null

  constructor(options: WaitsOptions) {
    this.#options = options
  }

  /** Watches `source` until it lists no wait. */
  watch(source: WaitSource): void {
    this.#sources.add(source)
    this.#timer ??= this.#options.env.timers.after(CHECK_INTERVAL_MS, () => this.#check())
  }

  unwatch(source: WaitSource): void {
    if (!this.#sources.delete(source) || this.#sources.size > 0) return
    if (this.#timer !== null) this.#options.env.timers.cancel(this.#timer)
    this.#timer = null
    this.#checkCounts.clear()
    this.#clearWarnings()
  }

  /** Watches a call until the returned function is called. The caller keeps `call.error` current. */
  watchCall(call: { error?: Error | undefined }): () => void {
    this.#calls.add(call)
    this.watch(this.#listCalls)
    return () => {
      this.#calls.delete(call)
      if (this.#calls.size === 0) this.unwatch(this.#listCalls)
    }
  }

  /** What delays `wait`, or without it, any call of this client. Undefined if nothing fails and the brokers respond. */
  findCause({ error, endpoint }: Partial<Wait> = {}, silentMsMin = BLAMED_SILENCE_MS): Error | undefined {
    const { pool } = this.#options
    if (endpoint !== undefined)
      return (
        pool.findSilence(error === undefined ? silentMsMin : CHECK_INTERVAL_MS, endpoint) ??
        error ??
        pool.findDialFailure(endpoint)
      )
    if (error !== undefined) return error
    for (const call of this.#calls) if (call.error !== undefined) return call.error
    return pool.findSilence(silentMsMin) ?? pool.findDialFailure()
  }

  /** @param text says what timed out, without a final period */
  createTimeoutError(text: string, cause = this.findCause()): TimeoutError {
    return new TimeoutError(cause === undefined ? text : `${text}. Last: ${cause.message}`, cause)
  }

  /** Warns that the client is waiting, unless that warning is still in effect. @returns the cause for `Warnings.clear` */
  warn(error: Error): string {
    const { warnings, subject, findUnreachedBroker } = this.#options
    const isOutage =
      error instanceof ConnectionError ||
      error instanceof TimeoutError ||
      (error instanceof BrokerError && error.code === 'NETWORK_EXCEPTION')
    const cause = isOutage ? 'outage' : `wait:${error instanceof MillraceError ? error.code : ''}`
    const address = isOutage ? findUnreachedBroker() : undefined
    const advice =
      address === undefined
        ? ''
        : `. This client has never reached ${address}, which the cluster advertises: if that broker is running, check its advertised.listeners`
    const reason = advice === '' ? error.message : error.message.replace(/[.?]$/, '')
    warnings.warn(cause, `the ${subject} is waiting: ${reason}${advice}`, { error })
    return cause
  }

  #check(): void {
    const previous = this.#checkCounts
    const counts = (this.#checkCounts = new Map())
    const overdue: Wait[] = []
    this.#timer = null
    for (const source of this.#sources) {
      const waits = source()
      if (waits.length === 0) this.#sources.delete(source)
      else this.watch(source)
      for (const wait of waits) {
        const count = wait.isExpected === true ? 0 : (previous.get(wait.item) ?? 0) + 1
        counts.set(wait.item, count)
        if (count >= CHECKS_BEFORE_WARNING) overdue.push(wait)
      }
    }
    if (overdue.length === 0) this.#clearWarnings()
    if (this.#options.isQuiet) return
    for (const wait of overdue) {
      const error = this.findCause(wait, CHECK_INTERVAL_MS)
      if (error !== undefined) this.#warned.add(this.warn(error))
    }
  }

  #clearWarnings(): void {
    for (const cause of this.#warned) this.#options.warnings.clear(cause)
    this.#warned.clear()
  }
}
