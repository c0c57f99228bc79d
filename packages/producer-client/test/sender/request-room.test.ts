import { expect, it } from 'vitest'
import { batchSizes, producerRig } from '../producer-rig.ts'

it('sends a record that is too large to share a request by itself', async () => {
  const { cluster, producer } = await producerRig({}, { partitions: 2 })
  const records = [1_048_000, 10].map((bytes, partition) => ({ value: Buffer.alloc(bytes), partition }))
  await cluster.until(producer.sendMany('flights', records))
  expect(batchSizes(cluster)).toEqual([1, 1])
  expect(cluster.requests('Produce')).toHaveLength(2)
})

it.each([
  ['an idle leader gets a large batch by itself, and the next ones together', {}, [1, 2]],
  ['two full batches share the only request that may be in flight', { inFlightMax: 1 }, [2, 1]],
])('%s', async (_, options, batchesOfRequests) => {
  const { cluster, producer } = await producerRig(options, { partitions: 3 })
  const records = Array.from({ length: 1500 }, (_, index) => ({
    value: Buffer.alloc(1000),
    partition: index % 3,
  }))
  await cluster.until(Promise.all(records.map((record) => producer.send('flights', record))))
  expect(cluster.requests('Produce').map(({ topicData }) => topicData[0]!.partitionData.length)).toEqual(
    batchesOfRequests,
  )
})
