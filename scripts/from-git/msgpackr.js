/** The part of msgpackr's API that the native wire calls, on top of `@msgpack/msgpack`. README.md says why. */
import { Decoder, Encoder } from '@msgpack/msgpack'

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
    return this.#decoder.decode(bytes.subarray(range?.start, range?.end))
  }
}

export default { Packr, Unpackr, RESERVE_START_SPACE: 0 }
