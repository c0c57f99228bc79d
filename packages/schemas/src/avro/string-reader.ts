/**
 * Reads Avro strings. Short ASCII strings that lie close together in the buffer are decoded with one native call, because a call
 * per string would dominate decoding time.
 */
import type { Tap } from './avsc-types.ts'
import { ValueError } from './value-error.ts'

/** Bytes decoded at once. Kept small, because V8 retains the whole decoded text while any substring is alive. */
const WINDOW_BYTES = 192
const SHORT_STRING_BYTES = 48

export function readString(tap: Tap): string {
  const { buf, pos } = tap
  const size = tap.readLong()
  const start = tap.pos
  const end = start + size
  if (!(size >= 0 && size <= SHORT_STRING_BYTES && end <= buf.length && isAscii(buf, start, end))) {
    tap.pos = pos
    const text = tap.readString()
    return tap.pos <= buf.length && text.includes('\uFFFD')
      ? requireUtf8(text, buf.subarray(start, end))
      : text
  }
  tap.pos = end
  let { window } = tap
  if (window === undefined || start < window.start || end > window.start + window.text.length)
    window = tap.window = { start, text: buf.toString('latin1', start, start + WINDOW_BYTES) }
  return window.text.slice(start - window.start, end - window.start)
}

/** Decoding turns invalid bytes into U+FFFD, which a valid string may also contain. */
function requireUtf8(text: string, bytes: Buffer): string {
  if (Buffer.from(text).equals(bytes)) return text
  throw new ValueError('the string is not valid UTF-8: read it as bytes')
}

function isAscii(bytes: Buffer, start: number, end: number): boolean {
  let bits = 0
  for (let at = start; at < end; at++) bits |= bytes[at]!
  return bits < 0x80
}
