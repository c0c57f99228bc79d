/** Avro's `long` as a `bigint`. avsc's own hook for that allocates a buffer for each value. */
import type { Tap } from './avsc-types.ts'
import { ValueError } from './value-error.ts'

const bytes = Buffer.alloc(8)
const view = new DataView(bytes.buffer, bytes.byteOffset, 8)
/** avsc doubles a number before it writes it, which is exact up to here. */
const EXACT_MAX = 2 ** 52

/** Works on two 32-bit halves, because each operation on a `bigint` would allocate. */
export function readLong(tap: Tap): bigint {
  let low = 0
  let high = 0
  for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
    byte = tap.buf[tap.pos++] ?? 0
    const bits = byte & 0x7f
    if (shift < 32) low |= bits << shift
    else high |= bits << (shift - 32)
    if (shift === 28) high = bits >>> 4
    if (shift === 63 && byte > 1) throw new ValueError('a long has more than 64 bits')
  }
  const sign = -(low & 1)
  view.setInt32(0, ((low >>> 1) | (high << 31)) ^ sign, true)
  view.setInt32(4, (high >>> 1) ^ sign, true)
  return view.getBigInt64(0, true)
}

/** The nearest double. */
export function readLongAsNumber(tap: Tap): number {
  const start = tap.pos
  const value = tap.readLong()
  if (Math.abs(value) < EXACT_MAX) return value
  tap.pos = start
  return Number(readLong(tap))
}

export function isLong(value: unknown): value is bigint | number {
  return typeof value === 'bigint' ? BigInt.asIntN(64, value) === value : Number.isSafeInteger(value)
}

export function writeLong(tap: Tap, value: unknown): void {
  if (!isLong(value)) throw ValueError.expected('a long (a bigint of 64 bits, or a safe integer)', value)
  const nearest = Number(value)
  if (Math.abs(nearest) < EXACT_MAX) return tap.writeLong(nearest)
  view.setBigInt64(0, BigInt(value), true)
  tap.packLongBytes(bytes)
}
