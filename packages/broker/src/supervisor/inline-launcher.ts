/** Runs a broker's shards on the calling thread: embedded clusters, small machines, the simulator. */
import type { Env } from '@millrace/base'
import type { SupervisorCalls } from '../context/supervisor-calls.ts'
import type { ShardStartOptions } from '../context/shard-start.ts'
import { Shard } from '../shard/shard.ts'
import { memoryChannel } from '../thread/memory-channel.ts'
import type { LaunchedShard, ShardLauncher } from './shard-launcher.ts'

// Exported here so that `preloadInlineShard` loads it too.
export { SimulatedLauncher } from './simulated-launcher.ts'

export class InlineLauncher implements ShardLauncher<InlineShard> {
  readonly #env: Env

  constructor(env: Env) {
    this.#env = env
  }

  launch(start: ShardStartOptions, supervisor: SupervisorCalls): InlineShard {
    return new InlineShard(this.#env, start, supervisor)
  }

  connect(a: InlineShard, b: InlineShard): void {
    const [first, second] = memoryChannel(this.#env, this.#env)
    a.connectPeer(b.index, first)
    b.connectPeer(a.index, second)
  }
}

class InlineShard extends Shard implements LaunchedShard {
  readonly index: number
  #isClosing = false

  constructor(env: Env, start: ShardStartOptions, supervisor: SupervisorCalls) {
    super(env, start, supervisor)
    this.index = start.shard
  }

  override close(): ReturnType<Shard['close']> {
    this.#isClosing = true
    return super.close()
  }

  async kill(): Promise<void> {
    if (this.#isClosing) return
    await this.drain()
    await this.close()
  }
}
