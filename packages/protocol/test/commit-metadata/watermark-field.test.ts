import { expect, it } from 'vitest'
import { formatCommitMetadata, parseCommitMetadata } from '../../src/commit-metadata/codec.ts'
import {
  ANY_TOPIC,
  formatWatermark,
  parseWatermark,
  topicHash,
} from '../../src/commit-metadata/watermark-field.ts'

const TEXT = '-1,0,writer,3,4,5,6,7,a1.b2,*,c3,billing/a%2Cb%2F%3B%252C'
const FIELD = {
  outputMs: -1,
  inputMs: 0,
  reason: 'writer',
  partitionCount: 3,
  producerMs: 4,
  suspectMs: 5,
  newestMs: 6,
  delayMs: 7,
  inputs: ['a1', 'b2'],
  outputs: [ANY_TOPIC],
  upstream: ['c3'],
  writers: ['billing', 'a,b/;%2C'],
}

it('keeps its stored form, rounds times down, and ignores what a later release appends', () => {
  expect(formatWatermark({ ...FIELD, outputMs: -0.5, delayMs: 7.9 })).toBe(TEXT)
  expect([TEXT, `${TEXT},new,values`].map(parseWatermark)).toEqual([FIELD, FIELD])
})

it('appends the leads of faster branches, where earlier releases ignore them', () => {
  const field = { ...FIELD, leads: new Map(Object.entries({ a1: 5, b2: 86_400_000 })) }
  expect(formatWatermark(field)).toBe(`${TEXT},a1+5.b2+86400000`)
  expect(parseWatermark(formatWatermark(field))).toEqual(field)
})

it.each([
  [{ unprovenWriters: ['b'] }, ',,01'],
  [{ idleMs: Infinity }, ',,,Infinity'],
  [{ idleMs: 0, owesResults: false }, ',,,0,0'],
  [{ owesResults: true }, ',,,,1'],
])('appends %o after the writers', (optional, text) => {
  const plain = { ...FIELD, writers: ['a', 'b'] }
  const field = { ...plain, ...optional }
  expect(formatWatermark(field)).toBe(formatWatermark(plain) + text)
  expect(parseWatermark(formatWatermark(field))).toEqual(field)
})

it.each(['backlog', 'producers', 'idle', 'writer', 'transaction'])(
  'stores unknown times and empty lists as nothing (%s)',
  (reason) => {
    const field = { ...FIELD, reason, inputs: [], outputs: [], upstream: [], writers: [] }
    for (const name of ['outputMs', 'inputMs', 'producerMs', 'suspectMs', 'newestMs']) field[name] = -Infinity
    expect(formatWatermark(field)).toBe(`,,${reason},3,,,,7,,,,`)
    expect(parseWatermark(formatWatermark(field))).toEqual(field)
  },
)

it('keeps any group name among the other fields of a commit', () => {
  const metadata = {
    watermark: { ...FIELD, writers: ['a;state:9', '%', 'é \n.'] },
    checkpoint: 2,
  }
  expect(parseCommitMetadata(formatCommitMetadata(metadata))).toMatchObject(metadata)
})

it('rejects a field that is cut short, or has a malformed value', () => {
  const parts = TEXT.split(',')
  for (let at = 0; at < parts.length - 1; at++) {
    expect(parseWatermark(parts.slice(0, at + 1).join())).toBeUndefined()
    expect(parseWatermark(parts.with(at, 'NaN').join())).toBeUndefined()
  }
  expect(parseWatermark(parts.with(2, 'unknown').join())).toBeUndefined()
})

it('hashes a topic with 32-bit FNV-1a', () => {
  expect(['', 'a', 'foobar'].map((topic) => Number.parseInt(topicHash(topic), 36))).toEqual([
    0x811c9dc5, 0xe40c292c, 0xbf9cf968,
  ])
})

it("stores the inputs of a run's other stages after its own", () => {
  const [field, text] = [{ ...FIELD, siblings: ['d4', 'e5'] }, TEXT.replace('b2', 'b2+d4.e5')]
  expect([formatWatermark(field), parseWatermark(text)]).toEqual([text, field])
  expect(formatWatermark({ ...FIELD, siblings: [] })).toBe(TEXT)
})
