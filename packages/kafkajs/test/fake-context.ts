/** The clients of a `Kafka` on fake brokers, which a test can script. They cost far less than a simulation. */
import { FakeCluster } from '../../client/test/fake/fake-cluster.ts'
import { KafkaContext } from '../src/context.ts'
import { logLevel } from '../src/enums.ts'

export async function fakeContext(config = {}, { partitions = 1, brokers = 1 } = {}) {
  const cluster = await FakeCluster.start(brokers)
  cluster.createTopic('orders', partitions)
  class FakeContext extends KafkaContext {
    override get env() {
      return cluster.env
    }

    override clientOptions(own) {
      return { ...super.clientOptions(own), env: cluster.env }
    }
  }
  const context = new FakeContext({ brokers: [cluster.bootstrap], logLevel: logLevel.NOTHING, ...config })
  return { cluster, context }
}
