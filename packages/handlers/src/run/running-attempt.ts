/** The second argument of a handler. Its signal is made only if the handler asks for it, because that takes microseconds. */
import { ConfigError, requireBetween } from '@millrace/client'
import type { Origin } from '../failures/failure-headers.ts'
import { messageId } from '../message-id.ts'
import type { AnyMessage } from './route.ts'
import type { JobAttempt } from './run-options.ts'

const POSTPONE_MS_MAX = 366 * 24 * 3_600_000

export class RunningAttempt implements JobAttempt {
  readonly number: number
  /** The message's event time, which only a transform sets and offers. */
  time = 0
  #message: AnyMessage
  #controller: AbortController | null = null
  #reason: Error | null = null
  /** Undefined if the message can't be postponed. */
  #postponedMs: number | null | undefined

  constructor(number: number, message: AnyMessage, mayPostpone = false) {
    this.number = number
    if (mayPostpone) this.#postponedMs = null
    this.#message = message
  }

  /** Does nothing if the attempt has been aborted already. */
  static abort(attempt: RunningAttempt, reason: Error): void {
    attempt.#reason ??= reason
    attempt.#controller?.abort(reason)
  }

  static moveTo(attempt: RunningAttempt, message: AnyMessage): void {
    attempt.#message = message
  }

  static abortReasonOf(attempt: RunningAttempt): Error | null {
    return attempt.#reason
  }

  static hasSignal(attempt: RunningAttempt): boolean {
    return attempt.#controller !== null
  }

  static postponedMsOf(attempt: RunningAttempt): number | null {
    return attempt.#postponedMs ?? null
  }

  /** A getter, so that a handler can take the function out of its argument. */
  get postpone(): JobAttempt['postpone'] {
    return (delayMs) => {
      if (this.#postponedMs === undefined)
        throw new ConfigError('postpone needs consumer.work, because other runs keep their messages in order')
      requireBetween(
        'the delay of postpone',
        typeof delayMs === 'number' ? Math.ceil(delayMs) : delayMs,
        0,
        POSTPONE_MS_MAX,
      )
      this.#postponedMs = delayMs
    }
  }

  get origin(): Origin {
    const { topic, partition, offset } = this.#message
    return { topic, partition, offset }
  }

  get id(): string {
    return messageId(this.#message)
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController()
    if (this.#reason !== null) this.#controller.abort(this.#reason)
    return this.#controller.signal
  }

  /** Throws a helpful error: the types offer `state` and `timers` even in a stateless transform. */
  get state(): never {
    throw new ConfigError(
      "state needs a transform with the option stores: { stores: [store('balances', json())] }",
    )
  }

  get timers(): never {
    throw new ConfigError('timers need a transform with the option onTimer, which handles them')
  }
}
