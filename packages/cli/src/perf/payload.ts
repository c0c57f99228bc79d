/** Record values to measure with: letters that compress about as well as text, the same in every run. */

const LETTERS = 'etaoinshrdlucmfwypvbgkjqxz 0123456789'
const VARIANTS = 64
/** Total size of all variants. Generating letters is slow, and a large value has enough variety by itself. */
const BYTES_MAX = 2 ** 22

/**
 * Different values of the same size, to be used in turn. The larger the size, the fewer values, but at least
 * one.
 */
export function payloads(bytes: number): Buffer[] {
  let state = 0x2545f491
  const next = (): number => {
    // xorshift32 (Marsaglia 2003): repeatable, which Math.random is not.
    state ^= state << 13
    state ^= state >>> 17
    state ^= state << 5
    return state >>> 0
  }
  const count = Math.max(1, Math.min(VARIANTS, Math.floor(BYTES_MAX / bytes)))
  return Array.from({ length: count }, () => {
    const payload = Buffer.allocUnsafe(bytes)
    for (let index = 0; index < bytes; index++) payload[index] = LETTERS.charCodeAt(next() % LETTERS.length)
    return payload
  })
}
