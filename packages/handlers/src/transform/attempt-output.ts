/** The records that one attempt of a transform's handler sends. */
import { MillraceError } from '@millrace/client'
import type { RawInput } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import type { ProducerRecord } from '@millrace/producer-client'
import type { Output } from './transform-options.ts'

export interface OutputRecord {
  readonly topic: string
  readonly record: ProducerRecord<RawInput, RawInput>
  /** About how much memory it takes. */
  readonly bytes: number
}

export class AttemptOutput {
  readonly records: OutputRecord[] = []
  /** Whether the handler has sent nothing, and returned what looks like a record. */
  hasReturnedRecord = false
  /** The verdicts of asynchronous validators. */
  #checks: Promise<Error | null>[] | null = null
  #hasEnded = false

  /** Calls the handler. The attempt fails if the handler does, or if a validator refuses one of its records. */
  collect(handler: (output: Output) => unknown): unknown {
    let result: unknown
    try {
      result = handler({ send: this.#send } as Output)
    } catch (error) {
      this.#hasEnded = true
      throw error
    }
    const isAsync = typeof (result as PromiseLike<unknown> | null | undefined)?.then === 'function'
    if (!isAsync) this.#onReturned(result)
    return isAsync || this.#checks !== null ? this.#finish(result) : undefined
  }

  readonly #send = (topic: string, record: ProducerRecord<RawInput, RawInput>): void => {
    if (this.#hasEnded)
      throw new MillraceError(
        'OUTPUT_ENDED',
        'output.send was called after its handler had ended, so the record would be lost: await the work that sends it',
      )
    const { check, ...encoded } = Producer.encode(topic, record)
    this.records.push(encoded)
    if (check !== null) (this.#checks ??= []).push(check)
  }

  #onReturned(result: unknown): void {
    this.#hasEnded = true
    if (this.records.length > 0) return
    const first: unknown = Array.isArray(result) ? result[0] : result
    this.hasReturnedRecord = typeof first === 'object' && first !== null && 'value' in first
  }

  async #finish(result: unknown): Promise<void> {
    try {
      this.#onReturned(await result)
    } finally {
      this.#hasEnded = true
    }
    for (const error of await Promise.all(this.#checks ?? [])) if (error !== null) throw error
  }
}
