import { stream } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { StagePlanner } from '../src/stage-planner.ts'
import { Stream } from '../src/stream.ts'

const [a, b, c] = ['a', 'b', 'c'].map((name) => stream(name))
const by = (name, input) => input.keyBy(name, String)

/** Each stage as its inputs, of which the first names it. */
function stagesOf(...ends) {
  const planner = new StagePlanner('g', true)
  for (const end of ends) Stream.plan(end.to('out'), planner, 'pipeline')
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
