import { stream } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { StagePlanner } from '../src/stage-planner.ts'
import { Stream } from '../src/stream.ts'

const [a, b, c] = ['a', 'b', 'c'].map((name) => stream(name))
const by = (name, input) => input.keyBy(name, String)

/** Each stage as its inputs, of which the first names it. */
function stagesOf(...ends) {
  const planner = new StagePlanner('g', true)
  Stream.planEnds(
    ends.map((end) => end.to('out')),
    planner,
  )
  planner.finish()
  return planner.stages.map(({ inputs }) =>
    inputs.map(({ topic }) => topic.replace('store.g._by-', '')).join(),
  )
}

it('lists the stages of a pipeline without branches, and their inputs, from left to right', () => {
  expect(stagesOf(c.merge(by('z', b)).merge(by('y', by('x', a))))).toEqual(['b', 'a', 'x', 'c,z,y'])
  expect(stagesOf(by('z', c.merge(by('y', b))).merge(by('x', a)))).toEqual(['b', 'c,y', 'a', 'z,x'])
})

it('names a stage alike in any order of its branches', () => {
  expect([stagesOf(b.merge(a), a), stagesOf(a, b.merge(a))]).toEqual([['b,a'], ['b,a']])
  expect([stagesOf(c.merge(a), b.merge(a)), stagesOf(b.merge(a), c.merge(a))]).toEqual([['b,c,a'], ['b,a,c']])
})

it('keeps branches that never meet in stages of their own', () => {
  expect(stagesOf(by('x', a), by('y', a), b)).toEqual(['a', 'x', 'y', 'b'])
})

it.each([
  ['two joins', (pair) => [a.join('i', b, pair), by('x', a).join('j', b, pair)]],
  ['a merge and a join', (pair) => [a.merge(b), by('x', a).join('j', b, pair)]],
])('plans the same stages for %s, in any order of the ends', (_name, build) => {
  const ends = build({ withinMs: 1, combine: String })
  expect([stagesOf(...ends), stagesOf(...ends.toReversed())]).toEqual(Array(2).fill(['a,b', 'x,j']))
})
