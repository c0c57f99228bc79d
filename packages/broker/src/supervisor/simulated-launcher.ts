/**
 * Runs each shard on a thread of the simulator (`Env.startThread`). As with worker threads, only messages and shared memory
 * connect the shards with each other and with the supervisor, and a shard can die alone.
 */
import type { Env, SimulatedThread } from '@millrace/base'
import type { SupervisorCalls } from '../context/supervisor-calls.ts'
import type { ShardStartOptions } from '../context/shard-start.ts'
import { serveShard } from '../shard/serve-shard.ts'
import type { ShardThreadCalls } from '../shard/shard-control.ts'
import { memoryChannel, type MemoryPort } from '../thread/memory-channel.ts'
import { nullIfPortClosed, RpcChannel } from '../thread/rpc-channel.ts'
import { remoteShard } from './remote-shard.ts'
import type { LaunchedShard, ShardLauncher } from './shard-launcher.ts'

type StartThread = NonNullable<Env['startThread']>

/** How long a thread may take to start, and its end to reach the supervisor. */
const THREAD_DELAY_MS_MAX = 20

export class SimulatedLauncher implements ShardLauncher {
  readonly #env: Env
  readonly #startThread: StartThread
  readonly #threads = new WeakMap<LaunchedShard, ShardThread>()

  constructor(env: Env, startThread: StartThread) {
    this.#env = env
    this.#startThread = startThread
  }

  launch(
    start: ShardStartOptions,
    supervisor: SupervisorCalls,
    onDeath: (reason: Error) => void,
  ): LaunchedShard {
    const thread = new ShardThread(this.#env, this.#startThread, start, supervisor)
    const shard = remoteShard(thread, onDeath)
    this.#threads.set(shard, thread)
    return shard
  }

  connect(a: LaunchedShard, b: LaunchedShard): void {
    this.#threads.get(a)!.connect(this.#threads.get(b)!)
  }
}

class ShardThread {
  /** A `MemoryPort` can't be cloned, so `connectPeer` hands over its index in `#ports`. */
  readonly calls: RpcChannel<ShardThreadCalls<number>, SupervisorCalls>
  readonly ended: Promise<Error>
  readonly #shard: number
  readonly #thread: SimulatedThread
  /** The thread's ends of its channels. */
  readonly #ports: MemoryPort[] = []
  #hasEnded = false

  constructor(env: Env, startThread: StartThread, start: ShardStartOptions, supervisor: SupervisorCalls) {
    const exit = Promise.withResolvers<Error>()
    this.ended = exit.promise
    this.#shard = start.shard
    this.#thread = startThread(`shard ${start.shard}`, () => {
      this.#hasEnded = true
      for (const port of this.#ports) port.abandon()
      env.timers.after(env.rng.below(THREAD_DELAY_MS_MAX), () => exit.resolve(new Error('the thread ended')))
    })
    const [supervisorEnd, shardEnd] = memoryChannel(env, this.#thread.env)
    this.#ports.push(shardEnd)
    this.calls = new RpcChannel(supervisorEnd, env.timers, supervisor)
    const cloned = structuredClone(start)
    this.#thread.env.timers.after(env.rng.below(THREAD_DELAY_MS_MAX), () => this.#serve(cloned, shardEnd))
  }

  connect(peer: ShardThread): void {
    const [ownEnd, peerEnd] = memoryChannel(this.#thread.env, peer.#thread.env)
    this.#connectPeer(peer.#shard, ownEnd)
    peer.#connectPeer(this.#shard, peerEnd)
  }

  terminate(): void {
    this.#thread.terminate()
  }

  #connectPeer(shard: number, port: MemoryPort): void {
    if (this.#hasEnded) return port.abandon()
    void this.calls.call('connectPeer', { shard, port: this.#ports.push(port) - 1 }).catch(nullIfPortClosed)
  }

  #serve(start: ShardStartOptions, port: MemoryPort): void {
    const { env } = this.#thread
    const createEnv = (): Env => ({ ...env, log: env.log.child({ shard: start.shard }) })
    const openPeerPort = (at: number): MemoryPort => this.#ports[at]!
    serveShard({ timers: env.timers, createEnv, openPeerPort }, port, start)
  }
}
