/** The steps that keep no state. */
import { MESSAGE_MARK } from '@millrace/base'
import { ConfigError, isPlainJsonSerde, json, raw, registrationOf, topic } from '@millrace/client'
import type { Topic } from '@millrace/client'
import type { MessageHeader } from '@millrace/reader'
import { Envelope } from './envelope.ts'
import { andThen, eachInOrder } from './maybe-async.ts'
import { requireFunction } from './option-checks.ts'
import { Step } from './step.ts'
import type { StepContext } from './step.ts'
import { toRecordBytes } from './stored-form.ts'
import { tombstoneHeadersOf } from './tombstone.ts'

type ResultTopic = Topic<unknown, unknown, unknown, unknown>

export class MergeStep extends Step {
  readonly #mayShareIds: boolean

  /** @param mayShareIds whether both sides derive from one topic, so that a record can arrive on both */
  constructor(mayShareIds: boolean) {
    super('merge')
    this.#mayShareIds = mayShareIds
  }

  onRecord(context: StepContext, record: Envelope, side: number): unknown {
    this.keyCheck?.onRecord(context, record, side)
    // No other step has this envelope, because each branch gets its own.
    if (this.#mayShareIds) record.ownId = `${record.path}#${side}`
    return this.forward(context, record)
  }
}

export class FunctionStep extends Step {
  readonly #call: (record: never) => unknown

  /** @throws ConfigError */
  constructor(name: 'filter' | 'map' | 'flatMap', call: (record: never) => unknown) {
    super(name)
    requireFunction(`the argument of ${name}`, call, '({ value }) => …')
    this.#call = call
  }

  onRecord(context: StepContext, record: Envelope): unknown {
    return andThen(this.#call(this.itemOf(record)), (result) => {
      if (this.name === 'filter') return result ? this.forward(context, record) : undefined
      requireResult(this.name, result)
      if (this.name === 'map') return this.forward(context, withResult(record, result))
      if (!Array.isArray(result)) throw new TypeError('flatMap must return an array')
      return eachInOrder(result, (value, index) =>
        this.forward(context, withResult(record, value, `${record.path}#${index}`)),
      )
    })
  }
}

/** @throws TypeError if the result is `{ ...record, value }`, because all of that would become the value */
export function withResult(record: Envelope, result: unknown, id?: string): Envelope {
  const mark = (result as Partial<Envelope> | null | undefined)?.[MESSAGE_MARK]
  if (mark === record[MESSAGE_MARK] && !(result instanceof Envelope))
    throw new TypeError(
      'a step of a pipeline has returned or emitted a copy of its record, which would become the value. Return only the new value, as in ({ value }) => ({ ...value, isPaid: true })',
    )
  return record.withValue(result, id)
}

export function requireResult(method: string, result: unknown): unknown {
  if (result === undefined) throw new TypeError(`${method} has returned nothing: return the new value`)
  return result
}

export class SinkStep extends Step {
  readonly topic: ResultTopic
  /** Whether values are written as JSON without a schema. */
  readonly writesJson: boolean
  readonly #rawTopic: ResultTopic
  #tombstoneHeaders: MessageHeader[] | null = null

  /** `keepsKeyBytes` ignores the topic's key serde. @throws ConfigError */
  constructor(to: unknown, { keepsKeyBytes = false } = {}) {
    super('to')
    const given = (typeof to === 'string' ? topic(to, { value: json() }) : to) as
      | Partial<ResultTopic>
      | undefined
    if (typeof given?.name !== 'string' || given.value === undefined)
      throw new ConfigError(
        "to must be the topic for the results, such as topic('delays', { key: string(), value: json() })",
      )
    if ((registrationOf(given.value) ?? given.value.validation)?.isOneWay?.() === true)
      throw new ConfigError(
        `a pipeline can't write to topic ${given.name}, because its schema has a transform, which would convert each value again. Use z.codec, or a schema that only validates`,
      )
    this.writesJson = isPlainJsonSerde(given.value)
    const key = keepsKeyBytes ? raw() : (given.key ?? raw())
    this.topic = { name: given.name, key, value: given.value } as ResultTopic
    this.#rawTopic = { ...this.topic, value: raw() } as ResultTopic
  }

  onRecord(context: StepContext, record: Envelope): unknown {
    const { stateKey, time, watermarkMs, message } = record
    const keepsKey = this.topic.key === raw()
    const key = stateKey === null ? null : keepsKey ? toRecordBytes(stateKey) : record.key
    // Tombstones and undecoded bytes have no JSON form.
    const keepsValue =
      this.writesJson && record.isUnchanged && (message.raw.value === null || Buffer.isBuffer(record.value))
    const value = keepsValue ? message.raw.value : record.value
    // An input's own null, such as the JSON text, stays what it is.
    const isNullResult = !keepsValue && value === null && (!record.isUnchanged || message.raw.value === null)
    let headers = record.headersFor(keepsKey, keepsValue)
    if (isNullResult)
      headers = [
        ...headers,
        ...(this.#tombstoneHeaders ??= tombstoneHeadersOf(context.task.cluster, this.topic)),
      ]
    context
      .outputAt(time, watermarkMs)
      .send(keepsValue || isNullResult ? this.#rawTopic : this.topic, { key, value, headers })
    return this.forward(context, record)
  }
}
