import { expect, it } from 'vitest'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { inSimulation, orders, range, sorted } from '../run/run-rig.ts'
import { startWorker } from './work-rig.ts'

it('a pause stops the jobs and retries of one topic in all workers, including those that start later', () =>
  inSimulation(async (rig) => {
    await rig.sim.createTopic('other')
    const handler = ({ value }, { number }) => String(value) === '0' && number === 1 && expect.unreachable()
    const options = { topics: ['orders', 'other'], retry: { backoffMs: 15_000 } }
    const first = startWorker(rig, handler, options)
    const jobs = rig.consumer().jobs(orders)
    await rig.send(1)
    await rig.sim.waitFor(() => first.run.status().delayed === 1)
    await jobs.pause()
    await rig.send(4, { from: 1 })
    await rig.producer.send('other', { value: '9' })
    const second = startWorker(rig, handler, options)
    const done = () => sorted([...first.done, ...second.done])
    await rig.sim.sleep(20_000)
    expect(done()).toEqual([9])
    await jobs.resume()
    await rig.sim.waitFor(() => done().length === 6, { timeoutMs: 1000 })
    expect(done()).toEqual([...range(5), 9])
    expect(rig.warnings).toEqual([])
  }))

it('a worker starts with a warning while the control topic has no leader', () =>
  inSimulation(
    async (rig) => {
      const [{ partitions }] = await rig.admin.describeTopics(['orders'])
      const nodeId = (partitions[0].leader % 3) + 1
      await rig.admin.createTopics([{ name: 'retry.billing.control', assignments: [[nodeId]] }])
      await rig.send(1)
      await rig.admin.listGroupOffsets('billing')
      await rig.sim.kill(nodeId)
      const { done } = startWorker(rig)
      await rig.sim.waitFor(() => done.length === 1)
      expect(rig.warnings).toContainEqual(expect.stringContaining('even if its queue is paused'))
    },
    { brokers: 3 },
  ))

it('a pause ends when the control topic is deleted', () =>
  inSimulation(async (rig) => {
    await rig.consumer().jobs(orders).pause()
    await rig.send(1)
    const { done } = startWorker(rig)
    await rig.sim.sleep(3000)
    expect(done).toEqual([])
    await rig.admin.deleteTopics(['retry.billing.control'])
    await rig.sim.waitFor(() => done.length === 1, { timeoutMs: 10_000 })
    expect(rig.warnings).toContainEqual(expect.stringContaining('ends the pause of orders'))
  }))

volumeTest('a worker whose group was deleted during an outage prepares it again, and skips no job', () =>
  inSimulation(async (rig) => {
    const done = []
    rig.sim.start(
      'worker',
      () => rig.consumer().work(orders, ({ offset }) => done.push(offset), { from: 'latest' }).done,
    )
    await rig.sim.sleep(1000)
    rig.sim.cutOff('worker')
    await rig.sim.sleep(50_000)
    await rig.admin.deleteGroups(['billing'])
    await rig.admin.alterConfigs([{ type: 'group', name: 'billing', remove: ['share.auto.offset.reset'] }])
    await rig.send(3)
    rig.sim.heal('worker')
    await rig.sim.waitFor(() => done.length === 3)
  }),
)

it('an idle worker gets a job at once, and closes at once', () =>
  inSimulation(async (rig) => {
    const { run, done } = startWorker(rig)
    await rig.sim.sleep(33_000)
    await rig.send(1)
    await rig.sim.waitFor(() => done.length === 1, { timeoutMs: 100 })
    await rig.sim.sleep(33_000)
    const startedMs = Date.now()
    await run.close()
    expect(Date.now() - startedMs).toBeLessThan(200)
  }))
