/** A node that was installed from git packs native headers with another library, and must work with all other nodes. */
import assert from 'node:assert'
import fc from 'fast-check'
import { it } from 'vitest'
import { checkHeader } from '../../packages/protocol/src/native/header-check.ts'
import { msgpack } from '../../packages/protocol/src/native/msgpack.ts'
import adapter from '../../scripts/from-git/msgpackr.js'

const RESERVED_BYTES = 6
const fromGit = { ...adapter, packr: new adapter.Packr(), unpackr: new adapter.Unpackr() }

const { header } = fc.letrec((tie) => ({
  header: fc.array(tie('value'), { maxLength: 20, size: 'max' }),
  value: fc.oneof(
    { maxDepth: 1 },
    fc.maxSafeInteger(),
    fc.constantFrom(null, true, false),
    // Both libraries pack −0 as the integer 0.
    fc.double().filter((value) => !Object.is(value, -0)),
    fc.string({ unit: 'grapheme', maxLength: 80, size: 'max' }),
    tie('header'),
  ),
}))
const limits = [5, 7, 8, 15, 16, 31, 32].flatMap((bits) => [
  2 ** bits - 1,
  2 ** bits,
  -(2 ** bits),
  -(2 ** bits) - 1,
])
const large = ['é'.repeat(70_000), Array.from({ length: 70_000 }, () => 1)]

it.each([
  ['msgpackr', 'an install from git', msgpack(), fromGit],
  ['an install from git', 'msgpackr', fromGit, msgpack()],
])(
  '%s packs headers that %s accepts and reads',
  (_sender, _receiver, { packr, RESERVE_START_SPACE }, { unpackr }) => {
    const arrives = (values: unknown[]): void => {
      const packed = packr.pack(values, RESERVE_START_SPACE | RESERVED_BYTES)
      packr.pack(['a later header must not overwrite it'])
      const frame = Buffer.concat([packed, Buffer.from('attachment')])
      checkHeader(frame, RESERVED_BYTES, packed.length)
      assert.deepStrictEqual(unpackr.unpack(frame, { start: RESERVED_BYTES, end: packed.length }), values)
    }
    fc.assert(fc.property(header, arrives), { examples: [[limits], [large]] })
  },
)

it('both read half of a surrogate pair alike, so that all brokers see the same group id', () => {
  const packed = msgpack().packr.pack([1, ['한😀'.slice(0, 2), '한😀']])
  assert.deepStrictEqual(fromGit.unpackr.unpack(packed), msgpack().unpackr.unpack(packed))
})
