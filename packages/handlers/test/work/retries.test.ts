import { string, topic } from '@millrace/consumer-client'
import { describe, expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { failureHeaders } from '../../src/failures/failure-headers.ts'
import { inSimulation, orders, range, sorted } from '../run/run-rig.ts'
import { MINUTE, never, startWorker } from './work-rig.ts'

const fail = () => expect.unreachable('503')
const topicsOf = async ({ admin }) =>
  (await admin.listTopics()).flatMap(({ name, isInternal }) => (isInternal ? [] : name))

/** A handler that always fails, and the seconds between its calls. */
function failing() {
  const calls = []
  const handler = (_, { number }) => (calls.push({ number, at: Date.now() }), fail())
  const gaps = () => calls.slice(1).map(({ at }, index) => (at - calls[index].at) / 1000)
  return { calls, handler, gaps }
}

describe('a stored retry', () => {
  volumeTest('keeps its attempt number and its doubling backoff across deploys, and counts as lag', () =>
    inSimulation(async (rig) => {
      const { calls, handler, gaps } = failing()
      const options = { retry: { attempts: 3, backoffMs: 30_000, delaysMs: [10_000] } }
      await rig.send(1)
      for (const count of [1, 2, 3]) {
        const { run } = startWorker(rig, handler, options)
        await rig.sim.waitFor(() => calls.length === count && run.status().lag === 1, {
          timeoutMs: 2 * MINUTE,
        })
        await rig.sim.waitFor(() => run.status().waiting === 0)
        await run.close()
      }
      const { run } = startWorker(rig, handler, options)
      await rig.sim.waitFor(() => run.status().deadLettered === 1)
      expect(calls.map(({ number }) => number)).toEqual([1, 2, 3, 4])
      for (const [index, seconds] of [30, 60, 10].entries()) {
        expect(gaps()[index]).toBeGreaterThanOrEqual(0.8 * seconds)
        expect(gaps()[index]).toBeLessThan(1.2 * seconds + 2)
      }
      expect(await rig.letters()).toMatchObject([{ failure: { deliveryCount: 4 }, headers: [] }])
    }),
  )

  it('is the same message, with the headers that it had as a scheduled one', () =>
    inSimulation(async (rig) => {
      const seen = []
      const handler = ({ topic, offset, timestamp, key, headers }, { id, number }) => {
        seen.push({ topic, offset, timestamp, key, headers, id })
        if (number === 1) fail()
      }
      const { done } = startWorker(rig, handler, { retry: { backoffMs: 5000 } })
      const record = { key: 'k', value: '1', headers: { 'millrace.job': 'mine' } }
      await rig.producer.schedule(orders, record, { delayMs: 0, id: 'first' })
      await rig.sim.waitFor(() => done.length === 1)
      expect(seen[1]).toEqual(seen[0])
      expect(seen[1].headers).toContainEqual({ key: 'millrace.schedule.id', value: Buffer.from('first') })
    }))

  it('goes to any free worker, and only to a call for its topic', () =>
    inSimulation(async (rig) => {
      const other = topic('other', { key: string(), value: string() })
      const handler = (_, { number }) => (number === 1 ? fail() : rig.sim.sleep(1000))
      const options = { concurrency: 2, retry: { attempts: 1, delaysMs: [8000] } }
      await rig.sim.createTopic('other')
      const workers = range(4).map(() => startWorker(rig, handler, options))
      const bystander = workers[0].client.work(other, fail, { concurrency: 50 })
      await rig.send(40)
      await rig.sim.waitFor(() => workers.flatMap(({ done }) => done).length === 40)
      expect(Math.min(...workers.map(({ done }) => done.length))).toBeGreaterThanOrEqual(8)
      expect(bystander.status().failed).toBe(0)
    }))

  it("is not skipped by a group that has share.auto.offset.reset='latest'", () =>
    inSimulation(async (rig) => {
      await rig.admin.alterConfigs([
        { type: 'group', name: 'billing', set: { 'share.auto.offset.reset': 'latest' } },
      ])
      const { done } = startWorker(rig, (_, { number }) => number === 1 && fail(), {
        retry: { attempts: 1, delaysMs: [1] },
      })
      await rig.sim.sleep(1000)
      await rig.send(1)
      await rig.sim.waitFor(() => done.length === 1)
    }))

  it('that is too large to be scheduled waits in a worker, with a warning', () =>
    inSimulation(async (rig) => {
      const { calls, handler, gaps } = failing()
      await using producer = rig.newProducer({ compression: 'gzip', requestBytesMax: 4_000_000 })
      await producer.send(orders, { key: 'k', value: '1'.repeat(2_000_000) })
      startWorker(rig, handler, { retry: { backoffMs: 20_000, backoffMaxMs: 20_000 } })
      await rig.sim.waitFor(() => calls.length === 2)
      expect(gaps()[0]).toBeGreaterThan(15)
      expect(rig.warnings).toContainEqual(expect.stringContaining("can't be scheduled"))
    }))

  it('uses up attempts under a circuit breaker, once other jobs have succeeded', () =>
    inSimulation(async (rig) => {
      await rig.send(1)
      const options = { retry: { attempts: 2, backoffMs: 5000 }, breaker: { check: () => true } }
      const { run } = startWorker(rig, fail, options)
      await rig.sim.waitFor(() => run.status().deadLettered === 1)
    }))
})

describe('a short backoff', () => {
  it('creates no topic', () =>
    inSimulation(async (rig) => {
      await rig.send(1)
      const { done } = startWorker(rig, (_, { number }) => number < 3 && fail())
      await rig.sim.waitFor(() => done.length === 1)
      expect(await topicsOf(rig)).toEqual(['dlq.billing', 'orders'])
    }))

  it('ends in another worker if its own is busy, with its attempt number', () =>
    inSimulation(async (rig) => {
      const numbers = []
      const handler = ({ offset }, attempt) =>
        offset === 1 ? never(attempt) : numbers.push(attempt.number) === 1 && fail()
      await rig.send(2)
      const busy = startWorker(rig, handler, { retry: { backoffMs: 2000 } })
      await rig.sim.waitFor(() => busy.run.status().failed === 1 && busy.run.status().running === 1)
      const other = startWorker(rig, handler)
      await rig.sim.waitFor(() => other.done.length === 1, { timeoutMs: 10_000 })
      expect(numbers).toEqual([1, 2])
    }))

  it('keeps the rest of its wait when its worker closes', () =>
    inSimulation(async (rig) => {
      const { calls, handler, gaps } = failing()
      await rig.send(1)
      const { run } = startWorker(rig, handler, { retry: { backoffMs: 2400 } })
      await rig.sim.waitFor(() => calls.length === 1)
      await run.close()
      startWorker(rig, handler)
      await rig.sim.waitFor(() => calls.length === 2)
      expect(calls[1].number).toBe(2)
      expect(gaps()[0]).toBeGreaterThan(1.9)
    }))

  volumeTest('is stored once so many jobs keep failing that they would shut others out', () =>
    inSimulation(async (rig) => {
      await rig.send(1101)
      const options = { concurrency: 20, retry: { attempts: Infinity, backoffMs: 1500, backoffMaxMs: 1500 } }
      const { done } = startWorker(rig, ({ offset }) => offset < 1100 && fail(), options)
      await rig.sim.waitFor(() => done.length === 1, { timeoutMs: 10_000 })
    }),
  )
})

describe("a job's own retry options", () => {
  sampledTests(2, [
    [{ attempts: 1 }, []],
    [{ attempts: 3, backoffMs: 10_000, backoffMaxMs: 10_000 }, [9, 9]],
    [{ delaysMs: [7000] }, [0, 7]],
    [undefined, [0, 1]],
  ])('%j replace those of the worker', (retry, seconds) =>
    inSimulation(async (rig) => {
      const { handler, gaps } = failing()
      await rig.producer.send(orders, { key: 'k', value: '1', retry })
      const { run } = startWorker(rig, handler, {
        retry: { attempts: 2, backoffMaxMs: 100, delaysMs: [1000] },
      })
      await rig.sim.waitFor(() => run.status().deadLettered === 1)
      expect(gaps().map((gap, index) => Math.abs(gap - seconds[index]) < 2)).toEqual(seconds.map(() => true))
    }),
  )

  it('are ignored with a warning if they are invalid', () =>
    inSimulation(async (rig) => {
      await rig.producer.send(orders, {
        key: 'k',
        value: '1',
        headers: { 'millrace.retry': '{"attempts":0}' },
      })
      const { done } = startWorker(rig)
      await rig.sim.waitFor(() => done.length === 1)
      expect(rig.warnings).toEqual([expect.stringContaining("gets the worker's retry options")])
    }))
})

describe('postpone', () => {
  it.each([500, 20_000])('runs the job again after %i ms, without using up an attempt', (delayMs) =>
    inSimulation(async (rig) => {
      const calls = []
      await rig.send(1)
      const run = rig
        .consumer()
        .work(
          orders,
          (_, { number, postpone }) => calls.push({ number, at: Date.now() }) < 3 && postpone(delayMs),
          { retry: { attempts: 1 } },
        )
      await rig.sim.waitFor(() => run.status().handled === 1)
      expect(calls.map(({ number }) => number)).toEqual([1, 1, 1])
      expect(calls[2].at - calls[0].at).toBeGreaterThanOrEqual(2 * delayMs)
      expect(run.status()).toMatchObject({ failed: 0, delayed: 2 })
    }),
  )

  sampledTests(1, [
    ['work', -1, 'the delay of postpone'],
    ['run', 1, 'postpone needs consumer.work'],
  ])('fails the attempt in %s with the delay %i', (method, delayMs, text) =>
    inSimulation(async (rig) => {
      await rig.send(1)
      const options = { retry: { attempts: 1 }, onFailure: 'dead-letter' }
      const run = rig.consumer()[method](orders, (_, { postpone }) => postpone(delayMs), options)
      await rig.sim.waitFor(() => run.status().deadLettered === 1)
      expect((await rig.letters())[0].failure.message).toContain(text)
    }),
  )
})

it('the records of a retry.GROUP.DELAY topic reach the share group when they are due, even while a worker is busy', () =>
  inSimulation(async (rig) => {
    const failure = {
      timestamp: 1,
      group: 'billing',
      deliveryCount: 3,
      delayCount: 1,
      message: '',
      exception: '',
      stacktrace: '',
    }
    const copies = range(6, 1).map((offset) => ({
      value: String(offset),
      headers: failureHeaders({ ...failure, origin: { topic: 'orders', partition: 0, offset } }),
    }))
    await rig.sim.createTopic('retry.billing.20000')
    await rig.producer.sendMany('retry.billing.20000', copies)
    await rig.send(1)
    const busy = startWorker(rig, (_, attempt) => never(attempt))
    await rig.sim.waitFor(() => busy.run.partitions.some(({ topic }) => topic === 'retry.billing.20000'))
    const numbers = new Set()
    const { done } = startWorker(rig, (_, { number }) => numbers.add(number))
    await rig.sim.sleep(10_000)
    expect(done).toEqual([])
    await rig.sim.waitFor(() => done.length === 6, { timeoutMs: 20_000 })
    expect([sorted(done), [...numbers]]).toEqual([range(6, 1), [4]])
  }))

it('the retries of delaysMs are counted and listed, and go on when the worker that forwards them is cut off', () =>
  inSimulation(async (rig) => {
    const handler = (_, { number }) => number === 1 && fail()
    const options = { retry: { attempts: 1, delaysMs: [20_000] } }
    const jobs = rig.consumer().jobs(orders)
    await rig.send(3)
    rig.sim.start('first', () => startWorker(rig, handler, options, { sessionTimeoutMs: undefined }).run.done)
    await rig.sim.sleep(8000)
    expect(await jobs.counts()).toEqual({ waiting: 0, active: 0, delayed: 3, failed: 0 })
    const delayed = {
      state: 'delayed',
      failedAttempts: 1,
      lastError: { message: expect.stringContaining('503') },
    }
    expect(await jobs.list({ state: 'delayed', limit: 2 })).toMatchObject([delayed, delayed])
    expect(await jobs.get('orders/0/2')).toMatchObject({ ...delayed, value: '2' })
    const { done } = startWorker(rig, handler, options)
    rig.sim.cutOff('first')
    await rig.sim.waitFor(() => done.length === 3, { timeoutMs: 15_000 })
  }))

it('a forwarder takes the session timeout of its consumer if the brokers require a long one', () =>
  inSimulation(
    async (rig) => {
      await rig.send(1)
      const options = { retry: { attempts: 1, delaysMs: [1] } }
      const { done } = startWorker(rig, (_, { number }) => number === 1 && fail(), options, {
        sessionTimeoutMs: undefined,
      })
      await rig.sim.waitFor(() => done.length === 1)
    },
    { config: { 'group.min.session.timeout.ms': 20_000 } },
  ))

it('a worker finds a delay topic that another has created while it was closing', () =>
  inSimulation(async (rig) => {
    const handler = (_, { number }) => number === 1 && rig.sim.sleep(500).then(fail)
    await rig.send(1)
    const canary = startWorker(rig, handler, { retry: { attempts: 1, delaysMs: [5000] } })
    await rig.sim.waitFor(() => canary.run.status().running === 1)
    const other = startWorker(rig, handler)
    await other.run.ready
    await canary.run.close()
    await rig.sim.waitFor(() => other.done.length === 1, { timeoutMs: 30_000 })
  }))

it('each retry topic gets the settings of its source, whichever run creates it', () =>
  inSimulation(async (rig) => {
    const configs = { 'max.message.bytes': '5000000' }
    await rig.admin.createTopics([{ name: 'large', partitions: 2, configs }])
    const { client } = startWorker(rig)
    const run = client.work('large', fail, { retry: { attempts: 1, delaysMs: [5000, 6000] } })
    await rig.producer.sendMany(
      'large',
      [0, 1].map((partition) => ({ partition, value: '1' })),
    )
    await rig.sim.waitFor(() => run.status().deadLettered === 2)
    const resources = ['5000', '6000', '0', 'jobs.large'].map((end) => ({
      type: 'topic',
      name: `retry.billing.${end}`,
    }))
    const described = await rig.admin.describeConfigs(resources, { names: Object.keys(configs) })
    expect(described.map(({ configs: [{ value }] }) => value)).toEqual(resources.map(() => '5016384'))
  }))

it('a worker that has no job retry topics can postpone a delayed retry', () =>
  inSimulation(async (rig) => {
    const numbers = []
    const handler = (_, { number, postpone }) => {
      if (numbers.push(number) === 1) fail()
      if (numbers.length === 2) postpone(5000)
    }
    await rig.send(1)
    const run = rig
      .consumer({ group: 'g'.repeat(220) })
      .work(orders, handler, { retry: { attempts: 1, delaysMs: [1] } })
    await rig.sim.waitFor(() => run.status().handled === 1)
    expect([numbers, rig.warnings]).toEqual([[1, 2, 2], [expect.stringContaining('Shorten the name')]])
  }))

it('workers of one group that handle different topics forward the retries of each other', () =>
  inSimulation(async (rig) => {
    await rig.sim.createTopic('other')
    const handler = (_, { number }) => number === 1 && fail()
    const retry = { attempts: 1, delaysMs: [10_000] }
    const workers = ['orders', 'other'].map((topics) => startWorker(rig, handler, { topics, retry }))
    for (const name of ['orders', 'other']) await rig.producer.send(name, { value: '1' })
    await rig.sim.waitFor(() => workers.every(({ done }) => done.length === 1), { timeoutMs: 12_000 })
  }))

it('a job that has outgrown its retry topic waits in its worker, with a warning', () =>
  inSimulation(async (rig) => {
    const { calls, handler, gaps } = failing()
    await rig.admin.createTopics([
      { name: 'retry.billing.jobs.orders', configs: { 'max.message.bytes': '200' } },
    ])
    await rig.send(1)
    const { run } = startWorker(rig, handler, { retry: { backoffMs: 5000 } })
    await rig.sim.waitFor(() => run.status().deadLettered === 1)
    expect(calls.map(({ number }) => number)).toEqual([1, 2, 3])
    expect(Math.min(...gaps())).toBeGreaterThan(3.9)
    expect(rig.warnings).toContainEqual(
      expect.stringContaining('Raise max.message.bytes of retry.billing.jobs.orders'),
    )
  }))

it('a foreign record in a job retry topic becomes a dead letter without being run', () =>
  inSimulation(async (rig) => {
    const { run, done } = startWorker(rig)
    await run.ready
    await rig.sim.createTopic('retry.billing.jobs.orders')
    await rig.producer.send('retry.billing.jobs.orders', { value: '1' })
    await rig.sim.waitFor(() => run.status().deadLettered === 1)
    expect(done).toEqual([])
  }))

volumeTest(
  "a worker's topics get the cluster's replication factor, and outlast their source's retention",
  () =>
    inSimulation(
      async (rig) => {
        const later = topic('later', { key: string(), value: string() })
        const { run } = startWorker(rig, fail, { topics: later, retry: { attempts: 1, delaysMs: [1] } })
        await run.ready
        await rig.admin.createTopics([
          { name: 'later', replicationFactor: 2, configs: { 'retention.ms': '-1' } },
        ])
        await rig.producer.send(later, { key: 'k', value: '1' })
        await rig.sim.waitFor(() => run.status().deadLettered === 1)
        const names = ['dlq.billing', 'retry.billing.jobs.later']
        const described = await rig.admin.describeTopics(names)
        expect(described.map(({ partitions }) => partitions[0].replicas.length)).toEqual([3, 2])
        const [{ configs }] = await rig.admin.describeConfigs([{ type: 'topic', name: names[1] }], {
          names: ['retention.ms'],
        })
        expect(configs[0].value).toBe('-1')
      },
      { brokers: 3, config: { 'default.replication.factor': 1, 'min.insync.replicas': 1 } },
    ),
)
