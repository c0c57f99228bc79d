import { seededRng, type Uuid } from '@millrace/base'
import fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import type { TopicsView } from '../../src/message.ts'
import { PatternError } from '../../src/pattern/pattern-parser.ts'
import { TopicPattern } from '../../src/pattern/topic-pattern.ts'

function viewOf(names: readonly string[]): TopicsView {
  const topics = new Map(names.map((name) => [name, { name, id: name as Uuid, partitions: [] }]))
  return {
    byName: (name) => topics.get(name),
    byId: (id) => topics.get(id),
    values: () => topics.values(),
    // The topic `a` stands for one that has changed, for example its leader.
    valuesNotIn: (other) => [...topics.values()].filter(({ name }) => name === 'a' || !other.byName(name)),
  }
}

function finish(pattern: TopicPattern, viewAt: (call: number) => TopicsView) {
  for (let calls = 1; calls <= 100; calls++) {
    const names = pattern.match(viewAt(calls))
    if (names !== null) return { names, calls }
  }
  throw new Error('the search does not end')
}

function randomNames(count: number, length: number, letters = 'ab'): string[] {
  const random = seededRng(1)
  return Array.from({ length: count }, () =>
    Array.from({ length }, () => letters[random.below(letters.length)]).join(''),
  )
}

const MANY = Array.from(
  { length: 100_000 },
  (_, at) => `tenant-${(at * 7919) % 100_000}.${at % 4 ? 'orders' : 'audit'}`,
)
const MANY_VIEW = viewOf(MANY)
const LISTED = MANY.slice(0, 1000)
const AUDITS = MANY.filter((name) => name.endsWith('audit'))

it('follows topics as they come and go, with the same array while the result is the same', () => {
  fc.assert(
    fc.property(fc.array(fc.shuffledSubarray(['a', 'ab', 'aB', 'ac', 'b', 'ba', 'c'])), (views) => {
      const pattern = new TopicPattern('a.*')
      let last: readonly string[] | null = null
      for (const names of views) {
        const found = pattern.match(viewOf(names))
        expect(found).toEqual(names.filter((name) => name.startsWith('a')).sort())
        expect(found === last).toBe(found!.join() === last?.join())
        last = found
      }
    }),
  )
})

it.for<[string, string, string[]]>([
  ['a plain pattern', '(?i)TENANT-[[:digit:]]+\\Q.audit\\E', AUDITS],
  ['1,000 patterns as librdkafka joins them', LISTED.map((name) => `(^${name}$)`).join('|'), LISTED],
  [
    '1,000 patterns as franz-go joins them',
    `.*(?:${LISTED.map((name) => `(?:${name})`).join('|')}).*`,
    LISTED,
  ],
])('matches 100,000 topics in slices: %s', ([, source, expected]) => {
  const { names, calls } = finish(new TopicPattern(source), () => MANY_VIEW)
  expect(names.join() === expected.toSorted().join()).toBe(true)
  expect(calls).toBeGreaterThan(5)
})

it.for<[string, (words: string[]) => string]>([
  ['librdkafka', (words) => words.map((word) => `(^.*${word}.*)`).join('|')],
  ['franz-go', (words) => `.*(?:${words.map((word) => `(?:${word})`).join('|')}).*`],
])('finds 1,000 unrelated words within names, as %s asks for them', ([, joined]) => {
  const names = randomNames(2000, 20, 'abcdefghijklmnopqrstuvwxyz')
  const [view, wanted] = [viewOf(names), names.slice(1000)]
  const pattern = new TopicPattern(joined(wanted.map((name) => name.slice(2, 18))))
  expect(finish(pattern, () => view).names).toEqual(wanted.sort())
})

it('does not look at the same view again, and takes one call for a new topic', () => {
  const pattern = new TopicPattern('tenant-7\\..*')
  const valuesNotIn = vi.fn<() => []>(() => [])
  const view = { ...MANY_VIEW, valuesNotIn }
  const { names } = finish(pattern, () => view)
  expect(pattern.match(view)).toBe(names)
  expect(valuesNotIn).not.toHaveBeenCalled()
  expect(pattern.match(viewOf([...MANY, 'tenant-7.z']))).toEqual([...names, 'tenant-7.z'])
})

it('ends although every call brings another view, with the result for the last one', () => {
  const some = MANY.slice(0, 20_000)
  const { names, calls } = finish(new TopicPattern('.*new-\\d+'), (call) => viewOf([...some, `new-${call}`]))
  expect(calls).toBeGreaterThan(1)
  expect(names).toEqual([`new-${calls}`])
})

it('stays right and within its memory when a pattern has more sets of states than it can remember', () => {
  const all = randomNames(100, 200)
  const view = viewOf(all)
  const pattern = new TopicPattern('.*a.{20}')
  const sizes: number[] = []
  const { names } = finish(pattern, () => {
    sizes.push(pattern.bytes)
    return view
  })
  expect(names).toEqual(all.filter((name) => name.at(-21) === 'a').sort())
  expect(Math.round(Math.max(...sizes) / 2 ** 20)).toBe(4)
  expect(pattern.bytes).toBeLessThan(10_000)
})

it('refuses a pattern that is built to be slow within 40 calls, and for good', () => {
  const view = viewOf(randomNames(100, 249))
  const viewAt = vi.fn<() => TopicsView>(() => view)
  const pattern = new TopicPattern('(.*a.{40}|.*){100}c')
  expect(() => finish(pattern, viewAt)).toThrow('takes too long')
  expect(viewAt.mock.calls.length).toBeLessThan(40)
  expect(() => pattern.match(viewOf([]))).toThrow(PatternError)
})
