/** What senders are told when brokers stay away for longer than the producer waits. */
import { expect, it } from 'vitest'
import { holdRequests, refuseProduce, storedValues, warmRig } from './producer-rig.ts'

it.each([
  [undefined, 18],
  [0, 32],
])(
  'a long outage fails only records that have waited about deliveryTimeoutMs (timestamp: %s)',
  async (timestamp, failedMax) => {
    const { cluster, producer } = await warmRig()
    await cluster.killBroker(1)
    const sends = []
    for (let second = 0; second < 130; second++) {
      sends.push(producer.send('flights', { value: String(second), timestamp }).catch(({ code }) => code))
      await cluster.advance(1000)
    }
    await cluster.startBroker(1)
    const outcomes = await cluster.until(Promise.all(sends))
    const failed = outcomes.filter((outcome) => outcome === 'TIMEOUT').length
    expect(failed).toBeGreaterThanOrEqual(10)
    expect(failed).toBeLessThanOrEqual(failedMax)
    expect(storedValues(cluster).slice(1).map(Number)).toEqual([...sends.keys()].slice(failed))
  },
)

it('a record that is unanswered at the close is not said to be unsent', async () => {
  const { cluster, producer } = await warmRig()
  holdRequests(cluster, 'Produce')
  const sent = producer.send('flights', { value: 'x' }).catch((error) => error)
  await expect(cluster.until(producer.close({ timeoutMs: 100 }))).rejects.toMatchObject({ code: 'TIMEOUT' })
  expect(await sent).toMatchObject({ code: 'CLOSED', message: expect.stringContaining('may be stored') })
})

it('a broker that hangs in the handshake does not hold a record past deliveryTimeoutMs', async () => {
  const { cluster, producer } = await warmRig({ requestTimeoutMs: 500, deliveryTimeoutMs: 1500 })
  refuseProduce(cluster, 'drop')
  const release = holdRequests(cluster, 'ApiVersions')
  const startMs = cluster.env.clock.monoMs()
  const error = await cluster.until(producer.send('flights', { value: 'late' }).catch((failure) => failure))
  expect(cluster.env.clock.monoMs() - startMs).toBeCloseTo(1500, -2)
  expect(error).toMatchObject({ code: 'TIMEOUT', message: expect.stringContaining('still connecting to') })
  release()
  await cluster.until(producer.send('flights', { value: 'next' }))
  expect(storedValues(cluster)).toEqual(['warm', 'next'])
})
