/** A question to the server that may be asked again. Only the answer to the last asking counts. */
import { ask } from './server.ts'

export class Question<Answer> {
  /** The last answer. It stays while a new one is on its way, so that the page does not jump. */
  answer: Answer | null = null
  error: string | null = null
  isWaiting = false
  /** Resolves when the last asking has ended, in whatever way. */
  settled: Promise<void> = Promise.resolve()
  readonly #path: string
  readonly #onChange: () => void
  #abort: AbortController | null = null

  constructor(path: string, onChange: () => void) {
    this.#path = path
    this.#onChange = onChange
  }

  ask(body: object): void {
    this.cancel()
    const abort = (this.#abort = new AbortController())
    const settle = (answer: Answer | null, error: string | null): void => {
      if (abort.signal.aborted) return
      this.answer = answer
      this.error = error
      this.isWaiting = false
      this.#onChange()
    }
    this.isWaiting = true
    this.settled = ask<Answer>(this.#path, body, abort.signal).then(
      (answer) => settle(answer, null),
      (error: unknown) => settle(null, (error as Error).message),
    )
  }

  cancel(): void {
    this.#abort?.abort()
    this.isWaiting = false
  }
}
