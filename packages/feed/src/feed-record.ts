/** A record that all subscribers share. It is decoded, and converted to JSON, at most once. */
import { isUtf8 } from 'node:buffer'
import { isMap, isSet } from 'node:util/types'
import { asBuffer, isBytes } from '@millrace/base'
import { ConfigError } from '@millrace/client'
import type { Serde } from '@millrace/client'
import { comparableKeyOf } from '@millrace/reader'
import type { Message } from '@millrace/reader'
import type { BufferedRecord } from './core/record-buffer.ts'

/** Roughly the heap that a buffered record takes beside its bytes. */
const OVERHEAD_BYTES = 400
/** JSON allows these in strings, but some clients split lines at them. */
const UNICODE_LINE_BREAKS = /[\u0085\u2028\u2029]/g

export class FeedRecord implements BufferedRecord {
  readonly partition: number
  readonly offset: number
  readonly comparableKey: string | null
  readonly sizeBytes: number
  readonly #message: Message<unknown, unknown>
  #json: string | null = null
  #isFrozen = false

  constructor(message: Message<unknown, unknown>, keySerde: Serde<unknown, never>) {
    const { key, value } = message.raw
    this.#message = message
    this.partition = message.partition
    this.offset = message.offset
    this.comparableKey = key && comparableKeyOf(message, key, keySerde)
    this.sizeBytes = message.headers.reduce(
      (total, header) => total + header.key.length + (header.value?.length ?? 0),
      OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0),
    )
  }

  /** For `filter` and `map`. The key and value are frozen, because one subscriber's change would reach the others. */
  get message(): Message<unknown, unknown> {
    if (this.#isFrozen) return this.#message
    this.#isFrozen = true
    for (const field of ['key', 'value'] as const) {
      try {
        freezeDeeply(this.#message[field])
      } catch {
        // The field can't be decoded. The message throws that error again if the application reads the field.
      }
    }
    return Object.freeze(this.#message) as Message<unknown, unknown>
  }

  /** The item that a subscriber without `map` gets. @throws SerdeError */
  get json(): string {
    const { key, value, partition, offset, timestamp } = this.#message
    return (this.#json ??= toItemJson({ key, value, partition, offset, timestamp }))
  }
}

/** JSON on one line, in which a browser loses nothing that `JSON.stringify` would round, empty or reject. */
export function toItemJson(item: unknown): string {
  const json: string | undefined = JSON.stringify(
    item,
    function (this: Record<string, unknown>, name, value) {
      // `value` is the result of `toJSON`, which turns a Buffer into a list of numbers.
      const original = this[name]
      if (isBytes(original)) {
        const bytes = asBuffer(original)
        return isUtf8(bytes) ? bytes.toString() : { base64: bytes.toString('base64') }
      }
      if (typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value)))
        return String(value)
      return isMap(value) || isSet(value) ? [...value] : (value as unknown)
    },
  )
  if (json === undefined)
    throw new ConfigError('map must return the item to send. To leave a record out, use filter')
  return json.replaceAll(
    UNICODE_LINE_BREAKS,
    (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

/** Leaves instances of classes alone, because they may need to change their own fields. */
function freezeDeeply(value: unknown): void {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return
  const prototype = Object.getPrototypeOf(value) as object | null
  if (!Array.isArray(value) && prototype !== null && Object.getPrototypeOf(prototype) !== null) return
  for (const part of Object.values(Object.freeze(value))) freezeDeeply(part)
}
