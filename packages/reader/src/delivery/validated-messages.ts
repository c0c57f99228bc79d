/**
 * The messages of one batch, decoded before the application gets the first, because `message.value` cannot wait for an
 * asynchronous validator. As with any serde, a field that failed validation throws where it is used.
 */
import type { Serde } from '@millrace/client'
import type { RecordView } from '@millrace/record'
import { Message, nullHeaderOf } from '../message.ts'
import type { MessageRecord, MessageSource } from '../message.ts'

/** Limit on concurrent validations, because a validator may query a database and a batch has thousands of records. */
const CONCURRENT_VALIDATIONS_MAX = 64

/** Whether the messages of this source must be decoded before they are delivered. */
export function needsValidation({ key, value }: MessageSource<unknown, unknown>): boolean {
  return key.validation?.mayBeAsync() === true || value.validation?.mayBeAsync() === true
}

export class ValidatedMessages<Key, Value> {
  readonly #messages: Message<Key, Value>[] = []
  #readCount = 0
  #deliveredCount = 0
  /** The error that stopped the reading of records. `next` throws it after the last readable message. */
  #failure: Error | null = null

  /** Never rejects. @param nextRecord returns null after the last record, or when the rest is no longer wanted */
  async validateAll(source: MessageSource<Key, Value>, nextRecord: () => RecordView | null): Promise<void> {
    const workers: Promise<void>[] = []
    while (workers.length < CONCURRENT_VALIDATIONS_MAX && workers.length === this.#readCount)
      workers.push(this.#runWorker(source, nextRecord))
    await Promise.all(workers)
  }

  /** @returns null after the last message @throws CorruptBatchError in place of a corrupt record */
  next(): Message<Key, Value> | null {
    if (this.#deliveredCount < this.#messages.length) return this.#messages[this.#deliveredCount++]!
    if (this.#failure !== null) throw this.#failure
    return null
  }

  async #runWorker(source: MessageSource<Key, Value>, nextRecord: () => RecordView | null): Promise<void> {
    for (let record = this.#read(nextRecord); record !== null; record = this.#read(nextRecord)) {
      const index = this.#readCount++
      this.#messages[index] = await createValidatedMessage(source.forRecord?.(record) ?? source, record)
    }
  }

  #read(nextRecord: () => RecordView | null): RecordView | null {
    try {
      return this.#failure === null ? nextRecord() : null
    } catch (error) {
      this.#failure = error as Error
      return null
    }
  }
}

/** Never rejects. If the key or value fails validation, the error is thrown when the application reads that field. */
export async function createValidatedMessage<Key, Value>(
  source: MessageSource<Key, Value>,
  record: MessageRecord,
): Promise<Message<Key, Value>> {
  const key = await validateField(source.key, record.keyBuffer())
  const value = await validateField(source.value, record.valueBuffer() ?? nullHeaderOf(record)?.value ?? null)
  return new Message({ ...source, key, value }, record)
}

/** Decodes and validates a key or value now. Returns a serde whose `decode` returns that result, or throws the same error. */
async function validateField<T>(serde: Serde<T, never>, stored: Buffer | null): Promise<Serde<T, never>> {
  if (serde.validation === undefined) return serde
  try {
    const decoded = await serde.validation.decode(stored)
    return { ...serde, decode: () => decoded }
  } catch (error) {
    return {
      ...serde,
      decode() {
        throw error
      },
    }
  }
}
