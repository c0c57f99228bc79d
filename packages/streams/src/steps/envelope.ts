/** A record on its way through the steps of a stage. */
import { MESSAGE_MARK } from '@millrace/base'
import { MillraceError, partitionName, SCHEMA_HEADERS } from '@millrace/client'
import { messageId } from '@millrace/handlers'
import type { AnyMessage } from '@millrace/handlers'
import { NULL_HEADER } from '@millrace/reader'
import type { MessageHeader } from '@millrace/reader'
import type { StreamRecord } from '../pipeline-options.ts'

const UNCHANGED: unique symbol = Symbol('unchanged')
const NOT_CLONEABLE = Symbol('clone record.value instead, because the record of a step')

export class Envelope implements StreamRecord<unknown, unknown> {
  /** Supplies the key and the headers, and the value until a step replaces it. */
  readonly message: AnyMessage
  /** The key's bytes, in the stored form. */
  readonly stateKey: string | null
  readonly time: number
  /** The watermark of the record's source partition, minus the grace periods of the steps that it has passed. */
  readonly watermarkMs: number
  /** Null if the path is the message's origin. */
  ownId: string | null = null
  /**
   * Names a sequence of results whose order matters, such as a key's updates. A sort keeps the order of its records that have the
   * same time. Null if the path decides.
   */
  series: string | null = null
  /** Whether this step or an earlier one has decoded the message's value. */
  isValid = false
  readonly [MESSAGE_MARK]: symbol = NOT_CLONEABLE
  #value: unknown = UNCHANGED

  constructor(message: AnyMessage, stateKey: string | null, time: number, watermarkMs: number) {
    this.message = message
    this.stateKey = stateKey
    this.time = time
    this.watermarkMs = watermarkMs
  }

  get key(): unknown {
    return this.message.key
  }

  get value(): unknown {
    if (this.#value !== UNCHANGED) return this.#value
    const { value } = this.message
    this.isValid = true
    return value
  }

  /** The id without a hash, for sorting and for the paths of results. It is cheap, but repeats in a recreated topic. */
  get path(): string {
    const { topic, partition, offset } = this.message
    return this.ownId ?? `${topic}/${partition}/${offset}`
  }

  /** Hashes only what is the same whether or not a buffer or a repartition topic has held the record. */
  get id(): string {
    const { topic, partition, offset, raw } = this.message
    // The result of a window, a join or a timer has no message of its own. Its path includes a time or a hash.
    if (offset < 0) return this.path
    const stored = { key: raw.key, value: this.isUnchanged ? raw.value : null }
    const id = messageId({ topic, partition, offset, timestamp: this.time, raw: stored, headers: [] })
    return id + (/#.*/.exec(this.path)?.[0] ?? '')
  }

  /** Whether the message's bytes still are the value. */
  get isUnchanged(): boolean {
    return this.#value === UNCHANGED
  }

  get header(): (name: string) => string | null | undefined {
    return (name) => this.message.header(name)
  }

  /** The message's headers, without those that describe a key or value that is encoded again. */
  headersFor(keepsKey: boolean, keepsValue: boolean): MessageHeader[] {
    const { headers } = this.message
    if (headers.length === 0) return headers
    return headers.filter(
      ({ key }) =>
        (keepsKey || key !== SCHEMA_HEADERS.key) &&
        (keepsValue || (key !== SCHEMA_HEADERS.value && key !== NULL_HEADER)),
    )
  }

  withValue(
    value: unknown,
    id: string | null = this.ownId,
    time: number = this.time,
    watermarkMs: number = this.watermarkMs,
  ): Envelope {
    const changed = new Envelope(this.message, this.stateKey, time, watermarkMs)
    changed.#value = value
    changed.ownId = id
    changed.series = this.series
    return changed
  }

  /** @throws MillraceError `MISSING_KEY` */
  requireKey(): string {
    if (this.stateKey !== null) return this.stateKey
    const text = `state belongs to a message's key, and the one at offset ${this.message.offset} of ${partitionName(this.message)} has none. Send it with a key, or take one from the value: with by in an aggregate, or keyBy in a pipeline`
    throw new MillraceError('MISSING_KEY', text)
  }

  toJSON(): object {
    return { key: this.stateKey === null ? null : this.key, value: this.value, time: this.time, id: this.id }
  }

  [Symbol.for('nodejs.util.inspect.custom')](): object {
    return this.toJSON()
  }
}
