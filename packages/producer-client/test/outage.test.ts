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

async function outageRig() {
  const warnings = []
  const log = { debug() {}, info() {}, error() {}, warn: (_fields, text) => warnings.push(text) }
  const rig = await warmRig({ log, requestTimeoutMs: 500, deliveryTimeoutMs: 3000 })
  await rig.cluster.killBroker(1)
  return { ...rig, losses: () => warnings.filter((text) => text.includes('stopped waiting')) }
}

const ABANDONED_CALLS = [
  ['an aborted send', (producer, signal) => producer.send('flights', { value: 'x' }, { signal })],
  ['a send that timed out', (producer) => producer.send('flights', { value: 'x' }, { timeoutMs: 50 })],
  ['an aborted sendMany', (producer, signal) => producer.sendMany('flights', [{ value: 'x' }], { signal })],
]

it.each(ABANDONED_CALLS)('warns only if the record of %s fails afterwards', async (_title, send) => {
  for (const recovers of [false, true]) {
    const { cluster, producer, losses } = await outageRig()
    const waiting = new AbortController()
    const calls = Promise.allSettled([send(producer, waiting.signal), send(producer, waiting.signal)])
    await cluster.advance(100)
    waiting.abort()
    expect(await cluster.until(calls)).toMatchObject([{ status: 'rejected' }, { status: 'rejected' }])
    if (recovers) await cluster.startBroker(1)
    await cluster.until(producer.close())
    expect(losses()).toEqual(recovers ? [] : [expect.stringMatching(/topic flights .*Send it again/)])
  }
})

it('does not warn of a failure that the call itself reports', async () => {
  const { cluster, producer, losses } = await outageRig()
  const { signal } = new AbortController()
  const calls = [
    producer.send('flights', { value: 'x' }, { signal }),
    producer.sendMany('flights', [{ value: 'x' }], { signal }),
  ]
  const failure = { reason: { code: 'TIMEOUT' } }
  expect(await cluster.until(Promise.allSettled(calls))).toMatchObject([failure, failure])
  expect(losses()).toEqual([])
})

it('disposal does not repeat the error of an earlier close', async () => {
  const { cluster, producer } = await outageRig()
  const sent = producer.send('flights', { value: 'x' }).catch(({ code }) => code)
  const program = async () => {
    await using disposed = producer
    await disposed.close({ timeoutMs: 100 })
  }
  await expect(cluster.until(program())).rejects.toMatchObject({ code: 'TIMEOUT' })
  expect(await sent).toBe('CLOSED')
})
