/** Our own block codecs against the native ones, which are Google's and the LZ4 authors' code. */
import { createHash } from 'node:crypto'
import fc from 'fast-check'
import lz4Napi from 'lz4-napi'
import nativeSnappy from 'snappy'
import { describe, expect, it } from 'vitest'
import { lz4Blocks } from '../src/lz4-block.ts'
import { snappyBlocks } from '../src/snappy-block.ts'
import { fromHex } from './vectors.ts'

const noise = createHash('shake256', { outputLength: 70_000 }).update('noise').digest()
const text = Buffer.from('{"name":"flights","delay":12,"to":"BOS"}\n'.repeat(1600))

const SAMPLES: readonly (readonly [string, Buffer])[] = [
  ['nothing', Buffer.alloc(0)],
  ['one byte', Buffer.from('a')],
  ['one byte, many times', Buffer.alloc(65_536, 'a')],
  ['noise', noise.subarray(0, 65_536)],
  ['text', text.subarray(0, 65_536)],
  ['noise that comes again', Buffer.concat([noise.subarray(0, 30_000), noise.subarray(0, 30_000)])],
  ['literals of 60, 61, 256 and 257 bytes', literalsBetweenRuns([60, 61, 256, 257, 15, 16, 270])],
]

function literalsBetweenRuns(lengths: readonly number[]): Buffer {
  return Buffer.concat(
    lengths.flatMap((length, at) => [noise.subarray(at * 300, at * 300 + length), text.subarray(0, 80)]),
  )
}

describe.each([
  ['snappy', snappyBlocks, nativeSnappy],
  ['lz4', lz4Blocks, lz4Napi],
] as const)('%s blocks', (_, ours, native) => {
  it.each(SAMPLES)('of %s are read by the native library, and its blocks by us', (_name, bytes) => {
    expect(native.uncompressSync(ours.compressSync(bytes))).toEqual(bytes)
    expect(ours.uncompressSync(native.compressSync(bytes))).toEqual(bytes)
  })

  it('of any bytes come back as they were', () => {
    const pieces = fc.array(fc.oneof(fc.uint8Array({ maxLength: 40 }), fc.constantFrom(text, noise)), {
      maxLength: 12,
    })
    fc.assert(
      fc.property(pieces, fc.nat(300), (parts, cut) => {
        const bytes = Buffer.concat(parts.map((part) => part.subarray(0, cut)))
        expect(native.uncompressSync(ours.compressSync(bytes))).toEqual(bytes)
        expect(ours.uncompressSync(ours.compressSync(bytes))).toEqual(bytes)
      }),
    )
  })

  it('that are damaged throw, or give what they declare at most', () => {
    const packed = ours.compressSync(text.subarray(0, 2000))
    fc.assert(
      fc.property(fc.nat(packed.length - 5), fc.nat(255), fc.nat(packed.length), (at, value, end) => {
        const damaged = Buffer.from(packed.subarray(0, end))
        if (at + 4 < end) damaged[at + 4] = value
        let output: Buffer
        try {
          output = ours.uncompressSync(damaged)
        } catch (error) {
          expect(error).toBeInstanceOf(RangeError)
          return
        }
        expect(output.length).toBeLessThanOrEqual(2000)
      }),
    )
  })

  it('shrink text', () => {
    expect(ours.compressSync(text).length).toBeLessThan(text.length / 10)
  })
})

describe('by the descriptions of the formats', () => {
  const codecs = { snappy: snappyBlocks, lz4: lz4Blocks }

  it.each([
    ['snappy', 'abcdabcd', '08 0c61626364 0e0400'],
    ['snappy', 'xabcdeabcdey', '0c 14786162636465 120500 0079'],
    ['snappy', 'a'.repeat(65), '41 0061 fe0100'],
    ['snappy', 'a'.repeat(66), '42 0061 f20100 0e0100'],
    ['snappy', 'a'.repeat(128), '8001 0061 fe0100 fa0100'],
    ['lz4', 'a'.repeat(12), `0c000000 c0${'61'.repeat(12)}`],
    ['lz4', 'a'.repeat(13), '0d000000 1361 0100 506161616161'],
    ['lz4', 'a'.repeat(25), '19000000 1f61 0100 00 506161616161'],
    ['lz4', 'a'.repeat(280), '18010000 1f61 0100 ff00 506161616161'],
  ] as const)('%s takes the first and longest match (%#)', (codec, input, hex) => {
    expect(codecs[codec].compressSync(Buffer.from(input))).toEqual(fromHex(hex))
    expect(codecs[codec].uncompressSync(fromHex(hex)).toString()).toBe(input)
  })

  it.each([
    [60, '3c ec'],
    [61, '3d f03c'],
    [256, '8002 f0ff'],
    [257, '8102 f40001'],
    [65_536, '808004 f4ffff'],
    [65_537, '818004 f8000001'],
  ])('snappy gives a literal of %i bytes the shortest header', (length, hex) => {
    const literal = noise.subarray(0, length)
    const block = Buffer.concat([fromHex(hex), literal])
    expect(snappyBlocks.compressSync(literal).equals(block)).toBe(true)
    expect(snappyBlocks.uncompressSync(block).equals(literal)).toBe(true)
  })

  it.each(Object.entries(codecs))('%s refers back by up to 65,535 bytes', (_, codec) => {
    const word = Buffer.from('0123456789')
    for (const distance of [65_535, 65_536]) {
      const input = Buffer.alloc(distance + 50)
      for (const at of [3, 3 + distance]) word.copy(input, at)
      const block = codec.compressSync(input)
      expect(block.indexOf(word) === block.lastIndexOf(word)).toBe(distance === 65_535)
      expect(codec.uncompressSync(block).equals(input)).toBe(true)
    }
  })

  it.each(['0502', '120200', '1302000000'])('snappy reads the copy %s', (copy) => {
    expect(snappyBlocks.uncompressSync(fromHex(`08 046162 ${copy} 0063`)).toString()).toBe('abababac')
  })

  it.each([
    ['snappy', '808080808000', 'more than five bytes'],
    ['snappy', '02 0461', 'cut off'],
    ['snappy', '01 0061 0062', 'cut off'],
    ['snappy', '05 0061 0100', 'outside'],
    ['snappy', '05 0061 0102', 'outside'],
    ['snappy', '04 0061 0101', 'outside'],
    ['snappy', '02 0061', 'ends early'],
    ['lz4', '02000000 2061', 'cut off'],
    ['lz4', '05000000 1061 0100 1062', 'cut off'],
    ['lz4', '05000000 1061 0000 00', 'outside'],
    ['lz4', '05000000 1061 0200 00', 'outside'],
    ['lz4', '04000000 1061 0100 00', 'outside'],
  ] as const)('%s rejects %s: %s', (codec, hex, problem) => {
    expect(() => codecs[codec].uncompressSync(fromHex(hex))).toThrow(problem)
  })
})
