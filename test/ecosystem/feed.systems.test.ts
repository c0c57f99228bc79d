/** A live feed of a topic in Apache Kafka. */
import { it } from 'vitest'
import { checkFeed } from '../../packages/feed/test/served-feed.ts'
import { KafkaCluster } from '../rig/kafka-cluster.ts'

it('the Durable Streams client gets the committed records, and an error for an expired cursor', async () => {
  const settings = { 'transaction.state.log.num.partitions': 1 }
  await using kafka = await KafkaCluster.start({ name: 'feed', nodes: 1, settings })
  await checkFeed(`127.0.0.1:${kafka.port(1)}`)
})
