/** An offset that the admin client sets has a leader epoch, so that consumers notice a later loss of records. */
import { Admin, Cluster } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { simulate, type Simulation } from '../../src/index.ts'

const ORDERS = { topic: 'orders', partition: 0 }
const config = {
  'offsets.topic.num.partitions': 1,
  'offsets.topic.replication.factor': 1,
  'auto.leader.rebalance.enable': false,
}
const warnings: string[] = []
const log = { debug() {}, info() {}, warn: (_: object, text: string) => warnings.push(text), error() {} }

/** `orders` has two replicas. The coordinator is on another broker, so it outlives them. */
async function rigOf(sim: Simulation, admin: Admin, cluster: Cluster) {
  const { bootstrap } = sim
  const described = async (topic = 'orders') => (await admin.describeTopics([topic]))[0]!.partitions[0]!
  await admin.listGroupOffsets('billing')
  const { leader: coordinator } = await described('__consumer_offsets')
  const [first, second] = [5, 4, 3].filter((id) => id !== coordinator) as [number, number]
  await admin.createTopics([
    { name: 'orders', assignments: [[first, second]], configs: { 'min.insync.replicas': '1' } },
  ])
  return {
    sim,
    admin,
    first,
    second,
    described,
    async write(values: string) {
      await using producer = new Producer({ bootstrap })
      for (const value of values) await producer.send('orders', { value })
    },
    async changeLeader() {
      await sim.restart((await described()).leader)
      await sim.waitFor(async () => (await described()).isr.length === 2)
    },
    /** @returns the epoch that was stored */
    async reset(offset: number, timeoutMs?: number) {
      await admin.alterGroupOffsets('billing', [{ ...ORDERS, offset }], { allowNegative: true, timeoutMs })
      await cluster.refresh()
      const { groups } = await cluster.request(cluster.metadata.broker(coordinator)!, 'OffsetFetch', {
        groups: [{ groupId: 'billing', topics: null }],
      })
      const [stored] = groups[0]!.topics[0]!.partitions
      expect(stored!.committedOffset).toBe(offset)
      return stored!.committedLeaderEpoch
    },
    async readToZ(offsetReset: 'error' | 'latest') {
      await using consumer = new Consumer({ bootstrap, group: 'billing', offsetReset })
      let read = ''
      for await (const { value } of consumer.subscribe('orders'))
        if ((read += String(value)).endsWith('z')) break
      return read
    },
  }
}

function withRig(body: (rig: Awaited<ReturnType<typeof rigOf>>) => Promise<void>) {
  return simulate({ seed: 1, brokers: 5, config }, async (sim) => {
    warnings.length = 0
    await using admin = new Admin({ bootstrap: sim.bootstrap, log })
    const cluster = new Cluster({ bootstrap: sim.bootstrap, allowAutoTopicCreation: false })
    await body(await rigOf(sim, admin, cluster)).finally(() => cluster.close())
  })
}

sampledTests(0, [
  [5, 'latest', 'vwxyz'],
  [2, 'error', 'vwxyz'],
  [1, 'error', 'bvwxyz'],
] as const)(
  'a group reset to %i skips nothing after an unclean election has kept 2 records',
  (offset, mode, read) =>
    withRig(async ({ sim, admin, first, second, write, reset, readToZ }) => {
      await write('ab')
      await sim.sleep(10_000)
      await sim.kill(second)
      await write('cde')
      await reset(offset)
      await sim.kill(first)
      await sim.restart(second)
      await sim.sleep(10_000)
      expect(await admin.electLeaders('unclean', [ORDERS])).toMatchObject([{ elected: true }])
      await write('vwxyz')
      expect(await readToZ(mode)).toBe(read)
    }),
)

it('an offset gets the epoch of the record before it, and none outside the log', () =>
  withRig(async ({ admin, described, write, changeLeader, reset }) => {
    const epochs: number[] = []
    for (const values of ['ab', '', 'c', '', '', 'de', 'f', '']) {
      await changeLeader()
      await write(values)
      const { leaderEpoch } = await described()
      epochs.push(...Array.from(values, () => leaderEpoch))
    }
    for (const [offset, epoch] of epochs.entries()) expect(await reset(offset + 1)).toBe(epoch)
    for (const offset of [-2, -1, 0, 7]) expect(await reset(offset)).toBe(-1)
    await admin.deleteRecords([{ ...ORDERS, before: 3 }])
    expect([await reset(2), await reset(3)]).toEqual([-1, epochs[3]])
    await admin.deleteRecords([{ ...ORDERS, before: 6 }])
    expect(await reset(6)).toBe(-1)
    expect(warnings.join()).not.toContain('without a leader epoch')
  }))

it('a clean election after an epoch without records is no truncation', () =>
  withRig(async ({ write, changeLeader, reset, readToZ }) => {
    await write('ab')
    await changeLeader()
    await reset(2)
    await changeLeader()
    await write('z')
    expect(await readToZ('error')).toBe('z')
  }))

it('a reset does not wait for a partition without a leader', () =>
  withRig(async ({ sim, first, second, write, reset }) => {
    await write('ab')
    for (const id of [first, second]) await sim.kill(id)
    await sim.sleep(10_000)
    const startMs = Date.now()
    expect(await reset(1)).toBe(-1)
    expect(Date.now() - startMs).toBeLessThan(500)
    expect(warnings.join()).toContain('without a leader epoch')
  }))

it('a frozen leader does not make a reset time out', () =>
  withRig(async ({ sim, first, write, reset }) => {
    await write('ab')
    await reset(2)
    const paused = sim.pause(first, 5000)
    expect(await reset(1, 900)).toBe(-1)
    expect(warnings.join()).toContain('without a leader epoch')
    await paused
  }))
