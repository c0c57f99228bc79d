import { expect, it } from 'vitest'
import { SchedulerModel } from './scheduler-model.ts'

const SEEDS = 2000

it('the scheduler keeps order and limits, commits only finished jobs, never stalls, and comes to rest', () => {
  const seen = new Set()
  for (let seed = 1; seed <= SEEDS; seed++) {
    const model = new SchedulerModel(seed)
    try {
      model.play()
    } catch (cause) {
      throw new Error(`new SchedulerModel(${seed}).play(): ${cause.message}`, { cause })
    }
    for (const event of model.seen) seen.add(event)
  }
  const outcomes = ['finished', 'retry', 'again', 'halve', 'copy', 'abandon']
  expect(seen).toEqual(new Set([...outcomes, 'drained', 'drain in a pause']))
})
