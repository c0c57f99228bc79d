import { string, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { inSimulation, orders, range, sorted } from './run-rig.ts'

it("a run of batches that reads another run's retries gives that handler each message by itself", () =>
  inSimulation(async ({ sim, consumer, send }) => {
    await sim.createTopic('audits')
    const member = consumer()
    const retry = { attempts: 1, delaysMs: [1000] }
    // The first member keeps the only partition of the retry topic.
    await member.runBatches(topic('audits', { value: string() }), () => {}, { retry }).ready
    const done = []
    const handler = ({ offset }, { number }) => {
      if (number === 1) throw new Error('not yet')
      done.push(offset)
    }
    await member.run(orders, handler, { retry }).ready
    await send(20)
    await sim.sleep(20_000)
    expect(sorted(done)).toEqual(range(20))
  }))
