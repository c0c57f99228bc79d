/** The records that one attempt of a transform's handler sends. */
import { MillraceError } from '@millrace/client'
import type { Cluster, RawInput, SchemaWait } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import type { ProducerRecord } from '@millrace/producer-client'
import type { Attempt } from '../run/run-options.ts'
import type { Output } from './output.ts'

export interface OutputRecord {
  readonly topic: string
  readonly record: ProducerRecord<RawInput, RawInput>
  /** The record's approximate size in memory. */
  readonly bytes: number
}

export interface OutputStamper {
  /** Adds event time to a record that the handler has sent. */
  stamp(encoded: OutputRecord): OutputRecord
}

/**
 * An attempt fails after waiting this long for the schema registry, because a running attempt delays rebalances. Such a failure
 * doesn't use up the message's retries.
 */
const REGISTRY_WAIT_MS = 1000

const RECORD_FIELDS = ['topic', 'partition', 'offset', 'timestamp', 'key', 'value', 'headers']

export class AttemptOutput {
  readonly records: OutputRecord[] = []
  /** The results of asynchronous validators. */
  #validations: Promise<Error | null>[] | null = null
  /** Callbacks that complete the records whose schema id is not known yet. */
  #completions: ((wait: SchemaWait) => Promise<void>)[] | null = null
  #hasEnded = false
  readonly #cluster: Cluster
  readonly #attempt: Attempt
  readonly #stamper: OutputStamper

  constructor(cluster: Cluster, attempt: Attempt, stamper: OutputStamper) {
    this.#stamper = stamper
    this.#cluster = cluster
    this.#attempt = attempt
  }

  get output(): Output {
    return { send: this.#send } as Output
  }

  /** Calls the handler. The attempt fails if the handler does, or if a validator rejects one of its records. */
  collect(handler: (output: Output) => unknown): unknown {
    let result: unknown
    try {
      result = handler(this.output)
    } catch (error) {
      this.#hasEnded = true
      throw error
    }
    const isAsync = typeof (result as PromiseLike<unknown> | null | undefined)?.then === 'function'
    if (!isAsync) this.#onReturned(result)
    return isAsync || this.#validations !== null || this.#completions !== null
      ? this.#finish(result)
      : undefined
  }

  readonly #send = (topic: string, record: ProducerRecord<RawInput, RawInput>): void => {
    if (this.#hasEnded)
      throw new MillraceError(
        'OUTPUT_ENDED',
        'output.send was called after its handler had ended, so the record would be lost: await the work that sends it',
      )
    const encoded = Producer.encode(topic, record, this.#cluster)
    const { check, complete } = encoded
    const stamped = this.#stamper.stamp(encoded)
    this.records.push(stamped)
    if (check !== null) (this.#validations ??= []).push(check)
    if (complete === undefined) return
    this.#completions ??= []
    this.#completions.push(async (wait) => {
      await complete(wait)
      // The stamper may have copied the record before its key and value were final.
      Object.assign(stamped.record, { key: encoded.record.key, value: encoded.record.value })
    })
  }

  #onReturned(result: unknown): void {
    this.#hasEnded = true
    if (this.records.length > 0) return
    const first: unknown = Array.isArray(result) ? result[0] : result
    if (typeof first !== 'object' || first === null || !('value' in first)) return
    if (Object.keys(first).every((name) => RECORD_FIELDS.includes(name)))
      throw new TypeError(
        'the handler has returned a record, which would not be written: call output.send(topic, record), and return nothing',
      )
  }

  async #finish(result: unknown): Promise<void> {
    try {
      this.#onReturned(await result)
    } finally {
      this.#hasEnded = true
    }
    for (const error of await Promise.all(this.#validations ?? [])) if (error !== null) throw error
    if (this.#completions === null) return
    const wait = this.createSchemaWait()
    for (const complete of this.#completions) await complete(wait)
  }

  createSchemaWait(): SchemaWait {
    const { clock } = this.#cluster.env
    const endMs = clock.monoMs() + REGISTRY_WAIT_MS
    const limit = new AbortController()
    return {
      signal: AbortSignal.any([limit.signal, this.#attempt.signal]),
      onFailure(error) {
        if (clock.monoMs() >= endMs) limit.abort(error)
      },
    }
  }
}
