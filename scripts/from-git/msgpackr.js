/** The part of msgpackr's API that the native wire calls, on top of `@msgpack/msgpack`. README.md says why. */
import { Decoder, Encoder } from '@msgpack/msgpack'

/** The first byte of an encoded surrogate. */
const SURROGATE_LEAD = 0xed

class Packr {
  /** With this option, numbers beyond 32 bits become doubles. Peers reject 64-bit integers. */
  #encoder = new Encoder({ useBigInt64: true })

  /** @param {unknown} value @param {number} reservedBytes room in front of the value, which the caller fills */
  pack(value, reservedBytes = 0) {
    const encoded = this.#encoder.encodeSharedRef(value)
    const packed = Buffer.allocUnsafe(reservedBytes + encoded.length)
    packed.set(encoded, reservedBytes)
    return packed
  }
}

class Unpackr {
  #decoder = new Decoder()

  /** @param {Uint8Array} bytes @param {{ start: number, end: number }} [range] */
  unpack(bytes, range) {
    const packed = bytes.subarray(range?.start, range?.end)
    const value = this.#decoder.decode(packed)
    return packed.includes(SURROGATE_LEAD) ? withoutLoneSurrogates(value) : value
  }
}

/** msgpackr replaces each of their three bytes. @param {unknown} value @returns {unknown} */
function withoutLoneSurrogates(value) {
  if (Array.isArray(value)) return value.map(withoutLoneSurrogates)
  return typeof value === 'string' ? value.replaceAll(/\p{Surrogate}/gu, '\ufffd'.repeat(3)) : value
}

export default { Packr, Unpackr, RESERVE_START_SPACE: 0 }
