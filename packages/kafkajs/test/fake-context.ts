/** The clients of a `Kafka` on fake brokers, which a test can script. They cost far less than a simulation. */
import { FakeCluster } from '../../client/test/fake/fake-cluster.ts'
import { KafkaContext } from '../src/context.ts'
import { logLevel } from '../src/enums.ts'

export async function fakeContext(config = {}, { partitions = 1, brokers = 1 } = {}) {
  const cluster = await FakeCluster.start(brokers)
  cluster.createTopic('orders', partitions)
  let { env } = cluster
  class FakeContext extends KafkaContext {
    override get env() {
      return env
    }

    override clientOptions(own) {
      return { ...super.clientOptions(own), env }
    }
  }
  const context = new FakeContext({ brokers: [cluster.bootstrap], logLevel: logLevel.NOTHING, ...config })
  /** Runs `work` as if in a simulated process, which then dies. Its connections stay open. */
  async function diesAfter(work) {
    const clock = { ...cluster.env.clock }
    env = { ...cluster.env, clock }
    await cluster.until(work())
    env = cluster.env
    clock.monoMs = () => {
      throw new Error('the process has died')
    }
  }
  return { cluster, context, diesAfter }
}
