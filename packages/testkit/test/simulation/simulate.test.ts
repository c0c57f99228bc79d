// @module-tag volume
import { randomUUID } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { Consumer } from '@millrace/consumer-client'
import { runs, volumeTest } from '../../../../test/rig/volume.ts'
import { COMPRESSIONS, Producer } from '../../../producer-client/src/index.ts'
import { simulate, type Simulation, SimulationError } from '../../src/index.ts'

const ORDERS = Array.from({ length: runs(30, 10) }, (_, i) => `order ${i}`)

async function failureOf(run: Promise<void>): Promise<SimulationError> {
  const outcome = await run.catch((error: unknown) => error)
  expect(outcome).toBeInstanceOf(SimulationError)
  return outcome as SimulationError
}

function startBilling(sim: Simulation, charge: (order: string) => unknown): void {
  const main = async (): Promise<void> => {
    await using consumer = new Consumer({ bootstrap: sim.bootstrap, group: 'billing' })
    for await (const { value } of consumer.subscribe('orders', { from: 'earliest' }))
      await charge(String(value))
  }
  sim.start('billing', main, { restartOnError: true })
}

/** @returns the orders that were charged, as often as they were */
async function billInChaos(sim: Simulation): Promise<string[]> {
  const charged: string[] = []
  await sim.createTopic('orders')
  startBilling(sim, (order) => charged.push(order))
  await sim.consumerReady('billing')
  const chaos = sim.chaos({ durationMs: runs(15_000, 5000), everyMs: 1000 })
  await using producer = new Producer({ bootstrap: sim.bootstrap, noBrokerTimeoutMs: 60_000 })
  for (const value of ORDERS) {
    await producer.send('orders', { key: randomUUID(), value })
    await sim.sleep(Math.random() * 1000)
  }
  await chaos
  await sim.waitFor(() => new Set(charged).size === ORDERS.length)
  return charged
}

const valuesOf = async (sim: Simulation): Promise<unknown[]> =>
  (await sim.records('orders')).map(({ value }) => value)

describe('a seed', () => {
  volumeTest('decides the whole run, also beside other simulations', async () => {
    const observe = async (seed: number): Promise<unknown[]> => {
      const seen: unknown[] = []
      await simulate({ seed, brokers: 3, controllers: 3 }, async (sim) => {
        seen.push(await billInChaos(sim), await sim.records('orders'), performance.now())
        expect(await valuesOf(sim)).toEqual(ORDERS)
      })
      return seen
    }
    const [first, other, again] = await Promise.all([1, 2, 1].map(observe))
    expect(again).toEqual(first)
    expect(other).not.toEqual(first)
  })

  it('that finds a double charge is printed, and replays it', async () => {
    const test = async (sim: Simulation): Promise<void> => expect(await billInChaos(sim)).toEqual(ORDERS)
    const found = await failureOf(simulate({ seed: 1, runs: 100 }, test))
    expect(found.message).toContain(`pass { seed: ${found.seed} } to simulate`)
    expect(found.message).toMatch(/\d s {2}billing /)
    expect(found.cause).toMatchObject({ name: 'AssertionError' })
    expect((await failureOf(simulate({ seed: found.seed }, test))).message).toBe(found.message)
  })

  it('counts up with each run', async () => {
    const seeds: number[] = []
    await simulate({ seed: 2 ** 32 - 1, runs: 3 }, ({ seed }) => seeds.push(seed))
    expect(seeds).toEqual([2 ** 32 - 1, 0, 1])
  })
})

describe('an application', () => {
  it('stops at the line where it crashes, and gets the record again', () =>
    simulate({ seed: 1 }, async (sim) => {
      const steps: string[] = []
      await new Producer({ bootstrap: sim.bootstrap }).send('orders', { value: 'tea' })
      startBilling(sim, async (order) => {
        if (steps.push(`begin ${order}`) === 1) await sim.restart('billing')
        steps.push(`end ${order}`)
      })
      await sim.waitFor(() => steps.includes('end tea'))
      expect(steps).toEqual(['begin tea', 'begin tea', 'end tea'])
    }))

  it('takes its own timers with it, but not those of the test that it woke', () =>
    simulate({ seed: 1 }, async (sim) => {
      const fired: string[] = []
      await new Promise((resolve) => sim.start('app', () => resolve(setTimeout(() => fired.push('app'), 10))))
      setTimeout(() => fired.push('test'), 10)
      await sim.kill('app')
      await sim.sleep(20)
      expect(fired).toEqual(['test'])
    }))

  it('sends nothing after its death, even if a shared promise wakes it', () =>
    simulate({ seed: 1 }, async (sim) => {
      const gate = Promise.withResolvers<void>()
      sim.start('app', async () => {
        const producer = new Producer({ bootstrap: sim.bootstrap })
        await producer.send('orders', { value: 'alive' })
        void gate.promise.then(() => producer.send('orders', { value: 'dead' }))
      })
      await sim.sleep(2000)
      await sim.kill('app')
      gate.resolve()
      await sim.sleep(2000)
      expect(await valuesOf(sim)).toEqual(['alive'])
    }))

  const fail = (): never => {
    throw new Error('no tea')
  }

  it.each([
    ['main', fail],
    ['a timer', () => setTimeout(fail, 5)],
    ['a tick', () => process.nextTick(fail)],
    ['a microtask', () => queueMicrotask(fail)],
    ['a forgotten promise', () => void Promise.resolve().then(fail)],
  ])('fails the run by throwing in %s', async (_, main) => {
    const run = simulate({ seed: 3 }, async (sim) => {
      sim.start('shop', main)
      await sim.sleep(10)
    })
    await expect(run).rejects.toThrow(/^seed 3 failed at [\d.]+ s in shop: no tea\n/)
  })

  it('starts again after an error if the test asks for that', () =>
    simulate({ seed: 1 }, async (sim) => {
      const starts: number[] = []
      sim.start('shop', () => starts.push(Date.now()) < 3 && fail(), { restartOnError: true })
      await sim.sleep(5000)
      expect(starts.map((ms) => ms - starts[0]!)).toEqual([0, 1000, 2000])
    }))

  it('has the date of the test, however late it starts', () =>
    simulate({ seed: 1 }, async (sim) => {
      await sim.sleep(5000)
      expect(await new Promise((resolve) => sim.start('app', () => resolve(Date.now())))).toBe(Date.now())
    }))

  it.each(COMPRESSIONS)('can send large batches with compression %s', (compression) =>
    simulate({ seed: 1 }, async (sim) => {
      const value = 'tea '.repeat(200_000)
      await new Producer({ bootstrap: sim.bootstrap, compression }).send('orders', { value })
      expect(await valuesOf(sim)).toEqual([value])
    }),
  )
})

describe('faults', () => {
  it('of a node lose no record, and a cut holds for applications that start later', () =>
    simulate({ seed: 1 }, async (sim) => {
      const send = (value: string): Promise<unknown> =>
        new Producer({ bootstrap: sim.bootstrap }).send('orders', { value })
      await send('before')
      await sim.kill(1)
      await expect(send('never')).rejects.toMatchObject({ retriable: true })
      await sim.restart(1)
      await sim.restart(1)
      sim.cutOff(1)
      sim.cutOff(1)
      let isSent = false
      sim.start('shop', () => send('after').then(() => (isSent = true)))
      await sim.sleep(2000)
      expect(isSent).toBe(false)
      sim.heal(1)
      expect(await sim.waitForRecords('orders', 2)).toMatchObject([{ value: 'before' }, { value: 'after' }])
    }))

  it.each([
    [true, ['first', 'second']],
    [false, ['first', 'second', 'second']],
  ])('that lose an answer make a producer send again (enableIdempotence: %s)', (enableIdempotence, values) =>
    simulate({ seed: 1 }, async (sim) => {
      sim.start('shop', async () => {
        const producer = new Producer({ bootstrap: sim.bootstrap, enableIdempotence })
        await producer.send('orders', { value: 'first' })
        await Promise.all([sim.loseMessages('shop', 200), producer.send('orders', { value: 'second' })])
      })
      await sim.sleep(10_000)
      expect(await valuesOf(sim)).toEqual(values)
    }),
  )

  it('pause one process, and move the date of one machine', () =>
    simulate({ seed: 1 }, async (sim) => {
      const startMs = Date.now()
      const ticks: number[] = []
      sim.start('app', () => setInterval(() => ticks.push(Date.now() - startMs), 100))
      await sim.sleep(150)
      await Promise.all([sim.pause('app', 1000), sim.pause('app', 200)])
      sim.jumpClock('app', -5000)
      await sim.sleep(150)
      expect(ticks).toEqual([100, 1150, 1250 - 5000])
      expect(Date.now() - startMs).toBe(1300)
    }))

  it('of chaos never move clocks so far apart that a broker refuses records', () =>
    simulate({ seed: 1 }, async (sim) => {
      sim.start('shop', () => {
        const producer = new Producer({ bootstrap: sim.bootstrap })
        setInterval(() => void producer.send('orders', { value: 'tea' }), 500)
      })
      await sim.chaos({ durationMs: 100_000, everyMs: 100, faults: ['clock-jump'] })
      await sim.waitForRecords('orders', 200)
    }))

  it('of chaos keep to their kinds and targets, and are repaired in time', async () => {
    const run = simulate({ seed: 1 }, async (sim) => {
      sim.start('app', () => {})
      const startMs = performance.now()
      await sim.chaos({ durationMs: 8000, faults: ['crash'], targets: ['app'] })
      throw new Error(`took ${Math.round(performance.now() - startMs)}`)
    })
    await expect(run).rejects.toThrow(/took 8000\n(.* app is killed\n.* app starts again\n)+To replay/)
  })
})

describe('mistakes', () => {
  it.each<[string, (sim: Simulation) => unknown]>([
    ["there is no node or application '1'; there are: 1", (sim) => sim.kill('1')],
    ['there is an application a already', (sim) => ['a', 'a'].map((name) => sim.start(name, () => {}))],
    ['faults must be a list of some of crash, ', (sim) => sim.chaos({ faults: ['fire' as never] })],
    ['must be a number of milliseconds, 0 or more, not NaN', (sim) => sim.sleep(Number.NaN)],
    ['count must be a whole number', (sim) => sim.waitForRecords('orders', undefined as never)],
    ['0 of 1 records after 120 s: there is no topic orders', (sim) => sim.waitForRecords('orders', 1)],
    ['() => false is not true after 120 s', (sim) => sim.waitFor(() => false)],
    ['has not ended after 600 s of virtual time', () => new Promise(() => {})],
    ["can't start inside another one", () => simulate({}, () => {})],
  ])('are named: %s', async (message, test) => {
    await expect(simulate({ seed: 1 }, test)).rejects.toThrow(message)
  })

  it('in a helper point to the line of the test', async () => {
    const { cause } = await failureOf(simulate({ seed: 1 }, (sim) => sim.records('orders')))
    expect((cause as Error).stack).toMatch(/no topic orders.*simulate\.test\.ts/s)
  })

  it('before and after a run are refused', async () => {
    const kept: Simulation[] = []
    const keep = (sim: Simulation): number => kept.push(sim)
    await expect(simulate({ seed: '7' as never }, keep)).rejects.toThrow('to 4294967295, not the string "7"')
    await expect(simulate({ runs: 0 }, keep)).rejects.toThrow('runs must be a whole number from 1')
    await expect(simulate({ config: { tea: 1 } }, keep)).rejects.toMatchObject({ code: 'CONFIG_INVALID' })
    await simulate({ seed: 1 }, keep)
    await expect(kept[0]!.records('orders')).rejects.toThrow('the simulation has ended')
  })
})
