import { expect, test } from 'vitest'
import { hashKey } from '../../src/compaction/key-hash.ts'
import { KeyMap } from '../../src/compaction/key-map.ts'
import { offset } from '../rig.ts'

const SEED = new Uint8Array(16).fill(7)
const key = (id: number) => [Buffer.of(0, id), 1, 1] as const

/** HalfSipHash-1-3 with 64 bits of output, in the steps of its definition. */
function halfSipHash(message: Buffer, key0: number, key1: number): number[] {
  const v = Int32Array.of(key0, key1 ^ 0xee, key0 ^ 0x6c796765, key1 ^ 0x74656462)
  const rotated = (at: number, bits: number) => (v[at] << bits) | (v[at] >>> (32 - bits))
  const round = () => {
    for (const [sum, other, bits, sumBits] of [
      [0, 1, 5, 16],
      [2, 3, 8, 0],
      [0, 3, 7, 0],
      [2, 1, 13, 16],
    ]) {
      v[sum] += v[other]
      v[other] = rotated(other, bits) ^ v[sum]
      v[sum] = rotated(sum, sumBits)
    }
  }
  const padded = Buffer.concat([message, Buffer.alloc(3 - (message.length % 4)), Buffer.of(message.length)])
  for (let at = 0; at < padded.length; at += 4) {
    v[3] ^= padded.readInt32LE(at)
    round()
    v[0] ^= padded.readInt32LE(at)
  }
  return [
    [2, 0xee],
    [1, 0xdd],
  ].map(([at, mark]) => {
    v[at] ^= mark
    for (let i = 0; i < 3; i++) round()
    return v[1] ^ v[3]
  })
}

test('a key of any length gets two HalfSipHash values, one for each half of the seed', () => {
  const bytes = Buffer.from('..Zürich to Málaga')
  const hash = new Int32Array(4)
  for (let length = 0; length < 14; length++) {
    hashKey(bytes, 2, length, Int32Array.of(11, -22, 33, -44), hash)
    const message = bytes.subarray(2, 2 + length)
    expect([...hash]).toEqual([...halfSipHash(message, 11, -22), ...halfSipHash(message, 33, -44)])
  }
})

test.each([0, 5, 2 ** 32 - 190, 2 ** 40])(
  'all but the last record of each key are replaced, from offset %i',
  (first) => {
    const records = Array.from({ length: 200 }, (_, at) => [...key(at % 12), offset(first + at)] as const)
    for (const bytes of [0, 400, 10_000]) {
      const map = KeyMap.create(offset(first), offset(first + 200), bytes, SEED)
      for (const record of [...records, records[199]]) map.put(...record)
      const shared = new KeyMap(map.memory)
      expect(records.filter((record) => !shared.isReplaced(...record))).toEqual(records.slice(-12))
    }
  },
)

test.each([
  [0, 12],
  [2425, 80],
  [2424, 79],
  [10_000, 200],
])('a map of %i bytes for 200 records takes %i keys, and still updates them', (bytes, keys) => {
  const map = KeyMap.create(offset(50), offset(250), bytes, SEED)
  const taken = Array.from({ length: 250 }, (_, id) => map.put(...key(id), offset(50 + id)))
  expect([taken.indexOf(false), map.put(...key(0), offset(300))]).toEqual([keys, true])
})

test('all users of a map see that it is abandoned', () => {
  const map = KeyMap.create(offset(0), offset(1), 0, SEED)
  expect(map.isAbandoned).toBe(false)
  new KeyMap(map.memory).abandon()
  expect(map.isAbandoned).toBe(true)
})
