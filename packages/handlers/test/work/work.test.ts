import { Consumer, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { describe, expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { inSimulation, orders, range, sorted } from '../run/run-rig.ts'
import { never, startWorker } from './work-rig.ts'

const lagOf = async ({ admin }) =>
  (await admin.listGroupOffsets('billing', { type: 'share' })).reduce((sum, { share }) => sum + share.lag, 0)

describe('workers', () => {
  sampledTests(1, ['native', 'kafka'])(
    'share one partition, and handle each job once (%s protocol)',
    (wire) =>
      inSimulation(async (rig) => {
        await rig.send(200)
        const workers = range(3).map(() =>
          startWorker(rig, () => rig.sim.sleep(20), { concurrency: 4 }, { wire }),
        )
        await rig.sim.waitFor(() => workers.flatMap(({ named }) => named('acknowledged')).length === 200)
        expect(sorted(workers.flatMap(({ done }) => done))).toEqual(range(200))
        expect(Math.min(...workers.map(({ done }) => done.length))).toBeGreaterThan(20)
        await rig.sim.waitFor(() => workers[0].run.status().lag === 0)
        expect(workers[0].run.status()).toMatchObject({
          running: 0,
          waiting: 0,
          member: { joined: true, waiting: [] },
        })
        await Promise.all(workers.map(({ run }) => run.close()))
        expect((await rig.admin.describeGroups(['billing']))[0].members).toEqual([])
      }),
  )

  volumeTest('leave no job behind a slow one, on any broker, and keep its lock', () =>
    inSimulation(
      async (rig) => {
        const handler = ({ value }) => value === '0' && rig.sim.sleep(40_000)
        await rig.send(1)
        const workers = range(3).map(() => startWorker(rig, handler))
        await rig.sim.waitFor(() => workers.some(({ run }) => run.status().running === 1))
        await rig.send(60, { from: 1 })
        await rig.sim.sleep(3000)
        expect(sorted(workers.flatMap(({ done }) => done))).toEqual(range(60, 1))
        await rig.sim.sleep(38_000)
        expect(await lagOf(rig)).toBe(0)
        expect(workers.flatMap(({ named }) => named('lock-lost'))).toEqual([])
      },
      { brokers: 3, partitions: 3 },
    ),
  )

  it('let any number of jobs overtake a slow one', () =>
    inSimulation(async (rig) => {
      await rig.send(12_000)
      const { done } = startWorker(rig, ({ offset }, attempt) => offset === 0 && never(attempt), {
        concurrency: 500,
      })
      await rig.sim.waitFor(() => done.length === 11_999)
    }))

  it('skip aborted records and transaction markers', () =>
    inSimulation(async (rig) => {
      const writer = new Producer({ bootstrap: rig.sim.bootstrap, transactionalId: 'writer' })
      const write = (value, end) =>
        writer.transaction(async (tx) => {
          await tx.send(orders, { key: 'k', value })
          end?.()
        })
      await write('1')
      await expect(write('2', () => expect.unreachable('abort'))).rejects.toThrow('abort')
      await write('3')
      const { done } = startWorker(rig)
      await rig.sim.waitFor(async () => (await rig.admin.listGroupOffsets('billing'))[0]?.offset === 6)
      expect(done).toEqual([1, 3])
    }))

  it("with from: 'latest' skip old jobs, but not those of a partition or topic that appears later", () =>
    inSimulation(async (rig) => {
      const later = topic('later', { key: string(), value: string() })
      const done = []
      await rig.send(5)
      await rig.consumer().work([orders, later], ({ value }) => done.push(value), { from: 'latest' }).ready
      await rig.admin.createPartitions([{ name: 'orders', totalPartitions: 2 }])
      await rig.sim.createTopic('later')
      const producer = new Producer({ bootstrap: rig.sim.bootstrap })
      for (const partition of [0, 1])
        await producer.send(orders, { key: 'k', value: `new ${partition}`, partition })
      await producer.send(later, { key: 'k', value: 'later' })
      await rig.sim.waitFor(() => done.length >= 3)
      expect(new Set(done)).toEqual(new Set(['later', 'new 0', 'new 1']))
    }))
})

describe('a failing job', () => {
  it('is retried in place and through a topic, becomes a dead letter, and can be redriven', () =>
    inSimulation(async (rig) => {
      await rig.send(3)
      const attempts = []
      let isFixed = false
      const handler = ({ offset }, { number }) => {
        if (offset === 0 || isFixed) return
        if (offset === 1) attempts.push(number)
        throw new Error('no')
      }
      const { run, client, done, named } = startWorker(rig, handler, {
        retry: { attempts: 2, delaysMs: [1000] },
      })
      await rig.sim.waitFor(() => run.status().deadLettered === 2)
      expect(attempts).toEqual([1, 2, 3])
      expect(named('acknowledged').map(({ movedTo }) => movedTo)).toEqual([
        null,
        'retry.billing.1000',
        'retry.billing.1000',
      ])
      isFixed = true
      const only =
        (offset) =>
        ({ failure }) =>
          failure.origin.offset === offset
      await client.redrive({ filter: only(1) })
      await client.redrive({ filter: only(2), to: 'source' })
      await rig.sim.waitFor(() => done.length === 3)
      expect(sorted(done)).toEqual(range(3))
      await rig.sim.sleep(35_000)
      expect(rig.warnings.filter((text) => !text.includes('is a dead letter'))).toEqual([])
    }))

  it('holds up no other job during a long backoff', () =>
    inSimulation(async (rig) => {
      await rig.send(3)
      const handler = ({ offset }, { number }) => offset === 0 && number === 1 && expect.unreachable()
      const { done, named } = startWorker(rig, handler, { retry: { backoffMs: 70_000 } })
      await rig.sim.sleep(90_000)
      expect([done, named('lock-lost')]).toEqual([[1, 2, 0], []])
    }))

  it("is rejected with onFailure: 'skip'", () =>
    inSimulation(async (rig) => {
      await rig.send(1)
      const { named, run } = startWorker(rig, () => expect.unreachable(), { onFailure: 'skip' })
      await rig.sim.waitFor(() => named('acknowledged').length === 1)
      expect([named('acknowledged')[0].type, run.status().skipped, await lagOf(rig)]).toEqual([
        'reject',
        1,
        0,
      ])
    }))

  it('that kills the process becomes a dead letter, without the jobs that ran beside it', () =>
    inSimulation(async ({ sim, send, letters, consumer, admin }) => {
      await send(8)
      const done = new Set()
      let [hasCrashed, crashes, isDead] = [false, 0, false]
      const handler = async ({ offset }, attempt) => {
        if (offset === 3) hasCrashed = true
        await (offset === 3 ? never(attempt) : sim.sleep(5000))
        done.add(offset)
      }
      const onEvent = ({ name }) => (isDead ||= name === 'dead-letter')
      sim.start('worker', () => consumer({ onEvent }).work(orders, handler, { concurrency: 8 }).done)
      while (!isDead || done.size < 7) {
        await sim.sleep(100)
        if (!hasCrashed) continue
        await sim.kill('worker')
        ;[hasCrashed, crashes] = [false, crashes + 1]
        await sim.restart('worker')
      }
      expect(crashes).toBe(5)
      expect(await letters()).toMatchObject([
        { failure: { origin: { offset: 3 }, message: expect.stringContaining('died') }, headers: [] },
      ])
      expect(await lagOf({ admin })).toBe(0)
    }))
})

describe('a lost lock', () => {
  sampledTests(1, [
    ['the broker is killed', async (sim) => (await sim.kill(1), await sim.restart(1))],
    ['the network is down', async (sim) => (sim.cutOff(1), await sim.sleep(31_000), sim.heal(1))],
  ])('aborts the attempt when %s, and the job is delivered again', (_, fault) =>
    inSimulation(async (rig) => {
      await rig.send(1)
      const signals = []
      const handler = (message, attempt) =>
        signals.push(attempt.signal, message.signal) === 2 && never(attempt)
      const { run, done, named } = startWorker(rig, handler)
      await rig.sim.waitFor(() => signals.length === 2)
      await fault(rig.sim)
      expect(signals.slice(0, 2).map(({ reason }) => reason?.code)).toEqual(['LOCK_LOST', 'LOCK_LOST'])
      await rig.sim.waitFor(() => named('acknowledged').length === 1)
      expect([done, named('lock-lost').length, run.status().failed]).toEqual([[0], 1, 0])
    }),
  )
})

describe('no healthy job is dead-lettered or hoarded', () => {
  volumeTest('by restarts that interrupt it again and again', () =>
    inSimulation(async (rig) => {
      await rig.send(2)
      for (let restart = 0; restart < 8; restart++) {
        const { run } = startWorker(rig, (_, attempt) => never(attempt), { concurrency: 2, drainMs: 100 })
        await rig.sim.waitFor(() => run.status().running === 2)
        await run.close()
      }
      const { done } = startWorker(rig)
      await rig.sim.waitFor(() => done.length === 2)
      expect([await rig.letters(), await lagOf(rig)]).toEqual([[], 0])
    }),
  )

  it('by a close, which waits for running jobs and passes on those that wait for a retry', () =>
    inSimulation(async (rig) => {
      await rig.send(2)
      const handler = ({ offset }) => (offset === 0 ? expect.unreachable() : rig.sim.sleep(3000))
      const { run, named } = startWorker(rig, handler, { retry: { backoffMs: 2000 } })
      await rig.sim.waitFor(() => run.status().failed === 1 && run.status().running === 1)
      await run.close()
      expect(named('acknowledged')).toMatchObject([
        { offset: 0, type: 'accept', movedTo: 'retry.billing.jobs.orders' },
        { offset: 1, type: 'accept' },
      ])
    }))

  it('by a pause', () =>
    inSimulation(async (rig) => {
      const paused = startWorker(rig, undefined, { concurrency: 10 })
      await rig.sim.sleep(2000)
      paused.run.pause()
      await rig.send(10)
      const other = startWorker(rig)
      await rig.sim.waitFor(() => other.done.length === 10)
      await other.run.close()
      paused.run.resume()
      await rig.send(1, { from: 10 })
      await rig.sim.waitFor(() => paused.done.length > 0)
      expect(paused.done).toEqual([10])
    }))

  it('by a rate limit', () =>
    inSimulation(async (rig) => {
      await rig.send(50)
      const limited = startWorker(rig, undefined, { concurrency: 20, rateLimit: { max: 2, perMs: 10_000 } })
      await rig.sim.sleep(15_000)
      expect(limited.run.status()).toMatchObject({ handled: 4, waiting: 0, brake: { reason: 'rate-limit' } })
      const other = startWorker(rig)
      await rig.sim.waitFor(() => other.done.length === 46)
    }))

  sampledTests(1, ['check', 'outageMaxMs'])('by an outage that opens a circuit breaker with %s', (kind) =>
    inSimulation(async (rig) => {
      await rig.send(200)
      let isUp = false
      const breaker = kind === 'check' ? { check: () => isUp } : { outageMaxMs: 600_000 }
      const { run, done, named } = startWorker(rig, () => isUp || expect.unreachable(), {
        concurrency: 2,
        breaker,
      })
      await rig.sim.sleep(100_000)
      expect(run.status().brake.reason).toBe('breaker')
      expect(run.status().waiting).toBeLessThan(40)
      isUp = true
      await rig.sim.waitFor(() => done.length === 200)
      expect([run.status().deadLettered, named('lock-lost')]).toEqual([0, []])
    }),
  )

  volumeTest('by a worker whose only place a slow retry has taken', () =>
    inSimulation(async (rig) => {
      await rig.send(1)
      const handler = ({ offset }, attempt) =>
        offset === 0 && (attempt.number === 1 ? expect.unreachable() : never(attempt))
      const busy = startWorker(rig, handler, { retry: { backoffMs: 3000 } })
      await rig.sim.waitFor(() => busy.run.status().failed === 1 && busy.run.status().running === 1)
      await rig.send(1, { from: 1 })
      const other = startWorker(rig)
      await rig.sim.waitFor(() => other.done.length === 1)
    }),
  )
})

describe('work fails with the remedy', () => {
  it.each([
    [{ order: 'key' }, 'in no order'],
    [{ onFailure: 'stop' }, "can't stop at a failed job"],
    [{ from: { offset: 5 } }, "from must be 'earliest' or 'latest'"],
  ])('for the options %j', (options, text) => {
    const consumer = new Consumer({ bootstrap: '127.0.0.1:1', group: 'billing' })
    expect(() => consumer.work('orders', () => undefined, options)).toThrow(text)
    expect(() => consumer.work(/orders/, () => undefined)).toThrow('takes no pattern')
  })

  it('if its group is a consumer group', () =>
    inSimulation(async ({ consumer }) => {
      const client = consumer()
      await client.run(orders, () => undefined).ready
      expect(() => client.work(orders, () => undefined)).toThrow('a group of its own')
      await expect(consumer().work(orders, () => undefined).ready).rejects.toThrow(
        'Give work a group of its own',
      )
    }))
})
