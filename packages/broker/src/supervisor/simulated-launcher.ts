/**
 * Runs each shard on a thread of the simulator (`Env.startThread`). As with worker threads, only messages and shared memory
 * connect the shards with each other and with the supervisor, and a shard can die alone.
 */
import type { Env, SimulatedThread } from '@millrace/base'
import { FlushMonitor, withSpaceReserve } from '@millrace/storage'
import type { ShardControl } from '../shard/shard-control.ts'
import type { SupervisorCalls } from '../context/supervisor-calls.ts'
import type { ShardStartOptions } from '../context/shard-start.ts'
import { Shard } from '../shard/shard.ts'
import { memoryChannel, type MemoryPort } from '../thread/memory-channel.ts'
import { nullIfPortClosed, RpcChannel } from '../thread/rpc-channel.ts'
import type { LaunchedShard, ShardLauncher } from './shard-launcher.ts'

type StartThread = NonNullable<Env['startThread']>
type ThreadCalls = ShardControl & { connectPeer(shard: number): void }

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
    const thread = new ShardThread(this.#env, this.#startThread, start, supervisor, onDeath)
    const shard = forwardCalls<LaunchedShard>(thread.calls, {
      close: () => thread.close(),
      kill: () => thread.kill(),
    })
    this.#threads.set(shard, thread)
    return shard
  }

  connect(a: LaunchedShard, b: LaunchedShard): void {
    this.#threads.get(a)!.connect(this.#threads.get(b)!)
  }
}

class ShardThread {
  readonly calls: RpcChannel<ThreadCalls, SupervisorCalls>
  readonly #shard: number
  readonly #thread: SimulatedThread
  /** The thread's ends of its channels. */
  readonly #ports: MemoryPort[] = []
  /** The ends that `connectPeer` calls are about to hand over, in the order of the calls. */
  readonly #peerPorts: MemoryPort[] = []
  readonly #exit = Promise.withResolvers<void>()
  #hasEnded = false
  #isClosing = false

  constructor(
    env: Env,
    startThread: StartThread,
    start: ShardStartOptions,
    supervisor: SupervisorCalls,
    onDeath: (reason: Error) => void,
  ) {
    this.#shard = start.shard
    this.#thread = startThread(`shard ${start.shard}`, () => {
      this.#hasEnded = true
      for (const port of this.#ports) port.abandon()
      env.timers.after(env.rng.below(THREAD_DELAY_MS_MAX), () => {
        this.calls.close()
        if (!this.#isClosing) onDeath(new Error('the thread ended'))
        this.#exit.resolve()
      })
    })
    const [supervisorEnd, shardEnd] = memoryChannel(env, this.#thread.env)
    this.#ports.push(shardEnd)
    this.calls = new RpcChannel<ThreadCalls, SupervisorCalls>(supervisorEnd, env.timers, supervisor)
    const cloned = structuredClone(start)
    this.#thread.env.timers.after(env.rng.below(THREAD_DELAY_MS_MAX), () => this.#serve(cloned, shardEnd))
  }

  connect(peer: ShardThread): void {
    const [ownEnd, peerEnd] = memoryChannel(this.#thread.env, peer.#thread.env)
    this.#connectPeer(peer.#shard, ownEnd)
    peer.#connectPeer(this.#shard, peerEnd)
  }

  async close(): ReturnType<ShardControl['close']> {
    this.#isClosing = true
    try {
      return await this.calls.call('close', undefined)
    } finally {
      await this.kill()
    }
  }

  kill(): Promise<void> {
    this.#isClosing = true
    this.#thread.terminate()
    return this.#exit.promise
  }

  #connectPeer(shard: number, port: MemoryPort): void {
    if (this.#hasEnded) return port.abandon()
    this.#ports.push(port)
    this.#peerPorts.push(port)
    void this.calls.call('connectPeer', shard).catch(nullIfPortClosed)
  }

  /** Does on the simulated thread what `node/shard.worker.ts` does on a real one. */
  #serve(start: ShardStartOptions, port: MemoryPort): void {
    const { env } = this.#thread
    const { dataDirectory } = start.config
    const disk = withSpaceReserve(env.disk, dataDirectory, (bytes) => void supervisor.writeRefused(bytes))
    const flushes = new FlushMonitor({ ...env, disk }, dataDirectory)
    const calls = forwardCalls<ThreadCalls>(
      { call: (name: keyof ShardControl, argument) => shard[name](argument) },
      {
        connectPeer: (peer) => shard.connectPeer(peer, this.#peerPorts.shift()!),
        checkHealth: async (verdict) => ({
          ...(await shard.checkHealth(verdict)),
          flushes: flushes.sample(),
        }),
      },
    )
    const channel = new RpcChannel<SupervisorCalls, ThreadCalls>(port, env.timers, calls)
    const supervisor = forwardCalls<SupervisorCalls>(channel, {})
    const log = env.log.child({ shard: start.shard })
    const shard: Shard = new Shard(
      { ...env, clock: { ...env.clock, threadCpuMs: randomCpuTime(env) }, log, disk: flushes.disk },
      start,
      supervisor,
    )
  }
}

/**
 * Work takes no time in a simulation. So a thread reports phases of high and low load at random, and a broker with `shards=-1`
 * starts shards, moves partitions and stops shards at random times.
 */
function randomCpuTime({ clock, rng }: Env): () => number {
  let [cpuMs, lastMs, utilization] = [0, clock.monoMs(), 0]
  return () => {
    if (rng.below(4) === 0) utilization = [0, 0, 0, 0, 0.8, 1][rng.below(6)]!
    cpuMs += utilization * (clock.monoMs() - lastMs)
    lastMs = clock.monoMs()
    return cpuMs
  }
}

/** Implements an interface whose methods take one argument: with those in `own`, and by calling `target` for all others. */
function forwardCalls<Calls extends object>(
  target: { call(name: never, argument: never): unknown },
  own: Partial<Calls>,
): Calls {
  return new Proxy(own, {
    get: (_, name) =>
      // With a method `then`, the object would count as a promise.
      name in own || name === 'then'
        ? own[name as keyof Calls]
        : (argument: never) => target.call(name as never, argument),
  }) as Calls
}
