/** The requests that a reader sends besides fetches, and what it reports. */
import { ErrorCode } from '@millrace/protocol'
import { expect, it, vi } from 'vitest'
import { all, batchOf, fill, readerRig, take } from '../reader-rig.ts'

it.each([
  [true, 0],
  [false, 2],
])('with records arriving: %s, a reader doubts its leader %i times in 12 s', async (isBusy, count) => {
  const { cluster, consumer } = await readerRig()
  void all(consumer.read('flights', { from: 'latest', partitions: [0] }))
  await cluster.advance(100)
  cluster.seen.length = 0
  for (let step = 0; step < 120; step++) {
    if (isBusy) cluster.partition('flights').append(batchOf(['x']))
    await cluster.advance(100)
  }
  expect([cluster.requests('Metadata').length, cluster.requests('ListOffsets').length]).toEqual([count, 0])
})

it('reports each retry, fetch and final error, and leaves no timer after its close', async () => {
  const events = []
  const { cluster, consumer } = await readerRig({ onEvent: (event) => events.push(event) })
  fill(cluster, 10)
  const refusal = (code) => ({ errorCode: ErrorCode[code], responses: [] })
  cluster.intercept(
    'Fetch',
    vi
      .fn(() => refusal('TOPIC_AUTHORIZATION_FAILED'))
      .mockReturnValueOnce(refusal('REQUEST_TIMED_OUT'))
      .mockReturnValueOnce(undefined),
  )
  await expect(cluster.until(all(consumer.read('flights', { from: 'earliest' })))).rejects.toMatchObject({
    code: 'TOPIC_AUTHORIZATION_FAILED',
  })
  expect(events.filter(({ name }) => /^(retry|fetch)/.test(name))).toMatchObject([
    { name: 'retry', attempts: 1, delayMs: expect.closeTo(100, -3) },
    { name: 'fetch', endOffset: 10 },
    { name: 'fetch-error' },
  ])
  await cluster.until(consumer.close())
  expect(cluster.world.pendingTimers).toBe(0)
})

it("once the lag is wanted, asks for a paused partition's end every two seconds", async () => {
  const { cluster, consumer } = await readerRig()
  fill(cluster, 10)
  const reader = consumer.read('flights', { from: 'earliest' })
  await cluster.until(take(reader[Symbol.asyncIterator](), 1))
  reader.lag()
  reader.pause([{ topic: 'flights', partition: 0 }])
  await cluster.advance(3000)
  cluster.seen.length = 0
  for (let step = 0; step < 60; step++) await cluster.advance(100)
  expect(cluster.seen.map(({ request }) => request.api)).toEqual(Array(3).fill('ListOffsets'))
})
