import { describe, expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { inSimulation, orders, range, sorted } from '../run/run-rig.ts'

const deleteBefore = ({ admin }, before) => admin.deleteRecords([{ topic: 'orders', partition: 0, before }])

describe('jobs that are deleted before they are handled', () => {
  /** The group has finished the offsets 0 and 1 of 10, and has no worker. */
  async function withBacklog(rig) {
    await rig.send(2)
    await using run = rig.consumer().work(orders, () => undefined)
    await rig.sim.waitFor(() => run.status().handled === 2)
    await run.close()
    await rig.send(8, { from: 2 })
  }

  sampledTests(1, [6, 10])('are reported as in a run, and the worker goes on at offset %i', (before) =>
    inSimulation(async (rig) => {
      await withBacklog(rig)
      await deleteBefore(rig, before)
      const [events, done] = [[], []]
      const consumer = rig.consumer({ onEvent: (event) => events.push(event) })
      const run = consumer.work(orders, ({ offset }) => done.push(offset))
      await run.ready
      await rig.sim.sleep(3000)
      const reset = { topic: 'orders', partition: 0, offset: 2, to: 'earliest' }
      expect(done).toEqual(range(10 - before, before))
      expect(events.filter(({ name }) => name === 'offset-reset')).toMatchObject([reset])
      expect(run.status().member).toMatchObject({ lastReset: reset, waiting: [] })
      expect(rig.warnings).toEqual([expect.stringContaining('retention.ms')])
    }),
  )

  it("stop a busy worker that has offsetReset: 'error'", () =>
    inSimulation(async (rig) => {
      await withBacklog(rig)
      const run = rig.consumer({ offsetReset: 'error' }).work(orders, () => rig.sim.sleep(1000))
      const stopped = run.done.catch((error) => error)
      await rig.sim.waitFor(() => run.status().running === 1)
      await deleteBefore(rig, 6)
      await rig.sim.sleep(10_000)
      await run.close().catch(() => undefined)
      expect(await stopped).toMatchObject({ code: 'OFFSET_OUT_OF_RANGE', partition: 0, offset: 3 })
    }))

  it('do not include those that the group had finished', () =>
    inSimulation(async (rig) => {
      await withBacklog(rig)
      await deleteBefore(rig, 2)
      const run = rig.consumer({ offsetReset: 'error' }).work(orders, () => undefined)
      await rig.sim.waitFor(() => run.status().handled === 8)
      expect(rig.warnings).toEqual([])
    }))
})

it("from: 'latest' warns if it skips the jobs of a topic that an existing group has never read", () =>
  inSimulation(async (rig) => {
    const startAndClose = async () => {
      await using run = rig.consumer().work(orders, () => undefined, { from: 'latest' })
      await run.ready
    }
    await rig.send(2)
    await startAndClose()
    expect(rig.warnings).toEqual([])
    await rig.admin.deleteGroupOffsets('billing', await rig.admin.listGroupOffsets('billing'))
    await rig.send(3)
    await startAndClose()
    expect(rig.warnings).toEqual([expect.stringContaining('has no start offset in orders')])
  }))

it.each([
  ['latest', 2],
  ['earliest', 3],
])("from: '%s' does not repeat the retries of a deleted group with the same name", (from, total) =>
  inSimulation(async (rig) => {
    await rig.send(1)
    let calls = 0
    const handler = (_, { postpone }) => calls++ === 0 && postpone(0)
    const first = rig.consumer().work(orders, handler)
    await rig.sim.waitFor(() => first.status().handled === 1)
    await first.close()
    await rig.admin.deleteGroups(['billing'])
    rig.consumer().work(orders, handler, { from })
    await rig.sim.sleep(5000)
    expect([calls, rig.warnings]).toEqual([total, [expect.stringContaining('an earlier group has left')]])
  }),
)

it('a new group waits for a listed broker that may lack its configs, and would start it at the end', () =>
  inSimulation(
    async (rig) => {
      await rig.send(9)
      await rig.admin.listGroupOffsets('billing')
      const done = []
      rig.sim.cutOff(2)
      rig.consumer().work(orders, ({ value }) => done.push(Number(value)))
      await rig.sim.sleep(12_000)
      expect(done).toEqual([])
      expect(rig.warnings).toContainEqual(expect.stringContaining("broker 2 may lack the group's configs"))
      rig.sim.heal(2)
      await rig.sim.waitFor(() => done.length === 9)
      expect(sorted(done)).toEqual(range(9))
    },
    { seed: 2, brokers: 3, partitions: 3, config: { 'broker.session.timeout.ms': 30_000 } },
  ))

it('a redrive to the source trusts only the topics from which the share group has fetched', () =>
  inSimulation(async (rig) => {
    await rig.send(1)
    const consumer = rig.consumer()
    const options = { retry: { attempts: 1 } }
    const run = consumer.work(orders, () => expect.unreachable(), options)
    await rig.sim.waitFor(() => run.status().deadLettered === 1)
    await run.close()
    const plan = () => consumer.deadLetters().plan({ to: 'source' })
    expect(await plan()).toMatchObject({ letters: 1 })
    // A paused worker only subscribes, for which it needs no Read on the topic. It still gives the group a start offset.
    await rig.admin.deleteGroups(['billing'])
    await rig.admin.alterConfigs([
      { type: 'group', name: 'billing', set: { 'share.auto.offset.reset': 'latest' } },
    ])
    consumer.work(orders, () => undefined).pause()
    await rig.sim.waitFor(async () => (await rig.admin.listGroupOffsets('billing')).length === 1)
    expect(await plan()).toMatchObject({ letters: 0, held: { topics: ['orders'] } })
  }))
