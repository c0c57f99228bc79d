import { expect, it } from 'vitest'
import { sampledSuites } from '../../../../test/rig/volume.ts'
import { inSimulation, range } from '../run/run-rig.ts'
import { startWorker } from './work-rig.ts'

const LEVELS = ['urgent', 'normal', 'bulk']
const send = ({ producer }, name, count) =>
  producer.sendMany(
    name,
    range(count).map((value) => ({ value: String(value), partition: value % 3 })),
  )

sampledSuites(1, [
  [1, 1, 'native'],
  [3, 1, 'native'],
  [3, 4, 'kafka'],
])('prioritized topics on %i brokers, with %i slots (%s protocol)', (brokers, concurrency, wire) => {
  it('share the slots, and each free slot goes to the highest that has a job', () =>
    inSimulation(
      async (rig) => {
        const started = []
        for (const name of LEVELS) await rig.sim.createTopic(name, { partitions: 3 })
        const handler = ({ topic }) => (started.push(topic), rig.sim.sleep(200))
        const options = { topics: LEVELS, prioritized: true, concurrency }
        const { run, done } = startWorker(rig, handler, options, { wire })
        await send(rig, 'bulk', 30)
        await rig.sim.waitFor(() => done.length >= 5)
        run.pause()
        await rig.sim.sleep(1000)
        started.length = 0
        await send(rig, 'normal', 12)
        await send(rig, 'urgent', 12)
        run.resume()
        await rig.sim.waitFor(() => done.length === 54)
        expect(started).toEqual(started.toSorted((one, other) => LEVELS.indexOf(one) - LEVELS.indexOf(other)))
        await rig.sim.sleep(20_000)
        await send(rig, 'bulk', 1)
        await rig.sim.waitFor(() => done.length === 55, { timeoutMs: 400 })
      },
      { brokers },
    ))
})

it('a retry keeps the priority of its topic', () =>
  inSimulation(async (rig) => {
    const started = []
    for (const name of LEVELS) await rig.sim.createTopic(name, { partitions: 3 })
    const handler = ({ topic }, { number }) => {
      if (topic === 'bulk' && number === 1) throw new Error('503')
      return (started.push(topic), rig.sim.sleep(200))
    }
    await send(rig, 'bulk', 3)
    const options = { topics: LEVELS, prioritized: true, retry: { attempts: 1, delaysMs: [4000] } }
    const { run, done } = startWorker(rig, handler, options)
    await rig.sim.waitFor(() => run.status().delayed === 3)
    await send(rig, 'normal', 60)
    await rig.sim.waitFor(() => done.length === 63)
    expect(started.indexOf('bulk')).toBe(60)
  }))
