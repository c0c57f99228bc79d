/** The dead-letter API on the dead letters that brokers write. */
import { Consumer } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { ENABLED, TOPIC_KEY, withRig } from './dead-letter-rig.ts'
import { ACCEPT, REJECT } from './foreign-member.ts'

it.for([true, false])(
  "finds them by the group's config, and redrives them only to where members get them, with copies: %s",
  (copyRecords) =>
    withRig({}, async (rig) => {
      await rig.consumer.deadLetters({ topic: 'dlq.other' }).enable({ copyRecords })
      await rig.producer.send('jobs', { partition: 0, key: 'k', value: 'v', headers: { trace: 't' } })
      const member = await rig.join()
      await member.drain(() => REJECT)
      expect(await rig.storedValues('dlq.other')).toEqual([copyRecords ? 'v' : null])
      const [letter] = await rig.list()
      expect([letter.topic, String(letter.key), String(letter.value), letter.originalHeaders.length]).toEqual(
        ['dlq.other', 'k', 'v', 1],
      )
      expect(letter.failure).toMatchObject({
        origin: { topic: 'jobs', partition: 0, offset: 0 },
        deliveryCount: 1,
        message: 'Offset rejected by client.',
      })
      const letters = rig.consumer.deadLetters()
      await expect(letters.plan()).rejects.toMatchObject({ code: 'GROUP_HAS_NO_WORKER' })
      await expect(letters.redrive()).rejects.toMatchObject({ code: 'GROUP_HAS_NO_WORKER' })
      expect(await letters.count()).toEqual({ total: 1, waiting: 1 })
      expect(await letters.redrive({ to: 'source' })).toEqual({ sent: 1 })
      expect(await member.handle(() => ACCEPT)).toEqual([1])
      const copy = (await rig.stored('jobs'))[1]
      expect([String(copy.key), String(copy.value), copy.headers[0].key]).toEqual(['k', 'v', 'trace'])
      expect(await letters.count()).toEqual({ total: 1, waiting: 0 })
    }),
)

it.for(['deleted', 'recreated'])(
  'lists one whose record was %s, keeps it waiting in a redrive, and discards it',
  (fate) =>
    withRig({}, async (rig) => {
      const letters = rig.consumer.deadLetters()
      await letters.enable({ copyRecords: false })
      await rig.produce(1)
      await (await rig.join()).drain(() => REJECT)
      if (fate === 'deleted') await rig.admin.deleteRecords([{ topic: 'jobs', partition: 0, before: 1 }])
      else {
        await rig.admin.deleteTopics(['jobs'])
        await rig.sim.sleep(10_000)
        await rig.admin.createTopics([{ name: 'jobs' }])
        await rig.produce(1)
      }
      expect(await rig.list()).toMatchObject([{ hasRecord: false, value: null }])
      const options = { to: 'source', allowSources: ['jobs'] } as const
      expect(await letters.plan(options)).toMatchObject({ letters: 0, unreadable: 1 })
      expect(await letters.redrive(options)).toEqual({ sent: 0 })
      expect(await letters.discard()).toEqual({ discarded: 1 })
    }),
)

it('warns once if dlq.GROUP hides the topic that the group names, and needs no ACL for that', () =>
  withRig({ isSecured: true }, async (rig) => {
    const warningsOf = async (user: string, topic?: string): Promise<string[]> => {
      const warnings: string[] = []
      const log = {
        debug() {},
        info() {},
        error() {},
        warn: (_: object, text: string) => void warnings.push(text),
      }
      await using consumer = new Consumer({ ...rig.optionsOf(user), group: 'g', log })
      for (let call = 0; call < 2; call++)
        expect(await consumer.deadLetters({ topic }).count()).toMatchObject({ total: 1 })
      return warnings
    }
    await rig.consumer.deadLetters().enable()
    await rig.produce(1)
    await (await rig.join()).drain(() => REJECT)
    expect(await warningsOf('admin')).toEqual([])
    await rig.consumer.deadLetters({ topic: 'dlq.other' }).enable()
    expect(await warningsOf('admin')).toEqual([
      expect.stringContaining("deadLetters({ topic: 'dlq.other' })"),
    ])
    expect(await warningsOf('admin', 'dlq.g')).toEqual([])
    await rig.grant('ops', 'read topic dlq.g', 'read topic retry.g.redriven')
    expect(await warningsOf('ops')).toEqual([])
  }))

it('finds the record of a producer whose clock is ahead', () =>
  withRig({}, async (rig) => {
    await rig.consumer.deadLetters().enable({ copyRecords: false })
    await rig.produce(1)
    const [{ timestamp }] = await rig.stored('jobs')
    await rig.producer.send('jobs', { partition: 0, value: 'ahead', timestamp: timestamp + 600_000 })
    await (await rig.join()).drain(() => REJECT)
    expect((await rig.list()).map(({ value }) => String(value))).toEqual(['0', 'ahead'])
  }))

it("takes turns with a worker's own dead letters in one topic, and a redrive reaches the worker", () =>
  withRig({}, async (rig) => {
    await rig.admin.createTopics([{ name: 'dlq.g', configs: ENABLED }])
    await rig.configure({ [TOPIC_KEY]: 'dlq.g' })
    await rig.produce(1)
    const member = await rig.join()
    await member.drain(() => REJECT)
    member.close()
    await rig.produce(1)
    const handled: string[] = []
    let isFixed = false
    const handler = ({ value, offset }: { value: unknown; offset: number }): void => {
      if (!isFixed) throw new TypeError('broken')
      handled.push(`${String(value)}@${offset}`)
    }
    await using worker = rig.consumer.work('jobs', handler, { retry: { attempts: 4 } })
    await worker.ready
    await rig.sim.waitFor(async () => (await rig.progress()).offset === 2)
    expect((await rig.list()).map(({ failure }) => `${failure.origin.offset} ${failure.exception}`)).toEqual([
      '0 ',
      '1 TypeError',
    ])
    isFixed = true
    expect(await rig.consumer.redrive()).toEqual({ sent: 2 })
    await rig.sim.waitFor(() => handled.length === 2)
    expect(handled.toSorted()).toEqual(['0@0', '1@1'])
  }))

it("names a skipped job's first record, although the broker saw its retry", () =>
  withRig({}, async (rig) => {
    await rig.consumer.deadLetters().enable()
    await rig.produce(1)
    const fail = (): never => {
      throw new TypeError('broken')
    }
    await using worker = rig.consumer.work('jobs', fail, {
      onFailure: 'skip',
      retry: { attempts: 2, backoffMs: 5000 },
    })
    await worker.ready
    await rig.sim.waitFor(async () => (await rig.stored()).length > 0)
    const failure = {
      origin: { topic: 'jobs', offset: 0 },
      exception: '',
      message: 'Offset rejected by client.',
    }
    expect(await rig.list()).toMatchObject([{ failure, value: Buffer.from('0'), originalHeaders: [] }])
  }))

it('gives the group no record of another topic that a forged dead letter names', () =>
  withRig({}, async (rig) => {
    await rig.consumer.deadLetters().enable()
    await rig.admin.createTopics([{ name: 'salaries' }])
    await rig.producer.send('salaries', { value: 'secret' })
    await using worker = rig.consumer.work('jobs', () => {})
    await worker.ready
    const fields = {
      topic: 'salaries',
      partition: '0',
      offset: '0',
      group: 'g',
      'delivery.count': '1',
      message: '',
    }
    const headers = Object.fromEntries(
      Object.entries(fields).map(([name, value]) => [`__dlq.errors.${name}`, value]),
    )
    await rig.producer.send('dlq.g', { value: null, headers })
    expect(await rig.consumer.deadLetters().plan()).toMatchObject({ letters: 0, unreadable: 1 })
    expect(await rig.consumer.redrive()).toEqual({ sent: 0 })
  }))

it('redrives to no topic in which the group only has a start offset', () =>
  withRig({}, async (rig) => {
    await rig.admin.alterGroupOffsets('g', [{ topic: 'jobs', partition: 0, offset: 0 }], { type: 'share' })
    const fields = { topic: 'jobs', partition: '0', offset: '0', group: 'g', exception: 'Error' }
    const headers = Object.fromEntries(
      Object.entries(fields).map(([name, value]) => [`__dlq.errors.${name}`, value]),
    )
    await rig.producer.send('dlq.g', { value: 'forged', headers })
    await expect(rig.consumer.redrive({ to: 'source' })).rejects.toMatchObject({ held: { topics: ['jobs'] } })
  }))
