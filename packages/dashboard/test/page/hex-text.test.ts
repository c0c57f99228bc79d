import { expect, it } from 'vitest'
import { byteLength, firstBytes, hexDump, isBinary } from '../../src/page/hex-text.ts'

it('takes for binary what is not UTF-8, or is full of control characters', () => {
  expect(
    [{ base64: '/w==' }, '\0\0\0\0\u0001long Avro text'.repeat(3), '\b\u0001\u0012\u0003abc'].map(isBinary),
  ).toEqual([true, true, true])
  expect(['', 'a\tb\r\n', '\u001b[31mred\u001b[0m', 'größer'].map(isBinary)).toEqual([
    false,
    false,
    false,
    false,
  ])
})

it('counts and cuts by bytes', () => {
  expect([{ base64: '/w==' }, { base64: '//8=' }, 'ö'].map(byteLength)).toEqual([1, 2, 2])
  expect([...firstBytes({ base64: 'AAECAwQF' }, 4)]).toEqual([0, 1, 2, 3])
  expect([...firstBytes('a😀', 2)]).toEqual([0x61, 0xf0])
})

it('shows position, bytes and printable characters in columns', () => {
  expect(hexDump(Uint8Array.of(0, 0x41, 0xff, 0x7f, 0x20, 0x7e), 4)).toBe(
    '0000  00 41 ff 7f  .A..\n0004  20 7e         ~',
  )
})
