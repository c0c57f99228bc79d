import fc from 'fast-check'
import { expect, it } from 'vitest'
import { type DiffLine, schemaDiff } from '../src/schema-diff.ts'

function without(kind: DiffLine['kind'], diff: readonly DiffLine[]): string[] {
  return diff.filter((line) => line.kind !== kind).map(({ text }) => text)
}

it('marks only the lines that changed, whatever the line ends are', () => {
  const diff = schemaDiff('a\r\nb\r\nc\r\nd\r\n', 'a\nB\nc\nd\ne').map(({ kind, text }) => `${kind} ${text}`)
  expect(diff).toEqual(['same a', 'removed b', 'added B', 'same c', 'same d', 'added e'])
})

it('both texts can be read back from their diff', () => {
  const lines = fc.array(fc.constantFrom('a', 'b', '}'))
  fc.assert(
    fc.property(lines, lines, (older, newer) => {
      const diff = schemaDiff(older.join('\n'), newer.join('\n'))
      expect([without('added', diff), without('removed', diff)]).toEqual([older, newer])
    }),
  )
})

it('replaces the whole middle of texts that differ in too many places', () => {
  const [older, newer] = ['old', 'new'].map((word) => `first\n${`${word}\nsame\n`.repeat(50_000)}last`)
  const diff = schemaDiff(older!, newer!)
  expect(diff.filter(({ kind }) => kind === 'same').map(({ text }) => text)).toEqual([
    'first',
    'same',
    'last',
  ])
  expect([without('added', diff).join('\n'), without('removed', diff).join('\n')]).toEqual([older, newer])
})
