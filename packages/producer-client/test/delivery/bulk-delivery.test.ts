/** What `sendMany` reports, and how it treats its input. */
import { expect, it, vi } from 'vitest'
import { refuseProduce, storedValues, warmRig } from '../producer-rig.ts'

const RECORD = { value: 'x' }

it('reports one range for each stretch of its records in a partition', async () => {
  const { cluster, producer } = await warmRig({}, { partitions: 2 })
  function* input() {
    for (const partition of [1, 0, 1]) yield { ...RECORD, partition }
    void producer.send('flights', { ...RECORD, partition: 1 })
    yield { ...RECORD, partition: 1 }
  }
  const { ranges } = await cluster.until(producer.sendMany('flights', input()))
  expect(ranges).toEqual([
    { partition: 1, baseOffset: 0, recordCount: 2 },
    { partition: 1, baseOffset: 3, recordCount: 1 },
    { partition: 0, baseOffset: 1, recordCount: 1 },
  ])
})

it.each([
  ['all', 1],
  [0, -1],
])(
  'with acks %s, a range behind another record of the first batch starts at %i',
  async (acks, baseOffset) => {
    const { cluster, producer } = await warmRig({ acks, batchBytesMax: 100 }, { partitions: 2 })
    const record = { ...RECORD, partition: 1 }
    void producer.send('flights', record)
    const { ranges } = await cluster.until(producer.sendMany('flights', Array(12).fill(record)))
    expect(ranges).toEqual([{ partition: 1, baseOffset, recordCount: 12 }])
  },
)

it.each([
  ['NOT_ENOUGH_REPLICAS', { code: 'TIMEOUT', retriable: true }],
  ['INVALID_RECORD', { code: 'INVALID_RECORD', retriable: false }],
])('after %s, its error has %j', async (fate, expected) => {
  const { cluster, producer } = await warmRig({ retryPause: () => null })
  refuseProduce(cluster, fate)
  await expect(cluster.until(producer.sendMany('flights', [RECORD]))).rejects.toMatchObject(expected)
})

it('passes on the failure of its input, with what was stored', async () => {
  const { cluster, producer } = await warmRig()
  const cause = new Error('the file is gone')
  function* input() {
    yield RECORD
    throw cause
  }
  await expect(cluster.until(producer.sendMany('flights', input()))).rejects.toMatchObject({
    code: 'SEND_MANY',
    retriable: false,
    cause,
    message: 'the file is gone (1 record was stored and acknowledged, 0 failed)',
  })
})

it('takes nothing from its input if it is aborted already, or the producer is closing', async () => {
  const { cluster, producer } = await warmRig()
  const input = { [Symbol.iterator]: vi.fn(() => [RECORD].values()) }
  await expect(producer.sendMany('flights', input, { signal: AbortSignal.abort('stop') })).rejects.toBe(
    'stop',
  )
  const ends = Promise.allSettled([producer.close(), producer.sendMany('flights', input)])
  expect((await cluster.until(ends))[1]).toMatchObject({ reason: { code: 'CLOSED' } })
  expect(input[Symbol.iterator]).not.toHaveBeenCalled()
})

it('does not close an input that has ended by itself', async () => {
  const { cluster, producer } = await warmRig()
  const items = [RECORD].values()
  const iterator = { next: async () => items.next(), return: vi.fn() }
  refuseProduce(cluster, 'INVALID_RECORD')
  await cluster.until(
    producer.sendMany('flights', { [Symbol.asyncIterator]: () => iterator }).catch(() => {}),
  )
  expect(iterator.return).not.toHaveBeenCalled()
})

it('reads from a stream only what fits into memory, and loses nothing', async () => {
  const { cluster, producer } = await warmRig({ bufferBytes: 1024, requestBytesMax: 1024 })
  const storedCounts = []
  async function* input() {
    for (let index = 0; index < 4; index++) {
      storedCounts.push(storedValues(cluster).length)
      yield { value: 'x'.repeat(600) }
    }
  }
  expect(await cluster.until(producer.sendMany('flights', input()))).toMatchObject({ recordCount: 4 })
  expect(storedCounts[3]).toBeGreaterThanOrEqual(3)
})
