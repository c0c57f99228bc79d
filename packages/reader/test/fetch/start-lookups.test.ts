import { expect, it } from 'vitest'
import { batchOf, fill, readerRig, take } from '../reader-rig.ts'

it('the start of a topic that was created again is looked up although its leader epoch is another', async () => {
  const { cluster, consumer } = await readerRig({ offsetReset: 'earliest' })
  fill(cluster, 10)
  const reader = consumer.read('flights', { from: 'earliest' })
  const messages = reader.messages()
  await cluster.until(take(messages, 10))
  const next = take(messages, 1)
  reader.pause()
  await cluster.advance(1000)
  cluster.createTopic('flights')
  cluster.moveLeader('flights', 0, 1)
  cluster.partition('flights').append(batchOf(['new']))
  // Another reader brings the new topic into the consumer's metadata.
  await cluster.until(consumer.read('flights', { from: 'latest' }).connect())
  // The first call notices the new topic, and the second comes before the look-up is due.
  reader.resume()
  reader.resume()
  expect(await cluster.until(next, 30_000)).toEqual(['new'])
  await cluster.until(consumer.close())
})
