/** Whatever of ours reads a group's offsets, or lists groups to protect them, sees its expired offsets. */
import { Kafka, logLevel } from '@millrace/kafkajs'
import { expect, test, vi } from 'vitest'
import { ClockCheckpoint } from '../../../storage/src/directory/clock-checkpoint.ts'
import { simulate } from '../../../testkit/src/index.ts'
import { ApplicationRig } from '../application-rig.ts'

const config = {
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'group.initial.rebalance.delay.ms': 0,
  'offsets.retention.check.interval.ms': 1000,
  'log.retention.ms': -1,
}

/** Each of the groups has stopped at offset 1 of the two records in each partition of `orders`. */
function afterExpiry(groups: string[], body, prepare = async (_rig, _sim) => {}) {
  return simulate({ seed: 1, brokers: 1, config }, async (sim) => {
    const rig = new ApplicationRig(sim.bootstrap)
    await rig.create('orders')
    const records = ['a', 'b', 'c', 'd'].map((value, at) => ({ value, partition: at % 2 }))
    await rig.producer.sendMany('orders', records)
    const offsets = [0, 1].map((partition) => ({ topic: 'orders', partition, offset: 1 }))
    for (const group of groups) await rig.admin.alterGroupOffsets(group, offsets)
    await prepare(rig, sim)
    await sim.kill(1)
    await sim.fastForward(31 * 86_400_000)
    // With its clock checkpoint, the broker would doubt the new date for two hours.
    using read = vi.spyOn(ClockCheckpoint.prototype, 'read')
    read.mockReturnValue(null)
    await sim.restart(1)
    await sim.waitFor(async () => (await rig.admin.listGroups()).length === 0, { timeoutMs: 20_000 })
    await body(rig, sim)
    await rig.close()
  })
}

test('the commands show, move and delete expired offsets', () =>
  afterExpiry(['billing'], async (rig) => {
    const stdout = async (line) => (await rig.succeeds(line)).stdout
    const offsets = async () =>
      JSON.parse(await stdout('group describe billing --output json')).partitions.map(
        ({ offset, isExpired }) => [offset, isExpired],
      )
    expect(await rig.admin.listGroupOffsets('billing')).toEqual([])
    expect(await stdout('group list')).toMatch(/billing +Expired/)
    expect(await stdout('group describe billing')).toMatch(/is expired[^]*2 records behind[^]*offset expired/)
    expect(JSON.stringify(await rig.succeeds('topic purge orders --dry-run'))).toContain('billing')
    await rig.succeeds('group reset-offsets billing --topic orders:0 --shift-by -1 --execute')
    expect(await offsets()).toEqual([
      [0, undefined],
      [1, true],
    ])
    await rig.succeeds('group delete-offsets billing --topic orders')
    expect(await rig.admin.listGroupOffsets('billing', { includeExpired: true })).toEqual([])
    const shift = await rig.cli('group reset-offsets billing --topic orders --shift-by -1 --execute')
    expect(shift.stderr).toContain('has no offsets to shift')
  }))

test("an expired group's dead letters and state need --force", () =>
  afterExpiry(
    ['billing'],
    async (rig) => {
      expect((await rig.cli('topic delete dlq.billing --yes')).stderr).toContain('holds the dead letters')
      expect((await rig.cli('topic alter bank-in --partitions 3')).stderr).toContain('STATE_MISMATCH')
      await rig.succeeds('topic alter orders --partitions 3')
      await rig.succeeds('group delete billing')
      expect((await rig.cli('topic purge dlq.billing --yes')).stderr).toContain('may hold the dead letters')
    },
    async (rig, sim) => {
      await rig.producer.send('dlq.billing', { value: 'failed' })
      await rig.send('bank', 'a')
      await using run = rig.startCounter('transform', 'bank')
      await run.ready
      await sim.waitFor(async () => (await sim.records('bank-out')).length > 0)
    },
  ))

test('kafkajs continues at expired offsets, and starts an added partition and a new group at the end', () =>
  afterExpiry(['billing'], async (rig, sim) => {
    await rig.admin.createPartitions([{ name: 'orders', totalPartitions: 3 }])
    await sim.sleep(1000)
    await rig.producer.send('orders', { value: 'added', partition: 2 })
    const kafka = new Kafka({ brokers: [sim.bootstrap], logLevel: logLevel.NOTHING })
    const admin = kafka.admin()
    const [{ partitions }] = await admin.fetchOffsets({ groupId: 'billing', topics: ['orders'] })
    expect(partitions.map(({ offset }) => offset)).toEqual(['1', '1', '-1'])
    await admin.disconnect()
    const consume = async (groupId) => {
      const consumer = kafka.consumer({ groupId })
      const seen = []
      await consumer.subscribe({ topic: 'orders' })
      await consumer.run({ eachMessage: async ({ message }) => void seen.push(String(message.value)) })
      await sim.sleep(1000)
      await consumer.disconnect()
      return seen.toSorted((a, b) => a.localeCompare(b))
    }
    expect([await consume('billing'), await consume('new')]).toEqual([['c', 'd'], []])
  }))
