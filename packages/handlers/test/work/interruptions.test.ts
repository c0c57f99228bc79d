import { describe, expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { inSimulation, range, sorted } from '../run/run-rig.ts'
import { MINUTE, never, startMachine, startWorker } from './work-rig.ts'

const runningIn = (machines) => machines.map(({ worker }) => worker?.run.status().running ?? 0)
const sum = (counts) => counts.reduce((one, other) => one + other, 0)
const suspectWarnings = ({ warnings }) => warnings.filter((text) => text.includes('crashes'))

describe('a long job', () => {
  volumeTest('has no time limit, and gets one warning', () =>
    inSimulation(async (rig) => {
      await rig.send(1)
      const { done, run } = startWorker(rig, () => rig.sim.sleep(7 * MINUTE))
      await rig.sim.waitFor(() => done.length === 1, { timeoutMs: 8 * MINUTE })
      expect(run.status().failed).toBe(0)
      expect(rig.warnings).toEqual([expect.stringContaining('has been running for 5 minutes')])
    }),
  )

  sampledTests(1, [
    [{ timeoutMs: 20_000 }, { maxPollIntervalMs: 10_000 }, 20],
    [{}, { maxPollIntervalMs: 10_000 }, 9],
  ])('is aborted by the limit of %j and %j', (options, consumerOptions, seconds) =>
    inSimulation(async (rig) => {
      await rig.send(1)
      const { run } = startWorker(rig, (_, attempt) => never(attempt), options, consumerOptions)
      await rig.sim.sleep(seconds * 1000 - 500)
      expect(run.status().failed).toBe(0)
      await rig.sim.sleep(1500)
      expect(run.status().failed).toBe(1)
    }),
  )
})

describe('healthy jobs do not become suspects', () => {
  const OPTIONS = { concurrency: 6 }
  const hang = (_, attempt) => never(attempt)

  volumeTest('through lost connections, whichever worker gets them next', () =>
    inSimulation(async (rig) => {
      await rig.send(6)
      const machines = ['a', 'b'].map((name) => startMachine(rig, name, hang, OPTIONS))
      for (let round = 0; round < 8; round++) {
        await rig.sim.sleep(7000)
        const counts = runningIn(machines)
        expect(sum(counts)).toBe(6)
        await rig.sim.loseMessages(counts[0] >= counts[1] ? 'a' : 'b', 200)
      }
      expect([await rig.letters(), suspectWarnings(rig)]).toEqual([[], []])
    }),
  )

  it('through deploys that kill a closing worker before drainMs', () =>
    inSimulation(async (rig) => {
      await rig.send(6)
      for (let round = 0; round < 7; round++) {
        const closing = Promise.withResolvers()
        let run
        rig.sim.start(`worker-${round}`, async () => {
          ;({ run } = startWorker(rig, hang, OPTIONS))
          await closing.promise
          await run.close()
        })
        await rig.sim.waitFor(() => run?.status().running === 6)
        closing.resolve()
        await rig.sim.sleep(3000)
        await rig.sim.kill(`worker-${round}`)
      }
      expect([await rig.letters(), suspectWarnings(rig)]).toEqual([[], []])
    }))
})

describe('suspects', () => {
  async function crashTwice(rig, count) {
    await rig.send(count)
    const machine = startMachine(rig, 'crashing', (_, attempt) => never(attempt), { concurrency: count })
    for (const isLast of [false, true]) {
      await rig.sim.waitFor(() => runningIn([machine])[0] === count)
      await rig.sim.kill('crashing')
      machine.worker = null
      if (!isLast) await rig.sim.restart('crashing')
    }
  }

  it('are spread over the workers with a warning, and leave slots for other jobs', () =>
    inSimulation(async (rig) => {
      await crashTwice(rig, 8)
      const handler = ({ offset }, attempt) => offset < 8 && never(attempt)
      const workers = range(2).map(() => startWorker(rig, handler, { concurrency: 8 }))
      await rig.sim.waitFor(() => workers.every(({ run }) => run.status().running === 4), {
        timeoutMs: 10_000,
      })
      await rig.send(20, { from: 8 })
      await rig.sim.waitFor(() => workers.flatMap(({ done }) => done).length === 20, { timeoutMs: 1000 })
      expect(suspectWarnings(rig)).toHaveLength(2)
    }))

  volumeTest('that only ran beside a poison job go on side by side', () =>
    inSimulation(async (rig) => {
      await rig.send(10)
      const done = new Set()
      let [hasCrashed, crashes] = [false, 0]
      const handler = async ({ offset }, attempt) => {
        hasCrashed ||= offset === 5
        await (offset === 5 ? never(attempt) : rig.sim.sleep(MINUTE))
        done.add(offset)
      }
      startMachine(rig, 'worker', handler, { concurrency: 20 })
      for (const endMs = Date.now() + 3 * MINUTE; done.size < 9 || crashes < 5; await rig.sim.sleep(100)) {
        expect(Date.now()).toBeLessThan(endMs)
        if (!hasCrashed) continue
        await rig.sim.kill('worker')
        ;[hasCrashed, crashes] = [false, crashes + 1]
        await rig.sim.restart('worker')
      }
      await rig.sim.sleep(2000)
      expect(await rig.letters()).toMatchObject([{ failure: { origin: { offset: 5 } } }])
    }),
  )

  volumeTest("of another queue in the same process don't share the fate of a poison job", () =>
    inSimulation(async (rig) => {
      await rig.sim.createTopic('exports')
      await rig.producer.send('exports', { value: '1' })
      await rig.send(1)
      let [hasCrashed, isDone] = [false, false]
      const crash = (_, attempt) => rig.sim.sleep(5000).then(() => ((hasCrashed = true), never(attempt)))
      rig.sim.start('worker', () => {
        rig
          .consumer({ group: 'exporter' })
          .work('exports', () => rig.sim.sleep(30_000).then(() => (isDone = true)))
        return startWorker(rig, crash).run.done
      })
      for (let crashes = 0; crashes < 5 || !isDone; await rig.sim.sleep(100)) {
        if (!hasCrashed) continue
        await rig.sim.kill('worker')
        ;[hasCrashed, crashes] = [false, crashes + 1]
        await rig.sim.restart('worker')
      }
      await rig.sim.sleep(2000)
      expect([(await rig.letters()).length, await rig.letters('dlq.exporter')]).toEqual([1, []])
    }),
  )

  volumeTest('that have no worker yet hold up no other job, and all run in the end', () =>
    inSimulation(async (rig) => {
      await crashTwice(rig, 8)
      const { done } = startWorker(rig, ({ offset }) => offset < 8 && rig.sim.sleep(15_000), {
        concurrency: 4,
      })
      await rig.sim.sleep(2000)
      await rig.send(20, { from: 8 })
      await rig.sim.waitFor(() => done.length === 20, { timeoutMs: 1000 })
      await rig.sim.waitFor(() => done.length === 28, { timeoutMs: 2 * MINUTE })
      expect(sorted(done)).toEqual(range(28))
    }),
  )
})

describe('a job that blocks the event loop beyond its lock', () => {
  async function block(rig, handler) {
    await rig.send(1)
    let [starts, pauses] = [0, 0]
    startMachine(rig, 'worker', (_, attempt) => (starts++, handler(attempt)))
    for (let idleMs = 0; idleMs < 10_000; idleMs += 100) {
      await rig.sim.sleep(100)
      if (pauses === starts) continue
      ;[pauses, idleMs] = [starts, 0]
      await rig.sim.pause('worker', 35_000)
    }
    return starts
  }

  it('is finished by its first run, if it never looks at its signal', () =>
    inSimulation(async (rig) => {
      expect(await block(rig, () => rig.sim.sleep(36_000))).toBe(1)
      expect([await rig.letters(), (await rig.admin.listGroupOffsets('billing'))[0].share.lag]).toEqual([
        [],
        0,
      ])
    }))

  it('ends as a dead letter, if it returns when it is aborted', () =>
    inSimulation(async (rig) => {
      expect(await block(rig, (attempt) => never(attempt).catch(() => undefined))).toBe(5)
      expect(await rig.letters()).toMatchObject([
        { failure: { message: expect.stringContaining('blocked') } },
      ])
    }))
})
