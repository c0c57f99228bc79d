/**
 * A Bloom filter of the keys in a store's file, so that the lookup of a new key, such as a record's id, need not read the disk.
 * It takes one or two bytes for each key that was ever added, and grows by adding a larger layer.
 */
import { rowHash } from './row-hash.ts'

const FIRST_LAYER_WORDS = 1 << 13
const GROWTH = 4
/** Beyond this many layers, or 11 MB and 8 million keys, the filter gives up. */
const LAYERS_MAX = 5
const KEYS_PER_WORD = 3

export class KeyFilter {
  /** Null if any key may be in the file. */
  #layers: Int32Array[] | null = []
  #room = 0

  add(key: string): void {
    const layers = this.#layers
    if (layers === null) return
    if (this.#room === 0) {
      if (layers.length === LAYERS_MAX) return void (this.#layers = null)
      layers.push(new Int32Array(FIRST_LAYER_WORDS * GROWTH ** layers.length))
      this.#room = layers.at(-1)!.length * KEYS_PER_WORD
    }
    const [words, hash] = [layers.at(-1)!, rowHash(key, '', Infinity)]
    words[hash & (words.length - 1)]! |= bitsOf(hash)
    this.#room--
  }

  mayHave(key: string): boolean {
    if (this.#layers === null) return true
    const hash = rowHash(key, '', Infinity)
    const bits = bitsOf(hash)
    for (const words of this.#layers) if ((words[hash & (words.length - 1)]! & bits) === bits) return true
    return false
  }
}

/** All of a key's bits are in one word, so that a lookup misses the CPU's cache once for each layer. */
function bitsOf(hash: number): number {
  const mixed = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d)
  return (1 << (mixed >>> 27)) | (1 << (mixed >>> 22)) | (1 << (mixed >>> 17)) | (1 << (mixed >>> 12))
}
