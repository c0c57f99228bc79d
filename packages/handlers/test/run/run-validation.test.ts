/** Runs of topics with an asynchronous schema. It turns 7 into `#7`, and refuses 13. */
import { json, string, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { numberSchema } from '../../../client/test/serde/number-schema.ts'
import { inSimulation, range } from './run-rig.ts'

const timersOf = (sim) => ({ after: (ms, callback) => void sim.sleep(ms).then(callback) })

/** Later values are validated sooner than earlier ones. */
function validatedOrders(sim) {
  return topic('orders', { key: string(), value: json(numberSchema(timersOf(sim), (value) => 100 - value)) })
}

const accepted = range(20).flatMap((value) => (value === 13 ? [] : `#${value}`))

sampledTests(1, ['run', 'runBatches'])(
  '%s gets validated values in order, and a refused one is not retried',
  (method) =>
    inSimulation(async ({ sim, consumer, send, letters, committed }) => {
      await send(20)
      const seen = []
      const handler = (input) => seen.push(...[input].flat().map(({ value }) => value))
      const options = { retry: { delaysMs: [60_000] }, onFailure: 'dead-letter' }
      const run = consumer()[method](validatedOrders(sim), handler, options)
      await sim.waitFor(() => run.status().handled === 19)
      await run.close()
      expect(seen).toEqual(accepted)
      const failure = {
        exception: 'SerdeError',
        message: expect.stringContaining('unlucky'),
        deliveryCount: 1,
      }
      expect(await letters()).toMatchObject([{ value: Buffer.from('13'), failure }])
      expect((await committed()).offset).toBe(20)
    }),
)

it('an `order` function reads the validated value, and a refused one goes to onFailure without an attempt', () =>
  inSimulation(async ({ sim, consumer, send, letters }) => {
    await send(20)
    const lane = (value) => Number(value.slice(1)) % 2
    const seen = []
    const handler = async ({ value }) => {
      await sim.sleep(lane(value) === 0 ? 1000 : 1)
      seen.push(value)
    }
    const options = { concurrency: 8, order: ({ value }) => lane(value), onFailure: 'dead-letter' }
    const run = consumer().run(validatedOrders(sim), handler, options)
    await sim.waitFor(() => seen.length === 19)
    expect(seen).toEqual(accepted.toSorted((one, other) => lane(other) - lane(one)))
    expect(run.status()).toMatchObject({ failed: 1, deadLettered: 1 })
    expect(await letters()).toMatchObject([{ failure: { exception: 'SerdeError', origin: { offset: 13 } } }])
  }))

it('a message from a retry topic is validated again, before `order` and the handler read it', () =>
  inSimulation(async ({ sim, consumer, send }) => {
    await send(5)
    const [ordered, seen] = [[], []]
    const handler = ({ value }, { number }) => {
      if (number === 1) throw new Error('not yet')
      seen.push(value)
    }
    const order = ({ value }) => {
      ordered.push(value)
      return 'all'
    }
    consumer().run(validatedOrders(sim), handler, { order, retry: { attempts: 1, delaysMs: [5000] } })
    await sim.waitFor(() => seen.length === 5)
    expect(seen).toEqual(accepted.slice(0, 5))
    expect(ordered).toEqual([...seen, ...seen])
  }))

it('a redriven letter that the schema still refuses becomes a dead letter again', () =>
  inSimulation(async ({ sim, consumer, send, letters }) => {
    await send(1, { from: 13 })
    const member = consumer()
    const run = member.run(validatedOrders(sim), ({ value }) => value, { onFailure: 'dead-letter' })
    await sim.waitFor(() => run.status().deadLettered === 1)
    await member.redrive()
    await sim.waitFor(() => run.status().deadLettered === 2)
    const letter = { failure: { exception: 'SerdeError', origin: { topic: 'orders', offset: 0 } } }
    expect(await letters()).toMatchObject([letter, letter])
  }))

it('a close during a validation commits nothing that the handler has not had', () =>
  inSimulation(async ({ sim, consumer, send }) => {
    await send(5)
    const seen = []
    const slow = numberSchema(timersOf(sim), () => 2000)
    const note = ({ value }) => seen.push(value)
    const first = consumer().run(topic('orders', { value: json(slow) }), note)
    await sim.waitFor(() => slow.asked.includes(4))
    await first.close()
    expect(seen).toEqual([])
    consumer().run(validatedOrders(sim), note)
    await sim.waitFor(() => seen.length === 5)
    expect(seen).toEqual(accepted.slice(0, 5))
  }))
