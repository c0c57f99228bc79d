/**
 * Notices when the peer has gone silent: a response is due, and nothing at all comes back. The cause may be a stalled
 * process, or a network that drops all packets. In both cases the connection stays open for minutes.
 *
 * Must not know: what is awaited, or how the caller reacts to silence.
 */
import type { ClientEnv, TimerId } from '@millrace/base'

/** Longer than a healthy broker needs to respond, and much shorter than the request timeout. */
const SILENCE_THRESHOLD_MS = 1000
/** `onSilent` repeats at this interval, so that the caller can poll metadata until the cluster drops the broker. */
const REPEAT_INTERVAL_MS = 250

/** Between requests that are further apart than this, cancelling the timer costs less than letting it wake the process. */
const BUSY_INTERVAL_MS = 100

interface PendingResponse {
  readonly dueMs: number
}

export class SilenceDetector {
  readonly #env: Pick<ClientEnv, 'clock' | 'timers'>
  readonly #onSilent: () => void
  readonly #waiting: PendingResponse[] = []
  #lastResponseMs = 0
  #throttledUntilMs = -Infinity
  #timer: TimerId | null = null
  #timerAtMs = Infinity
  #keepsTimer = false
  #lastWaitMs = -Infinity
  #isBusy = false
  #onIdle: (() => void) | null = null

  /** @param onSilent is called repeatedly while the silence lasts */
  constructor(env: Pick<ClientEnv, 'clock' | 'timers'>, onSilent: () => void) {
    this.#env = env
    this.#onSilent = onSilent
  }

  get isWaiting(): boolean {
    return this.#waiting.length > 0
  }

  get isSilent(): boolean {
    return this.silentMs >= SILENCE_THRESHOLD_MS
  }

  /** Expects no response before `atMs`, so silence counts only from then. −Infinity cancels this. */
  setThrottledUntil(atMs: number): void {
    this.#throttledUntilMs = atMs
  }

  /** Calls `callback` as soon as no response is pending, possibly immediately. Replaces any earlier callback. */
  onceIdle(callback: () => void): void {
    if (this.isWaiting) this.#onIdle = callback
    else callback()
  }

  /**
   * Sets whether the timer keeps running between frequent requests, which avoids creating a new timer for each request. Enable
   * this only while the connection is open, because a timer keeps the process alive.
   */
  keepTimerWhileIdle(isKept: boolean): void {
    this.#keepsTimer = isKept
    if (!this.isWaiting) this.#becomeIdle()
  }

  /**
   * Starts waiting for a response. Pass the result to `endWait` exactly once.
   * @param graceMs how long the peer may delay its response, such as a fetch's `maxWaitMs`
   */
  beginWait(graceMs = 0): PendingResponse {
    const nowMs = this.#env.clock.monoMs()
    const wait = { dueMs: nowMs + graceMs }
    this.#isBusy = nowMs - this.#lastWaitMs < BUSY_INTERVAL_MS
    this.#lastWaitMs = nowMs
    this.#waiting.push(wait)
    if (wait.dueMs + SILENCE_THRESHOLD_MS < this.#timerAtMs) this.#startTimer(graceMs + SILENCE_THRESHOLD_MS)
    return wait
  }

  endWait(wait: PendingResponse, hasResponse: boolean): void {
    const waiting = this.#waiting
    const last = waiting.pop()!
    if (last !== wait) waiting[waiting.indexOf(wait)] = last
    if (waiting.length === 0) this.#becomeIdle()
    else if (hasResponse) this.#lastResponseMs = this.#env.clock.monoMs()
  }

  /** Runs `work`, and treats it as a pending response until it settles. */
  async monitor<T>(work: () => Promise<T>): Promise<T> {
    const wait = this.beginWait()
    let hasResponse = false
    try {
      const result = await work()
      hasResponse = true
      return result
    } finally {
      this.endWait(wait, hasResponse)
    }
  }

  /** For how long the peer has sent nothing although a response is due. Negative if no response is due yet. */
  get silentMs(): number {
    let dueMs = Infinity
    for (const waiting of this.#waiting) dueMs = Math.min(dueMs, waiting.dueMs)
    return this.#env.clock.monoMs() - Math.max(this.#lastResponseMs, this.#throttledUntilMs, dueMs)
  }

  #startTimer(delayMs: number): void {
    this.#cancelTimer()
    this.#timerAtMs = this.#env.clock.monoMs() + delayMs
    this.#timer = this.#env.timers.after(delayMs, () => {
      this.#timer = null
      this.#timerAtMs = Infinity
      if (this.#waiting.length === 0) return
      const silentMs = this.silentMs
      if (silentMs >= SILENCE_THRESHOLD_MS) this.#onSilent()
      this.#startTimer(
        silentMs >= SILENCE_THRESHOLD_MS ? REPEAT_INTERVAL_MS : SILENCE_THRESHOLD_MS - silentMs,
      )
    })
  }

  #cancelTimer(): void {
    if (this.#timer !== null) this.#env.timers.cancel(this.#timer)
    this.#timer = null
    this.#timerAtMs = Infinity
  }

  #becomeIdle(): void {
    if (!this.#keepsTimer || !this.#isBusy) this.#cancelTimer()
    const onIdle = this.#onIdle
    this.#onIdle = null
    onIdle?.()
  }
}
