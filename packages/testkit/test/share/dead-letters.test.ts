/** The dead letters that brokers write for share groups (KIP-1191). `test/sim` has the crashes and leader changes. */
import { randomBytes } from 'node:crypto'
import type { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { describe, expect, it } from 'vitest'
import { COPY_KEY, ENABLED, NO_CREATION, RETRY_MS, TOPIC_KEY, withRig } from './dead-letter-rig.ts'
import { ACCEPT, ForeignMember, REJECT, RELEASE } from './foreign-member.ts'

const COPYING = { [TOPIC_KEY]: 'dlq.g', [COPY_KEY]: 'true' }
const rejectEven = (offset: number): number => (offset % 2 === 0 ? REJECT : ACCEPT)
const containing = (text: string): unknown => expect.stringContaining(text)

describe('a dead letter', () => {
  it.for([1, 3])('has its record, origin, cause and delivery count, on %i brokers', (brokers) =>
    withRig({ brokers }, async (rig) => {
      await rig.admin.createTopics([{ name: 'dlq.g', partitions: 2, configs: ENABLED }])
      await rig.configure(COPYING)
      const records = ['bad', 'good', 'poison'].map((value) => ({
        partition: 2,
        key: 'k',
        value,
        headers: { trace: value },
      }))
      await rig.producer.sendMany('jobs', records)
      await (await rig.join('admin', 2)).drain((offset) => [REJECT, ACCEPT, RELEASE][offset]!)
      const letters = (await rig.stored()).map(({ partition, key, value, headers }) =>
        [
          partition,
          key,
          value,
          ...headers.map((header) => `${header.key.replace('__dlq.errors', '')}=${String(header.value)}`),
        ].join(' '),
      )
      expect(letters).toEqual([
        '0 k bad trace=bad .topic=jobs .partition=2 .offset=0 .group=g .delivery.count=1 .message=Offset rejected by client.',
        '0 k poison trace=poison .topic=jobs .partition=2 .offset=2 .group=g .delivery.count=2 .message=Offset delivery count exceeded the threshold.',
      ])
      expect(rig.warnings.filter((text) => text.includes('dead'))).toEqual([])
    }),
  )

  it('keeps a record that fits only compressed, names one that is deleted, and waits for room for one that is too large', () =>
    withRig(NO_CREATION, async (rig) => {
      await rig.configure(COPYING)
      await using producer = new Producer({ ...rig.optionsOf('admin'), compression: 'gzip' })
      const values = ['deleted', 'x'.repeat(50_000), randomBytes(9000).toString('hex'), 'small']
      for (const value of values) await producer.send('jobs', { partition: 0, value })
      await (await rig.join()).drain(() => REJECT)
      await rig.admin.deleteRecords([{ topic: 'jobs', partition: 0, before: 1 }])
      await rig.admin.createTopics([{ name: 'dlq.g', configs: { ...ENABLED, 'max.message.bytes': '5000' } }])
      await rig.sim.sleep(RETRY_MS)
      expect(await rig.storedValues()).toEqual([null, values[1]])
      expect(rig.warnings).toContainEqual(containing('Raise its max.message.bytes'))
      await rig.admin.alterConfigs([{ type: 'topic', name: 'dlq.g', set: { 'max.message.bytes': '50000' } }])
      await rig.sim.sleep(RETRY_MS)
      expect(await rig.storedValues()).toEqual([null, ...values.slice(1)])
      expect(rig.warnings).toContainEqual(containing('has no copy of it'))
      expect((await rig.list()).map(({ hasRecord, value }) => hasRecord && String(value))).toEqual([
        false,
        ...values.slice(1),
      ])
    }))
})

describe('with a broken dead-letter topic', () => {
  it.for([
    ['missing', 'dlq.g', null, 'does not exist'],
    ['not enabled', 'dlq.g', {}, 'group.enable=true'],
    ['without the prefix', 'failed', ENABLED, 'does not begin with dlq.'],
    ['too small', 'dlq.g', { ...ENABLED, 'max.message.bytes': '100' }, 'Raise its max.message.bytes'],
    ['compacted', 'dlq.g', { ...ENABLED, 'cleanup.policy': 'compact' }, 'neither compacted'],
  ] as const)(
    'that is %s, records wait while others go on, even after their member has left',
    ([, name, configs, remedy]) =>
      withRig(NO_CREATION, async (rig) => {
        if (configs !== null) await rig.admin.createTopics([{ name, configs }])
        await rig.configure({ ...COPYING, [TOPIC_KEY]: name })
        const member = await rig.join()
        for (let round = 0; round < 2; round++) {
          await rig.produce(3)
          expect(await member.drain(rejectEven)).toBe(3)
        }
        member.close()
        await rig.sim.sleep(3 * RETRY_MS)
        expect(await rig.progress()).toEqual({ offset: 0, lag: 3, discarded: 0 })
        expect(rig.warnings).toContainEqual(containing(remedy))
        await rig.admin.createTopics([{ name: 'dlq.new', configs: ENABLED }])
        await rig.configure({ [TOPIC_KEY]: 'dlq.new' })
        await rig.sim.sleep(RETRY_MS)
        expect(await rig.storedValues('dlq.new')).toEqual(['0', '2', '4'])
        expect(await rig.progress()).toEqual({ offset: 6, lag: 0, discarded: 0 })
      }),
  )

  it('a partition pauses before its state outgrows its limit, and turning dead letters off drops them with a warning', () =>
    withRig(NO_CREATION, async (rig) => {
      await rig.configure(COPYING)
      await rig.produce(14_000)
      const member = await rig.join()
      const delivered = await member.drain(rejectEven)
      expect([delivered >= 8000, delivered < 14_000]).toEqual([true, true])
      await rig.sim.sleep(RETRY_MS)
      expect(await member.handle(rejectEven)).toEqual([])
      expect(rig.warnings).toContainEqual(containing('delivers no more records'))
      await rig.configure({ [TOPIC_KEY]: '' })
      expect(await member.drain(rejectEven)).toBe(14_000 - delivered)
      expect(await rig.progress()).toEqual({ offset: 14_000, lag: 0, discarded: 7000 })
      expect(rig.warnings).toContainEqual(containing('archived without their dead letters'))
    }))
})

it.for<[string, (admin: Admin) => Promise<unknown>]>([
  [
    'a reset',
    (admin) => admin.alterGroupOffsets('g', [{ topic: 'jobs', partition: 0, offset: 6 }], { type: 'share' }),
  ],
  [
    'deleting offsets',
    (admin) =>
      admin.deleteGroupOffsets(
        'g',
        [0, 1, 2].map((partition) => ({ topic: 'jobs', partition })),
        { type: 'share' },
      ),
  ],
  ['deleting the group', (admin) => admin.deleteGroups(['g'])],
])('%s warns of the waiting records that it drops', ([, drop]) =>
  withRig(NO_CREATION, async (rig) => {
    await rig.configure(COPYING)
    await rig.produce(6)
    const member = await rig.join()
    await member.drain(rejectEven)
    const dropped = (): object[] =>
      rig.warningFields.filter((_, at) => rig.warnings[at]!.includes('reset or deleted'))
    await expect(drop(rig.admin)).rejects.toThrow()
    expect(dropped()).toEqual([])
    member.close()
    await rig.sim.sleep(3 * RETRY_MS)
    await drop(rig.admin)
    expect(dropped()).toMatchObject([{ group: 'g', topic: 'jobs', partition: 0, records: 3 }])
  }),
)

it('a record that fails in the dead-letter topic itself stays there, and gets no second dead letter', () =>
  withRig({}, async (rig) => {
    await rig.admin.createTopics([{ name: 'dlq.g', partitions: 1, configs: ENABLED }])
    await rig.configure(COPYING)
    await rig.producer.send('dlq.g', { value: 'bad' })
    const member = await ForeignMember.join(rig.sim, rig.optionsOf('admin'), 'g', 'dlq.g', 0)
    let deliveries = 0
    await member.drain(() => (deliveries++ < 5 ? REJECT : ACCEPT))
    expect(await rig.storedValues()).toEqual(['bad'])
    expect(await rig.progress()).toMatchObject({ offset: 1, lag: 0 })
  }))

it('the log names a new reason for waiting at once', () =>
  withRig(NO_CREATION, async (rig) => {
    await rig.configure(COPYING)
    await rig.produce(1)
    await (await rig.join()).drain(() => REJECT)
    await rig.admin.createTopics([{ name: 'dlq.g' }])
    await rig.sim.sleep(RETRY_MS)
    expect(rig.warnings.slice(-2)).toEqual([containing('does not exist'), containing('does not accept them')])
  }))

describe('with ACLs', () => {
  const secured = { isSecured: true }
  const MEMBER = ['read topic jobs', 'read group g']

  it('the setter needs Write on the dead-letter topic, then and later, and members need nothing', () =>
    withRig(secured, async (rig) => {
      await rig.admin.createTopics([{ name: 'dlq.g', configs: ENABLED }])
      await rig.grant('member', ...MEMBER)
      await rig.grant('ops', 'alter-configs group g')
      await expect(rig.configure({ [TOPIC_KEY]: ' dlq.g' }, 'ops')).rejects.toThrow('may not Write')
      await rig.grant('ops', 'write topic dlq.g')
      await rig.configure({ [TOPIC_KEY]: 'dlq.g' }, 'ops')
      await expect(rig.configure({ [`millrace.setter.${TOPIC_KEY}`]: ' User:admin' }, 'ops')).rejects.toThrow(
        'Unknown',
      )
      const member = await rig.join('member')
      const rejectOne = async (): Promise<number> => {
        await rig.produce(1)
        await member.drain(() => REJECT)
        await rig.sim.sleep(RETRY_MS)
        return (await rig.stored()).length
      }
      expect(await rejectOne()).toBe(1)
      await rig.revoke('ops', 'write topic dlq.g')
      expect(await rejectOne()).toBe(1)
      expect(rig.warnings).toContainEqual(
        containing('User:ops, who has named the dead-letter topic, may not write'),
      )
      await rig.configure({ [TOPIC_KEY]: 'dlq.g' })
      expect(await rejectOne()).toBe(3)
    }))

  it("go on when the setter's ACLs move to other addresses, but get no copies by a right to read from there", () =>
    withRig(secured, async (rig) => {
      await rig.grant(
        'ops',
        'alter-configs group g',
        'create topic dlq.g',
        'write topic dlq.g',
        'read topic jobs',
      )
      await rig.configure(COPYING, 'ops')
      const acls = await rig.admin.deleteAcls([{ principal: 'User:ops' }])
      await rig.admin.createAcls(acls.map((acl) => ({ ...acl, host: '192.0.2.0/24' })))
      await rig.produce(1)
      await (await rig.join()).drain(() => REJECT)
      await rig.sim.sleep(RETRY_MS)
      expect(await rig.storedValues()).toEqual([null])
    }))

  it.for([TOPIC_KEY, COPY_KEY])('whoever sets %s gets no copy of a record that they may not read', (key) =>
    withRig(secured, async (rig) => {
      await rig.admin.createTopics([{ name: 'dlq.g', configs: ENABLED }])
      await rig.grant('spy', 'alter-configs group g', 'write topic dlq.g')
      await rig.configure(COPYING)
      await rig.configure({ [key]: COPYING[key as keyof typeof COPYING] }, 'spy')
      await rig.produce(1)
      await (await rig.join()).drain(() => REJECT)
      expect(await rig.storedValues()).toEqual([null])
      expect(rig.warnings).toContainEqual(containing('User:spy, who has configured the group, may not read'))
    }),
  )

  it('the topic is created only if its setter may create it', () =>
    withRig(secured, async (rig) => {
      await rig.grant('ops', 'alter-configs group g', 'write topic dlq.g')
      await rig.configure({ [TOPIC_KEY]: 'dlq.g' }, 'ops')
      await rig.produce(1)
      await (await rig.join()).drain(() => REJECT)
      expect((await rig.admin.listTopics()).map(({ name }) => name)).not.toContain('dlq.g')
      expect(rig.warnings).toContainEqual(containing("can't be created for User:ops"))
      await rig.grant('ops', 'create topic dlq.g')
      await rig.sim.sleep(RETRY_MS)
      expect(await rig.stored()).toHaveLength(1)
    }))

  it("dead letters count against their member's produce quota", () =>
    withRig(secured, async (rig) => {
      await rig.admin.createTopics([{ name: 'dlq.g', configs: { ...ENABLED, 'max.message.bytes': '10000' } }])
      await rig.configure(COPYING)
      await rig.grant('member', ...MEMBER)
      await rig.admin.alterClientQuotas([
        { entity: { user: 'member' }, quotas: { producer_byte_rate: 10_000 } },
      ])
      await rig.produce(3000)
      expect(await (await rig.join('member')).drain(() => REJECT)).toBe(3000)
      await rig.sim.sleep(10_000)
      expect((await rig.stored()).length).toBeLessThan(1500)
      await rig.sim.sleep(60_000)
      expect(await rig.stored()).toHaveLength(3000)
    }))
})
