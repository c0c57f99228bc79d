import { MessageChannel } from 'node:worker_threads'
import { threadPort } from '../../src/node/thread-port.ts'
import { type FixtureOptions, SharedBroker, ShardFixture } from './shard-fixture.ts'

/** Two shards on one thread, joined as those of two threads are. Partition 0 of a topic is on shard 0, 1 on shard 1. */
export class TwoShards implements AsyncDisposable {
  readonly broker: SharedBroker
  readonly first: ShardFixture
  readonly second: ShardFixture

  private constructor(broker: SharedBroker, first: ShardFixture, second: ShardFixture) {
    this.broker = broker
    this.first = first
    this.second = second
  }

  static async open(
    flushPolicy: 'commit' | 'os' = 'os',
    changes: FixtureOptions['config'] = {},
  ): Promise<TwoShards> {
    const broker = new SharedBroker()
    broker.shardOf = (partition) => partition % 2
    const config = { shards: 2, fetchResponseBytesMax: 1 << 20, ...changes }
    const first = await ShardFixture.open({ broker, config, flushPolicy, shard: 0 })
    const second = await ShardFixture.open({ broker, config, flushPolicy, shard: 1 })
    broker.metadata.createTopic('t', 2)
    const two = new TwoShards(broker, first, second)
    two.join()
    return two
  }

  join(): void {
    const { port1, port2 } = new MessageChannel()
    this.first.shard.connectPeer(1, threadPort(port1))
    this.second.shard.connectPeer(0, threadPort(port2))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.first[Symbol.asyncDispose]()
    await this.second[Symbol.asyncDispose]()
    this.broker.remove()
  }
}
