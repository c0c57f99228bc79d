/**
 * Notices when the peer has gone silent: an answer is due, and nothing at all comes back. The cause may be a stalled
 * process, or a network that drops all packets. In both cases the connection stays open for minutes.
 *
 * Must not know: what is awaited, or how the caller reacts to silence.
 */
import type { ClientEnv, TimerId } from '@millrace/base'

/**
 * A peer counts as silent after this time. It is longer than a healthy broker needs to answer, and much shorter than a
 * request's timeout.
 */
const SILENCE_MS = 1000
/** Interval of repeated `onSilent` calls. The caller polls until the cluster drops the broker, which takes a while. */
const STILL_SILENT_MS = 250

export class SilenceWatch {
  readonly #env: Pick<ClientEnv, 'clock' | 'timers'>
  readonly #onSilent: () => void
  /** The pending waits, each with the time when its answer becomes due. */
  readonly #waiting = new Set<{ readonly dueMs: number }>()
  #heardAtMs = 0
  /** End of the throttling that the peer has announced. */
  #quietUntilMs = -Infinity
  #timer: TimerId | null = null
  #onIdle: (() => void) | null = null

  /** @param onSilent is called repeatedly while the silence lasts */
  constructor(env: Pick<ClientEnv, 'clock' | 'timers'>, onSilent: () => void) {
    this.#env = env
    this.#onSilent = onSilent
  }

  /** Whether any wait is pending. */
  get isWaiting(): boolean {
    return this.#waiting.size > 0
  }

  /** Whether an answer is due and the peer has sent nothing for `SILENCE_MS`. */
  get isSilent(): boolean {
    return this.#silentMs() >= SILENCE_MS
  }

  /** Expects no answer before `atMs`, so silence counts only from then. −Infinity cancels this. */
  quietUntil(atMs: number): void {
    this.#quietUntilMs = atMs
  }

  /** Calls back when no wait is pending, which may be now. Replaces an earlier callback. */
  onceIdle(callback: () => void): void {
    if (this.isWaiting) this.#onIdle = callback
    else callback()
  }

  /**
   * Watches a wait that only the peer can end.
   * @param graceMs how long the peer is expected to hold back its answer
   */
  async during<T>(wait: () => Promise<T>, graceMs = 0): Promise<T> {
    const waiting = { dueMs: this.#env.clock.monoMs() + graceMs }
    this.#waiting.add(waiting)
    if (this.#timer === null) this.#arm(graceMs + SILENCE_MS)
    try {
      const result = await wait()
      this.#heardAtMs = this.#env.clock.monoMs()
      return result
    } finally {
      this.#waiting.delete(waiting)
      if (this.#waiting.size === 0) this.#becomeIdle()
    }
  }

  /** How long an answer has been due without a word from the peer; negative if nothing is due. */
  #silentMs(): number {
    let dueMs = Infinity
    for (const waiting of this.#waiting) dueMs = Math.min(dueMs, waiting.dueMs)
    return this.#env.clock.monoMs() - Math.max(this.#heardAtMs, this.#quietUntilMs, dueMs)
  }

  #arm(delayMs: number): void {
    this.#timer = this.#env.timers.after(delayMs, () => {
      this.#timer = null
      if (this.#waiting.size === 0) return
      const silentMs = this.#silentMs()
      if (silentMs >= SILENCE_MS) this.#onSilent()
      this.#arm(silentMs >= SILENCE_MS ? STILL_SILENT_MS : SILENCE_MS - silentMs)
    })
  }

  #becomeIdle(): void {
    if (this.#timer !== null) this.#env.timers.cancel(this.#timer)
    this.#timer = null
    const onIdle = this.#onIdle
    this.#onIdle = null
    onIdle?.()
  }
}
