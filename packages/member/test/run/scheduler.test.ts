import { expect, it } from 'vitest'
import { Job } from '../../src/run/partition-queue.ts'
import { Scheduler } from '../../src/run/scheduler.ts'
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

it('a partition that is being handed over gets the free places first, so that the others do not use up its drainMs', () => {
  const limits = { concurrency: 2, aheadMax: 1000, waitingBytesMax: Infinity, isSequential: false }
  const scheduler = new Scheduler({ ...limits, batchSize: 1, batchWaitMs: 0 }, () => {})
  const kind = {}
  const add = (name, keys) => {
    const jobs = keys.map((key, offset) => new Job(offset, key, 1, kind))
    const queue = scheduler.addQueue(name, { next: () => jobs.shift() ?? null })
    scheduler.wake(queue)
    return queue
  }
  const leaving = add('leaving', ['hot', 'hot', 'hot', 'hot', 'cold'])
  let task = scheduler.nextTask(1)
  scheduler.onSettled(scheduler.nextTask(1), { kind: 'finished' })
  for (const name of ['a', 'b', 'c']) add(name, [null, null, null, null])
  scheduler.drain(leaving)
  const started = []
  for (scheduler.onSettled(task, { kind: 'finished' }); !leaving.isClosed;) {
    task = scheduler.nextTask(1)
    started.push(task.jobs[0].queue.name)
    scheduler.onSettled(task, { kind: 'finished' })
  }
  expect(started).toEqual(['leaving', 'leaving', 'leaving'])
})

it.each([
  [256, 0, 1],
  [257, 0, 64],
  [257, 5, 2],
])(
  'with %i busy partitions and tasks of %i ms, each partition in turn gets %i tasks',
  (count, taskMs, turn) => {
    const limits = { concurrency: 1, aheadMax: 1000, waitingBytesMax: Infinity, isSequential: false }
    const scheduler = new Scheduler({ ...limits, batchSize: 1, batchWaitMs: 0 }, () => {})
    const kind = {}
    for (let name = 0; name < count; name++) {
      let offset = 0
      scheduler.wake(scheduler.addQueue(name, { next: () => new Job(offset++, null, 1, kind) }))
    }
    const started = Array.from({ length: count * turn + 1 }, (_, index) => {
      const task = scheduler.nextTask(index * taskMs)
      const { name } = task.jobs[0].queue
      scheduler.onSettled(task, { kind: 'finished' })
      return name
    })
    expect(started).toEqual(started.map((_, index) => Math.floor(index / turn) % count))
  },
)
