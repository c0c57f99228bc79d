/** The second argument of a handler. Its signal is made only if the handler asks for it, because that takes microseconds. */
import { ConfigError } from '@millrace/client'
import type { Origin } from '../failures/failure-headers.ts'
import type { AnyMessage } from './route.ts'
import type { Attempt } from './run-options.ts'

export class RunningAttempt implements Attempt {
  readonly number: number
  /** The message's event time, which only a transform sets and offers. */
  time = 0
  readonly #message: AnyMessage
  #controller: AbortController | null = null
  #reason: Error | null = null

  constructor(number: number, message: AnyMessage) {
    this.number = number
    this.#message = message
  }

  /** Does nothing if the attempt has been aborted already. */
  static abort(attempt: RunningAttempt, reason: Error): void {
    attempt.#reason ??= reason
    attempt.#controller?.abort(reason)
  }

  static abortReasonOf(attempt: RunningAttempt): Error | null {
    return attempt.#reason
  }

  get origin(): Origin {
    const { topic, partition, offset } = this.#message
    return { topic, partition, offset }
  }

  get id(): string {
    return originId(this.#message)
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

export function originId({ topic, partition, offset }: Origin): string {
  return `${topic}/${partition}/${offset}`
}
