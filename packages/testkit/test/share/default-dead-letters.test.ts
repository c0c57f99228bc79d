/** The dead letters of a share group that names no topic for them. */
import { randomBytes } from 'node:crypto'
import { Cluster } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { ControllerRoute } from '../../../broker/src/controller/controller-route.ts'
import {
  COPY_KEY,
  type DeadLetterRig,
  ENABLED,
  NO_CREATION,
  RETRY_MS,
  TOPIC_KEY,
  withRig,
} from './dead-letter-rig.ts'
import { ACCEPT, ForeignMember, REJECT, RELEASE } from './foreign-member.ts'

const WAITING = { offset: 0, lag: 1, discarded: 0 }
const DONE = { offset: 1, lag: 0, discarded: 0 }
const containing = (text: string): unknown => expect.stringContaining(text)

async function rejectOne(rig: DeadLetterRig, user = 'admin'): Promise<void> {
  await rig.produce(1)
  const member = await rig.join(user)
  await member.drain(() => REJECT)
  member.close()
  await rig.sim.sleep(RETRY_MS)
}

async function deadLetterTopics({ admin }: DeadLetterRig): Promise<string[]> {
  return (await admin.listTopics()).map(({ name }) => name).filter((name) => !/^(jobs|__|retry)/.test(name))
}

it('keeps a rejected record and one at the delivery limit for good, although clients may create no topics', () =>
  withRig({ brokers: 3, config: { 'auto.create.topics.enable': false } }, async (rig) => {
    await rig.produce(1)
    const member = await rig.join()
    await member.drain(() => ACCEPT)
    expect(await deadLetterTopics(rig)).toEqual([])
    await rig.produce(2)
    await member.drain((offset) => (offset === 1 ? REJECT : RELEASE))
    expect(await rig.storedValues()).toEqual(['1', '2'])
    expect(await rig.progress()).toEqual({ offset: 3, lag: 0, discarded: 0 })
    const [{ configs }] = await rig.admin.describeConfigs([{ type: 'topic', name: 'dlq.g' }], {
      names: ['retention.ms'],
    })
    expect(configs[0].value).toBe('-1')
    expect(rig.warnings.filter((text) => text.includes('dead'))).toEqual([])
  }))

it('has room for a record of any topic', () =>
  withRig({}, async (rig) => {
    await rejectOne(rig)
    await rig.admin.alterConfigs([{ type: 'topic', name: 'jobs', set: { 'max.message.bytes': '2000000' } }])
    const value = randomBytes(600_000).toString('hex')
    await using producer = new Producer({ ...rig.optionsOf('admin'), requestBytesMax: 2_000_000 })
    await producer.send('jobs', { partition: 0, value })
    await (await rig.join()).drain(() => REJECT)
    expect((await rig.storedValues())[1] === value).toBe(true)
  }))

it.for([
  ['mail / größe', /^dlq\.mail---gr--e-[0-9a-f]+$/],
  ['x'.repeat(246), /^dlq\.x{200}-[0-9a-f]+$/],
] as const)("can be redriven if the group's id makes no topic name: %#", ([group, name]) =>
  withRig({}, async (rig) => {
    const member = await ForeignMember.join(rig.sim, rig.optionsOf('admin'), group, 'jobs')
    await rig.produce(1)
    await member.drain(() => REJECT)
    expect(await deadLetterTopics(rig)).toEqual([expect.stringMatching(name)])
    await using consumer = new Consumer({ ...rig.optionsOf('admin'), group })
    expect(await consumer.redrive({ to: 'source' })).toEqual({ sent: 1 })
    expect(await consumer.deadLetters().count()).toEqual({ total: 1, waiting: 0 })
  }),
)

it("uses a topic that a worker has created, but leaves a worker's jobs to the worker", () =>
  withRig({}, async (rig) => {
    for (const [at, onFailure] of (['dead-letter', 'skip'] as const).entries()) {
      await rig.produce(1)
      await using worker = rig.consumer.work('jobs', () => Promise.reject(new Error('no')), {
        onFailure,
        retry: { attempts: 1 },
      })
      await worker.ready
      await rig.sim.sleep(1000)
      expect(await rig.progress()).toEqual({ offset: at + 1, lag: 0, discarded: at })
    }
    await rejectOne(rig)
    expect(await rig.storedValues()).toEqual(['0', '2'])
  }))

it("groups that read each other's dead letters pass a record on only once each", () =>
  withRig({}, async (rig) => {
    await rig.admin.createTopics([{ name: 'dlq.g' }, { name: 'dlq.h' }])
    const join = (group: string, topic: string) =>
      ForeignMember.join(rig.sim, rig.optionsOf('admin'), group, topic)
    const members = [await join('g', 'dlq.h'), await join('h', 'dlq.g')]
    await rig.producer.send('dlq.h', { partition: 0, value: 'bad' })
    for (const member of [...members, ...members]) await member.drain(() => REJECT)
    expect([await rig.storedValues('dlq.g'), await rig.storedValues('dlq.h')]).toEqual([
      ['bad'],
      ['bad', 'bad'],
    ])
    expect(await rig.progress()).toMatchObject({ offset: 2, lag: 0 })
  }))

describe("an operator's setting keeps its meaning:", () => {
  it('an empty name turns dead letters off', () =>
    withRig({}, async (rig) => {
      await rig.configure({ [TOPIC_KEY]: '' })
      await rejectOne(rig)
      expect([await rig.progress(), await deadLetterTopics(rig)]).toEqual([{ ...DONE, discarded: 1 }, []])
    }))

  it('no copies, and another prefix', () =>
    withRig({ config: { 'errors.deadletterqueue.topic.name.prefix': 'dead-' } }, async (rig) => {
      await rig.configure({ [COPY_KEY]: 'false' })
      await rejectOne(rig)
      expect(await rig.storedValues('dead-g')).toEqual([null])
    }))

  it('no creation, and a topic that takes none; the record waits through a restart without members', () =>
    withRig(NO_CREATION, async (rig) => {
      await rejectOne(rig)
      expect(await deadLetterTopics(rig)).toEqual([])
      await rig.admin.createTopics([
        { name: 'dlq.g', configs: { 'errors.deadletterqueue.group.enable': 'false' } },
      ])
      await rig.sim.sleep(RETRY_MS)
      expect(await rig.progress()).toEqual(WAITING)
      await rig.sim.restart(1)
      await rig.admin.alterConfigs([{ type: 'topic', name: 'dlq.g', set: ENABLED }])
      await rig.sim.sleep(RETRY_MS)
      expect(await rig.storedValues()).toEqual(['0'])
    }))
})

describe('with ACLs', () => {
  const withMember = (body: (rig: DeadLetterRig) => Promise<void>, brokers = 1) =>
    withRig({ isSecured: true, brokers }, async (rig) => {
      await rig.grant('member', 'read topic jobs', 'read group g')
      await body(rig)
    })

  it('a member needs no right to the topic', () =>
    withMember(async (rig) => {
      await rig.grant('ops', 'read topic jobs', 'read topic dlq.g')
      await rejectOne(rig, 'member')
      expect(await rig.storedValues()).toEqual(['0'])
    }, 2))

  it('a dead letter has no copy while that would have a reader who may not read the record', () =>
    withMember(async (rig) => {
      await rig.grant('other', 'read topic dlq.g')
      await rejectOne(rig, 'member')
      expect(await rig.progress()).toEqual(DONE)
      expect(rig.warnings).toContainEqual(
        expect.stringMatching(
          /no copy of it, because User:other may read the dead-letter.*Change those ACLs/,
        ),
      )
      await rig.revoke('other', 'read topic dlq.g')
      await rejectOne(rig, 'member')
      expect(await rig.storedValues()).toEqual([null, '1'])
    }))

  it("a tenant's topics count against that tenant, so they leave room for another's", () => {
    // No setting gives a broker room for fewer than 500 replicas.
    const { request } = ControllerRoute.prototype
    const spy = vi
      .spyOn(ControllerRoute.prototype, 'request')
      .mockImplementation(function (api, body, options) {
        return request.call(
          this,
          api,
          api === 'BrokerRegistration' ? { ...body, replicasMax: 24 } : body,
          options,
        )
      })
    onTestFinished(() => spy.mockRestore())
    const config = { 'num.partitions': 1, 'offsets.topic.num.partitions': 1 }
    return withRig({ isSecured: true, config }, async (rig) => {
      await rig.grant('member', 'read topic jobs', 'read group g')
      await rig.grant('tenant', 'read topic jobs', 'read group *')
      await rig.produce(1)
      const getsTopic = async (user: string, group: string): Promise<boolean> => {
        await rig.admin.alterGroupOffsets(group, [{ topic: 'jobs', partition: 0, offset: 0 }], {
          type: 'share',
        })
        const member = await ForeignMember.join(rig.sim, rig.optionsOf(user), group, 'jobs')
        await member.drain(() => REJECT)
        return (await deadLetterTopics(rig)).includes(`dlq.${group}`)
      }
      await rig.admin.createTopics([{ name: 'filler', partitions: 14 }])
      let groups = 0
      while (await getsTopic('tenant', `t${groups}`)) groups++
      expect(groups).toBeGreaterThan(0)
      expect(rig.warnings).toContainEqual(containing('no room for a further topic of User:tenant'))
      expect(await getsTopic('member', 'g')).toBe(true)
      expect(await rig.storedValues()).toEqual(['0'])
      await rig.admin.deleteTopics(['filler'])
      await rig.sim.sleep(RETRY_MS)
      expect(await rig.storedValues(`dlq.t${groups}`)).toEqual(['0'])
    })
  })

  it('a client may not create a topic that counts against another user', () =>
    withMember(async (rig) => {
      await rig.grant('tenant', 'create topic own')
      const request = { topics: [{ name: 'own' }], owner: 'User:member' }
      const { topics } = await new Cluster(rig.optionsOf('tenant')).requestAny('CreateTopics', request)
      expect(topics).toMatchObject([{ errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED }])
    }))

  it('a queue continues if everyone may read a topic without ACLs', () =>
    withRig({ isSecured: true, config: { 'allow.everyone.if.no.acl.found': true } }, async (rig) => {
      await rig.grant('member', 'read topic jobs')
      await rejectOne(rig, 'member')
      expect([await rig.progress(), await rig.storedValues()]).toEqual([DONE, [null]])
    }))

  it.for([
    ['is no dead-letter topic', 'does not accept them'],
    ["is another group's", 'another group has named'],
  ])("a group's id gives no access to a topic that %s", ([kind, problem]) =>
    withMember(async (rig) => {
      if (kind.includes('another')) await rig.consumer.deadLetters({ group: 'h', topic: 'dlq.g' }).enable()
      else await rig.admin.createTopics([{ name: 'dlq.g' }])
      await rejectOne(rig, 'member')
      expect([await rig.progress(), await rig.storedValues()]).toEqual([WAITING, []])
      expect(rig.warnings).toContainEqual(containing(problem))
      await rig.consumer.deadLetters({ topic: 'dlq.own' }).enable()
      await rig.sim.sleep(RETRY_MS)
      expect([await rig.progress(), await rig.storedValues('dlq.own')]).toEqual([DONE, ['0']])
    }),
  )
})
