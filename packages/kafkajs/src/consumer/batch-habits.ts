/**
 * Tells whether an `eachBatch` that was told to stop, and then returned, had finished its batch. kafkajs assumes so, and skips
 * the rest if it had not. A handler shows that it left early by not doing what it does otherwise: resolving its offsets, or
 * reading the last message's value.
 */
import type { KafkaMessage } from '../types/consumer.ts'

const INSPECT = Symbol.for('nodejs.util.inspect.custom')

export class BatchHabits {
  /** The handler has called `resolveOffset`, so it says itself how far it has come. */
  resolvesOffsets = false
  #readsValues = false

  /** @param messages at least one @returns a function that says whether the handler seems to have left them early */
  watch(messages: readonly KafkaMessage[]): () => boolean {
    if (this.resolvesOffsets) return () => true
    let hasReadLast = false
    if (!this.#readsValues && messages.length > 1) onValueRead(messages[0]!, () => (this.#readsValues = true))
    onValueRead(messages.at(-1)!, () => (this.#readsValues = hasReadLast = true))
    return () => this.resolvesOffsets || (this.#readsValues && !hasReadLast)
  }
}

function onValueRead(message: KafkaMessage, onRead: () => void): void {
  let { value } = message
  const get = (): Buffer | null => {
    onRead()
    return value
  }
  const set = (given: Buffer | null): void => {
    value = given
  }
  Object.defineProperty(message, 'value', { get, set })
  // Otherwise `console.log` would show the accessor instead of the bytes.
  Object.defineProperty(message, INSPECT, { value: plainCopy })
}

function plainCopy(this: KafkaMessage): KafkaMessage {
  return { ...this }
}
