import { json, nullable, topic } from '@millrace/client'
import type { StandardSchema } from '@millrace/client'
import type { ProducerOptions } from '@millrace/producer-client'
import { describe, expect, it } from 'vitest'
import { numberSchema } from '../../client/test/serde/number-schema.ts'
import { producerRig, storedValues } from './producer-rig.ts'

async function rig(delayMsOf: (value: number) => number | null, options: Partial<ProducerOptions> = {}) {
  const { cluster, producer } = await producerRig(options)
  const serde = nullable(json(numberSchema(cluster.env.timers, delayMsOf, String)))
  return { cluster, producer, flights: topic('flights', { key: serde, value: serde }) }
}

describe('with an asynchronous validator', () => {
  it('records are stored in the order of the calls, and close waits for them', async () => {
    const { cluster, producer, flights } = await rig((value) => (value === 2 ? null : 100 - 10 * value))
    const sent = [1, 2, null, 3].map((value) => producer.send(flights, { value }))
    sent.push(producer.send('flights', { value: 'raw' }))
    await cluster.until(producer.close())
    await Promise.all(sent)
    expect(storedValues(cluster)).toEqual(['1', '2', 'null', '3', 'raw'])
  })

  it('a refused key or value fails its own record only', async () => {
    const { cluster, producer, flights } = await rig(() => 10)
    const records = [{ value: 1 }, { value: 13 }, { key: 13, value: 2 }, { value: 3 }]
    const sent = Promise.allSettled(records.map((record) => producer.send(flights, record)))
    expect(await cluster.until(sent)).toMatchObject([
      { value: { offset: 0 } },
      { reason: { code: 'ENCODE', message: 'cannot encode the value for topic flights: unlucky' } },
      { reason: { code: 'ENCODE', message: 'cannot encode the key for topic flights: unlucky' } },
      { value: { offset: 1 } },
    ])
  })

  it('a rejection fails the record', async () => {
    const { cluster, producer } = await producerRig()
    const broken: StandardSchema = {
      '~standard': { version: 1, vendor: 'test', validate: () => Promise.reject(new Error('no database')) },
    }
    const sent = producer.send(topic('flights', { value: json(broken) }), { value: 1 })
    await expect(cluster.until(sent)).rejects.toThrow('value for topic flights: no database')
  })

  it('sendMany stops at the first refused record', async () => {
    const { cluster, producer, flights } = await rig(() => 10)
    const sent = producer.sendMany(
      flights,
      [11, 12, 13, 14].map((value) => ({ value })),
    )
    await expect(cluster.until(sent)).rejects.toMatchObject({ code: 'ENCODE', stored: { recordCount: 2 } })
    expect(storedValues(cluster)).toEqual(['11', '12'])
  })

  it.each([
    [undefined, 'its validator has not returned'],
    [{ timeoutMs: 700 }, 'not acknowledged in 700 ms'],
  ])('a record that runs out of time (%j) makes way for the next', async (limits, message) => {
    const { cluster, producer, flights } = await rig((value) => (value === 1 ? 5000 : 1), {
      maxBlockMs: 1000,
    })
    const first = producer.send(flights, { value: 1 }, limits).catch(String)
    await cluster.advance(500)
    await cluster.until(producer.send(flights, { value: 2 }), (limits?.timeoutMs ?? 1000) - 400)
    expect(await first).toContain(message)
    await cluster.advance(5000)
    expect(storedValues(cluster)).toEqual(['2'])
  })
})

it('a serde that was spread from json(schema) encodes with its own function', async () => {
  const { cluster, producer, flights } = await rig(() => null)
  const value = { ...flights.value, encode: (number: number) => `v1 ${number}` }
  await cluster.until(producer.send(topic('flights', { value }), { value: 1 }))
  expect(storedValues(cluster)).toEqual(['v1 1'])
})
