/** Turns a message into the bytes of a request, without losing a digit or a byte of its key and value. */
import { isUtf8 } from 'node:buffer'
import { asBuffer, stringifyExactJson } from '@millrace/base'
import type { WebhookMessage } from './webhook-options.ts'

/** The payload that Standard Webhooks recommends. The key and position are in it too, so that the signature covers them. */
export function formatEvent({ topic, timestamp, key, value, partition, offset }: WebhookMessage): string {
  const head = JSON.stringify({ type: topic, timestamp: new Date(timestamp) }).slice(0, -1)
  const tail = toJson({ key: textOf(key) ?? key ?? null, partition, offset }).slice(1)
  const text = textOf(value)
  // Embed stored JSON as it is, because parsing it would round numbers.
  return `${head},"data":${text !== null && isJson(text) ? text : toJson(text ?? value ?? null)},${tail}`
}

/** @param body what the option `body` has returned */
export function encodeBody(body: unknown): Uint8Array {
  if (body === undefined)
    throw new TypeError('the function in body has returned nothing: return what to send')
  return ArrayBuffer.isView(body)
    ? new Uint8Array(body.buffer, body.byteOffset, body.byteLength)
    : Buffer.from(typeof body === 'string' ? body : toJson(body))
}

/** @returns null unless `part` is bytes that hold text. A NUL byte marks a binary integer or a schema id. */
function textOf(part: unknown): string | null {
  return isBytes(part) && isUtf8(part) && !part.includes(0) ? asBuffer(part).toString() : null
}

function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    // Other text is sent as a string.
    return false
  }
}

function isBytes(value: unknown): value is Uint8Array {
  return Object.prototype.toString.call(value) === '[object Uint8Array]'
}

function toJson(value: unknown): string {
  return stringifyExactJson(toPlainData(value))
}

/** Converts what `JSON.stringify` would turn into `{}`, null or a list of numbers. Bytes look as in the command line's JSON. */
function toPlainData(value: unknown): unknown {
  if (typeof value === 'number') return Number.isFinite(value) ? value : String(value)
  if (typeof value !== 'object' || value === null) return value
  if (isBytes(value)) return { base64: asBuffer(value).toString('base64') }
  if ('toJSON' in value && typeof value.toJSON === 'function') return value
  if (Symbol.iterator in value) return Array.from(value as Iterable<unknown>, toPlainData)
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, toPlainData(part)]))
}
