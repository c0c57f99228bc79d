import { jobRetryTopic } from '@millrace/base'
import { failureHeaders } from '@millrace/handlers'
import { Producer } from '@millrace/producer-client'
import { describe, expect, it } from 'vitest'
import { volumeTest } from '../../../test/rig/volume.ts'
import { inSimulation, orders, range } from '../../handlers/test/run/run-rig.ts'
import { json, topic } from '../src/index.ts'

const HOUR_MS = 3_600_000
const RETRIES = jobRetryTopic('billing', 'orders')
const NONE = { waiting: 0, active: 0, delayed: 0, failed: 0 }

const idAt = (position: string) => expect.stringMatching(new RegExp(`^${position}/\\w{32}$`))
const never = ({ signal }) =>
  new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))
const valuesOf = async (jobs, state, limit?) => (await jobs.list({ state, limit })).map(({ value }) => value)

function retryOf(offset: number, value: string) {
  const origin = { topic: 'orders', partition: 0, offset }
  const error = { exception: 'RangeError', message: 'no', stacktrace: '' }
  const failure = { origin, timestamp: 7, group: 'billing', deliveryCount: 2, delayCount: 1, ...error }
  return { key: 'k', value, headers: failureHeaders(failure) }
}

describe('a queue whose group has never run', () => {
  it('has no jobs while its topic is empty or missing', () =>
    inSimulation(async (rig) => {
      for (const name of ['orders', 'missing']) {
        const jobs = rig.consumer().jobs(name)
        expect(await jobs.counts()).toEqual(NONE)
        for (const state of ['waiting', 'active', 'delayed']) expect(await jobs.list({ state })).toEqual([])
        for (const id of [`${name}/0/0`, `${name}/9/0`, 'other/0/0', 'x', 'x'.repeat(201)])
          expect(await jobs.get(id)).toBeNull()
      }
      expect(await rig.admin.listGroups()).toEqual([])
      expect((await rig.admin.listTopics()).map(({ name }) => name)).not.toContain('missing')
    }))

  it('lists the oldest jobs of all partitions, without markers, aborted records and deleted records', () =>
    inSimulation(
      async (rig) => {
        const producer = new Producer({ bootstrap: rig.sim.bootstrap, transactionalId: 'shop' })
        for (const number of range(9)) {
          const transaction = producer.transaction(async (open) => {
            await open.send(orders, { key: 'k', value: String(number), partition: number % 3 })
            if (number === 4) throw new Error('abort')
          })
          if (number === 4) await expect(transaction).rejects.toThrow('abort')
          else await transaction
        }
        await rig.sim.sleep(100)
        await rig.admin.deleteRecords([{ topic: 'orders', partition: 0, before: 1 }])
        const jobs = rig.consumer({ group: undefined }).jobs(orders, { group: 'billing' })
        expect(await jobs.counts()).toEqual({ ...NONE, waiting: 7 })
        expect(await valuesOf(jobs, 'waiting')).toEqual(['1', '2', '3', '5', '6', '7', '8'])
        expect(await valuesOf(jobs, 'waiting', 3)).toEqual(['1', '2', '3'])
        expect(await jobs.get('orders/1/0')).toMatchObject({
          state: 'waiting',
          key: 'k',
          value: '1',
          dueAt: null,
        })
        for (const id of ['orders/0/0', 'orders/1/1', 'orders/1/2']) expect(await jobs.get(id)).toBeNull()
        expect(rig.warnings).toEqual([])
      },
      { partitions: 3, brokers: 3 },
    ))

  it("lists a job that can't be decoded", () =>
    inSimulation(async (rig) => {
      await rig.producer.sendMany('orders', [{ value: '{' }, { value: '{"a":1}' }])
      const jobs = rig.consumer().jobs(topic('orders', { value: json() }))
      const [bad, good] = await jobs.list({ state: 'waiting' })
      expect(() => bad.value).toThrow('value of orders-0 at offset 0')
      expect(String(bad.raw.value)).toBe('{')
      expect(JSON.parse(JSON.stringify([bad, good]))).toMatchObject([
        { id: idAt('orders/0/0') },
        { value: { a: 1 } },
      ])
    }))

  it('stays paused for its group and topic alone, until it is resumed', () =>
    inSimulation(async (rig) => {
      const consumer = rig.consumer()
      const queues = [
        consumer.jobs(orders),
        consumer.jobs('refunds'),
        consumer.jobs(orders, { group: 'other' }),
      ]
      await rig.consumer().jobs(orders).pause()
      expect(await Promise.all(queues.map((jobs) => jobs.isPaused()))).toEqual([true, false, false])
      await queues[0].resume()
      expect(await queues[0].isPaused()).toBe(false)
    }))

  it('rejects invalid arguments', () =>
    inSimulation(async (rig) => {
      expect(() => rig.consumer({ group: undefined }).jobs('orders')).toThrow('jobs belong to a group')
      for (const topics of [['a', 'b'], /a/]) expect(() => rig.consumer().jobs(topics)).toThrow('one topic')
      const jobs = rig.consumer().jobs('orders')
      for (const options of [undefined, { state: 'failed' }])
        await expect(jobs.list(options)).rejects.toThrow("state must be 'waiting'")
      await expect(jobs.list({ state: 'active', limit: 0 })).rejects.toThrow('limit')
      await expect(jobs.get(7)).rejects.toThrow("a job's id")
    }))
})

describe('a queue with workers', () => {
  volumeTest('tells active, waiting and finished jobs apart, also after the workers have left', () =>
    inSimulation(
      async (rig) => {
        await rig.send(2600)
        const ids = []
        const handler = ({ offset }, attempt) => {
          if (![1, 3, 2500].includes(offset)) return undefined
          ids.push(attempt.id)
          return never(attempt)
        }
        const run = rig.consumer().work(orders, handler, { concurrency: 3 })
        await rig.sim.waitFor(() => ids.length === 3)
        await rig.sim.sleep(500)
        const jobs = rig.consumer().jobs(orders)
        expect(await jobs.counts()).toEqual({ ...NONE, waiting: 99, active: 3 })
        expect((await jobs.list({ state: 'active' })).map(({ id }) => id)).toEqual(ids)
        expect(await valuesOf(jobs, 'active', 2)).toEqual(['1', '3'])
        expect(await valuesOf(jobs, 'waiting', 2)).toEqual(['2501', '2502'])
        expect(await jobs.get(ids[2])).toMatchObject({ state: 'active', value: '2500', failedAttempts: 0 })
        for (const offset of [0, 2, 2499, 2600]) expect(await jobs.get(`orders/0/${offset}`)).toBeNull()
        await run.close()
        await rig.sim.sleep(500)
        expect(await jobs.counts()).toEqual({ ...NONE, waiting: 102 })
        expect(await valuesOf(jobs, 'waiting', 4)).toEqual(['1', '3', '2500', '2501'])
        expect(await jobs.get('orders/0/2')).toBeNull()
      },
      { brokers: 3 },
    ),
  )

  it("counts and finds only its own topic's dead letters", () =>
    inSimulation(async (rig) => {
      await rig.sim.createTopic('refunds')
      await rig.send(2)
      await rig.producer.send('refunds', { value: 'x' })
      const consumer = rig.consumer()
      consumer.work(['orders', 'refunds'], () => Promise.reject(new TypeError('bad')), {
        retry: { attempts: 1 },
      })
      await rig.sim.sleep(5000)
      expect(await consumer.jobs(orders).counts()).toEqual({ ...NONE, failed: 2 })
      expect(await consumer.jobs(orders).get('orders/0/1')).toMatchObject({
        ...{ state: 'failed', value: '1', headers: [], failedAttempts: 1 },
        lastError: { name: 'TypeError', message: 'bad' },
      })
    }))

  it('follows a job through its stored retry, a pause and its next attempt', () =>
    inSimulation(async (rig) => {
      await rig.producer.send(orders, { key: 'k', value: 'tea', headers: { trace: 'a' } })
      const consumer = rig.consumer()
      const release = Promise.withResolvers()
      const ids = new Set()
      const handler = (_, { number, id }) => {
        ids.add(id)
        return number === 1 ? Promise.reject(new RangeError('no')) : release.promise
      }
      consumer.work(orders, handler, { retry: { attempts: 2, backoffMs: HOUR_MS } })
      const jobs = consumer.jobs(orders)
      const expectState = async (state: string) => {
        await rig.sim.sleep(8000)
        const headers = [{ key: 'trace', value: Buffer.from('a') }]
        const job = {
          id: [...ids].join(),
          state,
          value: 'tea',
          headers,
          failedAttempts: 1,
          lastError: { message: 'no' },
        }
        expect(await jobs.counts()).toEqual({ ...NONE, [state]: 1 })
        expect(await jobs.list({ state })).toMatchObject([job])
        expect(await jobs.get(job.id)).toMatchObject(job)
        expect(await jobs.get(`orders/0/0/${'0'.repeat(32)}`)).toBeNull()
      }
      await expectState('delayed')
      await jobs.pause()
      const { schedule } = await jobs.get('orders/0/0')
      await consumer.scheduled(schedule.topic).sendNow(schedule.id)
      await expectState('waiting')
      await jobs.resume()
      await expectState('active')
      release.resolve()
      await rig.sim.sleep(1000)
      expect([await jobs.counts(), await jobs.get('orders/0/0')]).toEqual([NONE, null])
    }))

  it('shows scheduled jobs and retries under the ids that their handlers see', () =>
    inSimulation(async (rig) => {
      await rig.sim.createTopic(RETRIES)
      await rig.producer.send(RETRIES, retryOf(5, 'due'))
      await rig.producer.schedule(RETRIES, retryOf(6, 'stored'), { delayMs: HOUR_MS, id: '0/6/hash' })
      const { dueAt } = await rig.producer.schedule(
        orders,
        { key: 'k', value: 'later' },
        { delayMs: 2 * HOUR_MS, id: 'trial' },
      )
      const jobs = rig.consumer().jobs(orders)
      expect(await jobs.counts()).toEqual({ ...NONE, waiting: 1, delayed: 2 })
      const retried = {
        timestamp: 7,
        headers: [],
        failedAttempts: 2,
        lastError: { name: 'RangeError', message: 'no' },
      }
      const [due, stored, later] = [
        { ...retried, id: idAt('orders/0/5'), state: 'waiting', value: 'due', schedule: null },
        {
          ...retried,
          id: idAt('orders/0/6'),
          state: 'delayed',
          value: 'stored',
          schedule: { topic: RETRIES },
        },
        { id: 'trial', state: 'delayed', value: 'later', dueAt: expect.closeTo(dueAt, -3), lastError: null },
      ]
      expect(await jobs.list({ state: 'waiting' })).toMatchObject([due])
      expect(await jobs.list({ state: 'delayed' })).toMatchObject([stored, later])
      expect(await valuesOf(jobs, 'delayed', 1)).toEqual(['stored'])
      expect(await jobs.get('orders/0/60')).toBeNull()
      for (const [id, job] of Object.entries({ 'orders/0/5': due, 'orders/0/6': stored, trial: later }))
        expect(await jobs.get(id)).toMatchObject(job)
    }))
})
