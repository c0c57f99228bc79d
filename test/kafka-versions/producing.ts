/** Every acknowledged record arrives once and in order. */
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import type { BrokerUnderTest } from './broker-under-test.ts'
import { valuesOf } from './values-of.ts'

const RECORDS = 2000

export function producing(broker: () => BrokerUnderTest): void {
  for (const acks of [0, 1, 'all'] as const) {
    it(`stores each record once and in order with acks ${acks}`, async () => {
      const { bootstrap } = broker()
      await using admin = new Admin({ bootstrap })
      const topic = `acks-${acks}`
      await admin.createTopics([{ name: topic, partitions: 1 }])
      // A leader that is not ready yet would drop records with acks 0.
      await admin.listOffsets([{ topic, partition: 0, at: 'latest' }])
      const sent = Array.from({ length: RECORDS }, (_, index) => String(index))
      await using producer = new Producer({ bootstrap, acks, compression: 'gzip' })
      const results = await Promise.all(sent.map((value) => producer.send(topic, { value })))
      if (acks !== 0) expect(results.map(({ offset }) => offset)).toEqual(sent.map(Number))
      await expect.poll(() => valuesOf(bootstrap, topic)).toEqual(sent)
    })
  }

  it('creates a topic at the first record', async () => {
    const { bootstrap } = broker()
    await using producer = new Producer({ bootstrap, unknownTopicTimeoutMs: 30_000 })
    await expect(producer.send('made-by-use', { value: 'first' })).resolves.toMatchObject({ offset: 0 })
  })

  it('sends batches that fill just under 1 MiB in requests that Azure Event Hubs would take', async () => {
    const { bootstrap } = broker()
    await using admin = new Admin({ bootstrap })
    await admin.createTopics([{ name: 'wide', partitions: 4 }])
    // Without answers, a request that the broker refuses is not sent again in another shape.
    await using producer = new Producer({ bootstrap, acks: 0 })
    const partitions = [0, 1, 2, 3]
    await admin.listOffsets(partitions.map((partition) => ({ topic: 'wide', partition, at: 'latest' })))
    await Promise.all(
      partitions.map((partition) => producer.send('wide', { partition, value: 'x'.repeat(262_000) })),
    )
    await expect.poll(async () => (await valuesOf(bootstrap, 'wide')).length).toBe(4)
  })
}
