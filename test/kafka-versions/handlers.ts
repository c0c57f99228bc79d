/** A run creates its retry and dead-letter topics, and takes a failing message through them and back. */
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import type { Attempt } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import type { BrokerUnderTest } from './broker-under-test.ts'

export function handlers(broker: () => BrokerUnderTest): void {
  // Without a source topic to copy from, the run leaves partitions and replicas to the broker's defaults.
  it.each(['before', 'after'])(
    'delays, puts aside and redrives a message of a topic created %s the run',
    async (when) => {
      const { bootstrap } = broker()
      const name = `handled-${when}`
      await using admin = new Admin({ bootstrap })
      await using producer = new Producer({ bootstrap })
      await using consumer = new Consumer({
        bootstrap,
        group: name,
        heartbeatIntervalMs: 100,
        maxWaitMs: 100,
        metadataMaxAgeMs: 500,
      })
      const attempts: number[] = []
      const handler = (_: unknown, { number }: Attempt): void => {
        if (attempts.push(number) <= 2) throw new Error('not yet')
      }
      if (when === 'before') await admin.createTopics([{ name }])
      const retry = { attempts: 1, delaysMs: [50] }
      const run = consumer.run(new RegExp(`^${name}$`), handler, { retry, onFailure: 'dead-letter' })
      await run.ready
      if (when === 'after') await admin.createTopics([{ name }])
      await producer.send(name, { value: 'a' })
      await expect.poll(() => run.status().deadLettered).toBe(1)
      expect(await consumer.redrive()).toEqual({ sent: 1 })
      await expect.poll(() => attempts).toEqual([1, 2, 1])
      await run.close()
      expect(await admin.listGroupOffsets(name)).toMatchObject([{ offset: 1 }, { offset: 1 }, { offset: 1 }])
    },
  )
}
